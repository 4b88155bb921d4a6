// The SASL login of the clients to a Kafka cluster.
export { credentialsOf } from './credentials.js'
export { loggingIn } from './login.js'
