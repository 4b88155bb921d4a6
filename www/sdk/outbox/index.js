// The outbox, which takes the records of a topic to a server.
export { sparingOutbox } from './retention-guard.js'
export { Upstream } from './upstream.js'
