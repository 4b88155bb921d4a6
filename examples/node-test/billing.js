// A small service: reads orders, and writes an invoice for each.
import { Kafka, logLevel } from 'kafkajs'

const PRICES = { apple: 2, pear: 3 }

/** @param {string[]} brokers */
export async function startBilling(brokers) {
  const kafka = new Kafka({ clientId: 'billing', brokers, logLevel: logLevel.ERROR })
  // By default a client gives up after 5 tries, often before Kafka has replaced a crashed broker.
  const retry = { retries: 100, maxRetryTime: 1000 }
  const producer = kafka.producer({ retry })
  const consumer = kafka.consumer({ groupId: 'billing', retry })
  await Promise.all([producer.connect(), consumer.connect()])
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message }) => {
      const { fruit, count } = JSON.parse(message.value.toString())
      const value = JSON.stringify({ total: PRICES[fruit] * count })
      await producer.send({ topic: 'invoices', messages: [{ key: message.key, value }] })
    },
  })
  return {
    stop: () => Promise.all([consumer.disconnect(), producer.disconnect()]),
  }
}
