// An outbox: takes the records of a topic to a server, by a function of the program. docs/OUTBOX.md says what it
// promises.
//
// All tabs that call `cluster.upstream` are members of one group, and one of them has all partitions (only-one.js). It
// reads the records into one `Undelivered` a partition, sends them line by line, and commits after each result.
// Accepted records are deleted from the topic.
import { asking, sleep } from './asking.js'
import { DeadLetters, KEEP, letterTopicOf } from './dead-letters.js'
import { KafkaJSError, KafkaJSTimeout, RejectError, TabmqOptionError } from './errors.js'
import { onlyOne } from './only-one.js'
import { DAY_MS, abortSignal, anything, by, check, func, topicOf, whole } from './options.js'
import { ratio } from './retry.js'
import { Store } from './store.js'
import { topicIdOf } from './topic-id.js'
import { Undelivered } from './undelivered.js'
import { isOffline, onWake } from './waking.js'

const OPTIONS = {
  topic: anything,
  send: func,
  deadLetterTopic: anything,
  retry: { default: {}, check: (/** @type {any} */ v) => v !== null && typeof v === 'object', want: 'an object' },
  maxRecords: by(whole(1, 10000), 100),
  concurrency: by(whole(1, 100), 4),
  timeout: by(whole(1, DAY_MS), 30000),
  signal: abortSignal,
}
const RETRY = {
  retries: by(whole(0, Number.MAX_SAFE_INTEGER), undefined),
  initialRetryTime: by(whole(0, DAY_MS), 1000),
  maxRetryTime: by(whole(0, DAY_MS), 300000),
  factor: by(ratio, 0.2),
  multiplier: by(ratio, 2),
}

/** The pause after an error of the brokers, in ms. */
const PAUSE_MS = 1000
const NOTHING_COMMITTED = { offset: '-1', metadata: null }
/** Kafka's offset for the first record of a partition. */
const EARLIEST = '-2'
/**
 * Answers that may change without a change of the request: Unauthorized, Request Timeout, Too Early, Too Many Requests.
 */
const TEMPORARY = [401, 408, 425, 429]

/**
 * @typedef {import('./index.js').KafkaMessage} KafkaMessage
 * @typedef {import('./index.js').UpstreamState} State
 * @typedef {import('./undelivered.js').Line} Line
 */

export class Upstream {
  #options
  #retry
  #log
  #admin
  #letters
  #consumer
  #group
  #clusterId = ''
  /** The id of the topic whose retention this tab has set. */ #keptId = ''
  /** The partitions that this tab has; null at the end. @type {Map<number, Promise<Undelivered | null>>} */ #partitions =
    new Map()
  /** Those of them that are ready. Empty while the group rebalances. @type {Set<Undelivered>} */ #ready = new Set()
  /** @type {Set<Promise<void>>} */ #sending = new Set()
  /** Partitions whose state is being committed. @type {Map<Undelivered, Promise<void>>} */ #saving = new Map()
  #stopping = new AbortController()
  /** @type {ReturnType<typeof setTimeout> | undefined} */ #timer
  #unwake = () => {}
  #store = new Store(
    /** @type {State} */ ({ isActive: false, waiting: 0, failing: 0, delivered: 0, deadLetters: 0, error: null }),
  )
  getSnapshot = this.#store.getSnapshot
  subscribe = this.#store.subscribe

  /** @param {import('./kafka.js').Kafka} kafka @param {AbortSignal} closed the cluster's @param {any} given */
  constructor(kafka, closed, given) {
    const { retry, ...options } = check(given, OPTIONS)
    if (!options.send) throw new TabmqOptionError('send', 'is required: a function that takes records to the server')
    const topic = topicOf(options.topic)
    const deadLetterTopic = topicOf(options.deadLetterTopic ?? letterTopicOf(topic), 'deadLetterTopic')
    if (deadLetterTopic === topic) throw new TabmqOptionError('deadLetterTopic', 'must be another topic')
    this.#options = { ...options, send: options.send, topic, deadLetterTopic }
    this.#retry = check(retry, RETRY)
    this.#log = kafka.logger().namespace('Upstream')
    this.#admin = kafka.admin()
    this.#letters = new DeadLetters(kafka.admin(), kafka.producer())
    this.#group = `upstream.${topic}`
    this.#consumer = kafka.consumer({ groupId: this.#group, partitionAssigners: [onlyOne] })
    closed.addEventListener('abort', () => this.#end(), { signal: this.#stopping.signal })
    this.topic = topic
    this.deadLetterTopic = deadLetterTopic
  }

  /** Resolves when this tab sends, or waits to take the place of the one that does. */
  async start() {
    const { signal } = this.#options
    signal?.throwIfAborted()
    signal?.addEventListener('abort', () => this.stop(), { signal: this.#stopping.signal })
    try {
      await asking(() => this.#start(), signal)
      return this
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  async #start() {
    const { topic, deadLetterTopic } = this.#options
    const { events } = this.#consumer
    await this.#keep()
    // Before the first letter, so that people can watch it.
    await this.#letters.prepare(deadLetterTopic)
    this.#clusterId = (await this.#admin.describeCluster()).clusterId
    this.#consumer.on(events.GROUP_JOIN, ({ payload }) => this.#assigned(payload.memberAssignment[topic] ?? []))
    this.#consumer.on(events.REBALANCING, () => this.#ready.clear())
    this.#consumer.on(events.CRASH, ({ payload: { error } }) => this.#store.set({ error }))
    await this.#consumer.subscribe({ topic, fromBeginning: true })
    if (this.#stopping.signal.aborted) return
    this.#unwake = onWake(() => this.#wake())
    await this.#consumer.run({
      autoCommit: false,
      eachBatchAutoResolve: false,
      eachBatch: (payload) => this.#read(payload),
    })
  }

  async #keep() {
    await this.#admin.ensureTopics({ topics: [{ topic: this.topic, configEntries: KEEP }] })
    this.#keptId = await topicIdOf(this.#admin, this.topic)
  }

  /**
   * Begins a generation of the group. What this tab knows of a partition stays, unless another tab had it since.
   * @param {number[]} partitions
   */
  #assigned(partitions) {
    const earlier = this.#partitions
    this.#partitions = new Map(
      partitions.map((partition) => [partition, this.#open(partition, earlier.get(partition))]),
    )
    for (const [partition, gone] of earlier) if (!this.#partitions.has(partition)) gone.then((one) => this.#leave(one))
    this.#store.set({ isActive: partitions.length > 0 })
  }

  /** @param {Undelivered | null | undefined} undelivered another tab may have it now */
  #leave(undelivered) {
    if (!undelivered) return
    undelivered.leave()
    this.#ready.delete(undelivered)
  }

  /** @param {number} partition @param {Promise<Undelivered | null>} [earlier] */
  async #open(partition, earlier) {
    const found = await this.#committed(partition)
    if (!found) return null
    const { committed, topicId } = found
    let undelivered = await earlier
    const isNewTopic = undelivered && undelivered.topicId !== topicId
    if (isNewTopic || !undelivered?.isAt(committed) || undelivered.left.aborted) {
      if (undelivered) this.#readAgain(partition)
      this.#leave(undelivered)
      // A late commit for the old topic may have reached the new one.
      undelivered = new Undelivered(partition, isNewTopic ? NOTHING_COMMITTED : committed, topicId)
    }
    this.#begin(undelivered)
    return undelivered
  }

  /** @param {number} partition */
  #readAgain(partition) {
    try {
      this.#consumer.seek({ topic: this.topic, partition, offset: EARLIEST })
    } catch {
      // The consumer is not running, so it has no position.
    }
  }

  /**
   * True if the offsets of `undelivered` still count. If the topic was created again, its partition begins anew.
   * @param {Undelivered} undelivered
   */
  async #isCurrent(undelivered) {
    const { partition, topicId, left } = undelivered
    if ((await topicIdOf(this.#admin, this.topic)) !== topicId && !left.aborted) {
      this.#leave(undelivered)
      const earlier = this.#partitions.get(partition)
      if (earlier) this.#partitions.set(partition, this.#open(partition, earlier))
    }
    return !left.aborted
  }

  /** Begins to send, unless another generation has begun meanwhile. @param {Undelivered} undelivered */
  async #begin(undelivered) {
    if ((await this.#partitions.get(undelivered.partition)) !== undelivered) return
    this.#ready.add(undelivered)
    this.#save(undelivered)
    this.#go()
  }

  /** Resolves with null if the outbox has ended. @param {number} partition */
  async #committed(partition) {
    while (!this.#stopping.signal.aborted) {
      try {
        const topicId = await topicIdOf(this.#admin, this.topic)
        if (topicId !== this.#keptId) await this.#keep()
        const [found] = await this.#admin.fetchOffsets({ groupId: this.#group, topics: [this.topic] })
        const committed = found?.partitions.find((one) => one.partition === partition) ?? NOTHING_COMMITTED
        return { committed, topicId }
      } catch (error) {
        this.#log.info(`The committed offset is not known yet: ${error.message}`, { partition, error })
        await sleep(PAUSE_MS, this.#stopping.signal)
      }
    }
    return null
  }

  /** Records that are not resolved are read again. @param {import('./index.js').EachBatchPayload} payload */
  async #read({ batch: { partition, messages }, resolveOffset, isStale, pause }) {
    const undelivered = await this.#partitions.get(partition)
    try {
      if (!undelivered || !(await this.#isCurrent(undelivered)) || isStale()) return
    } catch (error) {
      this.#log.info(`The topic is not known yet: ${error.message}`, { partition, error })
      return sleep(PAUSE_MS, this.#stopping.signal)
    }
    for (const message of messages) {
      undelivered.take(message)
      resolveOffset(message.offset)
      if (undelivered.isFull) break
    }
    if (undelivered.isFull) pause()
    this.#go()
  }

  /** Sends what may be sent now, and sets the time to look again. */
  #go() {
    clearTimeout(this.#timer)
    this.#tell()
    if (this.#stopping.signal.aborted || isOffline()) return
    const now = Date.now()
    const waiting = [...this.#ready].flatMap((undelivered) =>
      [...undelivered.lines].filter(({ isBusy }) => !isBusy).map((line) => ({ undelivered, line })),
    )
    waiting.sort((a, b) => a.line.at - b.line.at)
    for (const { undelivered, line } of waiting) {
      if (this.#sending.size >= this.#options.concurrency) return
      if (line.at > now) {
        this.#timer = setTimeout(() => this.#go(), line.at - now)
        return
      }
      line.isBusy = true
      const sending = this.#deliver(undelivered, line).finally(() => {
        line.isBusy = false
        this.#sending.delete(sending)
        this.#go()
      })
      this.#sending.add(sending)
    }
  }

  /** Tries again at once. */
  #wake() {
    for (const { lines } of this.#ready) for (const line of lines) line.at = Math.min(line.at, Date.now())
    this.#go()
  }

  #tell() {
    const all = [...this.#ready]
    const sum = (/** @type {'waiting' | 'failing'} */ what) => all.reduce((count, one) => count + one[what], 0)
    const [waiting, failing] = [sum('waiting'), sum('failing')]
    const known = this.getSnapshot()
    if (waiting !== known.waiting || failing !== known.failing) this.#store.set({ waiting, failing })
  }

  /** Sends the next records of a line. @param {Undelivered} undelivered @param {Line} line */
  async #deliver(undelivered, line) {
    const records = undelivered.next(line, this.#options.maxRecords)
    const error = await this.#send(undelivered, records)
    if (undelivered.left.aborted) return
    const known = this.getSnapshot()
    if (!error) {
      undelivered.finish(line, records.length)
      this.#store.set({ delivered: known.delivered + records.length, error: null })
    } else {
      undelivered.failed(records)
      this.#store.set({ error })
      const { partition } = undelivered
      const tries = undelivered.triesOf(records[0])
      const facts = { topic: this.topic, partition, offset: records[0].offset, records: records.length, tries, error }
      // One warning for a server that is down, not one for each try.
      this.#log[known.error?.message === error.message ? 'info' : 'warn'](`Not sent: ${error.message}`, facts)
      const isRefused = error instanceof RejectError
      const isAlone = records.length === 1
      if (
        isAlone &&
        (isRefused || tries > (this.#retry.retries ?? Infinity)) &&
        (await this.#bury(facts, records[0]))
      ) {
        undelivered.finish(line, 1)
        this.#store.set({ deadLetters: this.getSnapshot().deadLetters + 1 })
      } else if (isAlone || !isRefused) line.at = Date.now() + this.#pause(tries)
    }
    this.#save(undelivered)
  }

  /**
   * Calls the program's function. Resolves with the reason if the server has not accepted the records.
   * @param {Undelivered} undelivered @param {KafkaMessage[]} records @returns {Promise<Error | undefined>}
   */
  async #send(undelivered, records) {
    const { send, timeout } = this.#options
    const ending = new AbortController()
    const end = () => ending.abort(new KafkaJSError('Another tab sends these records now, or they were deleted'))
    const timer = setTimeout(
      () => ending.abort(new KafkaJSTimeout(`The server did not answer within ${timeout} ms`)),
      timeout,
    )
    undelivered.left.addEventListener('abort', end)
    const { partition } = undelivered
    const given = records.map((record) => ({
      ...record,
      id: [this.#clusterId, this.topic, partition, record.offset, record.timestamp].join('.'),
      tries: undelivered.triesOf(record),
    }))
    try {
      return refusal(await asking(async () => send(given, { signal: ending.signal }), ending.signal))
    } catch (error) {
      return error
    } finally {
      clearTimeout(timer)
      undelivered.left.removeEventListener('abort', end)
    }
  }

  /** The pause after so many tries, in ms. @param {number} tries */
  #pause(tries) {
    const { initialRetryTime, maxRetryTime, multiplier, factor } = this.#retry
    const pause = Math.min(initialRetryTime * multiplier ** (tries - 1), maxRetryTime)
    return pause * (1 + factor * (2 * Math.random() - 1))
  }

  /**
   * Writes a dead letter. Returns false if the brokers did not take it; then the record is sent again later.
   * @param {{ partition: number, tries: number, error: Error }} facts @param {KafkaMessage} record
   */
  async #bury({ partition, tries, error }, record) {
    const { offset } = record
    try {
      const facts = { topic: this.topic, partition, group: this.#group, tries, error }
      await this.#letters.write(this.deadLetterTopic, record, facts)
      this.#log.warn(`A record is a dead letter now: ${error.message}`, { partition, offset, tries, error })
      return true
    } catch (failure) {
      this.#log.error(`A dead letter was not written: ${failure.message}`, { partition, offset, error: failure })
      return false
    }
  }

  /**
   * Commits what was accepted, and deletes it; one commit of a partition at a time.
   * @param {Undelivered} undelivered
   */
  #save(undelivered) {
    if (this.#saving.has(undelivered)) return
    const saving = this.#saveAll(undelivered).finally(() => this.#saving.delete(undelivered))
    this.#saving.set(undelivered, saving)
  }

  /** @param {Undelivered} undelivered */
  async #saveAll(undelivered) {
    const { partition } = undelivered
    for (let state = undelivered.unsaved; state && !undelivered.left.aborted; state = undelivered.unsaved) {
      try {
        const { offset, metadata } = state
        // Both requests name the topic, and would also hit a new topic of that name.
        if (!(await this.#isCurrent(undelivered))) break
        await this.#consumer.commitOffsets([{ topic: this.topic, partition, offset, metadata: metadata ?? undefined }])
        undelivered.saved(state)
        if (Number(offset) > undelivered.deletedTo && (await this.#isCurrent(undelivered))) {
          await this.#admin.deleteTopicRecords({ topic: this.topic, partitions: [{ partition, offset }] })
          undelivered.deletedTo = Number(offset)
        }
      } catch (error) {
        // For example while the group rebalances.
        this.#log.debug(`Not committed: ${error.message}`, { partition, error })
        if (this.#stopping.signal.aborted) return
        await sleep(PAUSE_MS, this.#stopping.signal)
      }
    }
    const isPaused = this.#consumer.paused().some(({ partitions }) => partitions.includes(partition))
    if (isPaused && !undelivered.isFull) this.#consumer.resume([{ topic: this.topic, partitions: [partition] }])
  }

  #end() {
    this.#stopping.abort()
    clearTimeout(this.#timer)
    this.#unwake()
    this.#store.set({ isActive: false })
  }

  /** Waits for the running calls of `send`, at most for `timeout`, and lets another tab continue. */
  async stop() {
    this.#end()
    await Promise.all(this.#sending)
    await Promise.all(this.#saving.values())
    // In a closed cluster they are closed, and say so.
    await Promise.allSettled([this.#consumer.disconnect(), this.#admin.disconnect(), this.#letters.close()])
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.stop()
  }
}

/**
 * Why a server has not accepted the records, if the program's function resolved with the response of `fetch`.
 * @param {any} answer of the program's function
 */
function refusal(answer) {
  // A response of type 'opaque' has status 0, and tells nothing.
  if (answer?.ok !== false || !(answer.status > 0)) return undefined
  const words = `The server answered ${answer.status} ${answer.statusText ?? ''}`.trim()
  const isTemporary = answer.status >= 500 || TEMPORARY.includes(answer.status)
  return isTemporary ? new KafkaJSError(words) : new RejectError(words)
}
