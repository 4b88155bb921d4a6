// The app in the picture of docs/browser/devtools.md.
import { mountDevtools } from '/sdk/devtools.js'
import { createCluster } from '/sdk/index.js'

const topics = [{ topic: 'orders', numPartitions: 3, replicationFactor: 3 }]
const cluster = await createCluster({ name: 'shop', storage: 'memory', brokers: 3, topics })
const consumer = cluster.kafka({ clientId: 'invoices' }).consumer({ groupId: 'billing' })
await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
await consumer.run({ eachMessage: async () => {} })

document.body.style.cssText = 'margin: 80px; font: 18px/1.5 Georgia, serif'
for (const [at, value] of 'apple pear plum fig kiwi lime mango peach melon'.split(' ').entries()) {
  const order = () =>
    cluster
      .kafka()
      .producer()
      .send({ topic: 'orders', messages: [{ value, partition: at % 3 }] })
  const button = Object.assign(document.createElement('button'), { textContent: value, onclick: order })
  button.style.cssText = 'margin-right: 8px; padding: 8px 20px; font: inherit'
  document.body.append(button)
  await order()
}
mountDevtools(cluster)
