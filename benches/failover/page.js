import { createCluster } from '/sdk/index.js'
import { REPLICATED, createTopic } from '../harness/cluster.js'
import { sleep } from '../harness/figures.js'

const topic = 'orders'
/** How many of the killed broker's partitions get a record. */
const PROBES = 20

/** @type {import('/sdk/index.js').Cluster} */
let cluster
/** @type {import('/sdk/index.js').Admin} */
let admin

/**
 * @param {'lab' | 'kafka'} profile
 * @param {number} numPartitions at least 3, so that each broker leads one
 */
export async function open(profile, numPartitions) {
  cluster = await createCluster({ ...REPLICATED, profile })
  admin = cluster.kafka().admin()
  await createTopic(cluster, topic, { numPartitions })
}

export const destroy = () => cluster.destroy()

/**
 * Waits until all partitions fulfil a condition, and returns them.
 * @param {(partition: import('/sdk/index.js').PartitionMetadata) => boolean} holds
 */
async function partitionsWhere(holds) {
  for (;;) {
    const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: [topic] })).topics
    if (partitions.every(holds)) return partitions
    await sleep(50)
  }
}

/**
 * Kills a broker, and starts it again afterwards. Returns the ms until the first and the last probed partition has
 * acked.
 * @param {boolean} isController whether to choose the active controller
 */
export async function kill(isController) {
  // A broker that was killed in an earlier round leads nothing.
  const inSync = await partitionsWhere(({ isr }) => isr.length === 3)
  const moved = inSync.filter(({ leader, replicas }) => leader !== replicas[0]).map(({ partitionId }) => partitionId)
  if (moved.length > 0) await admin.electLeaders({ topics: [{ topic, partitions: moved }] })
  const partitions = await partitionsWhere(({ leader, replicas }) => leader === replicas[0])

  const victim = cluster.brokers().find(({ quorumRole }) => (quorumRole === 'leader') === isController)?.id
  if (victim === undefined) throw new Error('The cluster has no controller.')
  const led = partitions.filter(({ leader }) => leader === victim)
  // From the last one backwards, so that the last partition to be moved counts, too.
  const probed = led.toReversed().filter((_, at) => at % Math.ceil(led.length / PROBES) === 0)
  const producer = cluster.kafka().producer()
  const sendToAll = () =>
    probed.map(({ partitionId }) =>
      producer.send({ topic, acks: -1, messages: [{ partition: partitionId, value: 'x' }] }),
    )
  await Promise.all(sendToAll())

  const begun = performance.now()
  await cluster.kill(victim)
  const times = await Promise.all(sendToAll().map((acked) => acked.then(() => performance.now() - begun)))
  await producer.disconnect()
  await cluster.start(victim)
  return { first: Math.min(...times), last: Math.max(...times) }
}
