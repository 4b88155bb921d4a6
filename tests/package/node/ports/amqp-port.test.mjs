// `cluster.listen({ amqpPort })`: RabbitMQ's clients over TCP, also those that misbehave.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { TabmqListenError, TabmqOptionError } from '../../../../dist/sdk/node.js'
import { freePorts, open, socketTo, until } from '../../../support/node.mjs'
import { HUNG_UP } from '../../../support/queues/amqp.mjs'
import { api, client, listening, take, takenPort } from '../../../support/queues/queue-ports.mjs'

test('amqplib publishes and consumes through the port, until the cluster closes it with a reason', async (t) => {
  const { cluster, addresses, amqpUrl, managementUrl } = await listening(t)
  assert.match(`${addresses} ${amqpUrl}`, /^127\.0\.0\.1:\d+ amqp:\/\/127\.0\.0\.1:\d+$/)
  const { channel, socket, closed } = await client(t, amqpUrl)
  // Larger than the window of each direction.
  const body = Buffer.alloc(3 << 20, 'tabmq')
  channel.sendToQueue('orders', body, { persistent: true })
  await channel.waitForConfirms()
  assert.ok(body.equals(await take(channel)))
  const [{ name }] = (await api(managementUrl, 'connections')).body
  assert.equal(name, `127.0.0.1:${socket.localPort} -> 127.0.0.1:${socket.remotePort}`)
  assert.equal((await api(managementUrl, 'users/blank', 'PUT', { password: '', tags: 'administrator' })).status, 201)
  await assert.rejects(client(t, amqpUrl.replace('//', '//blank:@')), /403 \(ACCESS-REFUSED\)/)
  await cluster.close()
  assert.match(String(await closed), /320 \(CONNECTION-FORCED\)/)
  await assert.rejects(client(t, amqpUrl), { code: 'ECONNREFUSED' })
})

test('amqplib opens a new channel at once after a message that is too large', { timeout: 90_000 }, async (t) => {
  const { connection, channel } = await client(t, (await listening(t)).amqpUrl)
  const refused = once(channel, 'error')
  channel.sendToQueue('orders', Buffer.alloc(20e6))
  assert.match(String(await refused), /406 .* message size 20000000 is larger/)
  assert.equal((await (await connection.createChannel()).checkQueue('orders')).messageCount, 0)
})

test('a port in use or wrong definitions open no port, and listen can be called again', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const taken = await takenPort(t)
  const first = await freePorts(3)
  const ports = { port: first, amqpPort: first + 1, managementPort: first + 2 }
  for (const option of Object.keys(ports))
    await assert.rejects(
      cluster.listen({ ...ports, [option]: taken }),
      (error) => error instanceof TabmqListenError && error.port === taken,
    )
  await assert.rejects(
    cluster.listen({ ...ports, definitions: { queues: [{ name: 'orders', vhost: 'shop' }] } }),
    (error) => error instanceof TabmqOptionError && error.message.includes("queues[0] 'orders': there is no virtual"),
  )
  assert.equal((await cluster.listen(ports)).amqpUrl, `amqp://127.0.0.1:${first + 1}`)
})

test('the ports stay open while the queue server is killed, and after a reset', async (t) => {
  const { cluster, amqpUrl, managementUrl } = await listening(t)
  const { channel, closed } = await client(t, amqpUrl)
  channel.sendToQueue('orders', Buffer.from('kept'), { persistent: true })
  await channel.waitForConfirms()
  const queues = await openQueues(cluster)
  await queues.kill()
  await closed
  await assert.rejects(client(t, amqpUrl), HUNG_UP)
  assert.equal((await api(managementUrl, 'overview')).status, 503)
  await queues.start()
  assert.equal((await (await client(t, amqpUrl)).channel.checkQueue('orders')).messageCount, 1)
  await cluster.reset()
  assert.equal((await (await client(t, amqpUrl)).channel.checkQueue('orders')).messageCount, 0)
})

test('a socket that is reset or half closed gives its messages back, and its last publish counts', async (t) => {
  const { amqpUrl, managementUrl } = await listening(t)
  const counts = async () => (await api(managementUrl, 'queues/%2F/orders')).body
  let published = 0
  for (const end of /** @type {const} */ (['resetAndDestroy', 'end'])) {
    const { channel, socket } = await client(t, amqpUrl)
    channel.sendToQueue('orders', Buffer.from(end))
    await channel.get('orders')
    assert.equal((await counts()).messages_unacknowledged, 1)
    socket[end]()
    published++
    await until('the message is ready again', async () => (await counts()).messages_ready === published)
  }
  const { channel, socket } = await client(t, amqpUrl)
  const before = socket.bytesWritten
  socket.cork()
  channel.sendToQueue('orders', Buffer.from('last'))
  await until('amqplib has written the frames', () => socket.bytesWritten > before)
  socket.end()
  await until('the last message has arrived', async () => (await counts()).messages_ready === published + 1)

  const stranger = socketTo(new URL(amqpUrl).host)
  stranger.write('GET / HTTP/1.1\r\n\r\n')
  assert.deepEqual((await once(stranger, 'data'))[0], Buffer.from('AMQP\0\0\x09\x01'))
  await once(stranger, 'close')
})

test('a consumer that never reads holds a bounded part of the queue, and the others get the rest', async (t) => {
  const { amqpUrl, managementUrl } = await listening(t)
  const deaf = await client(t, amqpUrl)
  const other = await client(t, amqpUrl)
  await deaf.channel.consume('orders', () => {})
  deaf.socket.removeAllListeners('readable').pause()
  const count = 1000
  const body = Buffer.alloc(64 * 1024)
  for (let n = 0; n < count; n++) other.channel.sendToQueue('orders', body, { messageId: String(n) })
  await other.channel.waitForConfirms()
  const got = new Set()
  await other.channel.consume('orders', ({ properties }) => got.add(properties.messageId), { noAck: true })
  const held = async () => (await api(managementUrl, 'queues/%2F/orders')).body.messages_unacknowledged
  await until('the other consumer has the rest', async () => got.size + (await held()) === count)
  assert.ok((await held()) < count / 4, `${await held()} messages are held`)
  deaf.socket.destroy(new Error('gone'))
  await until('no message is lost', () => got.size === count)
})

test('1,000 connections each publish and get a message', { tags: ['more'] }, async (t) => {
  const { amqpUrl, managementUrl } = await listening(t)
  const clients = await Promise.all(Array.from({ length: 1000 }, () => client(t, amqpUrl)))
  assert.equal((await api(managementUrl, 'overview')).body.object_totals.connections, 1000)
  const got = await Promise.all(
    clients.map(async ({ channel }, at) => {
      channel.sendToQueue('orders', Buffer.from(String(at)), { persistent: true })
      await channel.waitForConfirms()
      return String(await take(channel))
    }),
  )
  assert.equal(new Set(got).size, 1000)
  await Promise.all(clients.map(({ connection }) => connection.close()))
  await until('all are gone', async () => (await api(managementUrl, 'connections')).body.length === 0)
})
