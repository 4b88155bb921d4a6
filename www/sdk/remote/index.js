// Kafka clusters that tabmq does not run, and the mirror between two clusters.
export { mirror } from './mirror.js'
export { connectKafka } from './remote-kafka.js'
