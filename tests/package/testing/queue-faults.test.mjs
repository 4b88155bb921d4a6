// Faults of the queue server, as a real client of each protocol meets them.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { lacksJava } from '../../support/queues/activemq.mjs'
import { defer, open, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { client } from '../../support/queues/queue-ports.mjs'
import { CLIENTS } from './clients.mjs'

const DELAY_MS = 150

async function start(t) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const definitions = { queues: ['mail', 'other'].map((name) => ({ name, vhost: '/', durable: true })) }
  const urls = await cluster.listen({ amqpPort: 0, activemqAmqpPort: 0, openwirePort: 0, stompPort: 0, definitions })
  const queues = await openQueues(cluster)
  /** The ready and the unacknowledged messages. */
  async function counts(name = 'mail') {
    const { body } = await queues.api('GET', `/api/queues/%2F/${name}`)
    return [body.messages_ready, body.messages_unacknowledged]
  }
  return { ...urls, cluster, queues, counts }
}

async function assertLate(work) {
  const began = performance.now()
  const result = await work()
  // The server's clock counts whole ms.
  assert.ok(performance.now() - began >= DELAY_MS - 2, 'it has come early')
  return result
}

for (const [title, { open: connect, refused, rejected, needsJava }] of Object.entries(CLIENTS))
  test(
    `${title} meets each fault`,
    { timeout: 180_000, skip: needsJava && lacksJava(), tags: needsJava ? ['tools'] : [] },
    async (t) => {
      const server = await start(t)
      const { cluster, queues, counts } = server
      let clients = 0
      const next = () => connect(t, server, `app-${++clients}`)

      const refusal = cluster.injectFault({ api: 'connect', error: 'REJECTED' })
      await assert.rejects(next(), refused)
      assert.deepEqual((await refusal.fired()).hits, [{ broker: -1, clientId: 'app-1' }])
      cluster.injectFault({ api: 'connect', delayMs: DELAY_MS })
      let app = await assertLate(next)

      cluster.injectFault({ api: 'publish', delayMs: DELAY_MS })
      await assertLate(() => app.publish('other', 'late'))
      const rejection = cluster.injectFault({ api: 'publish', queue: 'mail', error: 'REJECTED' })
      await app.publish('other', 'spared')
      await assert.rejects(app.publish('mail', 'rejected'), rejected)
      assert.equal(rejection.status().hits[0].queue, 'mail')
      assert.deepEqual(await counts(), [0, 0])

      app = await next()
      cluster.injectFault({ api: 'publish', loseResponse: true })
      await assert.rejects(app.publish('mail', 'unconfirmed'), /closed|EOF|Disposed due to prior/)
      await app.closed
      await queues.kill()
      await queues.start()
      assert.deepEqual(await counts(), [1, 0])

      app = await next()
      cluster.injectFault({ api: 'ack', queue: 'mail', error: 'REJECTED' })
      await (await app.take('mail')).ack()
      await app.closed
      assert.deepEqual(await counts(), [1, 0])

      const message = await (await next()).take('mail')
      cluster.injectFault({ api: 'ack', delayMs: DELAY_MS })
      await assertLate(async () => {
        await message.ack()
        await until('the ack counts', async () => `${await counts()}` === '0,0')
      })
      assert.deepEqual(cluster.pendingFaults(), [])
    },
  )

test('the faults of the queue server', { timeout: 120_000, tags: ['ci'] }, async (t) => {
  const server = await start(t)
  const { cluster, counts, amqpUrl, stompUrl } = server
  const part = (title, run) => t.test(title, () => cluster.reset().then(run))

  await part('count, exchange and clientId narrow a fault, which outlasts a restart', async () => {
    const fault = cluster.injectFault({ api: 'publish', exchange: '', clientId: 'shop', error: 'REJECTED', count: 2 })
    cluster.injectFault({ api: 'publish', exchange: 'amq.topic', loseResponse: true })
    await server.queues.kill()
    await server.queues.start()
    const [shop, other] = await Promise.all(['shop', 'other'].map((name) => CLIENTS.amqplib.open(t, server, name)))
    await other.publish('mail', 'x')
    const sent = await Promise.allSettled([1, 2, 3].map(() => shop.publish('mail', 'x')))
    assert.equal(sent.map(({ status }) => status).join(), 'rejected,rejected,fulfilled')
    assert.deepEqual(fault.status().hits[1], { broker: -1, clientId: 'shop', queue: 'mail', exchange: '' })
    assert.deepEqual(await counts(), [2, 0])
  })

  await part('a lost ack undoes its whole transaction, and a refused send does so in JMS', async () => {
    for (const fault of [{ api: 'ack' }, { api: 'publish', queue: 'other' }]) {
      const stomp = await Stomp.open(stompUrl)
      defer(t, () => stomp.socket.destroy())
      if (fault.api === 'ack') await stomp.call('SEND', { destination: '/queue/mail' }, 'x')
      await stomp.call('SUBSCRIBE', { destination: '/queue/mail', id: '1', ack: 'client' })
      const [{ headers }] = await stomp.take(1)
      const transaction = 't'
      await stomp.call('BEGIN', { transaction })
      await stomp.call('SEND', { destination: '/queue/other', transaction }, 'y')
      await stomp.call('ACK', { id: headers.ack, transaction })
      const injected = cluster.injectFault({ ...fault, error: 'REJECTED' })
      stomp.call('COMMIT', { transaction }).catch(() => {})
      await injected.fired()
      stomp.socket.destroy()
      await until('the message is back', async () => `${await counts()}` === '1,0')
      assert.deepEqual(await counts('other'), [0, 0])
    }
  })

  await part('a delayed ack counts if its client leaves, and delayed confirms keep their distance', async () => {
    const { connection, channel } = await client(t, amqpUrl)
    cluster.injectFault({ api: 'publish', delayMs: DELAY_MS, count: 2 })
    const publish = () => new Promise((resolve) => channel.sendToQueue('mail', Buffer.from('x'), {}, resolve))
    const first = assertLate(publish)
    await until('the first is stored', async () => (await counts())[0] === 1)
    await Promise.all([first, assertLate(publish)])
    const fault = cluster.injectFault({ api: 'ack', delayMs: 3_600_000 })
    channel.ack(await channel.get('mail'))
    await fault.fired()
    assert.deepEqual(await counts(), [1, 1])
    connection.connection.stream.destroy(new Error('it has crashed'))
    await until('the ack counts', async () => `${await counts()}` === '1,0')
  })

  await part('a message whose confirm is lost is not delivered to the connection that closes', async () => {
    const { channel, closed } = await client(t, amqpUrl)
    await channel.consume('mail', () => {}, { noAck: true })
    cluster.injectFault({ api: 'publish', loseResponse: true })
    channel.sendToQueue('mail', Buffer.from('x'))
    await closed
    assert.deepEqual(await counts(), [1, 0])
  })

  await part('drained waits for a consumer that a fault has cut off', async () => {
    const next = () => CLIENTS.amqplib.open(t, server, 'mailer')
    const app = await next()
    await app.publish('mail', 'x')
    cluster.injectFault({ api: 'ack', error: 'REJECTED' })
    await (await app.take('mail')).ack()
    await app.closed
    const waits = () => assert.rejects(cluster.drained({ timeout: 1000 }), { name: 'KafkaJSTimeout' })
    await waits()
    await server.queues.kill()
    await server.queues.start()
    await waits()
    await (await (await next()).take('mail')).ack()
    await cluster.drained()
  })

  await part('jobs, shovels and the management API meet no fault', async () => {
    for (const api of ['connect', 'publish', 'ack']) cluster.injectFault({ api, error: 'REJECTED' })
    const jobs = await openJobs(cluster, 'uploads')
    const done = new Promise((resolve) => jobs.on('done', resolve))
    jobs.work(() => {})
    await jobs.add(1)
    await done
    await jobs.close()
    const message = { routing_key: 'mail', payload: 'x', payload_encoding: 'string', properties: {} }
    await server.queues.api('POST', '/api/exchanges/%2F/amq.default/publish', message)
    assert.deepEqual(await counts(), [1, 0])

    const value = { 'src-uri': 'amqp://', 'src-queue': 'mail', 'dest-uri': 'amqp://', 'dest-queue': 'other' }
    await server.queues.api('PUT', '/api/parameters/shovel/%2F/move', { value })
    await until(
      'the shovel has moved the message',
      async () => `${await counts()};${await counts('other')}` === '0,0;1,0',
    )
    assert.equal(cluster.pendingFaults().length, 3)
  })

  await part('an option that cannot apply is refused', () => {
    for (const [fault, message] of [
      [{ api: 'connect', loseResponse: true }, /loseResponse: does not apply to 'connect'/],
      [{ api: 'connect', queue: 'mail', delayMs: 1 }, /queue: does not apply/],
      [{ api: 'ack', exchange: 'x', delayMs: 1 }, /exchange: does not apply/],
      [{ api: 'publish', topic: 'x', delayMs: 1 }, /topic: does not apply/],
      [{ api: 'publish', queue: 7, delayMs: 1 }, /queue: must be a text/],
      [{ api: 'publish', error: 'NOT_ENOUGH_REPLICAS' }, /error: must be 'REJECTED'/],
      [{ api: 'Produce', queue: 'mail', delayMs: 1 }, /queue: does not apply to Produce/],
    ])
      assert.throws(() => cluster.injectFault(fault), message)
  })
})
