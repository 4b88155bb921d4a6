import { createCluster } from '/sdk/index.js'
import { produceInMemory } from './workload.js'

export { flow, open as openQueues } from '../rabbitmq/page.js'

/** @param {import('./workload.js').Load} load */
export const produce = (load) => produceInMemory(createCluster, load)
