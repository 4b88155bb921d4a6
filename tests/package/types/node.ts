// Code of a test in strict TypeScript, in Node.
import { createCluster, TabmqListenError } from 'tabmq'
import { openQueues } from 'tabmq/amqp'

await using cluster = await createCluster({ brokers: 3, storage: 'memory' })
try {
  const brokers: string[] = await cluster.listen({ port: 9092 })
  console.log(brokers.join())
} catch (error) {
  if (error instanceof TabmqListenError && error.code === 'EADDRINUSE') console.log(error.port)
}
const { stompWsUrl } = await cluster.listen({
  stompPort: 0,
  stompWsPort: 0,
  openwirePort: 0,
  origins: ['https://example.com'],
})
console.log(stompWsUrl?.length)
await cluster.kill(2, { silent: true })
await cluster.reset()
// @ts-expect-error: a port is a number
await cluster.listen({ port: '9092' })

await using queues = await openQueues(cluster, { definitions: { queues: [{ name: 'orders', vhost: '/' }] } })
queues.on('trace', (events) => events.forEach((event) => event.type === 'routed' && console.log(event.routingKey)))
const { body } = await queues.api<{ name: string }[]>('GET', '/api/queues')
console.log(body[0]?.name, queues.state === 'blocked' && queues.reason)
await openQueues({ journal: ['localhost:9092'], ssl: true })
// @ts-expect-error: without a cluster it needs a journal
await openQueues({})
