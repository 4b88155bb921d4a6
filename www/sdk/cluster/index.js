// A cluster's brokers, in the tab or process that runs them.
export { checkBrokers, deleteData, nextEpoch } from './catalog.js'
export { Cluster, READY_WAIT_MS } from './cluster.js'
export { Connections, HOST_PREFIX, PORT, refused } from './connections.js'
export { checkLink } from './links.js'
export { checkOptions } from './options.js'
export { Reset } from './reset.js'
export { UNCHANGED, unmet } from './settings.js'
export { changeVoter } from './voters.js'
