// Completes the start of a data folder's cluster, so that a reader sees all that was committed. The cluster may have
// been killed at any moment, and none of its producers will come back.
import { KafkaJSNonRetriableError, placeAt } from '../../base/index.js'
import { asking, sleep } from '../../platform/index.js'
import { removeQuotas } from '../../cluster/index.js'

/** @typedef {import('../../index.js').Admin} Admin */

const TRANSACTIONS = '__transaction_state'
/** How many calls share an admin client, which keeps asking for the metadata of all topics that it has used. */
const CALLS_AT_ONCE = 64
/** The recovery fails if no log has grown for this long. */
const TIMEOUT_MS = 60000
const POLL_MS = 5

/** The steps that make a data folder's cluster readable. folder.js calls them in order. */
export class Recovery {
  #cluster
  #options
  /** @type {string[]} */
  #topics = []

  /**
   * @param {import('./temporary-cluster.js').TemporaryCluster['cluster']} cluster
   * @param {import('./open.js').OpenOptions} options
   */
  constructor(cluster, options) {
    this.#cluster = cluster
    this.#options = options
  }

  /**
   * Resolves with the high watermarks, by topic. A new leader reports its high watermark only when that has reached the
   * end of its log, for which a broker that was stopped may have to catch up.
   */
  async highWatermarks() {
    const { topics } = await this.#withAdmin((admin) => admin.describeTopics())
    this.#topics = topics.map(({ name }) => name)
    const ends = await this.#offsets('highWatermark')
    await this.eventsReceived()
    return ends
  }

  /** Aborts the open transactions, and waits for the markers of all. Resolves with warnings. */
  async endTransactions() {
    if (!this.#topics.includes(TRANSACTIONS)) return []
    /** @type {Set<string>} */
    const aborted = new Set()
    await this.#pollUntil('its transactions do not end', async () => {
      const states = ['Ongoing', 'PrepareCommit', 'PrepareAbort', 'PrepareEpochFence']
      const { transactions } = await this.#withAdmin((admin) => admin.listTransactions({ states }))
      const open = transactions.filter(({ state }) => state === 'Ongoing').map(({ transactionalId }) => transactionalId)
      await this.#mapInBatches(open, (admin, id) => admin.forceTerminateTransaction(id))
      for (const id of open) aborted.add(id)
      return transactions.length === 0
    })

    // A last stable offset that is still below the high watermark reveals a hanging transaction.
    const warnings = aborted.size > 0 ? [abortedWarning([...aborted])] : []
    const [ends, stable] = await Promise.all([this.#offsets('highWatermark'), this.#offsets('lastStable')])
    for (const [topic, offsets] of stable)
      for (const [partition, offset] of offsets.entries())
        if (offset < Number(ends.get(topic)?.[partition]))
          warnings.push(...(await this.#abortHanging(topic, partition)))
    return warnings
  }

  /** Makes the coordinators load the groups, because they report damage in their logs while they load them. */
  async loadGroups() {
    await this.#withAdmin((admin) => admin.listGroups())
  }

  /** The quotas were meant for the cluster's applications, and would slow the copy down. */
  async removeQuotas() {
    for (const [host, port] of this.#addresses())
      await this.#pollUntil('its quotas stay', () => removeQuotas(() => this.#cluster.connect(host, port)))
  }

  /**
   * Waits until all events so far have arrived, which is later than the responses. It sends each broker an invalid
   * request, which causes an event and changes nothing. A broker's events arrive in order, so that one is the last.
   */
  async eventsReceived() {
    /** @type {Set<number | null>} */
    const reported = new Set()
    const unlisten = this.#cluster.on(
      'event',
      ({ type, broker }) => type === 'connectionRefused' && reported.add(broker),
    )

    const ports = this.#addresses().map(([host, port]) => this.#cluster.connect(host, port))
    try {
      for (const port of ports) port.postMessage(Int32Array.of(-1).buffer)
      await this.#pollUntil('a broker does not answer', async () => reported.size === ports.length)
    } finally {
      unlisten()
      for (const port of ports) port.close()
    }
  }

  #addresses() {
    return this.#cluster.bootstrapServers().map((server) => /** @type {[string, number]} */ (placeAt(server)))
  }

  /**
   * Aborts a partition's hanging transactions. No coordinator would end them, and they hide all later records.
   * @param {string} topic
   * @param {number} partition
   */
  async #abortHanging(topic, partition) {
    const { partitions } = await this.#withAdmin((admin) => admin.describeProducers({ topic, partitions: [partition] }))
    const starts = partitions[0].activeProducers.flatMap((producer) => producer.currentTransactionStartOffset ?? [])
    await this.#mapInBatches(starts, (admin, startOffset) => admin.abortTransaction({ topic, partition, startOffset }))
    return starts.map(
      (start) =>
        `The transaction at offset ${start} of ${topic}-${partition} never ended, so its records are left out.`,
    )
  }

  /**
   * Lists an offset of each partition, by topic.
   * @param {'highWatermark' | 'lastStable'} at
   */
  async #offsets(at) {
    const found = await this.#mapInBatches(this.#topics, (admin, topic) => admin.listOffsets({ topic, at }))
    return new Map(found.map((offsets, index) => [this.#topics[index], offsets.map(({ offset }) => Number(offset))]))
  }

  /**
   * @template T, R
   * @param {T[]} items
   * @param {(admin: Admin, item: T) => Promise<R>} call
   */
  async #mapInBatches(items, call) {
    /** @type {R[]} */
    const results = []
    for (let first = 0; first < items.length; first += CALLS_AT_ONCE) {
      const some = items.slice(first, first + CALLS_AT_ONCE)
      results.push(...(await this.#withAdmin((admin) => Promise.all(some.map((item) => call(admin, item))))))
    }
    return results
  }

  /**
   * Repeats a call that times out, as long as the logs grow.
   * @template R
   * @param {(admin: Admin) => Promise<R>} call
   */
  async #withAdmin(call) {
    const { signal, reportProgress } = this.#options
    for (;;) {
      const before = this.#logEnds()
      const admin = this.#cluster.kafka({ clientId: 'tabmq-migrate' }).admin({ timeout: TIMEOUT_MS, signal })
      try {
        return await call(admin)
      } catch (error) {
        signal?.throwIfAborted()
        if (this.#cluster.closed.aborted || !error.retriable) throw error
        if (this.#logEnds() === before) throw notRecovered(error.message, error)
        reportProgress('waiting for a broker of the data folder to catch up')
      } finally {
        await admin.disconnect()
      }
    }
  }

  /**
   * @param {string} problem if it takes too long
   * @param {() => Promise<boolean>} condition
   */
  async #pollUntil(problem, condition) {
    const { closed } = this.#cluster
    const deadline = performance.now() + TIMEOUT_MS
    while (!(await condition())) {
      if (performance.now() > deadline) throw notRecovered(problem)
      await asking(() => sleep(POLL_MS, closed), this.#options.signal)
      closed.throwIfAborted()
    }
  }

  /** The sum of the log end offsets of all replicas. */
  #logEnds() {
    const replicas = [...this.#cluster.model.topics.values()].flat().flatMap(({ progress }) => Object.values(progress))
    return replicas.reduce((sum, { logEnd }) => sum + logEnd, 0)
  }
}

/** @param {string[]} ids the ids of the transactions */
function abortedWarning(ids) {
  const names =
    ids
      .sort()
      .slice(0, 5)
      .map((id) => `'${id}'`)
      .join(', ') + (ids.length > 5 ? ` and ${ids.length - 5} more` : '')
  return `The records of transactions that were open when the cluster stopped are left out: ${names}.`
}

/**
 * @param {string} problem
 * @param {Error} [cause]
 */
const notRecovered = (problem, cause) =>
  new KafkaJSNonRetriableError(
    `The cluster of the data folder does not recover: ${problem}. \`npx tabmq salvage\` saves its data as a snapshot, which can be migrated.`,
    { cause },
  )
