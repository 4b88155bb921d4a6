// The outbox of tables. Every tab reads the same state from the journal, and one of them sends (term.js).
import { eventText, firstPlaceOf } from '../../kafka/index.js'
import { asking, closingForMany, sleep } from '../../platform/index.js'
import { errorOf, refused, topicDeleted } from '../errors.js'
import { Hold } from '../hold.js'
import { commitsOf } from '../progress.js'
import { againWhileMissing } from '../retention-guard.js'
import { prepare } from './binding.js'
import { Election } from './election.js'
import { upstreamRecordOf } from './records.js'
import { rowOf } from './sender.js'
import { Tables } from './tables.js'
import { Term } from './term.js'

/** @import { Engine, Host, Viewer } from '../upstream.js' */

/** How long a stop waits for the running request, in ms. It can't wait for its end, because that may await the stop. */
const STOP_MS = 2000

/** @implements {Engine} */
export class TableOutbox {
  #host
  #tables
  #election
  #hold
  /** @type {Term | undefined} */
  #term
  /** Aborted after the stop. */
  #ending = closingForMany()
  /** @type {Promise<void> | undefined} */
  #stopped
  /** @type {Set<() => void>} */
  #waits = new Set()
  #hasStarted = false
  #failuresVersion = ''

  /**
   * For each topic, its binding and one of its changes, as last seen.
   * @type {Map<string, { epoch: string, id: string | undefined }>}
   */
  #seen = new Map()

  /**
   * The server's rows that `failed` has last shown to each viewer, by id. A retry must replace no row that its viewer
   * has not seen.
   * @type {Record<Viewer, Map<string, import('../../kafka/table/encoding.js').Packed>>}
   */
  #shownRows = { app: new Map(), devtools: new Map() }

  /** How often changes were deleted with their topic, and how many of those a flush has told. */
  #losses = 0
  #toldLosses = 0

  /** @param {Host} host */
  constructor(host) {
    const changed = () => this.#changed()
    this.#host = host
    this.#hold = new Hold(changed, host.signal)
    this.#election = new Election(host, changed)
    this.#tables = new Tables(host, { read: changed, failed: host.crash }, this.#ending.signal)
    host.closed.addEventListener('abort', () => this.stop(), { signal: this.#ending.signal })
  }

  async start() {
    const { admin, signal } = this.#host
    const prepareOne = async (/** @type {Tables['replicas'][number]} */ replica) => {
      // This fails if a newer tabmq has written the commits, so it comes before any change.
      await Promise.all([commitsOf(admin, replica.topic), replica.ready])
      await againWhileMissing(() => prepare(admin, replica, signal))
    }
    await Promise.all(this.#tables.replicas.map(prepareOne))
    await this.#election.join(signal)
    await this.#until(() => !this.#election.isWon || this.#tables.areBound, signal)
    this.#hasStarted = true
    this.#changed()
  }

  #changed() {
    if (this.#ending.signal.aborted) return
    const host = this.#host
    this.#hold.restore(this.#tables.all.map(({ hold }) => hold))
    this.#noteLosses()

    const isWon = this.#election.isWon
    if (!isWon) this.abandon()
    else if (!host.signal.aborted)
      this.#term ??= new Term({ host, tables: this.#tables, election: this.#election, hold: this.#hold })
    this.#term?.changed()

    // Until then, the counts of an outbox of records that this one replaces are truer.
    if (this.#hasStarted) this.#publish()
    for (const check of [...this.#waits]) check()
  }

  #publish() {
    const host = this.#host
    const { all, tails } = this.#tables
    const isWon = this.#election.isWon
    const sum = (/** @type {number[]} */ counts) => counts.reduce((a, b) => a + b, 0)
    const failed = sum(all.map(({ failed }) => failed.size))
    const open = sum(all.map(({ byId }) => byId.size)) + sum(tails.map(({ untaken }) => untaken.size))
    const failing = sum(all.map(({ failing }) => failing.size))
    // A page that lists the failed changes reads them again when the state is another object.
    const version = String(all.map(({ failuresVersion }) => failuresVersion))
    const retryAt = this.#hold.current?.until ?? null
    host.publish(
      { isActive: isWon, waiting: open - failed, failing, failed, retryAt },
      version !== this.#failuresVersion,
    )
    this.#failuresVersion = version
  }

  #noteLosses() {
    for (const topic of this.#host.options.topics) {
      const table = this.#tables.journal.state.tables.get(topic)
      const { epoch, id } = this.#seen.get(topic) ?? {}
      if (id !== undefined && table?.epoch !== epoch && !table?.knows(id)) this.#losses++
      this.#seen.set(topic, { epoch: table?.epoch ?? '', id: table?.byId.keys().next().value })
    }
  }

  /**
   * Resolves when `test` returns true. It is asked now and after each change, and may throw.
   * @param {() => boolean} test
   * @param {AbortSignal} ended
   */
  #until(test, ended) {
    let check = () => {}
    /** @type {Promise<void>} */
    const passed = new Promise((resolve, reject) => {
      check = () => {
        try {
          if (test()) resolve()
        } catch (error) {
          reject(error)
        }
      }
    })
    this.#waits.add(check)
    check()
    return asking(() => passed, ended).finally(() => this.#waits.delete(check))
  }

  /** @type {Engine['wake']} */
  wake(reason) {
    if (reason === 'tryNow') this.#hold.lift()
    this.#term?.wake(reason)
  }

  /** @type {Engine['flush']} */
  async flush(ended) {
    const tables = this.#tables
    const told = this.#toldLosses
    await tables.localWrites()
    await Promise.all(tables.replicas.map((replica) => replica.catchUp(ended)))
    this.#host.wakeSender()
    await this.#until(() => tables.areBound, ended)

    let last = tables.journal.state.lastPlace
    const withTails = tables.replicas.filter(({ rows }) => rows?.tail?.untaken.size)
    for (const [replica, ends] of withTails.map(
      (one) => /** @type {const} */ ([one, one.rows?.reader.nextOffsets ?? []]),
    )) {
      const isPassed = () => ends.every((end, at) => end <= (replica.table?.binding.positions[at] ?? 0))
      await this.#until(() => tables.areBound && (replica.rows?.tail?.untaken.size === 0 || isPassed()), ended)
      last = tables.journal.state.lastPlace
    }

    const losses = this.#losses
    await this.#until(() => this.#losses > losses || (tables.areBound && this.#isDeliveredTo(last)), ended)
    if (this.#losses === told) return
    this.#toldLosses = this.#losses
    throw topicDeleted(this.#host.options.topics.join(', '))
  }

  /**
   * Throws if a change up to this place has failed, unless a correction ahead of it may still bring it back.
   * @param {number} place
   */
  #isDeliveredTo(place) {
    const tables = this.#tables
    const failed = tables.failed.find(({ change }) => change.place <= place)?.change
    if (!failed && (tables.head?.change.place ?? Infinity) <= place) return false
    const corrections = tables.all.flatMap(({ corrections }) => [...corrections])
    if (corrections.some((change) => firstPlaceOf(change) <= (failed?.place ?? place))) return false
    if (failed) throw refused(failed.id)
    return true
  }

  /** @type {Engine['failed']} */
  async failed(limit, viewer) {
    await this.#tables.journal.catchUp(this.#host.signal)
    const items = this.#tables.failed.slice(0, limit)
    for (const shown of Object.values(this.#shownRows))
      for (const id of shown.keys()) if (!this.#tables.find(id)?.change.error) shown.delete(id)
    for (const item of items) this.#shownRows[viewer].set(item.change.id, rowOf(item))
    return items.map((item) => ({
      ...upstreamRecordOf(item, rowOf(item)),
      error: errorOf(item.change.error ?? { message: '' }),
    }))
  }

  /** @type {Engine['waiting']} */
  async waiting(limit) {
    const records = []
    for (const item of this.#tables.waiting()) if (records.push(upstreamRecordOf(item, null)) === limit) break
    return records
  }

  /** @type {Engine['decide']} */
  async decide(change, action, viewer) {
    const { journal, replicas } = this.#tables
    await Promise.all(replicas.map((replica) => replica.catchUp(this.#host.signal, 'lastStable')))
    const item = this.#tables.find(change)
    if (!item?.change.error) return false
    const { topic } = item.table.binding
    const shown = this.#shownRows[viewer].get(change)
    this.#shownRows[viewer].delete(change)
    const base = action === 'cancel' ? null : shown === undefined ? rowOf(item) : shown
    const { id, text } = eventText({ type: 'decide', topic, change, action, base })
    await journal.append(text)
    return journal.state.tables.get(topic)?.recent.has(id) ?? false
  }

  abandon() {
    this.#term?.end()
    this.#term = undefined
  }

  stop() {
    return (this.#stopped ??= this.#stop())
  }

  async #stop() {
    const done = new AbortController()
    this.#term?.changed()
    Promise.resolve(this.#term?.done).then(() => done.abort())
    await sleep(STOP_MS, done.signal)
    this.abandon()
    this.#ending.abort(this.#host.signal.reason)
    await this.#election.leave()
  }
}
