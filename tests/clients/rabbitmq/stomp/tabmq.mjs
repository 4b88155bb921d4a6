// Runs tabmq with RabbitMQ's dialect of STOMP until the end of a test.
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { open } from '../../../support/node.mjs'

/**
 * @param {import('node:test').TestContext} t
 * @returns {Promise<import('./program.mjs').Broker>}
 */
export async function startTabmq(t) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const ports = { amqpPort: 0, managementPort: 0, stompPort: 0, stompWsPort: 0 }
  const { amqpUrl, managementUrl, stompUrl, stompWsUrl } = await cluster.listen({ ...ports, stompDialect: 'rabbitmq' })
  const queues = await openQueues(cluster)
  async function crash() {
    await queues.kill()
    await queues.start()
  }
  return { amqpUrl, managementUrl, stompUrl, stompWsUrl, settleMs: 0, crash }
}
