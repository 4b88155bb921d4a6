// Runs tabmq with RabbitMQ's ports until the end of a test.
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { open, until } from '../../support/node.mjs'
import { Connection } from './probe.mjs'

/**
 * The same fields as `startRabbitMq` gives.
 * @param {import('node:test').TestContext} t
 */
export async function startTabmq(t) {
  const cluster = await open(t)
  const listening = await cluster.listen({ amqpPort: 0, managementPort: 0 })
  const queues = await openQueues(cluster)
  return {
    amqpUrl: listening.amqpUrl,
    managementUrl: listening.managementUrl,
    async crash() {
      await queues.kill()
      await queues.start()
    },
    /** Sends more than the 256 MiB that may wait in memory to a stream whose only broker is down. */
    async alarm() {
      const id = await cluster.addBroker()
      const admin = cluster.kafka().admin()
      await admin.createTopics({
        topics: [{ topic: 'ballast', replicaAssignment: [{ partition: 0, replicas: [id] }] }],
      })
      const connection = await new Connection(listening.amqpUrl, () => {}, { vhost: '/' }).open()
      const channel = await connection.channel()
      await channel.queue('ballast', { 'x-queue-type': 'stream' })
      await cluster.kill(id)
      const body = Buffer.alloc(900_000)
      for (let count = 0; count < 300; count++) channel.publish('', 'ballast', body)
      await until('the memory is full', () => queues.reason === 'lowMemory', { timeoutMs: 60_000 })
      return async () => {
        connection.socket.destroy()
        await cluster.start(id)
        await until('the memory is free', () => queues.state === 'running', { timeoutMs: 90_000 })
      }
    },
  }
}
