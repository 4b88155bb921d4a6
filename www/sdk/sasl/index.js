// How the clients log in to a Kafka cluster.
export { credentialsOf } from './credentials.js'
export { loggingIn } from './login.js'
