// What jobs and the outbox share: the rules for results, the state of the network, and a store for user interfaces.
export { judge } from './answer.js'
export { storableBody } from './body.js'
export { Network, isOffline } from './network.js'
export { HttpResponse } from './response.js'
export { Store } from './store.js'
