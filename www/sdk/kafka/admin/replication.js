// A topic that serves another, as for its dead letters, must survive the loss of as many brokers.
import { unlessUnknown } from './topic-roles.js'

/**
 * The number of a topic's replicas. For a missing topic it is -1, which stands for the brokers' default.
 * @param {Pick<import('../../index.js').Admin, 'describeTopics'>} admin
 * @param {string} topic
 */
export async function replicationFactorOf(admin, topic) {
  const described = await admin.describeTopics({ topics: [topic] }).catch(unlessUnknown)
  // A partition that moves has both its old and its new replicas.
  return described ? Math.min(...described.topics[0].partitions.map(({ replicas }) => replicas.length)) : -1
}
