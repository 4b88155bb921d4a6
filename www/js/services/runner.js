// What an instance of a service does, on any broker, from one start to its end. An adapter connects it to a real
// client.
import {
  REFUSALS,
  asText,
  chanceOf,
  hasPassed,
  idOf,
  messageOf,
  ownHeadersOf,
  parseId,
  randomHex,
  remember,
  resultOf,
  routeOf,
  sendIdAfter,
  sendIdOf,
  sendIdsOf,
  stepOf,
  stepsOf,
} from './messages.js'
import { RUNAWAY, aliasOf, fill, sizeOf } from './model.js'

/**
 * @typedef {import('./types.js').Service} Service
 * @typedef {import('./types.js').Incoming} Incoming
 * @typedef {import('./types.js').Outgoing} Outgoing
 * @typedef {{ message: Outgoing, cause?: Incoming, index: number, isStored?: boolean }} Result index: which of its
 *   cause's results it is
 * @typedef {{ output: number, results: Result[] }} Parcel what is sent at once, to one output and with one delay
 * @typedef {import('./types.js').Call} Call
 * @typedef {object} Attempt one of a handler, which has decided
 * @property {'completed' | 'runaway' | 'failed' | 'held'} outcome
 * @property {Parcel[]} unsent
 * @property {boolean} [isAhead] it began without a work time, and is finished even in a stop
 */

/** An instance takes the messages for so much work at once, in ms. Timers are too coarse for each short one. */
const BATCH_MS = 100
const BATCH_MAX = 500
/** A handler's messages take a round trip each, unless it runs ahead of the broker. */
const HANDLED_MAX = 20
const AHEAD_MAX = 50
const RESEND_MS = 1000
const TICK_MS = 20
/** A source waits when the messages of so many seconds, or so many bytes, are not confirmed. */
const IN_FLIGHT = { seconds: 2, bytes: 24 << 20, ofGeneratorMin: 1000 }
const SEND_MAX = 2000
/** How much of a key tells it from the others, when the order is checked. */
const KEY_CHARS = 100
const COMPARED_CHARS = 10_000
/** The most messages whose descendants an instance counts. */
const FAMILIES_MAX = 2000
/**
 * A service may never get the message at which it is to be killed. One whose number is so many times as high will do.
 */
const KILL_OVERDUE = 1.2

/** The id of a source's messages, and the number of the last one. */
export const newSeries = () => ({ id: randomHex(8), n: 0 })

export class Runner {
  #adapter
  #wake = () => {}
  #isHindered = false
  #results = 0

  /**
   * How many messages it has sent because of each id.
   * @type {Map<string, number>}
   */
  #descendants = new Map()

  /** @type {Set<Promise<unknown>>} */
  #busy = new Set()

  /**
   * The messages whose work has begun, and that it still has to settle.
   * @type {Set<Incoming>}
   */
  #begun = new Set()

  isEnded = false
  /** Of a source. `skipped`: due, but more than a second late. */
  figures = { sent: 0, acked: 0, failed: 0, inFlight: 0, skipped: 0 }

  /**
   * @param {Service} service
   * @param {import('./types.js').Adapter} adapter
   */
  constructor(service, adapter) {
    this.service = service
    this.#adapter = adapter
  }

  /** How many messages to give to `handle`. */
  get batchSize() {
    const handled = this.#mayRunAhead ? AHEAD_MAX : HANDLED_MAX
    return Math.min(this.service.handler ? handled : BATCH_MAX, Math.ceil(BATCH_MS / this.service.workMs))
  }

  /** Only where a crash repeats many messages anyway: all since Kafka's last automatic commit. */
  get #mayRunAhead() {
    const { workMs, failureRate, options } = this.service
    return !workMs && !failureRate && 'commit' in options && options.commit === 'auto' && options.kind !== 'share'
  }

  /** @param {Service} service */
  change(service) {
    this.service = service
    this.#wake()
  }

  /** Gives up the work in progress. Resolves when the broker has answered all that was sent. */
  async end() {
    this.isEnded = true
    this.#wake()
    await Promise.allSettled(this.#busy)
  }

  /**
   * Works on messages, and settles them in their order. Call it again only when it has resolved.
   * @param {Incoming[]} messages
   * @param {() => boolean} [isRevoked] true once the rest is delivered again
   * @returns {Promise<void>}
   */
  handle(messages, isRevoked = () => false) {
    return this.#track(this.#handle(messages, isRevoked).then(() => this.report('interrupted', [...this.#begun])))
  }

  /**
   * Sends the outputs of messages whose work is done, and then settles them in their order.
   * @param {Incoming[]} messages
   * @param {number} [attempt] of a retry
   * @returns {Promise<void>}
   */
  async complete(messages, attempt) {
    if (!messages.length || this.isEnded) return
    const { service } = this
    if (service.handler) return this.handle(messages)
    const at = Date.now()
    const fresh = service.outputs.length ? messages.filter((message) => !hasPassed(service, message)) : []
    const runaways = new Set(fresh.filter((message) => this.#isRunaway(message, service.outputs.length)))
    const results = fresh
      .filter((cause) => !runaways.has(cause))
      .map((cause) => ({ cause, n: ++this.#results }))
      .map(({ cause, n }) => {
        const sendId = sendIdAfter(sendIdOf(cause), [cause.input, service.name])
        return { cause, n, message: resultOf(service, cause, n, sendId) }
      })
    const parcels = service.outputs.map((_, output) => ({ output, results: this.#addressed(output, results) }))
    const refused = await this.#forward(parcels)
    if (!refused) return
    if (this.#isKillPoint(messages)) return this.#awaitKill()
    /** @type {Incoming[]} */
    const stored = []
    for (const message of messages) {
      if (!refused.has(message)) {
        // A retry in place leaves no trace on the broker.
        const retry = attempt ?? message.attempt
        if (retry) this.#adapter.attempted(this.#callOf(message, retry), { isPlain: true, at })
        stored.push(message)
        continue
      }
      this.#acknowledge(stored.splice(0), runaways)
      await this.#recover(message, attempt)
      if (this.isEnded) return
    }
    this.#acknowledge(stored, runaways)
  }

  /**
   * @param {Incoming[]} messages
   * @param {Set<Incoming>} runaways
   */
  #acknowledge(messages, runaways) {
    for (const type of /** @type {const} */ (['runaway', 'completed']))
      this.report(
        type,
        messages.filter((message) => runaways.has(message) === (type === 'runaway')),
      )
    for (const message of messages) message.ack()
  }

  /**
   * True if a comparison kills it here: after the work on one of these messages, and before the ack.
   * @param {Incoming[]} messages
   */
  #isKillPoint(messages) {
    const wanted = this.#adapter.killAt?.()
    if (!wanted) return false

    const numbers = messages.map((message) => parseId(idOf(message))?.number ?? 0)
    return numbers.some((number) => number === wanted || number >= wanted * KILL_OVERDUE)
  }

  /** It stands still, so that the kill finds it at the same point however long that takes. */
  async #awaitKill() {
    this.#adapter.awaitsKill?.()
    while (!this.isEnded) await this.#sleep(RESEND_MS)
  }

  /**
   * Tells how the work on messages has ended.
   * @param {import('./types.js').Ending | 'interrupted'} type
   * @param {Incoming[]} messages
   */
  report(type, messages) {
    for (const message of messages) this.#begun.delete(message)
    for (const input of new Set(messages.map((message) => message.input))) {
      const own = messages.filter((message) => message.input === input)
      const origins = this.service.handler ? own.map(outboxKeyOf) : []
      this.#adapter.report({ type, input, count: own.length, marks: own.flatMap(marksOf), origins })
    }
  }

  /** Sends a source's messages, until its end. It goes on from where an earlier runner has left `series`. */
  async produce(series = newSeries()) {
    const { figures } = this
    for (let due = 1; !this.isEnded;) {
      const { service } = this
      const { rate, count } = service
      const began = performance.now()
      const late = Math.max(0, Math.floor(due - Math.ceil(rate)))
      figures.skipped += late
      due -= late
      const room = () =>
        Math.min(due, SEND_MAX, inFlightMax(service) - figures.inFlight, (count || Infinity) - series.n)
      while (room() >= 1) {
        const messages = Array.from({ length: Math.floor(room()) }, () => ({
          n: ++series.n,
          message: messageOf(service, series.id, series.n),
        }))
        due -= messages.length
        this.#track(this.#emit(messages))
      }
      const isDone = count > 0 && series.n >= count
      if (isDone && !figures.inFlight) return this.#adapter.finished()
      await this.#sleep(isDone ? TICK_MS : Math.max(TICK_MS, ((1 - due) * 1000) / rate))
      if (!isDone) due += ((performance.now() - began) * rate) / 1000
    }
  }

  /** @param {{ n: number, message: Outgoing }[]} messages */
  async #emit(messages) {
    const { figures } = this
    const count = messages.length
    figures.sent += count
    figures.inFlight += count
    const isStored = await this.#attempt(() =>
      Promise.all(this.service.outputs.map((_, at) => this.#send(at, this.#addressed(at, messages)))),
    )
    figures.inFlight -= count
    figures[isStored ? 'acked' : 'failed'] += count
    if (isStored)
      this.#adapter.report({ type: 'sent', count, ids: messages.flatMap(({ message }) => idOf(message) || []) })
  }

  /**
   * @param {Incoming[]} messages
   * @param {() => boolean} isRevoked
   */
  async #handle(messages, isRevoked) {
    if (this.service.handler) return this.#handleEach(messages, isRevoked)

    // The messages behind a postponed one come again, so no work is spent on them now.
    const unlucky = new Set(messages.filter((message) => this.#isUnlucky(message, attemptOf(message))))
    const last = messages.findIndex((message) => message.postpone && unlucky.has(message))
    const taken = last < 0 ? messages : messages.slice(0, last + 1)

    for (const message of taken) this.#begun.add(message)
    if (this.service.workMs) await this.#wait(() => this.service.workMs * taken.length)

    /** @type {Incoming[]} */
    const succeeded = []
    for (const message of taken) {
      if (!unlucky.has(message)) {
        succeeded.push(message)
        continue
      }
      this.#adapter.attempted(this.#callOf(message, attemptOf(message)), { isUnlucky: true })
      await this.complete(succeeded.splice(0))
      await this.#recover(message)
      if (isRevoked()) return
    }
    await this.complete(succeeded)
  }

  /**
   * @param {Incoming} message
   * @param {number} attempt
   */
  #fails(message, attempt) {
    if (!this.#isUnlucky(message, attempt)) return false
    this.#adapter.attempted(this.#callOf(message, attempt), { isUnlucky: true })
    return true
  }

  /**
   * @param {Incoming} message
   * @param {number} attempt
   */
  #isUnlucky(message, attempt) {
    const { name, failureRate } = this.service
    const seed = this.#adapter.seed()
    const id = message.headers?.tabmq_id
    if (!failureRate) return false
    // Only the number of an id is the same in each run.
    const chance =
      seed === null || !id ? Math.random() : chanceOf([seed, id.split('.')[1], routeOf(message), name, attempt])
    return chance < failureRate
  }

  /**
   * If the handler decides on several messages at once, their results are sent side by side. Each is acknowledged once
   * its own are stored, and those before it are settled.
   * @param {Incoming[]} messages
   * @param {() => boolean} isRevoked
   */
  async #handleEach(messages, isRevoked) {
    /**
     * Resolves with what is still unsent.
     * @param {Parcel} parcel
     */
    const tryOnce = (parcel) =>
      this.#send(parcel.output, parcel.results).then(
        () => [],
        () => [parcel],
      )
    for (const rest = [...messages]; rest.length;) {
      const isAhead = this.#mayRunAhead && !this.#isHindered
      // What it has decided before a stop is still sent, so that it need not run again.
      const attempts = (await this.#decide(isAhead ? rest : [rest[0]])).map(async ({ outcome, unsent }) => ({
        outcome,
        isAhead,
        unsent: isAhead ? (await Promise.all(unsent.map(tryOnce))).flat() : unsent,
      }))
      for (const [at, message] of rest.splice(0, attempts.length).entries()) {
        if (!(await this.#conclude(message, await attempts[at]))) await this.#recover(message)
        if (this.#begun.has(message)) return void (await Promise.all(attempts))
      }
      if (this.isEnded || isRevoked()) return
    }
  }

  /**
   * The first half of a handler's attempts, for at least the first message. It waits while the handler can't run, and
   * is `held` if the instance ends or loses its handler first.
   * @param {Incoming[]} messages
   * @param {number} [retry] the number of the attempt, if it is not the one that the messages came for
   * @returns {Promise<Attempt[]>}
   */
  async #decide(messages, retry) {
    const [first] = messages
    if (this.#fails(first, retry ?? attemptOf(first))) {
      this.#begun.add(first)
      return [{ outcome: 'failed', unsent: [] }]
    }
    while (!this.isEnded && this.service.handler) {
      const calls = messages.map((message) => this.#callOf(message, retry ?? attemptOf(message)))
      const decisions = (await this.#adapter.decide(calls)).filter((one) => one !== 'held')
      if (decisions.length)
        return decisions.map((sends, at) => {
          this.#begun.add(messages[at])
          if (sends === 'failed') return { outcome: 'failed', unsent: [] }
          if (sends.length && this.#isRunaway(messages[at], sends.length)) return { outcome: 'runaway', unsent: [] }
          return { outcome: 'completed', unsent: this.#chosen(messages[at], calls[at], sends) }
        })
      if (!this.isEnded) await this.#sleep(RESEND_MS)
    }
    return [{ outcome: 'held', unsent: [] }]
  }

  /**
   * The second half; false if the attempt fails. The work time comes last, so a crash in it repeats what the handler
   * has done.
   * @param {Incoming} message
   * @param {Attempt} attempt
   */
  async #conclude(message, { outcome, unsent, isAhead }) {
    if (outcome === 'held') return this.complete([message]).then(() => true)
    const refused = await this.#forward(unsent)
    if (!refused) return true
    // A crash in the work time must not make the outbox send them again.
    if (unsent.length && !refused.size) this.#adapter.report({ type: 'forwarded', origins: [outboxKeyOf(message)] })
    if (!isAhead) await this.#wait(() => this.service.workMs)
    if (outcome === 'failed' || refused.size) return false
    if (this.isEnded && !isAhead) return true
    if (this.#isKillPoint([message])) return this.#awaitKill().then(() => true)
    this.report(outcome, [message])
    message.ack()
    return true
  }

  /** @type {(message: Incoming, attempt: number) => Call} */
  #callOf(message, attempt) {
    const { broker } = this.#adapter
    const { name, inputs, outputs } = this.service
    return {
      broker,
      service: name,
      input: aliasOf(inputs[message.input]),
      outputs: outputs.map(aliasOf),
      origin: outboxKeyOf(message),
      traceparent: message.headers?.traceparent ?? '',
      id: idOf(message),
      key: asText(message.key),
      text: asText(message.value),
      routingKey: message.routingKey ?? '',
      timestamp: message.timestamp,
      headers: ownHeadersOf(broker, message.allHeaders),
      attempt,
      sendId: sendIdOf(message),
    }
  }

  /**
   * What a handler sends.
   * @type {(cause: Incoming, call: Call, sends: import('./types.js').Send[]) => Parcel[]}
   */
  #chosen(cause, call, sends) {
    const { outputs } = this.service
    const n = ++this.#results
    // The outbox puts its own first.
    const added = sends.filter(({ tried }) => tried).length
    const sendIds = sendIdsOf(call, sends.slice(added))
    /** @type {Map<string, Parcel>} */
    const parcels = new Map()
    for (const [at, place] of outputs.entries())
      for (const [position, send] of sends.entries()) {
        const { output, value, key, routingKey, delay, headers, tried, isStored } = send
        // Outputs to one exchange differ only in their routing keys.
        const isTwin = routingKey !== undefined && outputs.findIndex((one) => one.name === place.name) < at
        if (output !== aliasOf(place) || isTwin) continue
        const index = tried?.index ?? position - added
        const result = resultOf(this.service, cause, n, tried?.sendId ?? sendIds[index])
        const message = {
          ...result,
          // A body that is passed on keeps its bytes.
          value: value === call.text ? cause.value : value,
          headers: { ...headers, ...result.headers },
          ...(key !== undefined && { key: key || null }),
          ...(place.kind === 'exchange' && { routingKey: routingKey ?? fill(place.routingKey ?? '', n) }),
          ...(delay && { delay }),
        }
        const parcel = parcels.get(`${at} ${delay}`) ?? { output: at, results: [] }
        parcels.set(`${at} ${delay}`, parcel)
        parcel.results.push({ message, cause, index: index * outputs.length + at, isStored })
      }
    return [...parcels.values()]
  }

  /**
   * Fills in the output's routing key.
   * @param {number} index
   * @param {{ n: number, message: Outgoing, cause?: Incoming }[]} all
   * @returns {Result[]}
   */
  #addressed(index, all) {
    const { routingKey } = this.service.outputs[index]
    return all.map(({ n, message, cause }) => {
      // Each output gets a send of its own.
      const first = index > 0 && (message.headers?.tabmq_send_id ?? message.headers?.tabmq_id)
      const own = first
        ? { ...message, headers: { ...message.headers, tabmq_send_id: sendIdAfter(first, [index]) } }
        : message
      return { message: routingKey ? { ...own, routingKey: fill(routingKey, n) } : own, cause, index }
    })
  }

  /**
   * Counts what a message is about to cause. True if that is too much.
   * @param {Incoming} message
   * @param {number} results
   */
  #isRunaway(message, results) {
    const steps = stepsOf(message)
    if (steps.length >= RUNAWAY.steps) return true
    // An app may send any number of messages in one trace.
    if (!message.headers?.tabmq_id && !steps.includes(stepOf(this.service))) return false
    const sum = (this.#descendants.get(idOf(message)) ?? 0) + results
    remember(this.#descendants, idOf(message), sum, FAMILIES_MAX)
    return sum > RUNAWAY.descendants
  }

  /**
   * Follows the retry rule after a failed attempt.
   * @param {Incoming} message
   */
  async #recover(message, failed = attemptOf(message)) {
    const { retryLater, postpone } = message
    for (let attempt = failed; !this.isEnded; attempt++) {
      this.#adapter.report({ type: 'failed', count: 1 })
      if (attempt > this.service.retry.retries)
        return this.#persist(async () =>
          this.report((await message.giveUp(attempt)) ? 'deadLettered' : 'dropped', [message]),
        )
      if (retryLater) return this.#persist(() => retryLater(attempt + 1).then(() => this.#begun.delete(message)))
      // Later messages whose work has begun would be worked on twice.
      if (postpone && this.#begun.size === 1) {
        this.#begun.delete(message)
        return postpone(attempt + 1)
      }
      await this.#wait(() => this.service.retry.delayMs + (this.service.handler ? 0 : this.service.workMs))
      if (this.service.handler) {
        const [next] = await this.#decide([message], attempt + 1)
        if (await this.#conclude(message, next)) return
      } else if (!this.#fails(message, attempt + 1)) return this.complete([message], attempt + 1)
    }
  }

  /**
   * Resolves with the messages that have a result which the broker will never take, or with null if the instance ends
   * first.
   * @param {Parcel[]} parcels
   */
  async #forward(parcels) {
    /** @type {Set<Incoming | undefined>} */
    const refused = new Set()
    /**
     * @param {Result[]} own
     * @param {number} output
     * @returns {Promise<boolean>}
     */
    const store = async (own, output) => {
      let reason = /** @type {string | null} */ (null)
      const refuse = (/** @type {Error & { type?: string }} */ error) => {
        if (!REFUSALS.includes(error.type ?? '')) throw error
        reason = error.message
      }
      if (!(await this.#persist(() => this.#send(output, own).catch(refuse)))) return false
      if (reason === null) return true
      if (own.every(({ cause }) => cause === own[0].cause)) {
        const [{ cause }] = own
        refused.add(cause)
        this.#adapter.report({ type: 'refused', reason, origins: cause ? [outboxKeyOf(cause)] : [] })
        return true
      }
      // Kafka refuses a whole batch, and doesn't say for which message.
      for (const one of own) if (!(await store([one], output))) return false
      return true
    }
    const stored = await Promise.all(parcels.map(({ results, output }) => store(results, output)))
    return stored.includes(false) ? null : refused
  }

  /**
   * @param {number} output
   * @param {Result[]} results
   */
  async #send(output, results) {
    // The user may have removed an output that refuses messages.
    const place = this.service.outputs[output]
    if (!place || !results.length) return
    const { delay = 0 } = results[0].message
    const unsent = results.filter(({ isStored }) => !isStored)
    const messages = unsent.map(({ message }) => message)
    try {
      if (messages.length) await this.#adapter.send(place, messages, delay)
    } catch (error) {
      // Kafka may have stored some, which must not be sent again.
      for (const [at, result] of unsent.entries()) result.isStored = Object(error).outcomes?.[at] === 'stored'
      throw error
    }
    // Only a comparison has a seed, and reads the bodies.
    const hasText = this.#adapter.seed() !== null
    const copies = results.flatMap((result) => copiesOf(result, hasText))
    this.#adapter.report({ type: 'stored', output, delay, count: results.length, copies })
  }

  /**
   * Tries until it succeeds. False if the instance ends first.
   * @param {() => Promise<unknown>} send
   */
  async #persist(send) {
    while (!this.isEnded) {
      if (await this.#attempt(send)) return true
      if (!this.isEnded) await new Promise((resolve) => setTimeout(resolve, RESEND_MS))
    }
    return false
  }

  /** @param {() => Promise<unknown>} send */
  async #attempt(send) {
    const error = await send().then(
      () => null,
      (error) => error,
    )
    if (!this.isEnded && this.#isHindered !== (error !== null)) this.#adapter.hindered(error)
    this.#isHindered = error !== null
    return error === null
  }

  /**
   * New settings can shorten a wait that has begun.
   * @param {() => number} ms
   */
  async #wait(ms) {
    const began = performance.now()
    const longest = ms()
    const left = () => began + Math.min(longest, ms()) - performance.now()
    while (!this.isEnded && left() > 0) await this.#sleep(left())
  }

  /** @param {number} ms */
  #sleep(ms) {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.ceil(ms))
      this.#wake = () => resolve(clearTimeout(timer))
    })
  }

  /**
   * @template T
   * @param {Promise<T>} work
   */
  #track(work) {
    this.#busy.add(work)
    return work.finally(() => this.#busy.delete(work))
  }
}

/** @param {Incoming} message */
const attemptOf = ({ attempt, headers }) => attempt ?? Math.max(1, Number.parseInt(headers?.tabmq_attempt ?? '') || 1)

/** @param {Incoming} message */
const outboxKeyOf = ({ outboxKey, origin }) => outboxKey ?? origin

/** @param {Incoming} message */
const keyOf = ({ key }) => asText(key).slice(0, KEY_CHARS)

/**
 * @param {Incoming} message
 * @returns {import('./types.js').Mark[]}
 */
function marksOf(message) {
  const id = idOf(message)
  return id ? [{ id, route: routeOf(message), key: keyOf(message) }] : []
}

/** @type {(result: Result, hasText: boolean) => import('./types.js').Copy[]} */
function copiesOf({ message, cause, index }, hasText) {
  const id = idOf(cause ?? message)
  const parent = cause && { route: routeOf(cause), input: cause.input, key: keyOf(cause) }
  const { routingKey, delay } = message
  const text = hasText ? asText(message.value).slice(0, COMPARED_CHARS) : undefined
  return id ? [{ id, route: routeOf(message), routingKey, index, parent, delay, text }] : []
}

/** @param {Service} service */
function inFlightMax(service) {
  const { rate, outputs, options } = service
  const size = 'size' in options ? options.size : 0
  const wanted = Math.max(size ? IN_FLIGHT.ofGeneratorMin : 1, rate * IN_FLIGHT.seconds)
  return Math.min(wanted, IN_FLIGHT.bytes / outputs.length / (sizeOf(service) + (size ? 0 : 200)))
}
