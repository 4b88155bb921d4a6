// Follows each sent message, and all that comes of it, to its fate. It needs no cluster, and its memory is bounded.
//
// A message has a part for each route by which a subscription gets it. Reports come in any order, so a part may be settled
// before the ledger has heard where it came from.
import { isFromOutside, remember } from './messages.js'

/**
 * @typedef {import('./types.js').Loss} Loss
 * @typedef {import('./types.js').Place} Place
 * @typedef {'completed' | 'deadLettered' | 'lost' | 'waiting' | 'unchecked'} Fate
 * @typedef {{ parent: Part | null, key: string, index: number, times: number }} Origin one send of the parent, which a repeat
 *   makes again. `key` is the parent's
 * @typedef {{ route: string, subscription: string, origins: Origin[], completed: number, deadLettered: number, lost: number,
 *   vanished: { fate: 'completed' | 'deadLettered' | 'lost', loss: Loss | null } | null, since: number,
 *   isInterrupted: boolean, ofRoute: Origin[] }} Part `ofRoute`: all sends on its route, for a reader that came after them
 * @typedef {{ id: string, parts: Part[], sends: Map<string, Origin[]>, isSent: boolean, isUnchecked: boolean, isReordered: boolean,
 *   counted: (keyof import('./types.js').Balance)[] }} Message
 */

/** The most waiting messages that are followed, and the most finished ones whose repeats are recognized. */
const REMEMBERED = { waiting: 20_000, finished: 5000 }
/** The most keys whose order is checked. The ones that were seen longest ago are forgotten. */
const KEYS_MAX = 5000
/** A part must have waited for so many looks at the broker before it can be missed there. */
const LOOKS_MIN = 4

export class Ledger {
  /** @type {Map<string, Message>} */ #waiting = new Map()
  /** @type {Map<string, Message>} */ #finished = new Map()
  /** @type {Set<Message>} */ #changed = new Set()
  /** @type {Map<string, number>} */ #highestOfKey = new Map()
  /** @type {Map<string, Loss>} */ #losses = new Map()
  /** How many messages each subscription lacked at the last look. @type {Map<string, number>} */ #missing = new Map()
  /** The first completions since the last look, in their order. @type {{ message: Message, part: Part, key: string }[]} */
  #completions = []
  #looks = 0
  /** @type {import('./types.js').Balance} */
  balance = { sent: 0, completed: 0, deadLettered: 0, lost: 0, waiting: 0, unchecked: 0, repeated: 0, reordered: 0 }

  get losses() {
    return [...this.#losses.values()].filter(({ count }) => count > 0).map((loss) => ({ ...loss }))
  }

  get isWaiting() {
    return this.#waiting.size > 0
  }

  /** @param {string} id */
  sent(id) {
    this.#message(id).isSent = true
  }

  /** Counts messages that can't be followed. @param {number} count */
  sentUnchecked(count) {
    this.balance.sent += count
    this.balance.unchecked += count
  }

  /**
   * A broker has stored a copy for these subscriptions; null if they are not known.
   * @param {import('./types.js').Copy} copy @param {string | undefined} from the parent's subscription @param {string[] | null} subscriptions
   */
  stored({ id, route, index, parent: before }, from, subscriptions) {
    const message = this.#message(id)
    message.isUnchecked ||= subscriptions === null
    const parent = before && from !== undefined ? this.#part(message, before.route, from) : null
    const parts = (subscriptions ?? []).map((subscription) => this.#part(message, route, subscription))
    for (const origins of [sendsOn(message, route), ...parts.map((part) => part.origins)]) {
      const origin = origins.find((one) => one.parent === parent && one.index === index)
      if (origin) origin.times++
      else origins.push({ parent, key: before?.key ?? '', index, times: 1 })
    }
  }

  /**
   * True if the subscription had completed it before.
   * @param {import('./types.js').Mark} mark @param {string} subscription @param {'completed' | 'deadLettered' | 'lost'} fate
   */
  settled({ id, route, key }, subscription, fate) {
    const message = this.#message(id)
    message.isSent ||= isFromOutside(route)
    const part = this.#part(message, route, subscription)
    if (part.vanished?.loss) part.vanished.loss.count--
    part.vanished = null
    part[fate]++
    if (fate !== 'completed') return false
    if (part.completed > 1) return part.completed > copiesOf(part)
    if (key) this.#completions.push({ message, part, key })
    return false
  }

  /** A service has begun its work on it, and has ended before it was settled. @param {import('./types.js').Mark} mark @param {string} subscription */
  interrupted({ id, route }, subscription) {
    this.#part(this.#message(id), route, subscription).isInterrupted = true
  }

  /** @param {Omit<Loss, 'count'>} where */
  lose(where, count = 1) {
    const name = JSON.stringify([where.service, where.place?.kind, where.place?.name, where.cause])
    const loss = this.#losses.get(name) ?? { ...where, count: 0 }
    this.#losses.set(name, loss)
    loss.count += count
    return loss
  }

  /** Gives up on all waiting messages, since reports about them were skipped. */
  giveUp() {
    for (const message of this.#waiting.values()) this.#changed.add(Object.assign(message, { isUnchecked: true }))
  }

  /**
   * Brings the balance up to date. If more parts wait for a subscription than its broker holds, the oldest have vanished. One that
   * turns up later is taken back.
   * @param {import('./types.js').Topology | null} topology null while the broker doesn't answer
   */
  look(topology) {
    this.#looks++
    for (const { message, part, key } of this.#completions.splice(0)) this.#checkOrder(message, part, key)
    if (topology) this.#findVanished(topology)
    for (const message of this.#changed) this.#count(message)
    this.#changed.clear()
    for (const message of this.#waiting.values()) {
      if (this.#waiting.size <= REMEMBERED.waiting) break
      this.#count(Object.assign(message, { isUnchecked: true }))
    }
  }

  /** @param {Message} message @param {Part} part @param {string} key */
  #checkOrder(message, part, key) {
    const [, source, n] = /^(.{1,64})\.(\d{1,15})$/.exec(message.id) ?? []
    const earlier = earlierKeys(part)
    if (!source || earlier === null) return
    const stream = `${source} ${part.route} ${part.subscription} ${earlier} ${key}`
    const highest = this.#highestOfKey.get(stream) ?? 0
    message.isReordered ||= Number(n) < highest
    remember(this.#highestOfKey, stream, Math.max(highest, Number(n)), KEYS_MAX)
  }

  /** @param {import('./types.js').Topology} topology */
  #findVanished(topology) {
    /** @type {Map<string, [Message, Part][]>} */ const open = new Map()
    for (const message of this.#waiting.values())
      for (const part of message.parts) {
        if (part.since > this.#looks - LOOKS_MIN || fateOf(part) !== 'waiting') continue
        const all = open.get(part.subscription) ?? []
        open.set(part.subscription, all)
        all.push([message, part])
      }
    const before = this.#missing
    this.#missing = new Map()
    for (const [subscription, all] of open) {
      const missing = Math.max(0, all.length - topology.depthOf(subscription))
      this.#missing.set(subscription, missing)
      // A report may still be on its way, so it takes two looks.
      for (const [message, part] of all.slice(0, Math.min(missing, before.get(subscription) ?? 0))) {
        const end = topology.endOf(subscription)
        part.vanished = typeof end === 'string' ? { fate: end, loss: null } : { fate: 'lost', loss: this.lose(end) }
        this.#changed.add(message)
      }
    }
  }

  /** @param {Message} message */
  #count(message) {
    const { id, parts, isSent, isUnchecked, isReordered } = message
    /** @type {Map<Part, number>} */ const known = new Map()
    const fates = parts.map((part) => fateOf(part, known))
    const worst = /** @type {const} */ (['waiting', 'lost', 'deadLettered']).find((one) => fates.includes(one))
    const fate = isUnchecked ? 'unchecked' : (worst ?? 'completed')
    for (const name of message.counted) this.balance[name]--
    message.counted = isSent ? ['sent', fate] : []
    if (isSent && isReordered) message.counted.push('reordered')
    if (isSent && parts.some((part) => isRepeated(part, known))) message.counted.push('repeated')
    for (const name of message.counted) this.balance[name]++
    if (fate === 'waiting') {
      this.#finished.delete(id)
      this.#waiting.set(id, message)
    } else {
      this.#waiting.delete(id)
      remember(this.#finished, id, message, REMEMBERED.finished)
    }
  }

  /** @param {string} id */
  #message(id) {
    let message = this.#waiting.get(id) ?? this.#finished.get(id)
    if (!message) {
      message = { id, parts: [], sends: new Map(), isSent: false, isUnchecked: false, isReordered: false, counted: [] }
      this.#waiting.set(id, message)
    }
    this.#changed.add(message)
    return message
  }

  /** A subscription that ends with a space stands for the first that begins with it. @param {Message} message @param {string} route @param {string} subscription */
  #part(message, route, subscription) {
    const { parts } = message
    const isIt = (/** @type {string} */ other) =>
      other === subscription || (other.endsWith(' ') && subscription.startsWith(other))
    const known = parts.find((one) => one.route === route && isIt(one.subscription))
    if (known) return Object.assign(known, { subscription })
    /** @type {Part} */
    const part = {
      route,
      subscription,
      origins: [],
      ofRoute: sendsOn(message, route),
      completed: 0,
      deadLettered: 0,
      lost: 0,
      vanished: null,
      since: this.#looks,
      isInterrupted: false,
    }
    parts.push(part)
    return part
  }
}

/** @param {Message} message @param {string} route */
function sendsOn({ sends }, route) {
  const origins = sends.get(route) ?? []
  sends.set(route, origins)
  return origins
}

/**
 * The keys that it had on its way. Only messages that shared each of them were promised an order. Null if it lacked one.
 * @param {Part} part @param {Map<Part, string | null>} known @returns {string | null}
 */
function earlierKeys(part, known = new Map()) {
  if (!part.route.includes('/')) return ''
  if (!known.has(part)) {
    known.set(part, null)
    const ways = (part.origins.length ? part.origins : part.ofRoute).map(({ parent, key }) => {
      const before = parent && key ? earlierKeys(parent, known) : null
      return before === null ? null : `${before} ${key}`
    })
    if (new Set(ways).size === 1) known.set(part, ways[0])
  }
  return known.get(part) ?? null
}

/**
 * How often its subscription gets it if nothing is repeated. That is more than once where two branches have met.
 * @param {Part} part @param {Map<Part, number>} known @returns {number}
 */
function copiesOf(part, known = new Map()) {
  if (!known.has(part)) {
    // An app that passes headers on can make a part its own ancestor.
    known.set(part, 1)
    const sumOf = (/** @type {Origin[]} */ origins) =>
      origins.reduce((sum, { parent, times }) => sum + Math.min(times, parent ? copiesOf(parent, known) : 1), 0)
    // A reader that came later may get any of the route's copies, and need not get all.
    const settled = part.completed + part.deadLettered + part.lost
    known.set(part, sumOf(part.origins) || Math.min(settled, sumOf(part.ofRoute)) || 1)
  }
  return known.get(part) ?? 1
}

/** @param {Part} part @param {Map<Part, number>} known */
function isRepeated(part, known) {
  const { isInterrupted, completed, deadLettered, lost } = part
  return completed > copiesOf(part, known) || (isInterrupted && completed + deadLettered + lost > 0)
}

/** @param {Part} part @param {Map<Part, number>} [known] @returns {Fate} */
function fateOf(part, known) {
  const rest = copiesOf(part, known) - part.completed
  if (rest <= 0) return 'completed'
  if (rest <= part.deadLettered) return 'deadLettered'
  if (rest <= part.deadLettered + part.lost) return 'lost'
  return part.vanished?.fate ?? 'waiting'
}
