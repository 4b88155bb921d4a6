import { createCluster } from '/sdk/index.js'
import { REPLICATED, createTopic } from '../harness/cluster.js'
import { until } from '../harness/figures.js'

const topic = 'orders'

/** @type {import('/sdk/index.js').Cluster} */
let cluster
let acks = 0
/** @type {Error | undefined} */
let failure

/**
 * Opens or joins the cluster, and sends small batches for as long as the tab lives.
 * @param {string} name
 * @param {boolean} isFirst
 */
export async function produce(name, isFirst) {
  cluster = await createCluster({ ...REPLICATED, name })
  if (isFirst) await createTopic(cluster, topic, { numPartitions: 3 })
  const producer = cluster.kafka().producer()
  const messages = [0, 1, 2].map((partition) => ({ partition, value: 'two apples' }))
  const send = async () => {
    for (; ; acks++) await producer.send({ topic, acks: -1, messages })
  }
  send().catch((error) => (failure = error))
}

export const role = () => cluster.role

/**
 * Resolves when this many more sends are acked.
 * @param {number} count
 */
export async function moreAcks(count) {
  const wanted = acks + count
  await until(() => acks >= wanted || failure)
  if (failure) throw failure
}
