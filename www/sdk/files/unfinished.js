// Undoes a restore whose process or tab has ended. Before it changes anything, a restore lists its topics and groups in
// the topic `__tabmq_restore`, one JSON record each. At its end it adds `{ "done": true }`, and deletes that topic.
import { ConfigResourceTypes, JOURNAL_TOPIC, KafkaJSError, TabmqSnapshotError, messageOf } from '../base/index.js'
import { sleep } from '../platform/index.js'
import { Admin, KEEP, askUntil, decodeBatches } from '../kafka/index.js'
import { exportTopic } from './export.js'
import { following } from './own-signal.js'

export const RESTORE_TOPIC = '__tabmq_restore'
/** The key of each record. It ends with the version of the format. */
const KEY = 'tabmq restore 1'
/** With these configs, the topic accepts its records whatever the brokers' defaults are. */
const CONFIGS = { 'min.insync.replicas': '1', 'max.message.bytes': '1048576' }
const STEPS_AT_ONCE = 1000
/** A tab that was just closed may keep its lock for this long, in ms. */
const LOCK_WAIT_MS = 2000
/** The longest wait for a broker to learn of a deletion, and the pause between two polls, in ms. */
const DELETION_WAIT_MS = 2000
const POLL_MS = 1

/**
 * A step of a restore. `newest`: no restored record of the topic has a later timestamp.
 * `configs`: the group's values before the restore. ACLs are not listed and not undone, because whoever may write to
 * this topic could otherwise have any ACL removed.
 * @typedef {{ topic: string, newest: number } | { group: string, isNew: boolean, configs: Record<string, string | null>
 *   } | { hasAcls: true } | { done: true }} RestoreLogEntry
 */

/** Records each restore of a cluster while it runs, and undoes one that was interrupted. */
export class UnfinishedRestores {
  #cluster
  #feed
  #holdQueues
  #isRecorded
  #isShared
  /** @type {Promise<unknown>} */
  #lastTurn = Promise.resolve()
  #isRunning = false
  /** @type {Set<AbortController>} */
  #snapshots = new Set()

  /**
   * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
   * @param {import('../events/feed.js').Feed} feed
   * @param {import('./snapshot.js').HoldQueues} holdQueues
   * @param {{ isRecorded: boolean, isShared: boolean }} kind `isRecorded`: the data outlives this tab or process.
   *   `isShared`: other tabs may have the cluster open
   */
  constructor(cluster, feed, holdQueues, { isRecorded, isShared }) {
    this.#cluster = cluster
    this.#feed = feed
    this.#holdQueues = holdQueues
    this.#isRecorded = isRecorded
    this.#isShared = isShared
  }

  /**
   * The topics that exist only while a restore writes.
   * @returns {import('../index.js').TopicSpec[]}
   */
  get ownTopics() {
    return this.#isRecorded ? [{ topic: RESTORE_TOPIC, replicationFactor: 3 }] : []
  }

  get #lockName() {
    return `tabmq/${this.#cluster.name}/restore`
  }

  get #hasRestoreTopic() {
    return this.#cluster.model.topics.has(RESTORE_TOPIC)
  }

  /** Undoes a restore that was interrupted before the cluster was opened. A later one is undone if its tab ends. */
  async open() {
    if (this.#isShared)
      this.#feed.watch((event) => {
        const isCreation =
          event.type === 'partitionChanged' && event.topic === RESTORE_TOPIC && event.partitionEpoch === 0
        if (isCreation) this.#undoExclusively(true)
      })
    if (!this.#hasRestoreTopic) return
    let hasTurn = false
    const undone = this.#undoExclusively(false, () => (hasTurn = true))
    if (this.#isShared) await Promise.race([undone, sleep(LOCK_WAIT_MS, this.#cluster.closed)])
    // Otherwise another tab is still restoring.
    if (hasTurn || !this.#isShared) await undone
  }

  /**
   * Runs a restore or reset when no other one is under way or left over.
   * @template T
   * @param {() => Promise<T>} restore
   * @param {{ signal?: AbortSignal, resets: boolean }} how `resets`: it deletes what is left over by itself
   */
  alone(restore, { signal, resets }) {
    const abortSnapshots = () => this.#snapshots.forEach((snapshot) => snapshot.abort(restoreUnderWayError()))
    // A running snapshot may hold the lock, so it is aborted before this call waits for its turn.
    if (!signal?.aborted) abortSnapshots()
    return this.#exclusively(async () => {
      signal?.throwIfAborted()
      if (this.#hasRestoreTopic && !resets) await this.#undo(false)
      this.#isRunning = true
      abortSnapshots()
      return restore().finally(() => (this.#isRunning = false))
    }, signal)
  }

  /**
   * Runs a snapshot with a signal that a restore or reset of this tab aborts, too.
   * @template T
   * @param {(signal: AbortSignal) => Promise<T>} snapshot
   * @param {AbortSignal} [signal]
   */
  async undisturbed(snapshot, signal) {
    signal?.throwIfAborted()
    if (this.#isRunning) throw restoreUnderWayError()
    const { own, unlisten } = following(signal)
    this.#snapshots.add(own)

    const run = () => snapshot(own.signal)
    // The snapshot takes turns with the resets and restores of other tabs.
    const saving = this.#isShared
      ? navigator.locks.request(this.#lockName, { mode: 'shared', signal: own.signal }, run)
      : run()
    return saving.finally(() => {
      unlisten()
      this.#snapshots.delete(own)
    })
  }

  /**
   * Runs `work` with its plan on record. If `work` fails, it has undone its changes, or its error is `leftOver`.
   * @template T
   * @param {Admin} admin
   * @param {() => Promise<RestoreLogEntry[]>} plan
   * @param {(commit: () => Promise<void>) => Promise<T>} work calls `commit` as its last step
   */
  async recorded(admin, plan, work) {
    if (!this.#isRecorded) return work(async () => {})
    const steps = await plan()
    const running = [...this.#cluster.model.brokers.values()].filter(({ state }) => state === 'running')
    const configEntries = [...KEEP, ...Object.entries(CONFIGS).map(([name, value]) => ({ name, value }))]
    const topics = [
      { topic: RESTORE_TOPIC, numPartitions: 1, replicationFactor: Math.min(running.length, 3), configEntries },
    ]
    if (!(await admin.createTopics({ topics }))) throw new TabmqSnapshotError('topicsExist', { names: [RESTORE_TOPIC] })

    const producer = this.#cluster.kafka({ clientId: 'tabmq-snapshot' }).producer({ allowAutoTopicCreation: false })
    const write = (/** @type {RestoreLogEntry[]} */ entries) =>
      producer.send({
        topic: RESTORE_TOPIC,
        acks: -1,
        messages: entries.map((step) => ({ key: KEY, value: JSON.stringify(step) })),
      })

    let isLeftOver = false
    try {
      while (steps.length > 0) await write(steps.splice(0, STEPS_AT_ONCE))
      return await work(async () => void (await write([{ done: true }])))
    } catch (error) {
      isLeftOver = error?.why === 'leftOver'
      throw error
    } finally {
      await producer.disconnect().catch(() => {})
      // If the topic stays, the next start deletes it.
      if (!isLeftOver) await this.#deleteTopics(admin, [RESTORE_TOPIC]).catch(() => {})
    }
  }

  /**
   * @template T
   * @param {() => Promise<T>} work
   * @returns {Promise<T>}
   */
  #exclusively(work, signal = this.#cluster.closed) {
    if (this.#isShared) return navigator.locks.request(this.#lockName, { signal }, work)
    const turn = this.#lastTurn.then(work)
    this.#lastTurn = turn.then(
      () => {},
      () => {},
    )
    return turn
  }

  /**
   * Undoes an interrupted restore once no other restore runs. It logs a failure, and never rejects.
   * @param {boolean} isRecent see `#undo`
   * @param {() => void} [onTurn]
   */
  async #undoExclusively(isRecent, onTurn) {
    const name = `tabmq: a restore into the cluster '${this.#cluster.name}' was interrupted`
    try {
      const removed = await this.#exclusively(() => (onTurn?.(), this.#undo(isRecent)))
      if (removed.length > 0)
        console.warn(`${name}, so its topics were removed: ${removed.join(', ')}. Load the snapshot again.`)
    } catch (error) {
      if (!this.#cluster.closed.aborted) console.warn(`${name}, and its topics are incomplete: ${messageOf(error)}`)
    }
  }

  /**
   * Resolves with the topics that it has deleted. It keeps everything if a client has written to one of them.
   * @param {boolean} isRecent the restore has just ended, so new records of `__queues` are the queue server's own
   */
  async #undo(isRecent) {
    const admin = this.#cluster.kafka({ clientId: 'tabmq-snapshot' }).admin()
    try {
      const existing = new Set((await admin.describeTopics()).topics.map(({ name }) => name))
      const steps = existing.has(RESTORE_TOPIC) ? await this.#readSteps(admin) : null
      if (!steps) return []
      const topics = steps.flatMap((step) => ('topic' in step && existing.has(step.topic) ? step : []))
      const names = topics.map(({ topic }) => topic)
      for (const { topic, newest } of topics)
        if (!(isRecent && topic === JOURNAL_TOPIC) && (await hasLaterRecord(admin, topic, newest))) {
          const detail = `a client has written to ${topic} since. Delete that topic, or delete ${RESTORE_TOPIC} to keep them all`
          throw new TabmqSnapshotError('leftOver', { names, detail })
        }

      const remove = () => this.#deleteTopics(admin, names)
      await (names.includes(JOURNAL_TOPIC) ? this.#holdQueues('stop', remove) : remove())
      await undoGroups(admin, steps, new Set(names))
      await this.#deleteTopics(admin, [RESTORE_TOPIC])
      if (steps.some((step) => 'hasAcls' in step))
        console.warn(`tabmq: the cluster '${this.#cluster.name}' keeps the ACLs that an interrupted restore has added.`)
      return names
    } finally {
      await admin.disconnect().catch(() => {})
    }
  }

  /**
   * The steps to undo. Null if the topic is a program's own.
   * @param {Admin} admin
   * @returns {Promise<RestoreLogEntry[] | null>}
   */
  async #readSteps(admin) {
    // Unlike a fetch, this waits until a new leader knows its high watermark.
    await admin.fetchTopicOffsets(RESTORE_TOPIC)
    const logs = Object.entries(await exportTopic(this.#cluster, RESTORE_TOPIC, {})).filter(([path]) =>
      path.endsWith('.log'),
    )
    const records = logs.flatMap(([, bytes]) => decodeBatches(bytes)).flatMap(({ messages }) => messages)
    if (records.some(({ key }) => key?.text() !== KEY)) return null
    /** @type {RestoreLogEntry[]} */
    const steps = records.map(({ value }) => JSON.parse(String(value?.text())))
    return steps.some((step) => 'done' in step) ? [] : steps
  }

  /**
   * Deletes topics, and resolves when the running brokers know of the deletion.
   * @param {Admin} admin
   * @param {string[]} topics
   */
  async #deleteTopics(admin, topics) {
    if (topics.length === 0) return
    await admin.deleteTopics({ topics })
    const deleted = new Set(topics)
    const waitForBroker = async (/** @type {{ host: string, port: number }} */ broker) => {
      const signal = AbortSignal.timeout(DELETION_WAIT_MS)
      const own = Admin.ofBroker(admin, broker, signal)
      const hasSeenDeletion = async () =>
        signal.aborted || (await own.describeTopics()).topics.every(({ name }) => !deleted.has(name))
      await askUntil(hasSeenDeletion, POLL_MS).catch(() => {})
      await own.disconnect().catch(() => {})
    }
    await Promise.all((await admin.describeCluster()).brokers.map(waitForBroker))
  }
}

const restoreUnderWayError = () =>
  new KafkaJSError('A restore is under way, or a reset. Take the snapshot when it has ended.')

/**
 * True if the topic has a record with a later timestamp.
 * @param {Admin} admin
 * @param {string} topic
 * @param {number} timestamp
 */
async function hasLaterRecord(admin, topic, timestamp) {
  // The end offsets are read first, because the last records of the restore may still be on their way.
  const ends = new Map((await admin.fetchTopicOffsets(topic)).map(({ partition, high }) => [partition, Number(high)]))
  const laterOffsets = await admin.fetchTopicOffsetsByTimestamp(topic, Math.min(timestamp + 1, Number.MAX_SAFE_INTEGER))
  return laterOffsets.some(({ partition, offset }) => Number(offset) < Number(ends.get(partition)))
}

/**
 * Gives the groups their earlier configs, and deletes those that the restore has created. A group stays if it has
 * members, or offsets in other topics.
 * @param {Admin} admin
 * @param {RestoreLogEntry[]} steps
 * @param {Set<string>} deleted topics
 */
async function undoGroups(admin, steps, deleted) {
  const groups = steps.flatMap((step) => ('group' in step ? step : []))
  if (groups.length === 0) return
  const types = new Map((await admin.listGroups()).groups.map(({ groupId, protocolType }) => [groupId, protocolType]))
  for (const { group: groupId, isNew, configs } of groups) {
    const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
    if (configEntries.length > 0)
      await admin.alterConfigs({ resources: [{ type: ConfigResourceTypes.GROUP, name: groupId, configEntries }] })
    if (!isNew || !types.has(groupId)) continue
    const offsets = await (types.get(groupId) === 'share'
      ? admin.fetchShareOffsets({ groupId })
      : admin.fetchOffsets({ groupId }))
    if (offsets.every(({ topic }) => deleted.has(topic))) await admin.deleteGroups([groupId]).catch(() => {})
  }
}
