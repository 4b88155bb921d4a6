// The outbox, which takes the records of a topic to a server.
export { doubtAbout, failureOf, waitIn } from './answer.js'
export { HttpResponse } from './response.js'
export { Store } from './store.js'
export { Upstream } from './upstream.js'
export { isOffline } from './waking.js'
