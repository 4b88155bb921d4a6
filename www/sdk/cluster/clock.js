// `cluster.advanceTime`. The queue server has a clock of its own that moves on. The brokers' clock stays with their clients', which
// stamp the records. So this remembers which records were there at each call, and deletes those that retention would have.
import {
  ConfigResourceTypes,
  DAY_MS,
  KafkaJSTimeout,
  TabmqOptionError,
  abortSignal,
  by,
  check,
  whole,
} from '../base/index.js'
import { asking, sleep, within } from '../platform/index.js'

/** @import { Link } from '../amqp/messages.js' */
/** @import { Admin, Kafka } from '../kafka/index.js' */
/** The records below `end` were there `at` that date, with the clock `aheadMs` ahead. @typedef {{ end: number, at: number, aheadMs: number }} Mark */
/** `marks`: of each partition, oldest first. @typedef {{ name: string, marks: Mark[][] }} Aged */

const STEP = whole(0, 3660 * DAY_MS)
const OPTIONS = { timeout: by(whole(1, DAY_MS), 30_000), signal: abortSignal }
const LOOK_MS = 5
/** A deletion holds up its connection until the followers fetch again, so the topics are spread over this many clients. */
const DELETERS_MAX = 64

/** The brokers' time, also under the fake timers of Vitest, Jest or Sinon. */
const now = () => Object(Date).clock?._Date?.now() ?? Date.now()

export class Clock {
  #kafka
  #admin
  #link
  /** By the topic's id. @type {Map<string, Aged>} */
  #topics = new Map()
  /** @type {Promise<unknown>} */
  #last = Promise.resolve()

  /**
   * @param {Kafka} kafka
   * @param {Link} link has the sum of all steps
   */
  constructor(kafka, link) {
    this.#kafka = kafka
    this.#admin = kafka.admin()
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
    /** @type {Set<string>} */
    const unanswered = new Set()
    let obstacle = 'the time has not changed, because the brokers have not told the ends of all partitions'
    const work = async () => {
      const topics = await this.#marked(unanswered, ended.signal)
      ended.signal.throwIfAborted()
      this.#topics = topics
      this.#link.aheadMs = this.#aheadMs + ms
      obstacle = 'the queue server is still doing what has become due'
      await this.#advanceQueues(ended.signal)
      obstacle = 'the brokers have not deleted all records that have become too old'
      await this.#retainAll(topics, ended.signal)
    }
    const late = () => {
      const topics = unanswered.size > 0 ? ` (${[...unanswered].slice(0, 10).join(', ')})` : ''
      return new KafkaJSTimeout(`advanceTime has not finished within ${timeout} ms: ${obstacle}${topics}`)
    }
    const advancing = asking(() => within(timeout, this.#last.then(work), late), signal).finally(() => ended.abort())
    this.#last = Promise.allSettled([this.#last, advancing]).then(() => {})
    return advancing
  }

  /**
   * The topics, with a mark at the end of each partition that has grown.
   * @param {Set<string>} unanswered has the names of those that it waits for
   * @param {AbortSignal} ended
   */
  async #marked(unanswered, ended) {
    const { topics } = await this.#admin.describeTopics()
    /** @type {Map<string, Aged>} */
    const marked = new Map()
    // All at once, because the client pauses between its requests for metadata.
    const marking = topics.map(async ({ topicId, name, internal }) => {
      if (internal) return
      unanswered.add(name)
      const marks = [...(this.#topics.get(topicId)?.marks ?? [])]
      const ends = await this.#unlessDeleted(topicId, () => this.#admin.listOffsets({ topic: name }), ended)
      for (const { partition, offset } of ends || []) {
        const own = marks[partition] ?? []
        const end = Number(offset)
        marks[partition] = end > (own.at(-1)?.end ?? 0) ? [...own, { end, at: now(), aheadMs: this.#aheadMs }] : own
      }
      marked.set(topicId, { name, marks })
      unanswered.delete(name)
    })
    await Promise.all(marking)
    return marked
  }

  /**
   * A server that is not running catches up when it starts.
   * @param {AbortSignal} ended
   */
  async #advanceQueues(ended) {
    while (this.#link.queues) {
      const { access } = this.#link
      if (access && ('status' in access || (await access.advance(this.#aheadMs)))) break
      await sleep(LOOK_MS, ended)
      ended.throwIfAborted()
    }
    this.#link.closed.throwIfAborted()
  }

  /**
   * A topic that is deleted meanwhile has nothing left to age. A broker that lags gives the same error for one that exists.
   * @template T
   * @param {string} topicId
   * @param {() => Promise<T>} work
   * @param {AbortSignal} ended
   */
  async #unlessDeleted(topicId, work, ended) {
    for (;;) {
      ended.throwIfAborted()
      try {
        return await work()
      } catch (error) {
        if (error.type !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
      }
      const { topics } = await this.#admin.describeTopics()
      if (!topics.some((topic) => topic.topicId === topicId)) return undefined
      await sleep(LOOK_MS, ended)
    }
  }

  /**
   * @param {Map<string, Aged>} topics
   * @param {AbortSignal} ended
   */
  async #retainAll(topics, ended) {
    /** @type {Admin[]} */
    const deleters = []
    let turn = 0
    const nextDeleter = () => {
      ended.throwIfAborted()
      return (deleters[turn++ % DELETERS_MAX] ??= this.#kafka.admin())
    }
    const retaining = [...topics].map(([id, topic]) =>
      this.#unlessDeleted(id, () => this.#retain(id, topic, nextDeleter), ended),
    )
    await Promise.allSettled(retaining)
    await Promise.all(deleters.map((deleter) => deleter.disconnect()))
    await Promise.all(retaining)
  }

  /**
   * Deletes the records whose age, with the steps since they were stored, has reached `retention.ms`.
   * @param {string} id
   * @param {Aged} topic
   * @param {() => Admin} nextDeleter
   */
  async #retain(id, { name, marks }, nextDeleter) {
    if (marks.every(({ length }) => length === 0)) return
    const resources = [{ type: ConfigResourceTypes.TOPIC, name }]
    const [{ configEntries }] = (await this.#admin.describeConfigs({ resources })).resources
    const configs = Object.fromEntries(configEntries.map(({ configName, configValue }) => [configName, configValue]))
    const retentionMs = Number(configs['retention.ms'])
    if (!configs['cleanup.policy']?.includes('delete') || retentionMs < 0) return
    /** By a timestamp. @type {Map<number, { partition: number, offset: string }[]>} */
    const found = new Map()
    const firstSince = async (/** @type {number} */ partition, /** @type {number} */ time) => {
      found.set(time, found.get(time) ?? (await this.#admin.fetchTopicOffsetsByTimestamp(name, time)))
      return Number(found.get(time)?.find((one) => one.partition === partition)?.offset)
    }
    const date = now() + this.#aheadMs
    /** The end of a mark's records that are too old. */
    const firstKept = async (/** @type {number} */ partition, /** @type {Mark} */ { end, at, aheadMs }) => {
      const since = Math.max(1, date - aheadMs - retentionMs + 1)
      const first = Math.min(await firstSince(partition, since), end)
      // Records without a timestamp are as old as their mark.
      return first === 0 || at < since || (await firstSince(partition, 1)) < first ? first : 0
    }
    const partitions = []
    for (const [partition, own] of marks.entries()) {
      let start = 0
      for (const mark of own) {
        start = Math.max(start, await firstKept(partition, mark))
        if (start !== mark.end) break
      }
      if (start > 0) partitions.push({ partition, offset: String(start) })
    }
    if (partitions.length === 0) return
    // Records are deleted by their topic's name, which a new topic may have by now.
    const { topics } = await this.#admin.describeTopics({ topics: [name] })
    if (topics[0].topicId !== id) return
    await nextDeleter().deleteTopicRecords({ topic: name, partitions })
    for (const { partition, offset } of partitions)
      marks[partition] = marks[partition].filter(({ end }) => end > Number(offset))
  }
}
