// A worker that joins a group with a lent client, and reports when it has partitions.
import { clientOf } from '/sdk/index.js'

self.onmessage = async ({ data: { port, options } }) => {
  const client = await clientOf(port)
  const consumer = client.kafka({ clientId: 'worker' }).consumer(options)
  await consumer.subscribe({ topics: ['orders'] })
  await consumer.run({ eachMessage: async () => {} })
  self.postMessage('joined')
}
