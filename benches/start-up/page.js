import { createCluster } from '/sdk/index.js'
import { REPLICATED, createTopic } from '../harness/cluster.js'
import { timed } from '../harness/figures.js'

/** @type {import('/sdk/index.js').Cluster} */
let cluster

export const open = () => timed(async () => (cluster = await createCluster(REPLICATED)))

/** Gives the next opening a log to recover. */
export async function write() {
  await createTopic(cluster, 'orders')
  await cluster
    .kafka()
    .producer()
    .send({ topic: 'orders', messages: [{ value: 'two apples' }] })
}
