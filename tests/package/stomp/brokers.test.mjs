// What a receipt means when brokers crash.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { open, until } from '../../support/node.mjs'
import { bodiesOf } from '../../support/pages/queues/stompjs.js'
import { stompjs } from '../../support/queues/stompjs.mjs'

test(
  "the journal's leader is killed: the connection stays, and each receipt holds",
  { timeout: 180_000 },
  async (t) => {
    const cluster = await open(t)
    const stomp = await stompjs(t, { brokerURL: (await cluster.listen({ stompWsPort: 0 })).stompWsUrl })
    const journal = async () =>
      (
        await cluster
          .kafka()
          .admin()
          .fetchTopicMetadata({ topics: ['__queues'] })
      ).topics[0]
    const sent = []
    const send = (count) =>
      Promise.all(Array.from({ length: count }, () => stomp.send('/queue/orders', String(sent.push(sent.length)))))
    for (let round = 0; round < 2; round++) {
      await until('all replicas are in sync', async () => (await journal()).partitions[0].isr.length === 3)
      const [{ leader }] = (await journal()).partitions
      await send(50)
      await Promise.all([send(50), cluster.kill(leader)])
      await send(50)
      if (round === 0) await cluster.start(leader)
    }
    assert.deepEqual(stomp.seen, { connects: 1, closes: 0, errors: [] })

    // A new server has only what the two other brokers have.
    const queues = await openQueues(cluster)
    await queues.kill()
    await queues.start()
    await stomp.connected(2)
    await send(1)
    const bodies = bodiesOf(await (await stomp.subscribe('/queue/orders'))(sent.length))
    assert.deepEqual(
      bodies,
      sent.map((at) => String(at + 1)),
    )
  },
)
