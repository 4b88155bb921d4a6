// A topic of one broker on IndexedDB, with the package's own clients. Reading includes joining a new group.
import { createCluster } from '/sdk/index.js'
import { SINGLE, createTopic } from '../harness/cluster.js'

const topic = 'log'

/**
 * @param {import('/sdk/index.js').ClusterOptions} [options]
 * @returns {Promise<import('./workload.js').Store>}
 */
export async function openTabmq(options) {
  const cluster = await createCluster({ ...SINGLE, ...options })
  await createTopic(cluster, topic)
  const producer = cluster.kafka().producer()
  const consumer = cluster.kafka().consumer({ groupId: 'readers' })
  await producer.connect()
  let count = 0
  return {
    write(values) {
      count += values.length
      return producer.send({ topic, acks: -1, messages: values.map((value) => ({ value })) })
    },
    async readAll() {
      await consumer.subscribe({ topics: [topic], fromBeginning: true })
      /** @type {Uint8Array[]} */
      const values = []
      return new Promise((resolve, reject) => {
        const running = consumer.run({
          async eachBatch({ batch }) {
            for (const { value } of batch.messages) if (value) values.push(value)
            if (values.length >= count) resolve(values)
          },
        })
        running.catch(reject)
      })
    },
    async destroy() {
      await Promise.all([producer.disconnect(), consumer.disconnect()])
      await cluster.destroy()
    },
  }
}
