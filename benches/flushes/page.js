import { createCluster } from '/sdk/index.js'
import { SINGLE, createTopic } from '../harness/cluster.js'

const topic = 'orders'

/** @type {import('/sdk/index.js').Cluster} */
let cluster
/** @type {import('/sdk/index.js').Producer} */
let producer

/** @param {boolean} isStrict */
export async function open(isStrict) {
  cluster = await createCluster(SINGLE)
  await createTopic(cluster, topic, { configEntries: isStrict ? [{ name: 'flush.messages', value: '1' }] : [] })
  producer = cluster.kafka().producer()
  // The first record also writes the producer id and the segment's row.
  await send(3)
}

/** @param {number} count */
export async function send(count) {
  for (let sent = 0; sent < count; sent++) await producer.send({ topic, messages: [{ value: 'two apples' }] })
}

export const destroy = () => cluster.destroy()
