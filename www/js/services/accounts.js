// Enters the reports of a system's instances into its ledger, together with what the broker says about routes and
// backlogs.
import { Ledger } from './balance.js'

/**
 * @typedef {import('./types.js').Topology} Topology
 * @typedef {object} Told
 * @property {import('./types.js').Report} report
 * @property {import('./types.js').Service} service as it was at the time
 * @property {string[]} subscriptions of its inputs
 * @property {import('./tally.js').Tally} tally
 */

const EVERY_MS = 500
/** More marks and copies between two looks would keep the page busy, so their messages are not followed. */
const MARKS_MAX = 30_000

export class Accounts {
  #describe

  /**
   * What it enters at the next look.
   * @type {((topologies: Topology[]) => void)[]}
   */
  #told = []

  #marks = 0
  #isDue = false

  /**
   * That of the last look, unless the system has been idle since.
   * @type {Topology | null}
   */
  #topology = null

  /**
   * The sources' ids whose messages it has seen being sent.
   * @type {Set<string>}
   */
  #series = new Set()

  #adopts
  ledger = new Ledger()
  isEnded = false

  /**
   * @param {() => Promise<Topology | null>} describe
   * @param {{ adopts?: boolean }} [options] adopts: what was sent before it began counts, too
   */
  constructor(describe, { adopts = false } = {}) {
    this.#adopts = adopts
    this.#describe = describe
  }

  /** @param {Told} told */
  add(told) {
    const { report } = told
    if (report.type === 'sent' && report.ids.length) this.#series.add(report.ids[0].split('.')[0])
    this.#marks += 'marks' in report ? report.marks.length : 'copies' in report ? report.copies.length : 0
    const at = Date.now()
    if (this.#marks <= MARKS_MAX) this.#told.push((topologies) => this.#enter(told, topologies, at))
    else if (report.type === 'sent') this.ledger.sentUnchecked(report.count)
    this.#lookSoon()
  }

  /**
   * The user has sent a message.
   * @param {import('./types.js').Place} place
   * @param {import('./types.js').Copy} copy
   */
  typed(place, copy) {
    this.#told.push((topologies) => {
      this.ledger.sent(copy.id)
      this.#store(copy, place, undefined, topologies)
    })
    this.#lookSoon()
  }

  /** @param {number} max */
  listWaiting(max) {
    const topology = this.#topology
    if (topology) for (const enter of this.#told.splice(0)) enter([topology])
    return this.ledger.listWaiting(max)
  }

  /** @param {import('./balance.js').Waiting[]} all */
  restore(all) {
    for (const waiting of all) this.ledger.restore(waiting)
    this.#lookSoon()
  }

  #lookSoon() {
    if (!this.#isDue) setTimeout(() => this.isEnded || this.#look(), EVERY_MS)
    this.#isDue = true
  }

  async #look() {
    const now = await this.#describe().catch(() => null)
    const topologies = [this.#topology, now].filter((one) => one !== null)
    // Until the broker has answered once, nothing is known about its routes.
    const told = topologies.length ? this.#told.splice(0) : []
    for (const enter of told) enter(topologies)
    if (this.#marks > MARKS_MAX) this.ledger.giveUp()
    if (topologies.length) this.#marks = 0
    this.ledger.look(now)
    const isIdle = !told.length && !this.#told.length && !this.ledger.isWaiting
    this.#topology = isIdle ? null : (now ?? this.#topology)
    this.#isDue = false
    if (!isIdle) this.#lookSoon()
  }

  /**
   * @param {Told} told
   * @param {Topology[]} topologies from before and after the report
   * @param {number} at when the report came
   */
  #enter({ report, service, subscriptions, tally }, topologies, at) {
    const { ledger } = this
    if (report.type === 'sent') {
      for (const id of report.ids) ledger.sent(id)
      ledger.sentUnchecked(report.count - report.ids.length)
    } else if (report.type === 'stored') {
      const place = service.outputs[report.output]
      for (const copy of place ? report.copies : [])
        this.#store(copy, place, copy.parent && subscriptions[copy.parent.input], topologies, at)
    } else if ('marks' in report) {
      const { type, count, input, marks } = report
      const subscription = subscriptions[input] ?? ''
      const topology = topologies[topologies.length - 1]
      for (const mark of marks) ledger.arrived(mark, subscription, topology)
      if (type === 'interrupted') return marks.forEach((mark) => ledger.interrupted(mark, subscription))
      for (const { id } of this.#adopts ? marks : [])
        if (id.includes('.') && !this.#series.has(id.split('.')[0])) ledger.sent(id)
      const place = type === 'dropped' ? topology.rejectsAt(subscription, service) : null
      const ended = place ? marks.filter((mark) => !ledger.rejected(mark, subscription, topology)) : marks
      const fate = type === 'dropped' || type === 'runaway' ? 'lost' : type
      for (const mark of ended) if (ledger.settled(mark, subscription, fate, service.name)) tally.repeated()
      if (fate !== 'lost') return
      const moves = place && topology.movesOf(subscription, undefined)
      const isKept = place && (!moves || moves.read.length + moves.unread.length > 0)
      // The cards also count the losses of messages that can't be followed.
      const lost = ended.length + (isKept ? 0 : count - marks.length)
      ledger.lose(
        { service: service.name, ...(place && { place }), cause: type === 'runaway' ? type : 'discarded' },
        lost,
      )
    }
  }

  /**
   * @param {import('./types.js').Copy} copy
   * @param {import('./types.js').Place} place
   * @param {string | undefined} from the parent's subscription
   * @param {Topology[]} topologies
   */
  #store(copy, place, from, topologies, at = Date.now()) {
    const { ledger } = this
    const routingKey = place.kind === 'queue' ? place.name : (copy.routingKey ?? place.routingKey ?? '')
    const reaches = topologies.map((one) => one.reach(place, routingKey))
    const readers = awaited(reaches, !copy.parent)
    // The broker routes a delayed message only when it is due.
    if (copy.delay && readers?.length === 0)
      return ledger.stored({ ...copy, routingKey }, from, [topologies[0].holderOf(place, copy.delay)], at + copy.delay)
    ledger.stored({ ...copy, routingKey }, from, readers)
    if (!reaches.every((one) => one?.isUnroutable)) return
    ledger.settled({ ...copy, key: '' }, `nowhere ${place.name}`, 'lost')
    ledger.lose({ place, cause: 'unroutable' })
  }
}

/**
 * The subscriptions that have certainly got a message and must acknowledge it; null if its routes are unknown. A result
 * is finished where no service reads it, while a source's message waits for its first reader.
 * @param {(import('./types.js').Reach | null)[]} reaches
 * @param {boolean} isFirst
 */
function awaited(reaches, isFirst) {
  const known = reaches.filter((one) => one !== null)
  if (known.length < reaches.length) return null
  const isCertain = (/** @type {string} */ name) =>
    known.every(({ read, unread }) => read.includes(name) || unread.includes(name))
  const { read, unread } = known[known.length - 1]
  return (isFirst && !read.length ? unread : read).filter(isCertain)
}
