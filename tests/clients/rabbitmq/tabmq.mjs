// Runs tabmq with RabbitMQ's ports until the end of a test.
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { open } from '../../support/node.mjs'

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
  }
}
