// Repeats what happened in one topic, slowly enough for the eye: a message travels to its leader, is copied, and
// arrives. The cluster takes a few ms for that, so each cell and arrival is held back until its chip is there. Only the
// demo's first message is shown at once.
import { app } from '../../app.js'
import { endOf } from '../../state/lag.js'
import * as members from '../../work/members.js'
import { recordLabel } from '../schemas/labels.js'
import { forget, isSending, messagesTo } from './messages.js'
import { OWN, clientId, recordId } from './scene.js'
import { Tail } from './tail.js'

/**
 * @typedef {import('./messages.js').Message} Message
 * @typedef {import('./messages.js').Member} Member
 * @typedef {import('./messages.js').Arrival} Arrival
 * @typedef {import('../../state/sources.js').PartitionState} PartitionState
 * @typedef {import('../picture/flights.js').Flight} Flight
 * @typedef {object} Lane Its offsets are exclusive ends.
 * @property {number} taken of the records whose playback has begun
 * @property {number} stored of those that the leader's lane shows
 * @property {number} copied of those that the followers' lanes show
 * @property {number} floodedAt when records last came too fast to follow
 * @property {number} waitingSince since when records wait above the high watermark, or 0
 * @property {number} epoch
 * @property {Promise<unknown>} storing keeps the order of cells whose chips differ in speed
 * @property {Tail} tail
 */

/** The time of a chip from one node to the next, in ms. */
const OWN_MS = 600
const OTHER_MS = 320
/** More new records than this at once are a flood. */
const FLOOD = 6
/** Records are shown without a chip after this wait for their acknowledgement, in ms. */
const PATIENCE_MS = 600
/** How many values a consumer shows, and how many of them may be the user's. */
const RECEIVED_MAX = 4
const OWN_MAX = 3

/** Replays one topic's events as a slow animation. */
export class Playback {
  /**
   * By partition.
   * @type {Map<number, Lane>}
   */
  lanes = new Map()

  /**
   * What each consumer shows, oldest first.
   * @type {WeakMap<Member, Arrival[]>}
   */
  #shown = new WeakMap()

  /** @type {WeakMap<Arrival, 'flying' | 'landed'>} */
  #states = new WeakMap()

  /**
   * The chip on its way to each member from each partition.
   * @type {Map<string, Promise<void>>}
   */
  #flights = new Map()

  /**
   * For each member: the end of what it has received of each partition, since it last joined its group.
   * @type {WeakMap<Member, { joinedAt: number, ends: Map<number, number> }>}
   */
  #receivedTo = new WeakMap()

  #view

  /**
   * What has happened so far is not repeated.
   * @param {string} topic
   * @param {{ fly: (flight: Flight, ms: number) => Promise<void>, changed: (afterMs?: number) => void }} view
   */
  constructor(topic, view) {
    this.topic = topic
    this.#view = view
    for (const message of messagesTo(topic)) message.stage = 'copied'
    for (const member of this.#members()) this.#land(member, this.#news(member))
  }

  /** True until a consumer shows the demo's first message since the page was loaded. */
  get awaitsDemo() {
    const { demo } = app
    const hasConsumer = demo.state === 'starting' || this.#members().some(({ isWanted }) => isWanted)
    return !demo.firstShownAt && hasConsumer && this.topic === demo.topic && demo.state !== 'stopped'
  }

  /** True from the delivery of that message until it is shown. */
  get isDemoArriving() {
    return this.awaitsDemo && this.#members().some(({ arrivals }) => arrivals.length > 0)
  }

  /**
   * Starts the chips for what is new.
   * @param {[number, PartitionState][]} shown partitions
   * @param {number} room cells in a lane
   */
  advance(shown, room) {
    this.lanes = new Map(shown.map(([index, known]) => [index, this.#lane(index, known)]))
    for (const [index, known] of shown) this.#follow(index, known, room)
    for (const message of messagesTo(this.topic)) if (!this.lanes.has(message.partition)) message.stage = 'copied'
    const leaders = new Map(shown.map(([index, { leader }]) => [index, leader]))
    for (const member of this.#members()) this.#deliver(member, leaders)
  }

  /**
   * What a consumer shows, newest first: the user's latest messages, and as many others as there is room for.
   * @param {Member} member
   */
  received(member) {
    const own = this.#own(member).filter((arrival) => this.hasLanded(arrival))
    const others = (this.#shown.get(member) ?? []).filter((arrival) => !own.some((one) => isSame(one, arrival)))
    return [
      ...others.map((arrival) => ({ ...arrival, isOwn: false })),
      ...own.slice(-OWN_MAX).map((arrival) => ({ ...arrival, isOwn: true })),
    ]
      .slice(-RECEIVED_MAX)
      .sort((a, b) => b.order - a.order || b.offset - a.offset)
  }

  /** @param {Arrival} arrival */
  hasLanded(arrival) {
    return this.#states.get(arrival) === 'landed'
  }

  /**
   * The end of the records that a group is seen to have read. Its running consumers may be ahead of its commit, and a
   * record whose chip is still on its way has not arrived.
   * @param {string} group
   * @param {number} partition
   * @param {number} committed
   */
  readTo(group, partition, committed) {
    const underWay = this.#running(group)
      .flatMap((member) => this.#arrivals(member))
      .filter((arrival) => arrival.partition === partition && !this.hasLanded(arrival))

    return Math.min(this.#receivedBy(group, partition, committed), ...underWay.map(({ offset }) => offset))
  }

  /**
   * How many of the drawn partitions' messages a group has neither received nor committed.
   * @param {string} group
   * @param {(number | null)[]} positions by partition
   */
  countUnreceived(group, positions) {
    let count = 0
    for (const [partition, { copied, tail }] of this.lanes) {
      const from = this.#receivedBy(group, partition, positions[partition] ?? Infinity)
      const gaps = [...tail.contents].filter(
        ([offset, { marker, isGone }]) => from <= offset && offset < copied && (marker || isGone),
      )
      count += Math.max(0, copied - from) - gaps.length
    }
    return count
  }

  /**
   * A member keeps only its last arrivals, which may leave out a partition of a busy topic.
   * @param {Member} member
   * @param {import('../../work/members.js').Delivery} delivery
   */
  noteDelivery(member, { topic, partition, to }) {
    if (topic === this.topic) this.#endsOf(member).set(partition, to)
  }

  /**
   * @param {string} group
   * @param {number} partition
   * @param {number} committed
   */
  #receivedBy(group, partition, committed) {
    return Math.max(committed, ...this.#running(group).map((member) => this.#endsOf(member).get(partition) ?? 0))
  }

  /** @param {string} group */
  #running(group) {
    return this.#members().filter(({ spec, state }) => spec.group === group && state === 'running')
  }

  /** @param {Member} member */
  #endsOf(member) {
    const { joinedAt } = member
    const known = this.#receivedTo.get(member)
    if (known?.joinedAt === joinedAt) return known.ends

    /** @type {Map<number, number>} */
    const ends = new Map()
    this.#receivedTo.set(member, { joinedAt, ends })
    return ends
  }

  /** @returns {Member[]} */
  #members() {
    return members.list().filter(({ spec }) => spec.topics.includes(this.topic))
  }

  /** @param {Member} member */
  #own(member) {
    return messagesTo(this.topic).flatMap(({ arrivals }) => arrivals.get(member) ?? [])
  }

  /** @param {Member} member */
  #arrivals(member) {
    const own = this.#own(member)
    const others = member.arrivals.filter((one) => one.topic === this.topic && !own.some((same) => isSame(same, one)))
    return [...others, ...own]
  }

  /** @param {Member} member */
  #news(member) {
    return this.#arrivals(member).filter((arrival) => !this.#states.has(arrival))
  }

  /**
   * @param {number} index
   * @param {PartitionState} known
   * @returns {Lane}
   */
  #lane(index, known) {
    const lane = this.lanes.get(index)
    const epoch = known.leaderEpoch
    if (lane && lane.epoch === epoch) return lane
    // A new leader may lack records, and give their offsets to others.
    const end = known.progress[known.leader ?? -1]?.logEnd ?? Infinity
    if (lane && end >= lane.taken) return Object.assign(lane, { epoch })
    const unplayed = messagesTo(this.topic).find(({ partition, stage }) => partition === index && stage === 'acked')
    const taken = unplayed?.offset ?? endOf(known)
    const tail = new Tail(this.topic, index)
    return {
      taken,
      stored: taken,
      copied: taken,
      floodedAt: -Infinity,
      waitingSince: 0,
      epoch,
      storing: Promise.resolve(),
      tail,
    }
  }

  /**
   * @param {number} index
   * @param {PartitionState} known
   * @param {number} room
   */
  #follow(index, known, room) {
    const lane = /** @type {Lane} */ (this.lanes.get(index))
    for (const message of messagesTo(this.topic)) {
      if (message.partition !== index) continue
      if (message.stage === 'acked') this.#store(lane, known, message.offset + 1, message)
      else if ((lane.tail.contents.get(message.offset)?.label ?? message.label) !== message.label) forget(message)
    }
    // The next record may be the user's.
    if (isSending(PATIENCE_MS)) return this.#view.changed(PATIENCE_MS)
    const end = endOf(known)
    const { logStart = 0, logEnd = 0 } = known.progress[known.leader ?? -1] ?? {}
    if (end - lane.taken > FLOOD) lane.floodedAt = performance.now()
    const isFlooded = isFlooding(lane)
    const isReadable = !isFlooded && known.leader !== null
    const reading =
      isReadable && lane.tail.read(Math.max(logStart, Math.min(end, lane.stored) - room, end - 2 * room), end)
    if (end > lane.taken) this.#store(lane, known, end, null, reading)
    else if (reading) reading.then((hasLearnt) => hasLearnt && this.#view.changed())
    // On a quiet topic, nothing else would bring another read.
    if (reading) reading.then(() => lane.tail.hasMissed && this.#view.changed(PATIENCE_MS))
    lane.waitingSince = logEnd > lane.taken ? lane.waitingSince || performance.now() : 0
    if (lane.waitingSince && performance.now() - lane.waitingSince >= PATIENCE_MS) lane.stored = lane.copied = logEnd
    else if (lane.waitingSince || isFlooded) this.#view.changed(PATIENCE_MS)
  }

  /**
   * Shows the records up to `end`, with one chip for the last of them.
   * @param {Lane} lane
   * @param {PartitionState} known
   * @param {number} end
   * @param {Message | null} own
   * @param {unknown} [reading]
   */
  async #store(lane, { leader, isr }, end, own, reading) {
    const { partition, contents } = lane.tail
    const followers = isr.filter((id) => id !== leader)
    const hasChip = leader !== null && (own || !isFlooding(lane))
    /**
     * @param {number | string | undefined} from
     * @param {number} to
     */
    const fly = (from, to) => {
      const label = own?.label ?? contents.get(end - 1)?.label
      return from !== undefined && this.#fly(from, to, { partition, offset: end - 1, label }, !!own)
    }
    Object.assign(lane, { taken: Math.max(lane.taken, end), waitingSince: 0 })
    if (own) Object.assign(own, { stage: 'sent', leader, followers })
    const storing = async () => {
      await Promise.race([reading, new Promise((resolve) => setTimeout(resolve, PATIENCE_MS))])
      if (hasChip && (own || lane.stored < end)) await fly(own ? OWN : this.#producerOf(partition, end - 1), leader)
    }
    await (lane.storing = Promise.all([lane.storing, storing()]).then(() => {}))
    lane.stored = Math.max(lane.stored, end)
    // Only the user's messages are seen to be copied: more chips would be hard to follow.
    if (own && hasChip) {
      own.stage = 'stored'
      this.#view.changed(0)
      await Promise.all(followers.map((id) => fly(leader, id)))
    }
    lane.copied = Math.max(lane.copied, end)
    if (own) own.stage = 'copied'
    this.#view.changed(hasChip ? 0 : undefined)
  }

  /**
   * @param {Flight['from']} from
   * @param {Flight['to']} to
   * @param {{ partition: number, offset: number, label?: string }} record
   * @param {boolean} isOwn
   */
  #fly(from, to, { partition, offset, label }, isOwn) {
    if (!isOwn && this.awaitsDemo) return Promise.resolve()

    const record = recordId(partition, offset)
    return this.#view.fly(
      {
        from,
        to,
        record,
        lane: partition,
        kind: 'record',
        label: recordLabel({ topic: this.topic, partition, offset }, label),
        isOwn,
      },
      isOwn ? OWN_MS : OTHER_MS,
    )
  }

  /**
   * Known only for this page's producers.
   * @param {number} partition
   * @param {number} offset
   */
  #producerOf(partition, offset) {
    const producers = app.ledger?.find(this.topic, partition)?.producers ?? []
    for (const [name, { acked }] of producers)
      if (acked.list.some(({ from, to }) => from <= offset && offset < to)) return clientId({ name })
  }

  /**
   * @param {Member} member
   * @param {Map<number, number | null>} leaders of the partitions that are drawn
   */
  #deliver(member, leaders) {
    for (const arrival of this.#news(member).reverse()) {
      const { partition, offset } = arrival
      const lane = this.lanes.get(partition)
      const from = leaders.get(partition) ?? null
      const own = messagesTo(this.topic).find(({ arrivals }) => arrivals.get(member) === arrival)
      const hasChip = lane && from !== null && (own || !isFlooding(lane))
      if (hasChip && (own ? own.stage !== 'copied' : offset >= lane.copied)) continue
      const to = clientId({ name: member.spec.clientId, group: member.spec.group })
      const way = `${to} ${partition} ${own ? offset : ''}`
      if (hasChip && !this.#flights.has(way)) {
        const flying = this.#fly(from, to, arrival, !!own).then(() => void this.#flights.delete(way))
        this.#flights.set(way, flying)
      }
      this.#states.set(arrival, 'flying')
      const flying = this.#flights.get(way)
      if (flying) flying.then(() => this.#land(member, [arrival])).then(() => this.#view.changed(0))
      else this.#land(member, [arrival])
    }
  }

  /**
   * @param {Member} member
   * @param {Arrival[]} arrivals
   */
  #land(member, arrivals) {
    if (arrivals.length && this.awaitsDemo) app.demo.firstShownAt = Date.now()

    const ends = this.#endsOf(member)
    for (const arrival of arrivals) {
      this.#states.set(arrival, 'landed')
      ends.set(arrival.partition, Math.max(ends.get(arrival.partition) ?? 0, arrival.offset + 1))
    }

    const all = [...(this.#shown.get(member) ?? []), ...arrivals].sort((a, b) => a.order - b.order)
    this.#shown.set(member, all.slice(-RECEIVED_MAX))
  }
}

/**
 * @param {Arrival} a
 * @param {Arrival} b
 */
const isSame = (a, b) => a.partition === b.partition && a.offset === b.offset

/**
 * A flood is shown without chips and values.
 * @param {Lane} lane
 */
const isFlooding = ({ floodedAt }) => performance.now() - floodedAt < PATIENCE_MS
