// Saves a cluster in one file: topics with their configs and records, and how far groups have read. The queues' journal
// is one of the topics, so a version of tabmq without queues restores it, too. restore.js reads the file.
import {
  ConfigResourceTypes,
  JOURNAL_TOPIC,
  KafkaJSError,
  KafkaJSTimeout,
  TabmqSnapshotError,
  abortSignal,
  check,
  coded,
  func,
} from '../base/index.js'
import { sleep } from '../platform/index.js'
import { checkSize, pack } from '../zip/index.js'
import { ownConfigs, topicIdOf } from '../kafka/index.js'
import { folderOf, written } from './manifest.js'
import { positionsOf } from './positions.js'
import { checkFiles, exportTopic } from './topic-files.js'
import { RESTORE_TOPIC } from './unfinished.js'

/** An export of a small topic mostly waits. */
const TOPICS_AT_ONCE = 16
const NAME = 'the snapshot'
const OPTIONS = { signal: abortSignal, onProgress: func }
/** The time in which a committed transaction must have its markers, and the pause between two looks, in ms. */
const [MARKERS_MS, LOOK_MS] = [30000, 2]

/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */
/** @typedef {import('./manifest.js').GroupEntry} GroupEntry */
/** @typedef {{ partition: number, offset: string, metadata?: string | null }} Commit */
/**
 * Runs `work` while the queue server is held, in whichever tab it runs. Resolves when the server runs again. `isEmpty`:
 * see `HoldResult`.
 * @typedef {<T>(mode: import('../amqp/messages.js').HoldMode, work: (isEmpty: boolean) => Promise<T>) => Promise<T>} HoldQueues
 */

/**
 * Runs `work` with an admin, and tells the caller about each topic.
 * @template T @param {import('../tabs/cluster-tab.js').ClusterTab} cluster @param {any} given
 * @param {(tools: { admin: Admin, signal?: AbortSignal, tell: (phase: 'exporting' | 'checking' | 'writing', topic: string,
 *   done: number, of: number) => void }) => Promise<T>} work
 */
export async function withAdmin(cluster, given, work) {
  const { signal, onProgress } = check(given, OPTIONS)
  cluster.closed.throwIfAborted()
  const admin = cluster.kafka({ clientId: 'tabmq-snapshot' }).admin()
  try {
    return await work({
      admin,
      signal,
      tell: (phase, topic, done, of) => {
        signal?.throwIfAborted()
        onProgress?.({ phase, topic, done, of })
      },
    })
  } finally {
    await admin.disconnect().catch(() => {})
  }
}

/** @param {import('../tabs/cluster-tab.js').ClusterTab} cluster @param {any} given @param {HoldQueues} holdQueues */
export function takeSnapshot(cluster, given, holdQueues) {
  return withAdmin(cluster, given, async ({ admin, signal, tell }) => {
    const ids = new Map((await admin.describeTopics()).topics.map(({ name, topicId }) => [name, topicId]))
    checkNoRestore([...ids.keys()])
    // Offsets come before records. Then the file has all that a group has read, and all that it has made of that.
    await markersWritten(admin, signal ?? cluster.closed)
    const groups = await groupsOf(admin)
    await markersWritten(admin, signal ?? cluster.closed)
    // The journal has positions in topics, as groups do. The server waits, because it would delete records that it has
    // written again behind the end of the export.
    const journal =
      ids.has(JOURNAL_TOPIC) &&
      (await holdQueues('pause', () =>
        exportEntry(cluster, { topic: JOURNAL_TOPIC, id: ids.get(JOURNAL_TOPIC), signal }, (bytes) =>
          withinLimits(() => checkSize(NAME, bytes, 0)),
        ),
      ))
    const names = (await admin.listTopics()).sort()
    checkNoRestore(names)
    /** @type {Record<string, Uint8Array>} */
    const files = {}
    /** @type {import('./manifest.js').TopicEntry[]} */
    const topics = []
    let [size, count] = [0, 0]
    const add = (/** @type {Awaited<ReturnType<typeof exportEntry>>} */ { entry, own }) => {
      topics.push(entry)
      for (const [path, bytes] of Object.entries(own)) {
        files[folderOf(entry.topic) + path] = bytes
        size += bytes.length
        count++
      }
    }
    if (journal) add(journal)
    for (let first = 0; first < names.length; first += TOPICS_AT_ONCE) {
      const some = names.slice(first, first + TOPICS_AT_ONCE)
      const sizes = some.map(() => 0)
      const exports = some.map(async (topic, at) => {
        tell('exporting', topic, first + at, names.length)
        return exportEntry(cluster, { topic, id: ids.get(topic), signal }, (bytes) => {
          sizes[at] = bytes
          const total = sizes.reduce((sum, one) => sum + one, size)
          withinLimits(() => checkSize(NAME, total, count))
        })
      })
      // No export goes on after a failure has been reported.
      await Promise.allSettled(exports)
      for (const exported of await Promise.all(exports)) add(exported)
    }
    const saved = new Set(names)
    for (const byTopic of groups.flatMap(({ offsets, metadata }) => [offsets, metadata]))
      for (const topic of Object.keys(byTopic)) if (!saved.has(topic)) delete byTopic[topic]
    const savedIds = new Map([...ids].filter(([topic]) => saved.has(topic)))
    const positions = journal && savedIds.size > 0 ? await positionsOf(journal.own, savedIds, signal) : []
    const manifest = written({ name: cluster.name, brokers: cluster.model.brokers.size, topics, groups, positions })
    return withinLimits(() => pack({ ...manifest, ...files }, NAME))
  })
}

/**
 * A topic's files, and its entry in the manifest. It has an admin of its own, because an admin keeps asking for the metadata
 * of all topics that it has used.
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {{ topic: string, id: string | undefined, signal?: AbortSignal }} which id: the topic's when the snapshot began
 * @param {(bytes: number) => void} grown
 */
function exportEntry(cluster, { topic, id, signal }, grown) {
  return withAdmin(cluster, {}, async ({ admin }) => {
    const found = await admin.listOffsets({ topic, at: 'logStart' })
    const starts = new Map(found.map(({ partition, offset }) => [partition, Number(offset)]))
    const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: [topic] })).topics
    const onProgress = (/** @type {{ bytes: number }} */ { bytes }) => grown(bytes)
    const own = await exportTopic(cluster, topic, { signal, onProgress }).catch((error) => {
      if (error.type === 'CORRUPT_MESSAGE')
        error.message += '. A snapshot cannot leave out damaged records: close the cluster, and use salvage'
      throw error
    })
    // What `restore` would refuse is refused here, while the cluster still exists.
    const facts = await checkFiles(own, { signal })
    /** @type {import('./manifest.js').TopicEntry} */
    const entry = {
      topic,
      replicationFactor: partitions[0].replicas.length,
      configs: await ownConfigs(admin, ConfigResourceTypes.TOPIC, topic),
      partitions: facts.partitions.map(({ start, end, records, bytes }, partition) => ({
        start: Math.max(start, starts.get(partition) ?? 0),
        end,
        records,
        bytes,
      })),
    }
    if (id !== undefined && id !== (await topicIdOf(admin, topic)))
      throw new KafkaJSError(
        coded('deletedMeanwhile', "Topic '{topic}' was deleted during the snapshot: take another one", { topic }),
      )
    return { entry, own }
  })
}

/** A part of a restore must not be saved as a whole. @param {string[]} names of the topics */
function checkNoRestore(names) {
  if (names.includes(RESTORE_TOPIC))
    throw new KafkaJSError(
      coded(
        'restoreUnderWay',
        'A restore is under way or was interrupted. Wait for it, or delete the topic __tabmq_restore to keep its part.',
      ),
    )
}

/** @template T @param {() => T} work with the .zip */
function withinLimits(work) {
  try {
    return work()
  } catch (error) {
    throw new TabmqSnapshotError('zip', { detail: error.message })
  }
}

/**
 * Waits for the markers of the transactions that are committed by now. Without a marker, records count as open.
 * @param {Admin} admin @param {AbortSignal} signal
 */
export async function markersWritten(admin, signal) {
  const until = performance.now() + MARKERS_MS
  const committing = async () =>
    (await admin.listTransactions({ states: ['PrepareCommit'] })).transactions.map((one) => one.transactionalId)
  let ids = await committing()
  while (ids.length > 0) {
    if (performance.now() > until) throw new KafkaJSTimeout(`The commit of '${ids[0]}' has not ended in time`)
    await sleep(LOOK_MS, signal)
    signal.throwIfAborted()
    ids = (await committing()).filter((id) => ids.includes(id))
  }
}

/** Also the groups that have only configs. @param {Admin} admin */
async function groupsOf(admin) {
  /** @type {GroupEntry[]} */
  const groups = []
  for (const { groupId, protocolType } of (await admin.listGroups()).groups) {
    const type = protocolType === 'share' ? 'share' : 'consumer'
    /** @type {{ topic: string, partitions: Commit[] }[]} */
    const found = await (type === 'share' ? admin.fetchShareOffsets({ groupId }) : admin.fetchOffsets({ groupId }))
    const commits = found.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.filter(({ offset }) => Number(offset) >= 0),
    }))
    groups.push({
      group: groupId,
      type,
      configs: await ownConfigs(admin, ConfigResourceTypes.GROUP, groupId),
      offsets: byPlace(commits, ({ offset }) => Number(offset)),
      metadata: byPlace(commits, ({ metadata }) => metadata || undefined),
    })
  }
  const listed = new Set(groups.map(({ group }) => group))
  for (const group of await admin.listConfigResources({ type: ConfigResourceTypes.GROUP })) {
    if (listed.has(group)) continue
    const configs = await ownConfigs(admin, ConfigResourceTypes.GROUP, group)
    if (Object.keys(configs).length > 0) groups.push({ group, type: 'consumer', configs, offsets: {}, metadata: {} })
  }
  return groups.sort((a, b) => (a.group < b.group ? -1 : 1))
}

/**
 * One part of each commit that has it, by topic and partition.
 * @template T @param {{ topic: string, partitions: Commit[] }[]} commits @param {(commit: Commit) => T | undefined} partOf
 * @returns {Record<string, Record<string, T>>}
 */
function byPlace(commits, partOf) {
  return Object.fromEntries(
    commits.flatMap(({ topic, partitions }) => {
      const parts = partitions
        .map((commit) => [commit.partition, partOf(commit)])
        .filter(([, part]) => part !== undefined)
      return parts.length > 0 ? [[topic, Object.fromEntries(parts)]] : []
    }),
  )
}
