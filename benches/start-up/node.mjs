// One round in a new process, which has compiled nothing yet. Prints its figures as JSON.
import { timed } from '../harness/figures.js'
import { nodePackage } from '../harness/job.mjs'

const { createCluster } = await nodePackage()
const begun = performance.now()
const cluster = await createCluster({ brokers: 3 })
const nodeReady = performance.now() - begun
const kafka = cluster.kafka()
let nodeReset = 0
// The last reset counts, because the first ones open connections.
for (let reset = 0; reset < 5; reset++) {
  await kafka.producer().send({ topic: 'orders', messages: [{ value: 'two apples' }] })
  nodeReset = await timed(() => cluster.reset())
}
console.log(JSON.stringify({ nodeReady, nodeReset, nodeMegabytes: process.memoryUsage().rss / 1e6 }))
await cluster.close()
