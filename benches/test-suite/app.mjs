// The app under test: it keeps an invoice for each order. It uses kafkajs with its default timing.
import { Kafka, Partitioners, logLevel } from 'kafkajs'

/**
 * @typedef {object} AppConfig
 * @property {string[]} brokers
 * @property {string} topic of the orders
 * @property {string} groupId
 * @property {number} [maxWaitTimeInMs] only for the row whose app is changed for its tests
 */

/**
 * @param {string[]} brokers
 * @param {string} clientId
 */
export const connect = (brokers, clientId) => new Kafka({ clientId, brokers, logLevel: logLevel.NOTHING })

/**
 * A producer that prints no warning about its partitioner.
 * @param {Kafka} kafka
 */
export async function connectProducer(kafka) {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  return producer
}

/** @param {AppConfig} config */
export async function startBilling({ brokers, topic, groupId, maxWaitTimeInMs }) {
  /** @type {string[]} */
  const invoices = []
  const consumer = connect(brokers, 'billing').consumer({ groupId, maxWaitTimeInMs })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void invoices.push(String(message.value)) })
  return { invoices, stop: () => consumer.disconnect() }
}
