// Saves a cluster in one file, and restores it: topics with their configs and records, and how far groups have read.
import { pack, unpack } from './archive.js'
import { sleep } from './asking.js'
import { decodeBatches } from './batches.js'
import { ConfigResourceTypes, ConfigSource } from './constants.js'
import { KEEP } from './dead-letters.js'
import { KafkaJSError, KafkaJSTimeout, TabmqFileError, TabmqOptionError, TabmqSnapshotError } from './errors.js'
import { checkFiles, exportTopic, importTopic } from './files.js'
import { folderOf, read, written } from './manifest.js'
import { abortSignal, check, func } from './options.js'
import { topicIdOf } from './topic-id.js'

const OPTIONS = { signal: abortSignal, onProgress: func }
/** The time in which a committed transaction must have its markers, and the pause between two looks, in ms. */
const [MARKERS_MS, LOOK_MS] = [30000, 2]

/** @typedef {import('./admin.js').Admin} Admin */
/** @typedef {import('./manifest.js').GroupEntry} GroupEntry */

/**
 * Runs `work` with an admin, and tells the caller about each topic.
 * @template T @param {import('./tab.js').ClusterTab} cluster @param {any} given
 * @param {(tools: { admin: Admin, signal?: AbortSignal, tell: (phase: 'exporting' | 'checking' | 'writing', topic: string,
 *   done: number, of: number) => void }) => Promise<T>} work
 */
async function withAdmin(cluster, given, work) {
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

/**
 * The configs that are set on a topic or group itself.
 * @param {Admin} admin @param {number} type @param {string} name
 */
export async function ownConfigs(admin, type, name) {
  const {
    resources: [{ configEntries }],
  } = await admin.describeConfigs({ resources: [{ type, name }] })
  const sources = [ConfigSource.TOPIC_CONFIG, ConfigSource.GROUP_CONFIG]
  const own = configEntries.filter(({ configSource }) => sources.includes(/** @type {any} */ (configSource)))
  return Object.fromEntries(own.map(({ configName, configValue }) => [configName, configValue ?? '']))
}

/** @param {import('./tab.js').ClusterTab} cluster @param {any} given */
export function takeSnapshot(cluster, given) {
  return withAdmin(cluster, given, async ({ admin, signal, tell }) => {
    const ids = new Map((await admin.describeTopics()).topics.map(({ name, topicId }) => [name, topicId]))
    // Offsets come before records. Then the file has all that a group has read, and all that it has made of that.
    await markersWritten(admin, signal ?? cluster.closed)
    const groups = await groupsOf(admin)
    await markersWritten(admin, signal ?? cluster.closed)
    const names = (await admin.listTopics()).sort()
    for (const { offsets } of groups)
      for (const topic of Object.keys(offsets)) if (!names.includes(topic)) delete offsets[topic]
    /** @type {Record<string, Uint8Array>} */
    const files = {}
    /** @type {import('./manifest.js').TopicEntry[]} */
    const topics = []
    for (const [index, topic] of names.entries()) {
      tell('exporting', topic, index, names.length)
      const {
        topics: [{ partitions }],
      } = await admin.fetchTopicMetadata({ topics: [topic] })
      const offsets = await admin.fetchTopicOffsets(topic)
      topics.push({
        topic,
        replicationFactor: partitions[0].replicas.length,
        configs: await ownConfigs(admin, ConfigResourceTypes.TOPIC, topic),
        partitions: offsets
          .sort((a, b) => a.partition - b.partition)
          .map(({ low, high }) => ({ start: Number(low), end: Number(high) })),
      })
      for (const [path, bytes] of Object.entries(await exportTopic(cluster, topic, { signal })))
        files[folderOf(topic) + path] = bytes
      if (ids.has(topic) && ids.get(topic) !== (await topicIdOf(admin, topic)))
        throw new KafkaJSError(`Topic '${topic}' was deleted during the snapshot: take another one`)
    }
    const manifest = { name: cluster.name, brokers: cluster.model.brokers.size, topics, groups }
    return pack({ ...written(manifest), ...files })
  })
}

/**
 * Waits for the markers of the transactions that are committed by now. Without a marker, records count as open.
 * @param {Admin} admin @param {AbortSignal} signal
 */
async function markersWritten(admin, signal) {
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
    const found = await (type === 'share' ? admin.fetchShareOffsets({ groupId }) : admin.fetchOffsets({ groupId }))
    const offsets = found.map(({ topic, partitions }) => [
      topic,
      Object.fromEntries(
        partitions
          .filter(({ offset }) => Number(offset) >= 0)
          .map(({ partition, offset }) => [partition, Number(offset)]),
      ),
    ])
    const configs = await ownConfigs(admin, ConfigResourceTypes.GROUP, groupId)
    groups.push({ group: groupId, type, configs, offsets: Object.fromEntries(offsets) })
  }
  for (const group of await admin.listConfigResources({ type: ConfigResourceTypes.GROUP })) {
    if (groups.some((known) => known.group === group)) continue
    const configs = await ownConfigs(admin, ConfigResourceTypes.GROUP, group)
    if (Object.keys(configs).length > 0) groups.push({ group, type: 'consumer', configs, offsets: {} })
  }
  return groups
}

/**
 * Restores everything or nothing: all files are checked first, and after a failure the new topics are deleted.
 * @param {import('./tab.js').ClusterTab} cluster @param {Uint8Array} file @param {any} given
 */
export function restore(cluster, file, given) {
  if (!(file instanceof Uint8Array)) throw new TabmqOptionError('file', 'must be a Uint8Array')
  return withAdmin(cluster, given, async ({ admin, signal, tell }) => {
    const { manifest, files } = read(unzipped(file))
    const existing = new Set(await admin.listTopics())
    const taken = manifest.topics.map(({ topic }) => topic).filter((topic) => existing.has(topic))
    if (taken.length) throw new TabmqSnapshotError('topicsExist', { names: taken })
    const busy = manifest.groups
      .map(({ group }) => group)
      .filter((group) => cluster.model.groups.get(group)?.members.length)
    if (busy.length) throw new TabmqSnapshotError('groupsHaveMembers', { names: busy })
    let done = 0
    const of = 2 * manifest.topics.length
    /** @type {Map<string, import('./files.js').Facts>} */
    const facts = new Map()
    for (const { topic } of manifest.topics) {
      tell('checking', topic, done++, of)
      facts.set(
        topic,
        await checkFiles(files[topic], { signal }).catch((error) => {
          throw inFolder(topic, error)
        }),
      )
    }
    /** @type {import('./index.js').RestoreSummary} */
    const restored = { topics: 0, records: 0, groups: 0, renumbered: [] }
    /** @type {string[]} */
    const created = []
    const alive = [...cluster.model.brokers.values()].filter(({ state }) => state === 'running').length
    try {
      for (const { topic, replicationFactor, configs, partitions } of manifest.topics) {
        tell('writing', topic, done++, of)
        const deleted = deletedIn(
          files[topic],
          /** @type {import('./files.js').Facts} */ (facts.get(topic)),
          partitions,
        )
        /** @type {Record<string, string>} */
        const wanted = { 'retention.ms': '-1', ...configs }
        const { records, offsetsKept } = await importTopic(cluster, topic, files[topic], {
          signal,
          // A coordinator may write a marker twice, and then the offsets of groups would not fit.
          committedOnly: true,
          // A compacted topic would refuse the deletion.
          configEntries: [...entriesOf(wanted), ...(deleted.length > 0 ? KEEP : [])],
          replicationFactor: Math.min(replicationFactor, alive),
        })
        created.push(topic)
        if (deleted.length > 0) {
          await admin.deleteTopicRecords({ topic, partitions: deleted })
          const configEntries = KEEP.map(({ name }) => ({ name, value: wanted[name] ?? null }))
          await admin.alterConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configEntries }] })
        }
        restored.topics++
        restored.records += deleted.reduce((rest, { offset }) => rest - Number(offset), records)
        if (!offsetsKept) restored.renumbered.push(topic)
      }
      for (const { group, type, configs, offsets } of manifest.groups) {
        if (Object.keys(configs).length > 0)
          await admin.alterConfigs({
            resources: [{ type: ConfigResourceTypes.GROUP, name: group, configEntries: entriesOf(configs) }],
          })
        for (const [topic, partitions] of Object.entries(offsets)) {
          if (Object.keys(partitions).length === 0) continue
          const newOffset = restored.renumbered.includes(topic)
            ? renumbering(files[topic], /** @type {import('./files.js').Facts} */ (facts.get(topic)))
            : (/** @type {number} */ _, /** @type {number} */ offset) => offset
          const position = {
            groupId: group,
            topic,
            partitions: Object.entries(partitions).map(([partition, offset]) => ({
              partition: Number(partition),
              offset: String(newOffset(Number(partition), offset)),
            })),
          }
          await (type === 'share' ? admin.setShareOffsets(position) : admin.setOffsets(position))
        }
        restored.groups++
      }
      return restored
    } catch (error) {
      if (created.length) await admin.deleteTopics({ topics: created }).catch(() => {})
      throw error
    }
  })
}

/** @param {Uint8Array} file */
function unzipped(file) {
  try {
    return unpack('the file', file)
  } catch (error) {
    throw new TabmqSnapshotError('zip', { detail: error.message })
  }
}

/** Names a topic's file by its path in the .zip, which a person can open. @param {string} topic @param {any} error */
function inFolder(topic, error) {
  if (error instanceof TabmqFileError) error.message = folderOf(topic) + error.message
  return error
}

const entriesOf = (/** @type {Record<string, string>} */ configs) =>
  Object.entries(configs).map(([name, value]) => ({ name, value }))

/**
 * Files have whole batches, so they may begin with deleted records. Returns the new offsets at which those end.
 * @param {Record<string, Uint8Array>} files @param {import('./files.js').Facts} facts
 * @param {{ start: number }[]} partitions of the manifest
 */
function deletedIn(files, facts, partitions) {
  const newOffset = renumbering(files, facts)
  return partitions.flatMap(({ start }, partition) => {
    const offset = start > facts.partitions[partition]?.start ? newOffset(partition, start) : 0
    return offset > 0 ? [{ partition, offset: String(offset) }] : []
  })
}

/**
 * The new offsets of a topic whose old ones had gaps or did not begin at 0: an import numbers the records anew.
 * @param {Record<string, Uint8Array>} files @param {import('./files.js').Facts} facts
 * @returns {(partition: number, offset: number) => number}
 */
function renumbering(files, { partitions }) {
  /** @type {Map<number, number[]>} */
  const known = new Map()
  /** The old offsets of the records that are imported. @param {number} partition */
  const offsetsOf = (partition) => {
    const { logs, leftOut } = partitions[partition]
    const without = new Set(leftOut)
    return logs
      .flatMap((path) => decodeBatches(files[path]))
      .filter(({ baseOffset }) => !without.has(Number(baseOffset)))
      .flatMap(({ messages }) => messages.map((/** @type {{ offset: string }} */ { offset }) => Number(offset)))
  }
  return (partition, offset) => {
    const offsets = known.get(partition) ?? offsetsOf(partition)
    known.set(partition, offsets)
    return offsets.filter((one) => one < offset).length
  }
}
