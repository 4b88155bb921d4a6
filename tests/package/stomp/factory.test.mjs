// `webSocketFactory` of tabmq/stomp, in Node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues, webSocketFactory } from '../../../dist/sdk/amqp.node.js'
import { open, until } from '../../support/node.mjs'
import { EXCHANGED, exchange } from '../../support/pages/queues/stompjs.js'
import { ONE_BROKER, stompjs } from '../../support/queues/stompjs.mjs'

test("a cluster's factory opens the queues whenever they are closed, until the cluster closes", async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const stomp = await stompjs(t, { webSocketFactory: webSocketFactory(cluster) })
  assert.deepEqual(await exchange(stomp), EXCHANGED)
  await stomp.send('/queue/orders', 'a lamp')
  await (await openQueues(cluster)).close()
  await stomp.connected(2)
  assert.equal((await (await stomp.subscribe('/queue/orders'))())[0].body, 'a lamp')

  const queues = await openQueues(cluster)
  await queues.kill()
  const { closes } = stomp.seen
  await until('stompjs has tried in vain', () => stomp.seen.closes >= closes + 3)
  assert.equal(queues.state, 'killed')
  await queues.start()
  await stomp.connected(3)

  const failures = []
  stomp.client.onWebSocketError = ({ message }) => failures.push(message)
  await cluster.close()
  assert.match(await until('a socket has failed', () => failures[0]), /closed/)
})

test('a factory needs a cluster or its queues', () => {
  for (const source of [undefined, 'ws://localhost:61614', Promise.resolve(), {}])
    assert.throws(() => webSocketFactory(/** @type {never} */ (source)), {
      name: 'TabmqOptionError',
      message: /must be a cluster/,
    })
})
