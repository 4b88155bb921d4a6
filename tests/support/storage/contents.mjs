// What clients see of a cluster, for comparing it with a restored one.
import { decodeBatches } from '../../../dist/sdk/node.js'

/** @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster */

/**
 * The records of each partition.
 * @param {Cluster} cluster
 * @param {string} topic
 */
export async function recordsOf(cluster, topic) {
  const admin = cluster.kafka().admin()
  const ranges = await admin.fetchTopicOffsets(topic)
  await admin.disconnect()
  const partitions = []
  for (const { partition, low, high } of ranges) {
    const records = (partitions[partition] = [])
    for (let offset = Number(low); offset < Number(high);)
      for (const batch of decodeBatches((await cluster.fetchBatches({ topic, partition, offset })).bytes)) {
        for (const { key, value, headers, ...message } of batch.messages)
          if (Number(message.offset) >= offset)
            records.push({
              offset: Number(message.offset),
              timestamp: Number(message.timestamp),
              key: key?.text() ?? null,
              value: value?.text() ?? null,
              headers: Object.entries(headers).map(([name, bytes]) => `${name}=${bytes}`),
            })
        offset = batch.lastOffset + 1
      }
  }
  return partitions
}

/**
 * Topics and groups, with their own configs.
 * @param {Cluster} cluster
 */
export async function contentsOf(cluster) {
  const admin = cluster.kafka().admin()
  const configsOf = async (type, name) => {
    const { resources } = await admin.describeConfigs({ resources: [{ type, name }] })
    const own = resources[0].configEntries.filter(({ configSource }) => [1, 8].includes(configSource))
    return Object.fromEntries(own.map(({ configName, configValue }) => [configName, configValue]))
  }
  /** @type {Record<string, { configs: Record<string, string>, partitions: Awaited<ReturnType<typeof recordsOf>> }>} */
  const topics = {}
  for (const topic of await admin.listTopics())
    topics[topic] = { configs: await configsOf(2, topic), partitions: await recordsOf(cluster, topic) }
  /** @type {Record<string, string[]>} */
  const groups = {}
  for (const { groupId, protocolType } of (await admin.listGroups()).groups) {
    const found = await admin[protocolType === 'share' ? 'fetchShareOffsets' : 'fetchOffsets']({ groupId })
    groups[groupId] = found
      .flatMap(({ topic, partitions }) =>
        partitions.map(({ partition, offset, metadata }) => `${topic}-${partition} ${offset} ${metadata ?? ''}`.trim()),
      )
      .sort()
  }
  /** @type {Record<string, Record<string, string>>} */
  const groupConfigs = {}
  for (const group of await admin.listConfigResources({ type: 32 })) {
    const configs = await configsOf(32, group)
    if (Object.keys(configs).length > 0) groupConfigs[group] = configs
  }
  await admin.disconnect()
  return { topics, groups, groupConfigs }
}

export const NOTHING = { topics: {}, groups: {}, groupConfigs: {} }
