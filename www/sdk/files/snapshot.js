// Saves a cluster in one file: topics with their configs and records, how far groups have read, and ACLs. The queues'
// journal is one of the topics, so a version of tabmq without queues restores it, too. restore.js reads the file.
import {
  CHANGES_TOPIC,
  COMPACTION_LIMIT,
  ConfigResourceTypes,
  JOURNAL_TOPIC,
  KafkaJSError,
  KafkaJSTimeout,
  QUEUE_LINK,
  SCHEMAS_TOPIC,
  TABLE_MARK,
  TabmqSnapshotError,
  abortSignal,
  check,
  coded,
  func,
  messageOf,
  outboxGroupOf,
} from '../base/index.js'
import { sleep } from '../platform/index.js'
import { ZipWriter, checkCount, checkSize } from '../zip/index.js'
import { isCompacted, isEmptied, ownConfigs, topicIdOf } from '../kafka/index.js'
import { WRITE } from './command-keys.js'
import { endUnknown, readTopic } from './export.js'
import { merged, warnOfHoles } from './holes.js'
import { configsToSave } from './inherited-configs.js'
import { JobTokens, saveJobFiles } from './job-files.js'
import { CHANGES_FILE, written } from './manifest.js'
import { Positions } from './positions.js'
import { changesFile, readChanges } from './saved-changes.js'
import { SavedPartition } from './saved-partition.js'
import { storedAcls } from './stored-acls.js'
import { TablePartition } from './table-partition.js'
import { CURRENT, joined } from './topic-files.js'
import { RESTORE_TOPIC } from './unfinished.js'

/** How many topics are exported together. The export of a small topic spends most of its time waiting. */
const TOPICS_AT_ONCE = 16
/** Topics with more bytes than this take turns, because each holds a file in memory. */
const SMALL_BYTES = 256 << 10
/** The largest size of a file in a streamed snapshot. */
const FILE_BYTES_MAX = 2 << 20
const NAME = 'the snapshot'
const COORDINATOR_TOPICS = ['__consumer_offsets', '__transaction_state']
export const OPTIONS = { signal: abortSignal, onProgress: func }
/** The time in which a committed transaction must have its markers, and the pause between two polls, in ms. */
const MARKERS_MS = 30000
const POLL_MS = 2

/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */
/** @typedef {import('./manifest.js').GroupEntry} GroupEntry */
/** @typedef {import('./saved-partition.js').Output} Output */
/**
 * A group's committed offset for one partition.
 * @typedef {object} Commit
 * @property {number} partition
 * @property {string} offset
 * @property {string | null} [metadata]
 */
/**
 * Runs `work` while the queue server is held, in whichever tab it runs. Resolves when the server runs again. `isEmpty`:
 * see `HoldResult`.
 * @typedef {<T>(mode: import('../amqp/messages.js').HoldMode, work: (isEmpty: boolean) => Promise<T>) => Promise<T>}
 *   HoldQueues
 */

/**
 * Runs `work` with an admin client, and with `tell`, which reports the progress to the caller's `onProgress`.
 * @template T
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {any} given
 * @param {(tools: { admin: Admin, signal?: AbortSignal, tell: (phase: 'exporting' | 'checking' | 'writing', topic:
 *   string, done: number, of: number) => void }) => Promise<T>} work
 */
export async function withAdmin(cluster, given, work) {
  const { signal, onProgress } = check(given, OPTIONS)
  cluster.closed.throwIfAborted()
  const admin = snapshotAdmin(cluster)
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

/** @param {import('../tabs/cluster-tab.js').ClusterTab} cluster */
export const snapshotAdmin = (cluster) => cluster.kafka({ clientId: 'tabmq-snapshot', [CURRENT]: true }).admin()

/**
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {import('../index.js').SnapshotOptions} given
 * @param {HoldQueues} holdQueues
 * @param {import('./unfinished.js').UnfinishedRestores} restores
 * @param {import('./restored-acls.js').Authorizer} authorizer
 */
export function takeSnapshot(cluster, given, holdQueues, restores, authorizer) {
  const { signal } = check(given, OPTIONS)
  return restores.undisturbed(
    (combinedSignal) => saveCluster(cluster, { ...given, signal: combinedSignal }, holdQueues, authorizer),
    signal,
  )
}

/**
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {any} given
 * @param {HoldQueues} holdQueues
 * @param {import('./restored-acls.js').Authorizer} authorizer
 */
function saveCluster(cluster, given, holdQueues, authorizer) {
  return withAdmin(cluster, given, async ({ admin, signal, tell: reportProgress }) => {
    const ids = new Map((await admin.describeTopics()).topics.map(({ name, topicId }) => [name, topicId]))
    checkNoRestore([...ids.keys()])
    const awaitMarkers = () => markersWritten(admin, signal ?? cluster.closed)
    // Each part is saved before those that it refers to: offsets, then the journals, then records, then their schemas.
    const groups = await fromAllCoordinators(admin, async () => {
      await awaitMarkers()
      const result = withoutTopicIds(await groupsOf(admin), ids)
      await awaitMarkers()
      return result
    })

    const hasChanges = (await admin.describeTopics()).topics.some(({ name }) => name === CHANGES_TOPIC)
    const changes = hasChanges ? await readChanges(cluster, signal) : undefined

    /** @type {Uint8Array[]} */
    const parts = []
    const isStreamed = WRITE in given
    const zip = new ZipWriter(given[WRITE] ?? ((bytes) => parts.push(bytes)))
    const checkLimits = () => withinLimits(() => (isStreamed ? checkCount : checkSize)(NAME, zip.size, zip.count))
    /** @type {Output['add']} */
    const add = (path, bytes) => zip.add(path, bytes).then(checkLimits)

    /** @type {Promise<unknown>} */
    let lastLarge = Promise.resolve()
    /**
     * @param {string} topic
     * @param {Output['readers']} [readers]
     */
    const save = (topic, readers = []) => {
      let size = 0
      /** @type {Output['grow']} */
      const grow = (bytes) => {
        if (size > SMALL_BYTES || (size += bytes) <= SMALL_BYTES) return undefined
        const turn = lastLarge
        lastLarge = saving
        return turn
      }
      const which = {
        topic,
        id: ids.get(topic),
        fileBytesMax: isStreamed ? FILE_BYTES_MAX : Infinity,
        changes: changes?.state,
        hasOutbox: groups.some(({ group, offsets }) => group === outboxGroupOf(topic) && topic in offsets),
      }
      const saving = saveTopic(cluster, which, { add, grow, readers, signal })
      return saving
    }

    // The journal has positions in topics, as groups do. The queue server is paused meanwhile, because it can trim
    // its journal faster than an export reads it.
    const positions = new Positions(ids)
    /** @type {import('./manifest.js').JobFile[]} */
    let jobFiles = []
    const saveQueues = async () => {
      const { storedAs } = cluster[QUEUE_LINK]
      if (!storedAs) return save(JOURNAL_TOPIC, [positions])
      const jobs = new JobTokens()
      const result = await save(JOURNAL_TOPIC, [positions, jobs])
      const tokens = jobs.take()
      const zipBytes = isStreamed ? undefined : zip.size
      jobFiles = await saveJobFiles(storedAs, add, { signal, zipBytes, tokens, onUnreadable: throwUnreadable })
      return result
    }
    const results = ids.has(JOURNAL_TOPIC) ? [await holdQueues('pause', saveQueues)] : []

    const listed = await admin.listTopics()
    checkNoRestore(listed)
    const names = listed.filter((topic) => topic !== SCHEMAS_TOPIC).sort()
    for (let first = 0; first < names.length; first += TOPICS_AT_ONCE) {
      const exports = names.slice(first, first + TOPICS_AT_ONCE).map(async (topic, at) => {
        reportProgress('exporting', topic, first + at, listed.length)
        return save(topic)
      })
      // All exports end first, so that none is still running when a failure is reported.
      await Promise.allSettled(exports)
      results.push(...(await Promise.all(exports)))
    }

    // The first schema may have been registered meanwhile.
    if ((await admin.listTopics()).includes(SCHEMAS_TOPIC)) {
      names.push(SCHEMAS_TOPIC)
      reportProgress('exporting', SCHEMAS_TOPIC, names.length - 1, names.length)
      await fromAllCoordinators(admin, awaitMarkers)
      // The schemas are listed first, and so restored first, so that consumers find the schema of each record.
      results.splice(Number(ids.has(JOURNAL_TOPIC)), 0, await save(SCHEMAS_TOPIC))
    }
    signal?.throwIfAborted()
    const saved = new Set(names)
    for (const byTopic of groups.flatMap(({ offsets, metadata }) => [offsets, metadata]))
      for (const topic of Object.keys(byTopic)) if (!saved.has(topic)) delete byTopic[topic]

    const bound = results.flatMap(({ entry, isBound }) => (isBound ? entry.topic : []))
    const savedChanges = changes && changesFile(changes.state, bound)
    if (savedChanges) await add(CHANGES_FILE, savedChanges)

    const topics = results.map(({ entry }) => entry)
    // The cluster also remembers holes that its logs were trimmed beyond.
    const missing = merged([...results.flatMap(({ holes }) => holes), ...(changes?.holes ?? []), ...cluster.losses()])
    const contents = {
      topics,
      groups,
      positions: positions.within(saved),
      missing,
      jobFiles,
      changesBytes: savedChanges?.length,
      // They are read last, so that no saved record is newer than its ACLs.
      acls: await storedAcls(cluster, { signal }),
      hasAuthorizer: ['enforced', 'stored'].includes(await authorizer.state()),
    }

    const manifest = written({ name: cluster.name, brokers: cluster.model.brokers.size, ...contents })
    for (const [path, bytes] of Object.entries(manifest)) await add(path, bytes.slice())
    await zip.end()
    checkLimits()

    warnOfHoles(NAME, missing)
    return joined(parts)
  })
}

/**
 * Writes a topic's files, and resolves with its entry in the manifest. It has an admin of its own, because an admin
 * keeps asking for the metadata of all topics that it has used.
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {{ topic: string, id: string | undefined, fileBytesMax: number, hasOutbox: boolean,
 *   changes: import('../kafka/table/changes.js').Changes | undefined }} which id: the topic's when the snapshot began
 * @param {Output} output
 */
function saveTopic(cluster, { topic, id, fileBytesMax, changes, hasOutbox }, output) {
  return withAdmin(cluster, {}, async ({ admin }) => {
    const topicId = id ?? (await topicIdOf(admin, topic))
    const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: [topic] })).topics
    const replicationFactor = partitions[0].replicas.length
    /** @type {Required<import('./manifest.js').TopicEntry>} */
    const entry = { topic, replicationFactor, ...(await configsToSave(admin, topic)), partitions: [], discarded: [] }
    const { configs, inherited } = entry
    const binding = changes?.of(topic, topicId)?.binding
    // An outbox of records needs its whole queue, until the journal has adopted it.
    const isQueue = !binding && (hasOutbox || COMPACTION_LIMIT in configs)
    const isTable = configs[TABLE_MARK] === 'true' && isCompacted({ ...inherited, ...configs }) && !isQueue
    const sinkOf = (/** @type {number} */ partition) => {
      const sink = new SavedPartition(entry, output)
      return isTable ? new TablePartition(sink, output, binding && (binding.positions[partition] ?? 0)) : sink
    }
    const result = await readTopic(cluster, topic, { signal: output.signal, fileBytesMax }, sinkOf).catch((error) => {
      if (error?.type === 'CORRUPT_MESSAGE')
        error.message += '. Start the brokers that are down, which may have these records'
      throw error
    })
    if (topicId !== (await topicIdOf(admin, topic)))
      throw new KafkaJSError(
        coded('deletedMeanwhile', "Topic '{topic}' was deleted during the snapshot: take another one", { topic }),
      )
    const starts = entry.partitions.map(({ start }) => start)
    return { entry, isBound: binding !== undefined && !isEmptied(binding, starts), ...result }
  })
}

/**
 * @param {string} what
 * @param {unknown} error
 */
function throwUnreadable(what, error) {
  const cause = `${messageOf(error)}. Try again, cancel the job, or use salvage`
  throw new KafkaJSError(coded('storedUnreadable', "{name} can't be read: {cause}", { name: what, cause }))
}

/**
 * Throws while a restore is unfinished, because a snapshot would save its partial data as if it were complete.
 * @param {string[]} names the names of the topics
 */
function checkNoRestore(names) {
  if (names.includes(RESTORE_TOPIC))
    throw new KafkaJSError(
      coded(
        'restoreUnderWay',
        'A restore is under way or was interrupted. Wait for it, or delete the topic __tabmq_restore to keep its part.',
      ),
    )
}

/**
 * Runs a check of the ZIP format's limits, and turns its failure into a snapshot error.
 * @template T
 * @param {() => T} work
 */
function withinLimits(work) {
  try {
    return work()
  } catch (error) {
    throw new TabmqSnapshotError('zip', { detail: error.message })
  }
}

/**
 * Waits for the markers of the transactions that are committed by now. Without a marker, records count as open.
 * @param {Admin} admin
 * @param {AbortSignal} signal
 */
export async function markersWritten(admin, signal) {
  const until = performance.now() + MARKERS_MS
  const committing = async () =>
    (await admin.listTransactions({ states: ['PrepareCommit'] })).transactions.map(
      (transaction) => transaction.transactionalId,
    )
  let ids = await committing()
  while (ids.length > 0) {
    if (performance.now() > until) throw new KafkaJSTimeout(`The commit of '${ids[0]}' has not ended in time`)
    await sleep(POLL_MS, signal)
    signal.throwIfAborted()
    ids = (await committing()).filter((id) => ids.includes(id))
  }
}

/**
 * Repeats `list` until the coordinators were the same before and after it. A broker lists only the groups and
 * transactions that it coordinates, so `list` would miss those of a partition that has no leader or gets another one.
 * @template T
 * @param {Admin} admin
 * @param {() => Promise<T>} list
 */
export async function fromAllCoordinators(admin, list) {
  const leaders = async () => {
    const topics = (await admin.describeTopics()).topics.filter(({ name }) => COORDINATOR_TOPICS.includes(name))
    for (const { name } of topics) await admin.listOffsets({ topic: name }).catch(endUnknown(name))
    return String(topics.flatMap(({ partitions }) => partitions.map(({ leader }) => leader)))
  }
  for (let before = await leaders(); ;) {
    const result = await list()
    const after = await leaders()
    if (after === before) return result
    before = after
  }
}

/**
 * Lists all groups with their offsets and configs, including the groups that have only configs.
 * @param {Admin} admin
 */
async function groupsOf(admin) {
  /** @type {GroupEntry[]} */
  const groups = []
  for (const { groupId, protocolType } of (await admin.listGroups()).groups) {
    const type = protocolType === 'share' ? 'share' : 'consumer'
    /** @type {{ topic: string, partitions: Commit[] }[]} */
    const result = await (type === 'share' ? admin.fetchShareOffsets({ groupId }) : admin.fetchOffsets({ groupId }))
    const commits = result.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.filter(({ offset }) => Number(offset) >= 0),
    }))
    groups.push({
      group: groupId,
      type,
      configs: await ownConfigs(admin, ConfigResourceTypes.GROUP, groupId),
      offsets: byTopicAndPartition(commits, ({ offset }) => Number(offset)),
      metadata: byTopicAndPartition(commits, ({ metadata }) => metadata || undefined),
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
 * An outbox distrusts a commit whose metadata names another topic's id, and a restored topic has a new one. It would
 * send all delivered rows of a table again. Without metadata, it goes on from the offset.
 * @param {GroupEntry[]} groups are changed
 * @param {Map<string, string | undefined>} topicIds by topic
 */
export function withoutTopicIds(groups, topicIds) {
  for (const { group, metadata } of groups)
    for (const [topic, texts] of Object.entries(metadata))
      for (const [partition, text] of Object.entries(texts))
        if (group === outboxGroupOf(topic) && text.includes(`"${topicIds.get(topic)}"`)) delete texts[partition]
  return groups
}

/**
 * Collects one field of each commit, by topic and partition. Commits without the field are left out.
 * @template T
 * @param {{ topic: string, partitions: Commit[] }[]} commits
 * @param {(commit: Commit) => T | undefined} fieldOf
 * @returns {Record<string, Record<string, T>>}
 */
function byTopicAndPartition(commits, fieldOf) {
  return Object.fromEntries(
    commits.flatMap(({ topic, partitions }) => {
      const parts = partitions
        .map((commit) => [commit.partition, fieldOf(commit)])
        .filter(([, part]) => part !== undefined)
      return parts.length > 0 ? [[topic, Object.fromEntries(parts)]] : []
    }),
  )
}
