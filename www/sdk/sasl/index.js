// How the clients log in to a Kafka cluster.
export { loggingIn } from './login.js'
export { mechanismOf } from './mechanisms.js'
