// What would make a restore fail while it writes, as far as that can be known before a reset deletes the cluster's data.
import { ConfigResourceTypes, JOURNAL_TOPIC, TabmqSnapshotError } from '../base/index.js'

/** @typedef {import('../tabs/cluster-tab.js').ClusterTab} Cluster */
/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */
/** @typedef {import('./restore.js').Topic} Topic */
/** @typedef {Record<string, string>} Configs */

const RESERVED = ['__cluster_metadata', '__consumer_offsets', '__transaction_state', '__share_group_state']

/** @param {Cluster} cluster */
export const runningBrokers = (cluster) =>
  [...cluster.model.brokers.values()].filter(({ state }) => state === 'running').length

/**
 * Rejects if the records can't fit, the brokers would refuse a name, a config or a commit, or the coordinators can't write.
 * @param {Cluster} cluster @param {Admin} admin
 * @param {{ topics: Topic[], groups: import('./manifest.js').GroupEntry[], jobFiles: { bytes: number }[] }} snapshot
 * @param {import('./restore.js').Target} target
 */
export async function checkRestorable(cluster, admin, { topics, groups, jobFiles }, { capacity, startTopics }) {
  checkNames(topics, startTopics)
  const brokers = runningBrokers(cluster)
  const jobBytes = jobFiles.reduce((sum, { bytes }) => sum + bytes, 0)
  const needed = topics.reduce((sum, one) => sum + leastBytes(one) * Math.min(one.replicationFactor, brokers), jobBytes)
  const room = await capacity(brokers)
  if (needed > room)
    throw new TabmqSnapshotError('large', {
      detail: `the records and their replicas need ${needed} bytes, and the brokers can store ${room}. Nothing was deleted`,
    })
  // The brokers don't check the configs of a topic that exists.
  let unused = 'tabmq-config-check'
  while (cluster.model.topics.has(unused)) unused += '-2'
  for (const configEntries of distinctConfigs(topics)) {
    const spec = { topic: unused, numPartitions: 1, replicationFactor: 1, configEntries }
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
}

/** Kafka takes `.` and `_` in a name for the same. @param {Topic[]} topics @param {{ topic: string }[]} startTopics */
function checkNames(topics, startTopics) {
  const plain = (/** @type {string} */ name) => name.replaceAll('.', '_')
  const taken = new Map([...RESERVED, ...startTopics.map(({ topic }) => topic)].map((name) => [plain(name), name]))
  for (const { topic } of topics) {
    const other = taken.get(plain(topic)) ?? topic
    if (other !== topic || RESERVED.includes(topic))
      throw new TabmqSnapshotError('wrong', { place: topic, detail: `its name collides with the topic ${other}` })
    taken.set(plain(topic), topic)
  }
}

/** @param {Cluster} cluster @param {Admin} admin @param {import('./manifest.js').GroupEntry[]} groups */
async function checkCommits({ model }, admin, groups) {
  const texts = groups.flatMap(({ metadata }) => Object.values(metadata).flatMap((one) => Object.values(one)))
  const longest = texts.reduce((most, { length }) => Math.max(most, length), 0)
  if (longest === 0) return
  const broker = [...model.brokers.values()].find(({ state }) => state === 'running')
  const [type, config] = [ConfigResourceTypes.BROKER, 'offset.metadata.max.bytes']
  const limit = await numberOf(admin, { type, name: String(broker?.id), configNames: [config] })
  if (longest > limit)
    throw new TabmqSnapshotError('large', {
      detail: `a commit's metadata needs ${config}=${longest}. Nothing was deleted`,
    })
}

/** @param {Admin} admin @param {{ type: number, name: string, configNames: [string] }} resource */
async function numberOf(admin, resource) {
  const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: false })
  return Number(resources[0].configEntries[0].configValue)
}

/** Their topics outlast a reset, and keep their replicas on the brokers that are down. @param {Cluster} cluster @param {Admin} admin */
async function checkCoordinators({ model }, admin) {
  const isRunning = (/** @type {number} */ id) => model.brokers.get(id)?.state === 'running'
  for (const { name, internal, partitions } of (await admin.describeTopics()).topics) {
    if (!internal || name === JOURNAL_TOPIC) continue
    const least = await numberOf(admin, { type: ConfigResourceTypes.TOPIC, name, configNames: ['min.insync.replicas'] })
    if (partitions.some(({ replicas }) => replicas.filter(isRunning).length < Math.min(least, replicas.length)))
      throw new TabmqSnapshotError('fewBrokers', { names: [name] })
  }
}

/** A partition with transactions does not count, because a restore leaves some of its batches out. @param {Topic} topic */
const leastBytes = ({ files, facts }) =>
  facts.partitions
    .flatMap(({ logs, leftOut }) => (leftOut.length > 0 ? [] : logs))
    .reduce((sum, path) => sum + files[path].length, 0)

/** @param {{ configs: Configs }[]} all */
const distinctConfigs = (all) =>
  [...new Map(all.map(({ configs }) => [JSON.stringify(configs), configs])).values()].map((configs) =>
    Object.entries(configs).map(([name, value]) => ({ name, value })),
  )
