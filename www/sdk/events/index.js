// A cluster's events, and the model and metrics that are built from them.
export { damageWarner } from './damage.js'
export { Feed } from './feed.js'
export { ClusterModel } from './model.js'
export { allAccepted, covers, lossLines, unaccepted } from './losses.js'
