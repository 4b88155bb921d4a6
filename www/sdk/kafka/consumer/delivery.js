// The delivery loop of one run of a consumer, such as a call of `consumer.run()`. It polls the Rust consumer, and
// passes the records to eachMessage, eachBatch or a `for await` loop.
//
// - The committed offset never moves beyond a record that the program has not finished. Such records are delivered
//   again, to this member or another.
// - Partitions take turns (turn.js). The Rust consumer chooses the next one, and keeps the records that are given back.
// - The loop yields to the event loop between handlers (base/time-slice.js).
import { KafkaJSProtocolError, breakIfDue } from '../../base/index.js'
import { asking } from '../../platform/index.js'
import { batchEvent, handlerBatch } from './batch-payloads.js'
import { byTopic } from './commits.js'
import { decoded } from './decoding.js'
import { EVENTS } from './events.js'
import { Retries } from './retries.js'
import { Turn } from './turn.js'

/** How long one poll waits for records, in ms. */
const POLL_MS = 1000
/** The most batches of one poll. They are decoded without yielding to the event loop. */
const POLL_BATCHES_MAX = 4
/** How long the program's `decode` may work for one call of eachBatch, in ms. */
const DECODE_MS = 50

/**
 * @typedef {import('./in-flight-batch.js').InHand} InHand
 */

/**
 * The program's `eachMessage` or `eachBatch`.
 * @typedef {(payload: object) => Promise<void>} Handler
 */

/** Passes fetched records to the program, and hands its failures to `Retries`. */
export class Delivery {
  #run
  #retries

  /** @param {import('./run.js').RunContext} run */
  constructor(run) {
    this.#run = run
    this.#retries = new Retries(run)
  }

  /**
   * The remaining backoff of the partition that caused a crash. It is set only if the other partitions may go on.
   */
  get owedPause() {
    return this.#retries.owedPause
  }

  /**
   * Calls eachMessage or eachBatch until the run stops or reaches its end, for up to `partitionsConsumedConcurrently`
   * partitions at a time.
   */
  async consume() {
    const { parts } = this.#run
    let freeSlots = parts.options.partitionsConsumedConcurrently
    let onSlotFreed = () => {}

    while (!this.#isOver) {
      if (freeSlots === 0) {
        await new Promise((resolve) => (onSlotFreed = () => resolve(undefined)))
        continue
      }

      for (const batch of await this.#poll(Math.min(freeSlots, POLL_BATCHES_MAX))) {
        freeSlots--
        this.#process(batch).finally(() => {
          freeSlots++
          onSlotFreed()
        })
      }
    }
  }

  /**
   * The records for `for await`, until the run stops. A record is finished when the loop asks for the next one.
   * @param {() => Error | undefined} crash returns the error that has stopped the run, which the loop throws
   */
  async *records(crash) {
    const { inFlight, parts } = this.#run

    while (!this.#isOver) {
      const [batch] = await this.#poll(1)
      if (!batch) continue

      const turn = new Turn(this.#run, batch)
      const { topic, partition } = batch
      const controls = this.#controls(batch)
      try {
        for (const record of batch.records()) {
          const pause = turn.breakIfDue()
          if (pause) await pause
          if (turn.isOver) break

          let message
          try {
            message = decoded(parts.consumer.decode, batch, record)
          } catch (error) {
            if (!parts.failures.givesUp) throw error
            if (!(await this.#retries.giveUp(batch, error, 1))) break
            turn.tick()
            continue
          }

          batch.delivered.last = record.offset
          parts.options.inBody?.(true)
          yield { topic, partition, message, ...controls }
          parts.options.inBody?.(false)
          await turn.finish(record.offset)
        }
      } finally {
        parts.options.inBody?.(false)
        inFlight.release(batch)
      }
    }

    const error = crash()
    if (error) throw error
  }

  get #isOver() {
    return this.#run.stopping.aborted || this.#run.ends?.isReached()
  }

  /**
   * Takes the next batches from the Rust consumer. If that fails, the run fails, and the result is empty.
   * @param {number} batchesMax
   * @returns {Promise<InHand[]>}
   */
  async #poll(batchesMax) {
    const { ends, fail, host, inFlight, member, parts, stopping, warnings } = this.#run
    const pause = breakIfDue()
    if (pause) await pause
    if (stopping.aborted) return []

    const began = performance.now()
    parts.events.emit(EVENTS.FETCH_START, { nodeId: -1 })
    try {
      const poll = async (/** @type {number} */ waitMs) =>
        (await asking(() => host.poll(batchesMax, waitMs))).map((packed) => inFlight.add(packed))
      const batches = await (ends ? ends.take(batchesMax, poll) : poll(POLL_MS))
      for (const batch of batches) member.reads(batch)

      warnings.flush()
      const duration = Math.round(performance.now() - began)
      parts.events.emit(EVENTS.FETCH, { numberOfBatches: batches.length, duration, nodeId: -1 })
      return batches
    } catch (error) {
      fail(error)
      return []
    }
  }

  /**
   * Gives a partition its turn, and calls the handler again after a failure for as long as `Retries` says so.
   * @param {InHand} batch
   */
  async #process(batch) {
    const { inFlight, parts } = this.#run
    const { eachMessage, eachBatch } = parts.options
    if (this.#retries.takeOwedPause(batch)) return inFlight.release(batch)

    const turn = new Turn(this.#run, batch)
    parts.events.emit(EVENTS.START_BATCH_PROCESS, batchEvent(batch, batch.messages))

    for (;;) {
      try {
        if (eachMessage) await this.#eachMessage(turn, parts.handlers.marked(eachMessage))
        if (eachBatch) await this.#eachBatch(turn, parts.handlers.marked(eachBatch))
        this.#retries.succeeded(batch)
        this.#emitEnd(turn)
        break
      } catch (error) {
        if (!(await this.#retries.failed(batch, error))) break
        turn.tick()
      }
    }
    inFlight.release(batch)
  }

  /** @param {Turn} turn */
  #emitEnd({ batch, duration, isOutOfTime }) {
    const { events } = this.#run.parts
    if (!events.isHeard(EVENTS.END_BATCH_PROCESS)) return

    // Programs stop when `offsetLag` is 0, so the event leaves out the records that wait for the next turn.
    const messages = batch.messages.filter(({ offset }) => !isOutOfTime || Number(offset) < batch.next)
    events.emit(EVENTS.END_BATCH_PROCESS, { ...batchEvent(batch, messages), duration: Math.round(duration) })
  }

  /**
   * @param {Turn} turn
   * @param {Handler} eachMessage
   */
  async #eachMessage(turn, eachMessage) {
    const { batch } = turn
    const { topic, partition } = batch
    const { decode } = this.#run.parts.consumer
    const controls = this.#controls(batch)

    for (const record of batch.records()) {
      const pause = turn.breakIfDue()
      if (pause) await pause
      if (turn.isOver) return

      batch.delivered.last = record.offset
      await eachMessage({ topic, partition, message: decoded(decode, batch, record), ...controls })
      const commit = turn.finish(record.offset)
      if (commit) await commit
    }
  }

  /**
   * Calls `eachBatch`, usually once with the whole batch. Records that fail or can't be decoded get calls of their own.
   * @param {Turn} turn
   * @param {Handler} eachBatch
   */
  async #eachBatch(turn, eachBatch) {
    const { batch } = turn
    for (;;) {
      batch.limit(this.#retries.isOneByOne(batch) ? 1 : Infinity)
      if (batch.count === 0) return

      const pause = turn.breakIfDue()
      if (pause) await pause
      if (turn.isOver) return

      await this.#callEachBatch(batch, eachBatch)
      if (!turn.hasProgress && !turn.isOver) this.#run.warnings.resolvedNothing(batch)
      // Records that the program has not resolved are read again.
      if (batch.next <= batch.last) return
      turn.tick()
    }
  }

  /**
   * @param {InHand} batch
   * @param {Handler} eachBatch
   */
  async #callEachBatch(batch, eachBatch) {
    const { commits, parts, stopping } = this.#run
    const controls = this.#controls(batch)

    // A handler that has learned that it should stop may have skipped the rest of the batch, which must then not be
    // resolved. A handler that never asked has finished all records.
    let wasToldToStop = false
    const toldToStop = (/** @type {boolean} */ answer) => {
      wasToldToStop ||= answer
      return answer
    }

    const messages = this.#decodeAll(batch)
    batch.delivered.last = String(batch.last)
    await eachBatch({
      batch: handlerBatch(batch, messages),
      pause: controls.pause,
      heartbeat: () =>
        controls.heartbeat().catch((error) => {
          toldToStop(true)
          throw error
        }),
      isRunning: () => !toldToStop(stopping.aborted),
      isStale: () => toldToStop(batch.isStale),
      resolveOffset: (/** @type {unknown} */ offset) => commits.resolve(batch, offset),
      commitOffsetsIfNecessary: commits.commitIfNecessary.bind(commits),
      uncommittedOffsets: () => ({ topics: byTopic(commits.uncommitted()) }),
    })

    if (parts.options.eachBatchAutoResolve && !wasToldToStop) commits.resolve(batch, batch.last)
    await commits.commitAtThreshold()
  }

  /**
   * Decodes the records for one call of `eachBatch`. It stops before a record that can't be decoded, which then fails
   * alone in the next call. It also stops when a slow `decode` has used up its time.
   * @param {InHand} batch
   */
  #decodeAll(batch) {
    const { decode } = this.#run.parts.consumer
    if (!decode) return batch.records()

    const messages = []
    const until = performance.now() + DECODE_MS
    try {
      for (const record of batch.records()) {
        messages.push(decoded(decode, batch, record))
        if (typeof decode === 'function' && performance.now() > until) break
      }
    } catch (error) {
      if (messages.length === 0) {
        batch.limit(1)
        throw error
      }
    }
    batch.limit(messages.length)
    return messages
  }

  /**
   * The functions that every kind of handler gets.
   * @param {InHand} batch
   */
  #controls(batch) {
    return {
      heartbeat: async () => {
        // A loop over a long batch calls this, and expects the consumer to reach its group meanwhile.
        const pause = breakIfDue()
        if (pause) await pause

        // Report the finished records to the Rust consumer at once.
        batch.tell(true)
        if (batch.isRevoked) throw rebalancing()
      },
      pause: () => {
        const partitions = [{ topic: batch.topic, partitions: [batch.partition] }]
        this.#run.setPaused(partitions, true)
        return () => this.#run.setPaused(partitions, false)
      },
    }
  }
}

function rebalancing() {
  return new KafkaJSProtocolError({
    message: 'The group is rebalancing, so a rejoin is needed',
    type: 'REBALANCE_IN_PROGRESS',
    code: 27,
    retriable: true,
  })
}
