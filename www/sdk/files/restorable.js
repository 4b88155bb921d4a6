// Checks in advance for what would make a restore fail while it writes, because by then a reset has deleted the
// cluster's data.
import { BROKERS_TOPICS, ConfigResourceTypes, JOURNAL_TOPICS, TabmqSnapshotError } from '../base/index.js'
import { checkRoom, tooLarge } from './room.js'

/** @typedef {import('../tabs/cluster-tab.js').ClusterTab} Cluster */
/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */
/** @typedef {import('./restore.js').Topic} Topic */
/** @typedef {Record<string, string>} Configs */

/**
 * A copy of the limits in src/kafka/controller/limits.rs. The controller can't be asked to check them, because it would
 * also count the topics that the reset will delete.
 */
const LIMITS = { topics: 20_000, 'partitions of a topic': 10_000, 'replicas of partitions': 60_000 }

/** @param {Cluster} cluster */
export const runningBrokers = (cluster) =>
  [...cluster.model.brokers.values()].filter(({ state }) => state === 'running').length

/**
 * Rejects if the records can't fit, the brokers would refuse a name, a config or a commit, or the coordinators can't
 * write. Resolves as `checkRoom` does.
 * @param {Cluster} cluster
 * @param {Admin} admin
 * @param {{ topics: Topic[], groups: import('./manifest.js').GroupEntry[], jobFiles: { bytes: number }[],
 *   signal?: AbortSignal }} snapshot
 * @param {import('./restore.js').Target} target
 */
export async function checkRestorable(cluster, admin, snapshot, { memoryBytes, startTopics, unfinished }) {
  const { topics, groups } = snapshot
  checkNames(topics, startTopics)
  const brokers = runningBrokers(cluster)
  checkCounts(topics, [...startTopics, ...unfinished.ownTopics], brokers)

  const placed = await checkRoom(cluster, snapshot, await memoryBytes())
  const batchBytes = topics.reduce((max, { facts }) => Math.max(max, facts.batchBytesMax), 0)
  if (batchBytes >= (await brokersLimit(cluster, admin, 'socket.request.max.bytes')))
    throw tooLarge(`a batch of ${batchBytes} bytes needs a larger socket.request.max.bytes`)

  // The configs are validated under a name that is not in use, because the brokers don't check them for a topic that
  // exists.
  let unusedName = 'tabmq-config-check'
  while (cluster.model.topics.has(unusedName)) unusedName += '-2'
  for (const configEntries of distinctConfigs(topics)) {
    const spec = { topic: unusedName, numPartitions: 1, replicationFactor: 1, configEntries }
    await admin.createTopics({ topics: [spec], validateOnly: true })
  }
  for (const configEntries of distinctConfigs(groups.filter(({ configs }) => Object.keys(configs).length > 0))) {
    const resource = { type: ConfigResourceTypes.GROUP, name: groups[0].group, configEntries }
    await admin.alterConfigs({ resources: [resource], validateOnly: true })
  }

  await checkCommits(cluster, admin, groups)
  // This creates the coordinators' topic if it is missing.
  if (groups.length > 0) await admin.describeGroups([groups[0].group])
  if (brokers < cluster.model.brokers.size) await checkCoordinators(cluster, admin)
  return placed
}

/**
 * @param {Topic[]} topics
 * @param {import('../index.js').TopicSpec[]} others
 * @param {number} brokers
 */
function checkCounts(topics, others, brokers) {
  /**
   * The minimum numbers of partitions and of replicas, by topic.
   * @type {Map<string, [number, number]>}
   */
  const sizes = new Map()
  for (const { topic, numPartitions = 1, replicationFactor = 1 } of others)
    sizes.set(topic, [Math.max(1, numPartitions), Math.max(1, replicationFactor)])
  for (const { topic, facts, replicationFactor } of topics)
    sizes.set(topic, [facts.partitions.length, replicationFactor])

  const all = [...sizes.values()]
  /** @type {Record<string, number>} */
  const counts = {
    topics: all.length,
    'partitions of a topic': all.reduce((max, [partitions]) => Math.max(max, partitions), 0),
    'replicas of partitions': all.reduce(
      (sum, [partitions, copies]) => sum + partitions * Math.min(copies, brokers),
      0,
    ),
  }
  for (const [what, max] of Object.entries(LIMITS))
    if (counts[what] > max) throw tooLarge(`the cluster would have ${counts[what]} ${what}, and may have ${max}`)
}

/**
 * Throws if a topic's name is reserved or collides with another. Kafka treats `.` and `_` in a name as the same.
 * @param {Topic[]} topics
 * @param {{ topic: string }[]} startTopics
 */
function checkNames(topics, startTopics) {
  const normalized = (/** @type {string} */ name) => name.replaceAll('.', '_')
  const taken = new Map(
    [...BROKERS_TOPICS, ...startTopics.map(({ topic }) => topic)].map((name) => [normalized(name), name]),
  )
  for (const { topic } of topics) {
    const other = taken.get(normalized(topic)) ?? topic
    if (other !== topic || BROKERS_TOPICS.includes(topic))
      throw new TabmqSnapshotError('wrong', { place: topic, detail: `its name collides with the topic ${other}` })
    taken.set(normalized(topic), topic)
  }
}

/**
 * @param {Cluster} cluster
 * @param {Admin} admin
 * @param {import('./manifest.js').GroupEntry[]} groups
 */
async function checkCommits(cluster, admin, groups) {
  const texts = groups.flatMap(({ metadata }) => Object.values(metadata).flatMap((one) => Object.values(one)))
  const longest = texts.reduce((max, { length }) => Math.max(max, length), 0)
  if (longest === 0) return
  const config = 'offset.metadata.max.bytes'
  if (longest > (await brokersLimit(cluster, admin, config)))
    throw tooLarge(`a commit's metadata needs ${config}=${longest}`)
}

/**
 * @param {Cluster} cluster
 * @param {Admin} admin
 * @param {string} config
 */
export function brokersLimit({ model }, admin, config) {
  const broker = [...model.brokers.values()].find(({ state }) => state === 'running')
  return numericConfig(admin, { type: ConfigResourceTypes.BROKER, name: String(broker?.id), configNames: [config] })
}

/**
 * @param {Admin} admin
 * @param {{ type: number, name: string, configNames: [string] }} resource
 */
async function numericConfig(admin, resource) {
  const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: false })
  return Number(resources[0].configEntries[0].configValue)
}

/**
 * Rejects if the coordinators' topics have too few running replicas for a write. These topics outlast a reset, so they
 * keep their replicas on the brokers that are down.
 * @param {Cluster} cluster
 * @param {Admin} admin
 */
async function checkCoordinators({ model }, admin) {
  const isRunning = (/** @type {number} */ id) => model.brokers.get(id)?.state === 'running'
  for (const { name, internal, partitions } of (await admin.describeTopics()).topics) {
    if (!internal || JOURNAL_TOPICS.includes(name)) continue
    const minInSync = await numericConfig(admin, {
      type: ConfigResourceTypes.TOPIC,
      name,
      configNames: ['min.insync.replicas'],
    })
    if (partitions.some(({ replicas }) => replicas.filter(isRunning).length < Math.min(minInSync, replicas.length)))
      throw new TabmqSnapshotError('fewBrokers', { names: [name] })
  }
}

/** @param {{ configs: Configs }[]} all */
const distinctConfigs = (all) =>
  [...new Map(all.map(({ configs }) => [JSON.stringify(configs), configs])).values()].map((configs) =>
    Object.entries(configs).map(([name, value]) => ({ name, value })),
  )
