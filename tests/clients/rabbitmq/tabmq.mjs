// Runs tabmq with RabbitMQ's ports until the end of a test.
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { open } from '../../support/node.mjs'
import { Connection } from './probe.mjs'

/** The same fields as `startRabbitMq` gives. @param {import('node:test').TestContext} t */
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
    /** Publishes more than the 256 MiB that may be in memory only. */
    async alarm() {
      const connection = await new Connection(listening.amqpUrl, () => {}, { vhost: '/' }).open()
      const channel = await connection.channel()
      await channel.queue('ballast', {}, { durable: false })
      const body = Buffer.alloc(16 * 2 ** 20)
      for (let count = 1; count <= 16; count++) {
        channel.publish('', 'ballast', body)
        await channel.has('ballast', count)
      }
      await connection.close()
      return async () => void (await queues.api('DELETE', '/api/queues/%2F/ballast'))
    },
  }
}
