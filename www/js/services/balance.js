// Follows each sent message, and all that comes of it, to its fate. It needs no cluster, and its memory is bounded.
//
// A message has a part for each route by which a subscription gets it. Reports come in any order, so a part may be
// settled before the ledger has heard where it came from. When a broker moves a part, the parts at its destinations
// decide its fate.
import { isFromOutside, remember } from './messages.js'
import { OrderCheck } from './order.js'

/**
 * @typedef {import('./types.js').Loss} Loss
 * @typedef {import('./types.js').Place} Place
 * @typedef {'completed' | 'deadLettered' | 'lost' | 'waiting' | 'unchecked'} Fate
 * @typedef {{ parent: Part | null, key: string, index: number, times: number }} Origin one send of the parent, which a
 *   repeat makes again. `key` is the parent's
 * @typedef {import('./types.js').Topology} Topology
 * @typedef {object} Part
 * @property {string} route
 * @property {string} subscription
 * @property {string} reader the service that has settled it, or ''
 * @property {string | undefined} routingKey
 * @property {Origin[]} origins
 * @property {Origin[]} ofRoute all sends on its route, for a reader that came after them
 * @property {number} arrived its copies that no send has brought: from another queue, or from before a reload
 * @property {number} moved its copies that the broker has taken elsewhere
 * @property {number} completed
 * @property {number} deadLettered
 * @property {number} lost
 * @property {{ fate?: Fate, loss?: Loss, to?: Part[], count: number } | null} vanished what seems to have become of its
 *   copies
 * @property {string[]} trail the subscriptions in which it has died since it was last rejected
 * @property {number} since
 * @property {number} due of a delayed result that no service reads: it is complete once it has arrived. Otherwise 0
 * @property {number} unseen the looks at which it had left its waiting place, but had not arrived
 * @property {boolean} isDead it was moved to where no service reads it
 * @property {boolean} isInterrupted
 * @property {boolean} isRejected
 * @property {boolean} isRestored
 * @typedef {object} Waiting
 * @property {string} id
 * @property {string} route
 * @property {string} subscription
 * @property {string | undefined} [routingKey]
 * @property {number} count
 * @property {number} due
 *
 * @typedef {object} Message
 * @property {string} id
 * @property {Part[]} parts
 * @property {Map<string, Origin[]>} sends
 * @property {boolean} isSent
 * @property {boolean} isUnchecked
 * @property {boolean} isReordered
 * @property {import('./order.js').Pass[]} passes
 * @property {(keyof import('./types.js').Balance)[]} counted
 */

/** The most waiting messages that are followed, and the most finished ones whose repeats are recognized. */
const REMEMBERED = { waiting: 20_000, finished: 5000 }
/** The most places whose arrivals are counted. */
const PLACES_MAX = 5000
/** A part must have waited for so many looks at the broker before it can be missed there. */
const LOOKS_MIN = 4
/**
 * A delay begins before its report comes, so a message may rightly leave its waiting place so much sooner than noted.
 * In ms.
 */
const EARLY_MS = 2000

export class Ledger {
  /** @type {Map<string, Message>} */
  #waiting = new Map()
  /** @type {Map<string, Message>} */
  #finished = new Map()
  /** @type {Set<Message>} */
  #changed = new Set()
  #order = new OrderCheck()
  /** @type {Map<string, Loss>} */
  #losses = new Map()

  /**
   * How many messages each subscription lacked at the last look.
   * @type {Map<string, number>}
   */
  #missing = new Map()

  /** The last size of each place that gets delayed messages, and its growth that none has claimed. */
  #arrivals = /** @type {Map<string, { size: number, spare: number }>} */ (new Map())

  /**
   * The first completions since the last look, in their order.
   * @type {{ message: Message, part: Part, key: string }[]}
   */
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

  /**
   * What a later page needs to go on waiting for the oldest parts.
   * @param {number} max
   * @returns {Waiting[]}
   */
  listWaiting(max) {
    /** @type {Waiting[]} */
    const all = []
    for (const { id, parts, isSent } of this.#waiting.values())
      for (const part of isSent ? parts : []) {
        if (all.length === max) return all
        const { route, subscription, routingKey, due } = part
        if (fateOf(part) === 'waiting') all.push({ id, route, subscription, routingKey, due, count: openOf(part) })
      }
    return all
  }

  /**
   * One that turns out to be gone is forgotten, since it may have ended in any way.
   * @param {Waiting} waiting
   */
  restore({ id, route, subscription, routingKey, due, count }) {
    this.sent(id)
    Object.assign(this.#part(this.#message(id), route, subscription), {
      routingKey,
      due,
      arrived: count,
      isRestored: true,
    })
  }

  /**
   * Counts messages that can't be followed.
   * @param {number} count
   */
  sentUnchecked(count) {
    this.balance.sent += count
    this.balance.unchecked += count
  }

  /**
   * A broker has stored a copy for these subscriptions; null if they are not known.
   * @param {import('./types.js').Copy} copy
   * @param {string | undefined} from the parent's subscription
   * @param {string[] | null} subscriptions
   * @param {number} [due] if they only hold it until then
   */
  stored({ id, route, routingKey, index, parent: before }, from, subscriptions, due = 0) {
    const message = this.#message(id)
    message.isUnchecked ||= subscriptions === null
    const parent = before && from !== undefined ? this.#part(message, before.route, from) : null
    const parts = (subscriptions ?? []).map((subscription) => this.#part(message, route, subscription))
    for (const part of parts) {
      // What has become of earlier copies says nothing about this one.
      if (part.vanished?.fate) takeBack(message, part)
      Object.assign(part, { routingKey, due: Math.max(part.due, due) })
    }
    for (const origins of [sendsOn(message, route), ...parts.map((part) => part.origins)]) {
      const origin = origins.find((one) => one.parent === parent && one.index === index)
      if (origin) origin.times++
      else origins.push({ parent, key: before?.key ?? '', index, times: 1 })
    }
  }

  /**
   * True if the subscription had completed it before.
   * @param {import('./types.js').Mark} mark
   * @param {string} subscription
   * @param {'completed' | 'deadLettered' | 'lost'} fate
   * @param {string} [reader] the service's name
   */
  settled({ id, route, key }, subscription, fate, reader = '') {
    const message = this.#message(id)
    const part = this.#found(message, route, subscription)
    part.reader = reader
    part[fate]++
    if (fate !== 'completed') return false
    if (part.completed > 1) return part.completed > copiesOf(part) - part.moved
    if (key) this.#completions.push({ message, part, key })
    return false
  }

  /**
   * A service has rejected it. False if the broker has nowhere to move it.
   * @param {import('./types.js').Mark} mark
   * @param {string} subscription
   * @param {Topology} topology
   */
  rejected({ id, route }, subscription, topology) {
    const message = this.#message(id)
    const part = this.#found(message, route, subscription)
    part.isRejected = true
    part.trail = []
    const moves = topology.movesOf(subscription, part.routingKey)
    message.isUnchecked ||= !moves
    if (moves && !moves.read.length && !moves.unread.length) return false
    // A repeat is rejected again, but is still the same copy.
    if (moves && openOf(part) > 0) this.#move(message, part, moves, 1, [])
    return true
  }

  /**
   * A service has got it. If it was still expected in a queue that leads there, the broker has moved it.
   * @param {import('./types.js').Mark} mark
   * @param {string} subscription
   * @param {Topology} topology
   */
  arrived({ id, route }, subscription, topology) {
    const message = this.#message(id)
    const onRoute = message.parts.filter((part) => part.route === route)
    if (onRoute.every((part) => part.subscription === subscription)) return
    const open = onRoute.filter((part) => fateOf(part) === 'waiting')
    if (open.some((part) => part.subscription === subscription && (part.origins.length || part.arrived))) return
    for (const first of open) {
      const way = wayOf(first.subscription, first.routingKey, subscription, topology)
      for (const { from, moves } of way) this.#move(message, this.#part(message, route, from), moves, 1)
      if (way.length) return
    }
  }

  /**
   * A service has begun its work on it, and has ended before it was settled.
   * @param {import('./types.js').Mark} mark
   * @param {string} subscription
   */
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
   * Brings the balance up to date. If more parts wait for a subscription than its broker holds, the oldest have
   * vanished. One that turns up later is taken back.
   * @param {import('./types.js').Topology | null} topology null while the broker doesn't answer
   */
  look(topology) {
    this.#looks++
    for (const { message, part, key } of this.#completions.splice(0))
      if (this.#order.passed(message, part, key)) message.isReordered = true
    if (topology) this.#findVanished(topology)
    for (const message of this.#changed) this.#count(message)
    this.#changed.clear()
    for (const message of this.#waiting.values()) {
      if (this.#waiting.size <= REMEMBERED.waiting) break
      this.#count(Object.assign(message, { isUnchecked: true }))
    }
  }

  /** @param {import('./types.js').Topology} topology */
  #findVanished(topology) {
    /** @type {Map<string, [Message, Part][]>} */
    const open = new Map()
    for (const message of this.#waiting.values())
      for (const part of message.parts) {
        if (part.since > this.#looks - LOOKS_MIN || fateOf(part) !== 'waiting') continue
        const all = open.get(part.subscription) ?? []
        open.set(part.subscription, all)
        all.push([message, part])
      }
    const now = Date.now()
    const before = this.#missing
    this.#missing = new Map()
    for (const [subscription, all] of open) {
      const due = all.filter(([, part]) => part.due <= now)
      const early = all.filter(([, part]) => part.due > now + EARLY_MS)
      for (const isEarly of early.length ? [false, true] : [false]) {
        const name = `${isEarly} ${subscription}`
        const missing = Math.max(0, (isEarly ? early : all).length - topology.depthOf(subscription, isEarly))
        this.#missing.set(name, missing)
        // A report may still be on its way, so it takes two looks.
        for (const [message, part] of (isEarly ? early : due).slice(0, Math.min(missing, before.get(name) ?? 0)))
          this.#vanish(message, part, topology, isEarly)
      }
    }
  }

  /**
   * @param {Message} message
   * @param {Part} part
   * @param {Topology} topology
   * @param {boolean} isEarly its delay has not ended
   */
  #vanish(message, part, topology, isEarly) {
    this.#changed.add(message)
    const count = openOf(part)
    // A reader that came during the delay has a part that no send has brought.
    const hasArrived =
      part.due > 0 && message.parts.some((one) => one.route === part.route && !one.due && !one.origins.length)
    const end = hasArrived ? 'completed' : topology.endOf(part.subscription, part.routingKey, isEarly)
    // A purge in a delay's last moments looks like its end, but nothing arrives.
    if (end === 'completed' && !hasArrived && !this.#claim(topology.arrivalOf(part.subscription, part.routingKey)))
      return void (message.isUnchecked ||= ++part.unseen > LOOKS_MIN)
    if (end === 'completed') return void (part.vanished = { fate: end, count })
    const { hasDied, ...where } = end
    const moves = hasDied ? topology.movesOf(part.subscription, part.routingKey) : { read: [], unread: [] }
    if (!moves) return void (message.isUnchecked = true)
    const to = this.#move(message, part, moves, count)
    if (to.length) part.vanished = { to, count }
    else if (!part.isRestored) part.vanished = { fate: 'lost', loss: this.lose(where, count), count }
    else {
      message.parts.splice(message.parts.indexOf(part), 1)
      message.isSent = message.parts.length > 0
    }
  }

  /**
   * False if the place has not grown by one more message.
   * @param {{ name: string, size: number }} [place]
   */
  #claim(place) {
    if (!place) return true
    const { name, size } = place
    const last = this.#arrivals.get(name)
    const spare = last && size >= last.size ? last.spare + size - last.size : size
    remember(this.#arrivals, name, { size, spare: Math.max(0, spare - 1) }, PLACES_MAX)
    return spare > 0
  }

  /**
   * Takes copies of a part to the queues behind its dead-letter exchange, and returns their parts.
   * @param {Message} message
   * @param {Part} part
   * @param {import('./types.js').Moves} moves
   * @param {number} count
   */
  #move(message, part, { read, unread, routingKey }, count, trail = [...part.trail, part.subscription]) {
    // The broker drops what would go round without a rejection.
    const next = [...read, ...unread].filter((subscription) => !trail.includes(subscription))
    if (!next.length) return []
    if (!part.origins.length) part.arrived ||= copiesOf(part)
    part.moved += count
    return next.map((subscription) => {
      const to = this.#part(message, part.route, subscription)
      to.arrived += count
      const isDead = unread.includes(subscription)
      return Object.assign(to, { routingKey, trail, isDead, isRestored: part.isRestored, since: this.#looks })
    })
  }

  /**
   * The part that a service has settled.
   * @param {Message} message
   * @param {string} route
   * @param {string} subscription
   */
  #found(message, route, subscription) {
    message.isSent ||= isFromOutside(route)
    const part = this.#part(message, route, subscription)
    takeBack(message, part)
    return Object.assign(part, { isDead: false, isRestored: false })
  }

  /** @param {Message} message */
  #count(message) {
    const { id, parts, isSent, isUnchecked, isReordered } = message
    /** @type {Map<Part, number>} */
    const known = new Map()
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
    if (fate === 'completed' && message.passes.length) this.#countOvertaken(this.#order.completed(message))
  }

  /** @param {string[]} ids */
  #countOvertaken(ids) {
    for (const id of ids) {
      const message = this.#waiting.get(id) ?? this.#finished.get(id)
      if (message && !message.isReordered) this.#count(Object.assign(message, { isReordered: true }))
    }
  }

  /** @param {string} id */
  #message(id) {
    let message = this.#waiting.get(id) ?? this.#finished.get(id)
    if (!message) {
      message = {
        id,
        parts: [],
        sends: new Map(),
        isSent: false,
        isUnchecked: false,
        isReordered: false,
        passes: [],
        counted: [],
      }
      this.#waiting.set(id, message)
    }
    this.#changed.add(message)
    return message
  }

  /**
   * A subscription that ends with a space stands for the first that begins with it.
   * @param {Message} message
   * @param {string} route
   * @param {string} subscription
   */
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
      reader: '',
      routingKey: undefined,
      origins: [],
      ofRoute: sendsOn(message, route),
      arrived: 0,
      moved: 0,
      completed: 0,
      deadLettered: 0,
      lost: 0,
      vanished: null,
      trail: [],
      since: this.#looks,
      due: 0,
      unseen: 0,
      isDead: false,
      isInterrupted: false,
      isRejected: false,
      isRestored: false,
    }
    parts.push(part)
    return part
  }
}

/**
 * Undoes the guess that a part has vanished, and all that has followed from it.
 * @param {Message} message
 * @param {Part} part
 */
function takeBack(message, part) {
  if (!part.vanished) return
  const { loss, to = [], count } = part.vanished
  part.vanished = null
  if (loss) loss.count -= count
  if (to.length) part.moved -= count
  for (const next of to) {
    takeBack(message, next)
    next.arrived -= count
    const isUsed = next.arrived || next.origins.length || next.completed + next.deadLettered + next.lost + next.moved
    if (!isUsed) message.parts = message.parts.filter((one) => one !== next)
  }
}

/**
 * The moves by which a broker takes a message from one subscription to another; none if there is no way.
 * @param {string} from
 * @param {string | undefined} key
 * @param {string} to
 * @param {Topology} topology
 * @param {Set<string>} seen
 * @returns {{ from: string, moves: import('./types.js').Moves }[]}
 */
function wayOf(from, key, to, topology, seen = new Set()) {
  const moves = from !== to && !seen.has(from) && topology.movesOf(from, key)
  if (!moves) return []
  seen.add(from)
  for (const next of moves.read) {
    const rest = wayOf(next, moves.routingKey, to, topology, seen)
    if (next === to || rest.length) return [{ from, moves }, ...rest]
  }
  return []
}

/**
 * @param {Message} message
 * @param {string} route
 */
function sendsOn({ sends }, route) {
  const origins = sends.get(route) ?? []
  sends.set(route, origins)
  return origins
}

/**
 * How often its subscription gets it if nothing is repeated. That is more than once where two branches have met.
 * @param {Part} part
 * @param {Map<Part, number>} known
 * @returns {number}
 */
function copiesOf(part, known = new Map()) {
  if (!known.has(part)) {
    // An app that passes headers on can make a part its own ancestor.
    known.set(part, 1)
    const sumOf = (/** @type {Origin[]} */ origins) =>
      origins.reduce((sum, { parent, times }) => sum + Math.min(times, parent ? copiesOf(parent, known) : 1), 0)
    // A reader that came later may get any of the route's copies, and need not get all.
    const settled = part.completed + part.deadLettered + part.lost
    known.set(part, sumOf(part.origins) + part.arrived || Math.min(settled, sumOf(part.ofRoute)) || 1)
  }
  return known.get(part) ?? 1
}

/**
 * Its copies that are neither settled nor moved.
 * @param {Part} part
 */
const openOf = (part) => copiesOf(part) - part.moved - part.completed - part.deadLettered - part.lost

/**
 * @param {Part} part
 * @param {Map<Part, number>} known
 */
function isRepeated(part, known) {
  const { isInterrupted, isRejected, completed, deadLettered, lost } = part
  const isSettled = isRejected || completed + deadLettered + lost > 0
  return completed > copiesOf(part, known) - part.moved || (isInterrupted && isSettled)
}

/**
 * @param {Part} part
 * @param {Map<Part, number>} [known]
 * @returns {Fate}
 */
function fateOf(part, known) {
  const rest = copiesOf(part, known) - part.moved - part.completed
  if (rest <= 0) return 'completed'
  if (rest <= part.deadLettered) return 'deadLettered'
  if (rest <= part.deadLettered + part.lost) return 'lost'
  return part.isDead ? 'deadLettered' : (part.vanished?.fate ?? 'waiting')
}
