// A small service: writes an invoice for each thing that a customer has ordered. The invoices of an order and the
// group's new offset are one transaction, so others see each invoice once, however often the service fails.
const { Kafka } = require('kafkajs')

/**
 * @param {string[]} brokers
 * @param {(thing: string) => Promise<number>} priceOf
 */
async function startBilling(brokers, priceOf) {
  const kafka = new Kafka({ clientId: 'billing', brokers })
  const producer = kafka.producer({ transactionalId: 'billing', idempotent: true, maxInFlightRequests: 1 })
  const consumer = kafka.consumer({ groupId: 'billing' })
  await Promise.all([producer.connect(), consumer.connect()])
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })

  async function bill({ topic, partition, message }) {
    const transaction = await producer.transaction()
    try {
      for (const thing of JSON.parse(message.value.toString())) {
        const value = JSON.stringify({ thing, price: await priceOf(thing) })
        await transaction.send({ topic: 'invoices', messages: [{ key: message.key, value }] })
      }
      const next = [{ partition, offset: String(BigInt(message.offset) + 1n) }]
      await transaction.sendOffsets({ consumerGroupId: 'billing', topics: [{ topic, partitions: next }] })
      await transaction.commit()
    } catch (error) {
      await transaction.abort()
      throw error
    }
  }
  await consumer.run({ autoCommit: false, eachMessage: bill })
  return { stop: () => Promise.all([consumer.disconnect(), producer.disconnect()]) }
}

module.exports = { startBilling }
