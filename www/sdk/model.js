// The page's (www/js) part of the package that needs no wasm: the model of a cluster, and its stored data.
export { DATABASE_VERSION } from './base/index.js'
export { ClusterModel } from './events/index.js'
export { released } from './broker/index.js'

/** @typedef {import('./events/model.js').Broker} Broker */
/** @typedef {import('./events/model.js').Replica} Replica */
/** @typedef {import('./events/model.js').Partition} Partition */
/** @typedef {import('./events/model.js').Group} Group */
/** @typedef {import('./events/model.js').Shared} Shared */
/** @typedef {import('./events/model.js').Transaction} Transaction */
