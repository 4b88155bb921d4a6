// Moves a cluster's topics, groups and queues to Apache Kafka, RabbitMQ or another tabmq.
export { migrate } from './migrate.js'
