// The package's consumer in the form that messages.rs and consumer.rs bind.

/** @import { Admin, Cluster, ConsumerOptions, EachBatchPayload } from '../../../www/sdk/index.js' */

/**
 * Where a message was read. One that the app has made has no `topicId`.
 * @typedef {{ topic: string, topicId: string | undefined, partition: number, offset: number }} Place
 */

/** How long the app gets messages of one batch, in ms. After that, other partitions and the page can run. */
const TURN_MS = 40
/** The most records in a batch. It is small, because records that are left after `TURN_MS` were copied in vain. */
const BATCH_RECORDS_MAX = 1000
/** The errors with which a group refuses a commit because it has rebalanced. */
const REBALANCED = ['ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID', 'REBALANCE_IN_PROGRESS']

/** Lets the app pull the messages that `eachBatch` pushes. A rebalance waits only for the message in progress. */
export class Reader {
  #consumer
  #admin
  #groupId
  #closed
  #wake
  #forget
  /** @type {{ payload: EachBatchPayload, taken: number, release: () => void } | null} */
  #held = null
  /** The time at which the app took the first message of the batch. */
  #turnBeganAt = 0
  /** True from the delivery of a message until the app commits it or asks for the next. */
  #isWorking = false
  #isAbandoned = false
  /** True once the app has dropped the stream. */
  #isReleased = false
  /** How many commits are under way. */
  #commits = 0
  /** @type {unknown} */
  #error
  /** @type {Record<string, number[]>} */
  #assignment = {}

  /**
   * For a `Committer`, by partition: the offset after the last delivered message, and the unfinished offsets in order.
   * @type {Map<string, { topicId: string | undefined, next: number, open: Set<number> }> | undefined}
   */
  #delivered

  hasEnded = false
  #onClosed = () => this.#interrupt(this.#closed.reason, true)

  /**
   * @param {Cluster} cluster
   * @param {Admin} admin
   * @param {ConsumerOptions} options
   * @param {() => void} wake
   * @param {() => void} forget
   */
  constructor(cluster, admin, options, wake, forget) {
    this.#admin = admin
    this.#groupId = options.groupId ?? ''
    // Rust can't set a client id, and `drained` must be able to leave out a reader without leaving out the groups.
    const kafka = cluster.kafka(options.groupId ? {} : { clientId: 'tabmq-read' })
    const consumer = (this.#consumer = kafka.consumer({ ...options, maxPollRecords: BATCH_RECORDS_MAX }))
    this.#closed = cluster.closed
    this.#wake = wake
    this.#forget = forget
    this.#closed.addEventListener('abort', this.#onClosed)
    consumer.on(consumer.events.CRASH, ({ payload }) => this.#interrupt(payload.error, !payload.restart))
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
      this.#assignment = payload.memberAssignment
      // A late commit would move the offset of the partition's new member back.
      const assigned = new Set(this.assignment.map((place) => place.join('-')))
      for (const key of this.#delivered?.keys() ?? []) if (!assigned.has(key)) this.#delivered?.delete(key)
      this.#leaveIfFinished()
    })
    consumer.on(consumer.events.REBALANCING, () => {
      this.#assignment = {}
      this.#releaseIfDone()
    })
  }

  get assignment() {
    return Object.entries(this.#assignment).flatMap(([topic, partitions]) => partitions.map((one) => [topic, one]))
  }

  /**
   * @param {string[]} topics
   * @param {boolean} fromBeginning
   */
  async subscribe(topics, fromBeginning) {
    await this.#consumer.subscribe({ topics, fromBeginning })
    if (this.#isAbandoned) return
    await this.run()
    if (!fromBeginning) await this.#commitEnds()
  }

  /** Resolves when the ends are known. The run lasts until the app has taken the last message before them. */
  async runToEnd() {
    const consumer = this.#consumer
    const polling = new Promise((resolve) => consumer.on(consumer.events.FETCH_START, resolve))
    const running = this.run()
    running.then(
      () => this.#interrupt(undefined, true),
      (error) => this.#interrupt(error, true),
    )
    await Promise.race([polling, running])
  }

  async run() {
    await this.#consumer.run({
      autoCommit: false,
      eachBatchAutoResolve: false,
      eachBatch: async (payload) => {
        if (this.#isAbandoned) return void payload.pause()
        this.#held?.release()
        await new Promise((resolve) => {
          this.#held = { payload, taken: 0, release: () => resolve(undefined) }
          this.#wake()
        })
      },
    })
  }

  /** Stores where "new records" begin. Otherwise a reload before the first commit would skip to the end again. */
  async #commitEnds() {
    const assignment = this.#assignment
    const committed = await this.#admin.fetchOffsets({ groupId: this.#groupId, topics: Object.keys(assignment) })
    const endOffsets = []
    for (const { topic, partitions } of committed) {
      const assigned = new Set(assignment[topic])
      const missing = new Set(
        partitions.flatMap((one) => (one.offset === '-1' && assigned.has(one.partition) ? one.partition : [])),
      )
      if (missing.size === 0) continue
      for (const { partition, offset } of await this.#admin.fetchTopicOffsetsByTimestamp(topic, -1))
        if (missing.has(partition)) endOffsets.push({ topic, partition, offset })
    }
    if (endOffsets.length === 0) return
    for (const end of endOffsets) this.#consumer.seek(end)
    await this.#consumer.commitOffsets(endOffsets).catch((error) => {
      if (!REBALANCED.includes(error.type)) throw error
    })
  }

  /** The index of the next message in its batch; -1 if there is none yet. Throws each failure once. */
  take() {
    const error = this.#error
    this.#error = undefined
    if (error) throw error
    this.#isWorking = false
    this.#releaseIfDone()
    if (!this.#held) return -1
    const { batch, resolveOffset } = this.#held.payload
    const { offset } = batch.messages[this.#held.taken]
    if (this.#held.taken === 0) this.#turnBeganAt = performance.now()
    // Commits nothing, but shows the group that this member makes progress.
    resolveOffset(offset)
    this.#trackDelivery(batch, this.#held.taken)
    this.#isWorking = true
    return this.#held.taken++
  }

  /**
   * @param {EachBatchPayload['batch']} batch
   * @param {number} index
   */
  #trackDelivery(batch, index) {
    if (!this.#delivered) return
    const key = `${batch.topic}-${batch.partition}`
    const at = Number(batch.messages[index].offset)
    const known = this.#delivered.get(key)
    let open = known && known.topicId === batch.topicId ? known.open : new Set()
    // After a rebalance or a seek, delivery can start again at an earlier offset.
    if (known && at < known.next) open = new Set([...open].filter((offset) => offset < at))
    this.#delivered.set(key, { topicId: batch.topicId, next: at + 1, open: open.add(at) })
  }

  /** The current batch, for `Batch` in messages.rs. Its keys, values and headers are views of one buffer. */
  batch() {
    const { topic, topicId, partition, messages = [] } = this.#held?.payload.batch ?? {}
    /** @type {number[]} */
    const numbers = []
    /** @type {string[]} */
    const names = []
    /** @type {ArrayBufferLike | undefined} */
    let buffer
    /** @param {Uint8Array | null | undefined} piece */
    const put = (piece) => {
      buffer ??= piece?.buffer
      numbers.push(piece?.byteOffset ?? -1, piece?.length ?? 0)
    }
    for (const { offset, timestamp, key, value, headers } of messages) {
      numbers.push(Number(offset), Number(timestamp))
      put(key)
      put(value)
      const list = inOrder(headers)
      numbers.push(list.length)
      for (const header of list) {
        names.push(header.name)
        put(header.value)
      }
    }
    return {
      topic,
      topicId,
      partition,
      names,
      bytes: new Uint8Array(buffer ?? new ArrayBuffer(0)),
      numbers: new Float64Array(numbers),
    }
  }

  /** @param {Place} place */
  async finish(place) {
    const { topic, partition, offset } = place
    const known = this.#delivered?.get(`${topic}-${partition}`)
    if (!known)
      throw new Error(`The consumer has lost ${topic}-${partition}, or read this message before it had a committer`)
    // The consumer refuses the message of a deleted topic.
    if (!isOfTopic(place, known)) return this.commit(place)
    known.open.delete(offset)
    return this.commit(place, known.open.values().next().value ?? known.next)
  }

  track() {
    if (this.#delivered) return
    this.#delivered = new Map()
    // A loop may ask for the committer when it has its first message.
    if (this.#isWorking && this.#held?.taken) this.#trackDelivery(this.#held.payload.batch, this.#held.taken - 1)
  }

  /**
   * @param {Place} place
   * @param {number} next the offset to commit
   */
  async commit(place, next = place.offset + 1) {
    const { topic, topicId, partition, offset } = place
    // The consumer's own commit finishes all earlier messages.
    const known = this.#delivered?.get(`${topic}-${partition}`)
    for (const at of known && isOfTopic(place, known) ? known.open : []) {
      if (at >= next) break
      known?.open.delete(at)
    }
    this.#commits++
    try {
      await this.#consumer.commitOffsets([{ topic, topicId, partition, offset: String(next) }])
    } catch (error) {
      const causes = 'after a rebalance, a paused tab, a lost connection or more than max_poll_interval'
      if (REBALANCED.includes(error.type))
        error.message = `The consumer has lost ${topic}-${partition} ${causes}, so the group delivers the message again (${error.type})`
      throw error
    } finally {
      const batch = this.#held?.payload.batch
      const last = batch?.messages[(this.#held?.taken ?? 0) - 1]
      const isOfBatch = batch?.topic === topic && batch.partition === partition && isOfTopic(place, batch)
      if (isOfBatch && Number(last?.offset) === offset) this.#isWorking = false
      this.#releaseIfDone()
      this.#commits--
      this.#leaveIfFinished()
    }
  }

  /** @param {{ topic: string, partition: number, offset: string }} place */
  seek(place) {
    this.#consumer.seek(place)
  }

  /** Takes no more batches, so that nothing waits for the app. */
  abandon() {
    this.#isAbandoned = true
    this.#held?.release()
    this.#held = null
  }

  /** The app has dropped the stream, but may still commit the messages that it has. */
  release() {
    this.#isReleased = true
    this.abandon()
    this.#leaveIfFinished()
  }

  /** A committer with nothing left to commit must not keep the partitions from the group. */
  #leaveIfFinished() {
    if (!this.#isReleased || !this.#delivered || this.#commits > 0) return
    // Nobody is left to report a failure to.
    if ([...this.#delivered.values()].every(({ open }) => open.size === 0)) this.close().catch(() => {})
  }

  async close() {
    this.#wake = () => {}
    this.#closed.removeEventListener('abort', this.#onClosed)
    this.#forget()
    this.abandon()
    await this.#consumer.disconnect()
  }

  #releaseIfDone() {
    if (!this.#held || this.#isWorking) return
    const { payload, taken, release } = this.#held
    const hasTurn = taken === 0 || performance.now() - this.#turnBeganAt < TURN_MS
    if (hasTurn && taken < payload.batch.messages.length && !payload.isStale() && payload.isRunning()) return
    this.#held = null
    release()
  }

  /**
   * @param {unknown} error undefined at the end of `runToEnd`
   * @param {boolean} isFinal
   */
  #interrupt(error, isFinal) {
    if (this.hasEnded) return
    this.#error = error
    this.hasEnded = isFinal
    if (isFinal) {
      this.#assignment = {}
      this.abandon()
    }
    this.#wake()
  }
}

/**
 * False if the message is from an earlier topic of the same name.
 * @param {Place} place
 * @param {{ topicId: string | undefined }} current
 */
const isOfTopic = ({ topicId }, current) => topicId === undefined || topicId === current.topicId

/**
 * Lists the headers in the order in which they were sent. The object has lost that order, because it groups repeated
 * names and puts numeric ones first, so they are sorted by the position of their values in the batch's buffer.
 * @param {EachBatchPayload['batch']['messages'][number]['headers']} headers
 */
function inOrder(headers) {
  const list = []
  let at = 0
  for (const name of Object.keys(headers))
    for (const value of [headers[name]].flat()) {
      // A value is placed by its middle, because an empty value can begin where the next one does.
      if (value) at = value.byteOffset + value.length / 2
      list.push({ name, value, at })
    }
  return list.sort((a, b) => a.at - b.at)
}
