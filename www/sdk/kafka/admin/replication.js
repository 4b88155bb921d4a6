// The number of a new topic's replicas.
import { unlessUnknown } from './topic-roles.js'

/**
 * The number of a topic's replicas. For a missing topic it is -1, which stands for the brokers' default. A topic that
 * serves another, as for its dead letters, must survive the loss of as many brokers.
 * @param {Pick<import('../../index.js').Admin, 'describeTopics'>} admin
 * @param {string} topic
 */
export async function replicationFactorOf(admin, topic) {
  const described = await admin.describeTopics({ topics: [topic] }).catch(unlessUnknown)
  // A partition that moves has both its old and its new replicas.
  return described ? Math.min(...described.topics[0].partitions.map(({ replicas }) => replicas.length)) : -1
}

/**
 * True if a topic was refused only because all brokers are fenced, as they are for a moment after a restart. The error
 * has the same code if the brokers' default asks for too many replicas, so dry runs tell the two apart.
 * @param {Pick<import('../../index.js').Admin, 'createTopics'>} admin
 * @param {string} topic one that was to get the default number of replicas
 * @param {{ type?: string | undefined }} error
 */
export async function lacksBrokers(admin, topic, { type }) {
  /** @param {number} replicationFactor */
  const refusalOf = (replicationFactor) =>
    admin.createTopics({ topics: [{ topic, replicationFactor }], validateOnly: true }).then(
      () => undefined,
      (error) => error.type,
    )
  // In this order, because the brokers may come back at any moment.
  return type === 'INVALID_REPLICATION_FACTOR' && ((await refusalOf(1)) === type || (await refusalOf(-1)) !== type)
}
