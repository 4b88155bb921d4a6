// A small service: ships each order. If that fails, Kafka delivers the order again.
import { Kafka } from 'kafkajs'

/**
 * @param {string[]} brokers
 * @param {(order: { customer: string }) => Promise<void>} ship
 */
export async function startShipping(brokers, ship) {
  const consumer = new Kafka({ clientId: 'shipping', brokers }).consumer({
    groupId: 'shipping',
    // By default a consumer gives up after 5 tries, often before Kafka has replaced a crashed broker.
    retry: { retries: 100, maxRetryTime: 1000 },
  })
  await consumer.connect()
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => ship(JSON.parse(message.value.toString())) })
  return { stop: () => consumer.disconnect() }
}
