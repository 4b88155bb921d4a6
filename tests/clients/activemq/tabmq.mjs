// Runs tabmq with ActiveMQ's ports until the end of a test.
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { open } from '../../support/node.mjs'

/**
 * The fields that `startActiveMq` gives, and more.
 * @param {import('node:test').TestContext} t
 */
export async function startTabmq(t, morePorts = {}) {
  const cluster = await open(t)
  const listening = await cluster.listen({
    stompPort: 0,
    stompWsPort: 0,
    openwirePort: 0,
    amqpPort: 0,
    ...morePorts,
  })
  const { stompUrl, stompWsUrl, openwireUrl, amqpUrl } = listening
  const queues = await openQueues(cluster)
  async function crash() {
    await queues.kill()
    await queues.start()
  }
  return { ...listening, cluster, queues, stompUrl, stompWsUrl, openwireUrl, amqpUrl, settleMs: 0, crash }
}
