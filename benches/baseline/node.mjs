// Runs one build in its own process, and answers each load with its rate.
import { nodePackage } from '../harness/job.mjs'
import { produceInMemory } from './workload.js'

process.on('message', async (/** @type {import('./workload.js').Load} */ load) => {
  const { createCluster } = await nodePackage()
  process.send?.(await produceInMemory(createCluster, load))
})
