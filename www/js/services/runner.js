// The processing loop of one instance of a service, from its start to its end. A source produces messages at its rate.
// Any other service works on each message that it receives, sends the results, and only then acknowledges the message,
// so processing is at least once. A failed attempt is retried, and the message is given up after the last one.
//
// The loop is the same on every broker. An `Adapter` (types.d.ts) connects it to a real client.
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
import { RUNAWAY, aliasOf, fill, isGenerator, sizeOf } from './model.js'

/**
 * @typedef {import('./types.js').Service} Service
 * @typedef {import('./types.js').Incoming} Incoming
 * @typedef {import('./types.js').Outgoing} Outgoing
 * @typedef {import('./types.js').Call} Call
 */

/**
 * A message that is to be sent to one output.
 * @typedef {object} Result
 * @property {Outgoing} message
 * @property {Incoming} [cause] the received message that led to it, which a source's message lacks
 * @property {number} index distinguishes it from the other results of the same cause
 * @property {boolean} [isStored] the broker already has it, so it must not be sent again
 */

/**
 * The results that are sent in one call. They have the same output and the same delay.
 * @typedef {object} Batch
 * @property {number} output an index into the service's outputs
 * @property {Result[]} results
 */

/**
 * An attempt on one message, after the handler has run and before the message is acknowledged.
 * @typedef {object} Attempt
 * @property {'completed' | 'runaway' | 'failed' | 'held'} outcome `held` means that the handler could not run
 * @property {Batch[]} unsent the results that the broker has not stored yet
 * @property {boolean} [isPipelined] its results were sent without waiting for earlier messages. Such an attempt has no
 *   work time, and is finished even if the instance stops
 */

/** An instance takes enough messages at once for this much work, in ms. Timers are too coarse to time each message. */
const BATCH_MS = 100
const BATCH_MAX = 500
/** Batches for a handler are smaller, because each message takes a round trip to the broker unless it is pipelined. */
const HANDLER_BATCH_MAX = 20
const PIPELINED_BATCH_MAX = 50
const RESEND_MS = 1000
const TICK_MS = 20
/** A source pauses when this many seconds' worth of its messages, or this many bytes, are unconfirmed. */
const IN_FLIGHT = { seconds: 2, bytes: 24 << 20, generatorMessagesMin: 1000 }
/** The most messages that a source sends in one call. */
const SEND_MAX = 2000
/** The check of the order compares only this many characters of a key. */
const KEY_CHARS = 100
/** A comparison of runs reads only this many characters of a body. */
const COMPARED_CHARS = 10_000
/** The most message ids for which an instance counts descendants. */
const DESCENDANT_COUNTS_MAX = 2000
/**
 * A comparison kills a service at the message with a given number, but the service may never get that message. So it is
 * also killed at any message whose number is at least this many times as high.
 */
const KILL_OVERDUE = 1.2

/**
 * Starts a source's series of messages. `id` is the prefix of their ids, and `n` is at most their last number. A source
 * with a count has numbers of its own, which end at that count.
 */
export const newSeries = (isCounted = false) => ({ id: randomHex(8), n: 0, isCounted })

/** Runs one instance of a service. A runner that has ended can't be started again. */
export class Runner {
  #adapter
  /** Ends the current `#sleep` early. */
  #wake = () => {}
  #hasSendError = false
  /** It has ended, but its connections are still open. */
  #isStopping = false
  #resultCount = 0
  /** A source with a count got no numbers, so the tab that has taken over sends the rest. */
  #isRelieved = false

  /**
   * Resolves when all sends that a source has begun are over: with false if the runner's end may have cut one off.
   * @type {Promise<boolean>}
   */
  #answered = Promise.resolve(true)

  /**
   * For each message id, how many results this instance has sent. `#isRunaway` uses it to stop endless loops.
   * @type {Map<string, number>}
   */
  #descendants = new Map()

  /**
   * The work and the sends in progress, for which `end` waits.
   * @type {Set<Promise<unknown>>}
   */
  #tasks = new Set()

  /**
   * The messages whose work has begun, but which are not yet acknowledged, given up or handed back for a retry.
   * @type {Set<Incoming>}
   */
  #unsettled = new Set()

  /**
   * Resolves when a source has given the client all messages that it has begun.
   * @type {Promise<unknown>}
   */
  dispatched = Promise.resolve()

  isEnded = false
  /** A source's counts of messages. It skips a message that is more than a second overdue. */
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
    const handled = this.#mayPipeline ? PIPELINED_BATCH_MAX : HANDLER_BATCH_MAX
    return Math.min(this.service.handler ? handled : BATCH_MAX, Math.ceil(BATCH_MS / this.service.workMs))
  }

  /**
   * Whether the handler may run on later messages before the results of earlier ones are stored. A crash then repeats
   * many messages. So pipelining is allowed only with Kafka's automatic commits, where a crash repeats everything since
   * the last commit anyway.
   */
  get #mayPipeline() {
    const { workMs, failureRate, options } = this.service
    return !workMs && !failureRate && 'commit' in options && options.commit === 'auto' && options.kind !== 'share'
  }

  /**
   * Applies new settings, also to a wait that is in progress.
   * @param {Service} service
   */
  change(service) {
    this.service = service
    this.#wake()
  }

  /**
   * Gives up the work in progress. Resolves when the broker has answered all that was sent.
   * @param {{ isStop?: boolean }} [options] after a stop, a message whose handler has run is still finished, without
   *   the rest of its work time. Otherwise the handler would run on it again
   */
  async end({ isStop = false } = {}) {
    this.#isStopping = isStop
    this.isEnded = true
    this.#wake()
    await Promise.allSettled(this.#tasks)
  }

  /**
   * Works on messages, and settles them in their order. Call it again only when it has resolved.
   * @param {Incoming[]} messages
   * @param {() => boolean} [isRevoked] returns true once the remaining messages are going to be redelivered
   * @returns {Promise<void>}
   */
  handle(messages, isRevoked = () => false) {
    return this.#track(this.#handle(messages, isRevoked).then(() => this.report('interrupted', [...this.#unsettled])))
  }

  /**
   * Sends the outputs of messages whose work is done, and then settles them in their order.
   * @param {Incoming[]} messages
   * @param {number} [attempt] the number of the attempt, if it is a retry
   * @returns {Promise<void>}
   */
  async complete(messages, attempt) {
    if (!messages.length || this.isEnded) return
    const { service } = this
    if (service.handler) return this.handle(messages)

    const at = Date.now()
    // A message that has come back to this service gets no results, because it would circle for ever.
    const fresh = service.outputs.length ? messages.filter((message) => !hasPassed(service, message)) : []
    const runaways = new Set(fresh.filter((message) => this.#isRunaway(message, service.outputs.length)))
    const results = fresh
      .filter((cause) => !runaways.has(cause))
      .map((cause) => ({ cause, n: this.#numberOf(cause) }))
      .map(({ cause, n }) => {
        const sendId = sendIdAfter(sendIdOf(cause), [cause.input, service.name])
        return { cause, n, message: resultOf(service, cause, n, sendId) }
      })

    const batches = service.outputs.map((_, output) => ({ output, results: this.#resultsFor(output, results) }))
    const refused = await this.#forward(batches)
    if (!refused) return
    if (this.#isKillPoint(messages)) return this.#awaitKill()

    /** @type {Incoming[]} */
    const stored = []
    for (const message of messages) {
      if (!refused.has(message)) {
        // The broker keeps no trace of a retry within the instance, so the page has to record it.
        const retry = attempt ?? message.attempt
        if (retry) this.#adapter.attempted(this.#callOf(message, retry), { isPlain: true, at })
        stored.push(message)
        continue
      }
      this.#acknowledge(stored.splice(0), runaways)
      await this.#retryOrGiveUp(message, attempt)
      if (this.isEnded) return
    }
    this.#acknowledge(stored, runaways)
  }

  /**
   * The `{n}` of a message's results. A source's number is the same whichever instance gets the message, in whatever
   * order, and however often. Other messages are counted.
   * @param {Incoming} message
   */
  #numberOf(message) {
    return parseId(idOf(message))?.number || ++this.#resultCount
  }

  /**
   * Reports the messages as completed or as runaways, and acknowledges them in their order.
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
   * Whether a comparison wants to kill the instance after its work on one of these messages, and before the ack.
   * @param {Incoming[]} messages
   */
  #isKillPoint(messages) {
    const wanted = this.#adapter.killAt?.()
    if (!wanted) return false

    const numbers = messages.map((message) => parseId(idOf(message))?.number ?? 0)
    return numbers.some((number) => number === wanted || number >= wanted * KILL_OVERDUE)
  }

  /** Pauses until the instance is ended, so that the kill hits the same point however late it comes. */
  async #awaitKill() {
    this.#adapter.awaitsKill?.()
    while (!this.isEnded) await this.#sleep(RESEND_MS)
  }

  /**
   * Reports how the work on these messages has ended, with one report for each input.
   * @param {import('./types.js').Ending | 'interrupted'} type
   * @param {Incoming[]} messages
   */
  report(type, messages) {
    for (const message of messages) this.#unsettled.delete(message)

    for (const input of new Set(messages.map((message) => message.input))) {
      const received = messages.filter((message) => message.input === input)
      const origins = this.service.handler ? received.map(outboxKeyOf) : []
      this.#adapter.report({ type, input, count: received.length, marks: received.flatMap(marksOf), origins })
    }
  }

  /**
   * Sends a source's messages at its rate, until it has sent its `count` or the runner ends. It continues from where
   * an earlier runner has left `series`.
   */
  async produce(series = newSeries()) {
    const { figures } = this
    // This is a token bucket: `due` grows at the source's rate, and holds at most one second's worth of messages.
    for (let due = 1; !this.isEnded && !this.#isRelieved;) {
      const { service } = this
      const { rate, count } = service
      const began = performance.now()

      // Both ways of numbering in one series would give two messages the same id.
      if (count > 0 !== series.isCounted) Object.assign(series, newSeries(count > 0))

      const late = Math.max(0, Math.floor(due - Math.ceil(rate)))
      figures.skipped += late
      due -= late

      const sendable = () =>
        Math.min(due, SEND_MAX, inFlightMax(service) - figures.inFlight, (count || Infinity) - series.n)
      while (sendable() >= 1) {
        const size = Math.floor(sendable())
        this.#track(this.#emit(series, size))
        series.n += size
        due -= size
      }

      const isDone = count > 0 && series.n >= count
      if (isDone && !figures.inFlight) return this.#adapter.finished()
      await this.#sleep(isDone ? TICK_MS : Math.max(TICK_MS, ((1 - due) * 1000) / rate))
      if (!isDone) due += ((performance.now() - began) * rate) / 1000
    }
  }

  /**
   * Sends a source's messages to all its outputs. If that fails, they count as failed and are not sent again.
   * @param {ReturnType<typeof newSeries>} series
   * @param {number} wanted
   */
  async #emit(series, wanted) {
    const { figures, service } = this
    const { id, n: before } = series
    const total = service.count
    figures.inFlight += wanted

    // Nothing depends on the numbers of an endless load generator.
    const isLocal = !total && isGenerator(service)
    const numbered = Promise.resolve(isLocal ? before + 1 : this.#adapter.takeNumbers(id, wanted, total))
    this.dispatched = numbered
    const first = await numbered

    this.#isRelieved ||= first === null && total > 0
    // An earlier run may have sent a part of the total.
    const count = first && total ? Math.max(0, Math.min(wanted, total + 1 - first)) : wanted
    if (first && total && series.id === id) series.n = Math.max(series.n, first + count - 1)
    figures.sent += count
    figures.inFlight -= wanted - count
    if (!count) return

    const messages = Array.from({ length: first ? count : 0 }, (_, at) => {
      const n = Number(first) + at
      return { n, message: messageOf(service, id, n) }
    })
    const send = () =>
      Promise.all(this.service.outputs.map((_, output) => this.#send(output, this.#resultsFor(output, messages))))
    const earlier = this.#answered
    const sending = first !== null && this.#trySend(send)
    this.#answered = earlier.then(async (isWhole) => ((await sending) || !this.isEnded) && isWhole)
    const isStored = await sending

    figures.inFlight -= count
    figures[isStored ? 'acked' : 'failed'] += count
    if (!isStored) return
    this.#adapter.report({ type: 'sent', count, ids: messages.flatMap(({ message }) => idOf(message) || []) })

    // Partitions answer in any order, and a total must not pass a number that a reload can still cut off.
    if (total ? await earlier : !isLocal)
      this.#adapter.report({ type: 'confirmed', series: id, number: Number(first) + count - 1 })
  }

  /**
   * @param {Incoming[]} messages
   * @param {() => boolean} isRevoked
   */
  async #handle(messages, isRevoked) {
    if (this.service.handler) return this.#runHandlerOnEach(messages, isRevoked)

    // The messages behind a postponed one are delivered again, so work on them would be wasted.
    const failing = new Set(messages.filter((message) => this.#drawsFailure(message, attemptOf(message))))
    const postponedAt = messages.findIndex((message) => message.postpone && failing.has(message))
    const taken = postponedAt < 0 ? messages : messages.slice(0, postponedAt + 1)

    for (const message of taken) this.#unsettled.add(message)
    if (this.service.workMs) await this.#wait(() => this.service.workMs * taken.length)
    // Nothing was run or sent yet, so a stop leaves these messages unprocessed, and their next delivery is no repeat.
    if (this.#isStopping) return taken.forEach((message) => this.#unsettled.delete(message))

    /** @type {Incoming[]} */
    const succeeded = []
    for (const message of taken) {
      if (!failing.has(message)) {
        succeeded.push(message)
        continue
      }
      this.#adapter.attempted(this.#callOf(message, attemptOf(message)), { isUnlucky: true })
      await this.complete(succeeded.splice(0))
      await this.#retryOrGiveUp(message)
      if (isRevoked()) return
    }
    await this.complete(succeeded)
  }

  /**
   * Applies the service's failure rate to an attempt. If the attempt fails, this records it and returns true.
   * @param {Incoming} message
   * @param {number} attempt
   */
  #injectFailure(message, attempt) {
    if (!this.#drawsFailure(message, attempt)) return false
    this.#adapter.attempted(this.#callOf(message, attempt), { isUnlucky: true })
    return true
  }

  /**
   * Whether the service's failure rate fails this attempt. With a seed, the answer is the same in every run.
   * @param {Incoming} message
   * @param {number} attempt
   */
  #drawsFailure(message, attempt) {
    const { name, failureRate } = this.service
    const seed = this.#adapter.seed()
    const id = message.headers?.tabmq_id
    if (!failureRate) return false

    // An id's prefix is random, so only its number is the same in each run.
    const chance =
      seed === null || !id ? Math.random() : chanceOf([seed, id.split('.')[1], routeOf(message), name, attempt])
    return chance < failureRate
  }

  /**
   * Processes messages with the service's handler. When it is pipelined, the results of several messages are sent
   * concurrently. A message is acknowledged once its results are stored and the messages before it are settled.
   * @param {Incoming[]} messages
   * @param {() => boolean} isRevoked
   */
  async #runHandlerOnEach(messages, isRevoked) {
    /**
     * Resolves with what is still unsent.
     * @param {Batch} batch
     */
    const tryOnce = (batch) =>
      this.#send(batch.output, batch.results).then(
        () => [],
        () => [batch],
      )

    for (const rest = [...messages]; rest.length;) {
      const isPipelined = this.#mayPipeline && !this.#hasSendError
      // The results of a handler that ran before a stop are still sent, so that it need not run again.
      const attempts = (await this.#beginAttempts(isPipelined ? rest : [rest[0]])).map(async ({ outcome, unsent }) => ({
        outcome,
        isPipelined,
        unsent: isPipelined ? (await Promise.all(unsent.map(tryOnce))).flat() : unsent,
      }))

      for (const [at, message] of rest.splice(0, attempts.length).entries()) {
        if (!(await this.#finishAttempt(message, await attempts[at]))) await this.#retryOrGiveUp(message)
        if (this.#unsettled.has(message)) return void (await Promise.all(attempts))
      }

      if (this.isEnded || isRevoked()) return
    }
  }

  /**
   * Runs the handler on one or more of the messages, from the first on. `#finishAttempt` does the rest of each attempt.
   * This waits while the handler can't run, and the outcome is `held` if the instance ends or loses its handler first.
   * @param {Incoming[]} messages
   * @param {number} [retry] the number of the attempt, if it differs from the one that the messages carry
   * @returns {Promise<Attempt[]>}
   */
  async #beginAttempts(messages, retry) {
    const [first] = messages
    if (this.#injectFailure(first, retry ?? attemptOf(first))) {
      this.#unsettled.add(first)
      return [{ outcome: 'failed', unsent: [] }]
    }

    while (!this.isEnded && this.service.handler) {
      const calls = messages.map((message) => this.#callOf(message, retry ?? attemptOf(message)))
      const decisions = (await this.#adapter.decide(calls)).filter((decision) => decision !== 'held')
      if (decisions.length)
        return decisions.map((sends, at) => {
          this.#unsettled.add(messages[at])
          if (sends === 'failed') return { outcome: 'failed', unsent: [] }
          if (sends.length && this.#isRunaway(messages[at], sends.length)) return { outcome: 'runaway', unsent: [] }
          return { outcome: 'completed', unsent: this.#batchesOf(messages[at], calls[at], sends) }
        })

      if (!this.isEnded) await this.#sleep(RESEND_MS)
    }
    return [{ outcome: 'held', unsent: [] }]
  }

  /**
   * Sends an attempt's results, spends the work time, and acknowledges the message. Resolves with false if the attempt
   * has failed. The work time comes last, so that a crash during it repeats what the handler has done.
   * @param {Incoming} message
   * @param {Attempt} attempt
   */
  async #finishAttempt(message, { outcome, unsent, isPipelined }) {
    if (outcome === 'held') return this.complete([message]).then(() => true)

    const refused = await this.#forward(unsent)
    if (!refused) return true
    // A crash in the work time must not make the outbox send them again.
    if (unsent.length && !refused.size) this.#adapter.report({ type: 'forwarded', origins: [outboxKeyOf(message)] })

    if (!isPipelined) await this.#wait(() => this.service.workMs)
    if (outcome === 'failed' || refused.size) return false
    if (this.isEnded && !isPipelined && !this.#isStopping) return true
    if (this.#isKillPoint([message])) return this.#awaitKill().then(() => true)

    this.report(outcome, [message])
    message.ack()
    return true
  }

  /**
   * Describes an attempt on a message in the form that a handler gets.
   * @type {(message: Incoming, attempt: number) => Call}
   */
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
   * Turns a handler's calls of `send` into messages, with one batch for each output and delay.
   * @type {(cause: Incoming, call: Call, sends: import('./types.js').Send[]) => Batch[]}
   */
  #batchesOf(cause, call, sends) {
    const { outputs } = this.service
    const n = this.#numberOf(cause)

    // The list begins with the sends of earlier attempts, which the outbox has added and which already have ids.
    const replayedCount = sends.filter(({ tried }) => tried).length
    const sendIds = sendIdsOf(call, sends.slice(replayedCount))

    /** @type {Map<string, Batch>} */
    const batches = new Map()
    for (const [at, place] of outputs.entries())
      for (const [position, send] of sends.entries()) {
        const { output, value, key, routingKey, delay, headers, tried, isStored } = send
        // Outputs to one exchange differ only in their routing keys, so a send with its own key goes to the first.
        const isDuplicate = routingKey !== undefined && outputs.findIndex((other) => other.name === place.name) < at
        if (output !== aliasOf(place) || isDuplicate) continue

        const index = tried?.index ?? position - replayedCount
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

        const batch = batches.get(`${at} ${delay}`) ?? { output: at, results: [] }
        batches.set(`${at} ${delay}`, batch)
        batch.results.push({ message, cause, index: index * outputs.length + at, isStored })
      }
    return [...batches.values()]
  }

  /**
   * Makes the copies of messages for the output with this index, each with its routing key and send id.
   * @param {number} index
   * @param {{ n: number, message: Outgoing, cause?: Incoming }[]} messages
   * @returns {Result[]}
   */
  #resultsFor(index, messages) {
    const { routingKey } = this.service.outputs[index]
    return messages.map(({ n, message, cause }) => {
      // The copy for each further output needs a send id of its own, or it would look like a repeat.
      const firstSendId = index > 0 && (message.headers?.tabmq_send_id ?? message.headers?.tabmq_id)
      const copy = firstSendId
        ? { ...message, headers: { ...message.headers, tabmq_send_id: sendIdAfter(firstSendId, [index]) } }
        : message
      return { message: routingKey ? { ...copy, routingKey: fill(routingKey, n) } : copy, cause, index }
    })
  }

  /**
   * Counts the results that a message is about to cause. Returns true if it is a runaway: it has passed too many
   * services, or has too many descendants, as in an endless loop.
   * @param {Incoming} message
   * @param {number} results
   */
  #isRunaway(message, results) {
    const steps = stepsOf(message)
    if (steps.length >= RUNAWAY.steps) return true
    // An app may send any number of messages in one trace.
    if (!message.headers?.tabmq_id && !steps.includes(stepOf(this.service))) return false

    const sum = (this.#descendants.get(idOf(message)) ?? 0) + results
    remember(this.#descendants, idOf(message), sum, DESCENDANT_COUNTS_MAX)
    return sum > RUNAWAY.descendants
  }

  /**
   * Handles a failed attempt according to the service's `retry` settings. The message is retried through the broker if
   * the adapter offers that, and otherwise here. After the last attempt, it is dead-lettered or dropped.
   * @param {Incoming} message
   */
  async #retryOrGiveUp(message, failed = attemptOf(message)) {
    const { retryLater, postpone } = message
    for (let attempt = failed; !this.isEnded; attempt++) {
      this.#adapter.report({ type: 'failed', count: 1 })
      if (attempt > this.service.retry.retries)
        return this.#repeatUntilSent(async () =>
          this.report((await message.giveUp(attempt)) ? 'deadLettered' : 'dropped', [message]),
        )

      if (retryLater)
        return this.#repeatUntilSent(() => retryLater(attempt + 1).then(() => this.#unsettled.delete(message)))

      // Postponing redelivers the later messages too, so any whose work has begun would be worked on twice.
      if (postpone && this.#unsettled.size === 1) {
        this.#unsettled.delete(message)
        return postpone(attempt + 1)
      }

      await this.#wait(() => this.service.retry.delayMs + (this.service.handler ? 0 : this.service.workMs))
      if (this.service.handler) {
        const [next] = await this.#beginAttempts([message], attempt + 1)
        if (await this.#finishAttempt(message, next)) return
      } else if (!this.#injectFailure(message, attempt + 1)) return this.complete([message], attempt + 1)
    }
  }

  /**
   * Sends batches until the broker has stored each result or refused it for good. Resolves with the causes of the
   * refused results, or with null if the instance ends first.
   * @param {Batch[]} batches
   */
  async #forward(batches) {
    /** @type {Set<Incoming | undefined>} */
    const refused = new Set()
    /**
     * @param {Result[]} results
     * @param {number} output
     * @returns {Promise<boolean>}
     */
    const store = async (results, output) => {
      let reason = /** @type {string | null} */ (null)
      const refuse = (/** @type {Error & { type?: string }} */ error) => {
        if (!REFUSALS.includes(error.type ?? '')) throw error
        reason = error.message
      }
      if (!(await this.#repeatUntilSent(() => this.#send(output, results).catch(refuse)))) return false
      if (reason === null) return true

      if (results.every(({ cause }) => cause === results[0].cause)) {
        const [{ cause }] = results
        refused.add(cause)
        this.#adapter.report({ type: 'refused', reason, origins: cause ? [outboxKeyOf(cause)] : [] })
        return true
      }

      // Kafka refuses a whole batch without naming the message at fault, so each is tried alone.
      for (const result of results) if (!(await store([result], output))) return false
      return true
    }

    const stored = await Promise.all(batches.map(({ results, output }) => store(results, output)))
    return stored.includes(false) ? null : refused
  }

  /**
   * Sends the results that are not stored yet, and then reports all of them as stored. Rejects if the send fails.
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
   * Repeats a send until it succeeds. Resolves with false if the instance ends first. A stop leaves one try.
   * @param {() => Promise<unknown>} send
   */
  async #repeatUntilSent(send) {
    if (this.#isStopping) return this.#trySend(send)
    while (!this.isEnded) {
      if (await this.#trySend(send)) return true
      if (!this.isEnded) await new Promise((resolve) => setTimeout(resolve, RESEND_MS))
    }
    return false
  }

  /**
   * Sends once, and resolves with whether that succeeded. The adapter hears when sends begin and cease to fail.
   * @param {() => Promise<unknown>} send
   */
  async #trySend(send) {
    const error = await send().then(
      () => null,
      (error) => error,
    )
    if (!this.isEnded && this.#hasSendError !== (error !== null)) this.#adapter.onSendError(error)
    this.#hasSendError = error !== null
    return error === null
  }

  /**
   * Waits for `ms()`, which is read again when the settings change. That can shorten the wait, but not extend it.
   * @param {() => number} ms
   */
  async #wait(ms) {
    const began = performance.now()
    const longest = ms()
    const left = () => began + Math.min(longest, ms()) - performance.now()
    while (!this.isEnded && left() > 0) await this.#sleep(left())
  }

  /**
   * Resolves after `ms`, or as soon as the runner ends or its settings change.
   * @param {number} ms
   */
  #sleep(ms) {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.ceil(ms))
      this.#wake = () => resolve(clearTimeout(timer))
    })
  }

  /**
   * Makes `end` wait for this work.
   * @template T
   * @param {Promise<T>} work
   */
  #track(work) {
    this.#tasks.add(work)
    return work.finally(() => this.#tasks.delete(work))
  }
}

/**
 * The number of the attempt for which a message was delivered, from 1.
 * @param {Incoming} message
 */
const attemptOf = ({ attempt, headers }) => attempt ?? Math.max(1, Number.parseInt(headers?.tabmq_attempt ?? '') || 1)

/** @param {Incoming} message */
const outboxKeyOf = ({ outboxKey, origin }) => outboxKey ?? origin

/** @param {Incoming} message */
const keyOf = ({ key }) => asText(key).slice(0, KEY_CHARS)

/**
 * Identifies a received message for the ledger. The list is empty if the message has no id.
 * @param {Incoming} message
 * @returns {import('./types.js').Mark[]}
 */
function marksOf(message) {
  const id = idOf(message)
  return id ? [{ id, route: routeOf(message), key: keyOf(message) }] : []
}

/**
 * Describes a stored result for the ledger. The list is empty if the result has no id.
 * @type {(result: Result, hasText: boolean) => import('./types.js').Copy[]}
 */
function copiesOf({ message, cause, index }, hasText) {
  const id = idOf(cause ?? message)
  const parent = cause && { route: routeOf(cause), input: cause.input, key: keyOf(cause) }
  const { routingKey, delay } = message
  const text = hasText ? asText(message.value).slice(0, COMPARED_CHARS) : undefined
  return id ? [{ id, route: routeOf(message), routingKey, index, parent, delay, text }] : []
}

/**
 * The most messages that a source may have unconfirmed.
 * @param {Service} service
 */
function inFlightMax(service) {
  const { rate, outputs, options } = service
  const size = 'size' in options ? options.size : 0
  const wanted = Math.max(size ? IN_FLIGHT.generatorMessagesMin : 1, rate * IN_FLIGHT.seconds)
  return Math.min(wanted, IN_FLIGHT.bytes / outputs.length / (sizeOf(service) + (size ? 0 : 200)))
}
