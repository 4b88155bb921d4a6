// Asks a Kafka cluster for its state, once. It only reads.
import { ConfigResourceTypes, ConfigSource } from '../../sdk/index.js'

/** @typedef {import('../../sdk/index.js').Admin} Admin */
/** @typedef {Awaited<ReturnType<typeof survey>>} ClusterSnapshot */

/** The errors for something that was deleted between two requests. */
const DELETED = ['UNKNOWN_TOPIC_OR_PARTITION', 'GROUP_ID_NOT_FOUND', 'TRANSACTIONAL_ID_NOT_FOUND']
/**
 * The errors for details that the page does without: sizes, reassignments and the quorum need a permission on the
 * cluster.
 */
const UNAVAILABLE = ['CLUSTER_AUTHORIZATION_FAILED', 'UNSUPPORTED_VERSION']

/**
 * Rejects if the cluster does not name its brokers and topics. Any other part is null if its request has failed;
 * `failures` has the errors.
 * @param {Admin} admin
 * @param {boolean} withConfigs
 */
export async function survey(admin, withConfigs) {
  /** @type {Error[]} */
  const failures = []
  /**
   * @template T
   * @param {Promise<T>} answer
   */
  const orNull = (answer) =>
    answer.catch((error) => {
      // An older Kafka lacks some APIs. The admin then rejects with this class.
      if (![...DELETED, ...UNAVAILABLE].includes(error.type) && error.name !== 'KafkaJSNonRetriableError')
        failures.push(error)
      return null
    })

  const [cluster, described] = await Promise.all([admin.describeCluster(), admin.describeTopics()])
  const [topics, sizes, groups, transactions, moves, quorum, configs] = await Promise.all([
    Promise.all(described.topics.map(async (topic) => ({ ...topic, offsets: await orNull(offsetsOf(admin, topic)) }))),
    Promise.all(cluster.brokers.map(({ nodeId }) => orNull(sizesOn(admin, nodeId)))),
    orNull(groupsOf(admin)),
    orNull(transactionsOf(admin)),
    orNull(admin.listPartitionReassignments()),
    orNull(admin.describeQuorum()),
    withConfigs ? orNull(configsOf(admin, described.topics)) : null,
  ])
  const bytes = new Map(sizes.flatMap((ofBroker) => ofBroker ?? []))
  return { ...cluster, topics, bytes, groups, transactions, moves, quorum, configs, failures }
}

/**
 * The offsets of the partitions that have a leader.
 * @param {Admin} admin
 * @param {import('../../sdk/index.js').TopicDescription} described
 */
async function offsetsOf(admin, { name: topic, partitions: all }) {
  const partitions = all.filter(({ leader }) => leader >= 0).map(({ partitionId }) => partitionId)
  const places = /** @type {const} */ (['logStart', 'highWatermark'])
  const [starts, ends] = await Promise.all(places.map((at) => admin.listOffsets({ topic, partitions, at })))
  // Read last: otherwise new records would look like an open transaction.
  const stable = await admin.listOffsets({ topic, partitions, at: 'lastStable' })
  return new Map(
    ends.map(({ partition, offset }, index) => {
      const lastStable = Number(stable[index].offset)
      const highWatermark = Math.max(Number(offset), lastStable)
      return [partition, { logStart: Number(starts[index].offset), highWatermark, lastStable }]
    }),
  )
}

/**
 * Bytes by `broker/topic-partition`.
 * @param {Admin} admin
 * @param {number} broker
 * @returns {Promise<[string, number][]>}
 */
async function sizesOn(admin, broker) {
  const { replicas } = await admin.describeLogDirs(broker)
  return replicas.map(({ topic, partition, bytes }) => [`${broker}/${topic}-${partition}`, bytes])
}

/** @param {Admin} admin */
async function groupsOf(admin) {
  const listed = await admin.listGroups()
  const { groups } = await admin.describeGroups(listed.groups.map(({ groupId }) => groupId))
  return Promise.all(
    groups
      .filter(({ state }) => state !== 'Dead')
      .map(async (group) => {
        const { groupId, groupType } = group
        /** @type {{ topic: string, partitions: { partition: number, offset: string, lag?: string }[] }[]} */
        const offsets = await (groupType === 'share'
          ? admin.fetchShareOffsets({ groupId })
          : admin.fetchOffsets({ groupId }))
        return { ...group, offsets }
      }),
  )
}

/** @param {Admin} admin */
async function transactionsOf(admin) {
  const { transactions } = await admin.listTransactions()
  return (await admin.describeTransactions(transactions.map(({ transactionalId }) => transactionalId))).transactions
}

/**
 * The configs that each topic sets itself.
 * @param {Admin} admin
 * @param {{ name: string }[]} topics
 */
async function configsOf(admin, topics) {
  const requested = topics.map(({ name }) => ({ type: ConfigResourceTypes.TOPIC, name }))
  const { resources } = await admin.describeConfigs({ resources: requested })
  return resources.map(({ resourceName, configEntries }) => {
    const topicConfigs = configEntries.filter(({ configSource }) => configSource === ConfigSource.TOPIC_CONFIG)
    return {
      topic: resourceName,
      values: new Map(topicConfigs.map(({ configName, configValue }) => [configName, configValue])),
    }
  })
}
