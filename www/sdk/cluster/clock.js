// Implements `cluster.advanceTime`. The queue server has a clock of its own, which is moved forward. The brokers' clock
// is not, so this file deletes the records that retention would have deleted in that time.
import { DAY_MS, KafkaJSTimeout, TabmqOptionError, abortSignal, by, check, whole } from '../base/index.js'
import { asking, sleep, within } from '../platform/index.js'
import { Retention } from './retention.js'

/** @import { Link } from '../amqp/messages.js' */
/** @import { Admin } from '../kafka/index.js' */
/** @import { OffsetForTime, LedList } from './retention.js' */

const STEP = whole(0, 3660 * DAY_MS)
const OPTIONS = { timeout: by(whole(1, DAY_MS), 30_000), signal: abortSignal }
const RETRY_MS = 5

/** Carries out the calls of `advanceTime` for one cluster. */
export class Clock {
  #cluster
  #admin
  #link
  #retention = new Retention()
  /** @type {Promise<unknown>} */
  #lastCall = Promise.resolve()

  /**
   * @param {Pick<import('./cluster.js').Cluster, 'logs' | 'spareQueueServer'>} cluster
   * @param {Admin} admin
   * @param {Link} link its `aheadMs` is the sum of all advances
   */
  constructor(cluster, admin, link) {
    this.#cluster = cluster
    this.#admin = admin
    this.#link = link
  }

  get #aheadMs() {
    return this.#link.aheadMs ?? 0
  }

  /**
   * @param {number} ms
   * @param {import('../index.js').AdvanceOptions} given
   */
  async advance(ms, given) {
    if (ms === undefined || !STEP.check(ms)) throw new TabmqOptionError('ms', `must be ${STEP.want}`)
    const { timeout, signal } = check(given, OPTIONS)
    const ended = new AbortController()
    let reason = 'the time has not changed, because the brokers do not answer'

    const work = async () => {
      ended.signal.throwIfAborted()
      // What the queue server stores during this call is not a request of the app. The brokers are told so before the
      // logs are listed.
      ended.signal.addEventListener('abort', this.#cluster.spareQueueServer())
      const list = await this.#cluster.logs.listLed(ended.signal, (why) => {
        reason = `the time has not changed, because ${why}`
      })
      ended.signal.throwIfAborted()
      this.#retention.mark(list, this.#aheadMs)
      this.#link.aheadMs = this.#aheadMs + ms

      reason = 'the queue server is still doing what has become due'
      await this.#advanceQueues(ended.signal)

      reason = 'the brokers have not deleted all records that have become too old'
      await this.#deleteOldRecords(list, ended.signal)
    }

    const timeoutError = () => new KafkaJSTimeout(`advanceTime has not finished within ${timeout} ms: ${reason}`)
    const advancing = asking(() => within(timeout, this.#lastCall.then(work), timeoutError), signal).finally(() =>
      ended.abort(),
    )
    this.#lastCall = Promise.allSettled([this.#lastCall, advancing]).then(() => {})
    return advancing
  }

  /**
   * A server that is not running catches up when it starts.
   * @param {AbortSignal} ended
   */
  async #advanceQueues(ended) {
    while (this.#link.queues) {
      const { access } = this.#link
      if (access && ('status' in access || (await access.advance(this.#aheadMs)))) break
      await sleep(RETRY_MS, ended)
      ended.throwIfAborted()
    }
    this.#link.closed.throwIfAborted()
  }

  /**
   * @param {LedList} list
   * @param {AbortSignal} ended
   */
  async #deleteOldRecords({ partitions, date, retentionCheckMs }, ended) {
    const now = { date, retentionCheckMs, aheadMs: this.#aheadMs, firstSince: this.#sharedLookups(ended) }
    const starts = await Promise.all(
      partitions.map(async (partition) => {
        const { topic, topicId, index, log } = partition
        const offset = await this.#retention.firstKept(partition, now)
        return offset > log.start ? [{ topic, topicId, index, offset }] : []
      }),
    )

    ended.throwIfAborted()
    await this.#cluster.logs.trim(starts.flat(), { isReset: false })
  }

  /**
   * Returns a lookup of offsets by time, in which one request serves all partitions of a topic.
   * @param {AbortSignal} ended
   * @returns {OffsetForTime}
   */
  #sharedLookups(ended) {
    /** @type {Map<string, Promise<Map<number, number>>>} */
    const lookups = new Map()

    return async ({ topic, topicId, index }, time) => {
      const key = `${topicId} ${time}`
      const lookup = lookups.get(key) ?? this.#offsetsSince(topic, topicId, time, ended)
      lookups.set(key, lookup)
      return (await lookup).get(index) ?? 0
    }
  }

  /**
   * The first offset from `time` on, by partition. If the topic was created again, they are wrong, but do no harm:
   * records are deleted by their topic's id.
   * @param {string} topic
   * @param {string} topicId
   * @param {number} time
   * @param {AbortSignal} ended
   * @returns {Promise<Map<number, number>>}
   */
  async #offsetsSince(topic, topicId, time, ended) {
    for (;;) {
      ended.throwIfAborted()
      try {
        const offsets = await this.#admin.fetchTopicOffsetsByTimestamp(topic, time)
        return new Map(offsets.map(({ partition, offset }) => [partition, Number(offset)]))
      } catch (error) {
        if (error.type !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
      }

      // A broker that lags gives the same error for a topic that exists.
      const list = await this.#cluster.logs.list()
      if (list?.partitions.every((partition) => partition.topicId !== topicId)) return new Map()
      await sleep(RETRY_MS, ended)
    }
  }
}
