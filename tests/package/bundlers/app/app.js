// An app like the example in README.md. Each bundler builds the same file.
import { createCluster } from 'tabmq'
import { openQueues } from 'tabmq/amqp'
import { openJobs } from 'tabmq/jobs'
import { openRegistry } from 'tabmq/registry'

async function main() {
  const cluster = await createCluster({ name: 'shop' })
  const kafka = cluster.kafka()
  await kafka.producer().send({ topic: 'orders', messages: [{ key: 'ann', value: '{"apples":2}' }] })
  const consumer = kafka.consumer({ groupId: `billing-${crypto.randomUUID()}` })
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  const value = await new Promise((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => resolve(message.value) }).catch(reject)
  })
  await consumer.disconnect()
  const { name } = await kafka
    .producer()
    .send({ topic: 'no good name', messages: [{ value: '' }] })
    .catch((error) => error)
  await (await openJobs(cluster, 'emails')).add('Welcome')
  const queues = await openQueues(cluster)
  return {
    queues: `${queues.state} ${(await queues.api('GET', '/api/overview')).status}`,
    subjects: await (await (await openRegistry(cluster)).fetch('/subjects')).text(),
    role: cluster.role,
    text: `${value}`,
    apples: value.json().apples,
    bytes: value instanceof Uint8Array && value.length,
    // Correct even if the class is minified.
    error: name,
  }
}

globalThis.outcome = main().catch((error) => ({ failed: `${error?.name}: ${error?.message}` }))
