// Runs tabmq with ActiveMQ's ports until the end of a test.
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { open } from '../../support/node.mjs'

/** The fields that `startActiveMq` gives, and more. @param {import('node:test').TestContext} t */
export async function startTabmq(t) {
  const cluster = await open(t)
  const { stompUrl, stompWsUrl, openwireUrl, amqpUrl } = await cluster.listen({
    stompPort: 0,
    stompWsPort: 0,
    openwirePort: 0,
    amqpPort: 0,
  })
  const queues = await openQueues(cluster)
  async function crash() {
    await queues.kill()
    await queues.start()
  }
  return { cluster, queues, stompUrl, stompWsUrl, openwireUrl, amqpUrl, settleMs: 0, crash }
}
