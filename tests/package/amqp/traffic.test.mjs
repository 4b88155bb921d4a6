// The recording of recent traffic and the page's endpoints for single messages, with amqplib and STOMP clients.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import amqplib from 'amqplib'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { defer, open, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { ONE_BROKER } from '../../support/queues/amqp.mjs'

/** @typedef {import('../../../www/js/queues/traffic-types.js').Recorded} Recorded */

/**
 * @param {import('node:test').TestContext} t
 * @param {object} [options] of the cluster
 */
async function start(t, options = ONE_BROKER) {
  const cluster = await open(t, options)
  const { amqpUrl, stompUrl } = await cluster.listen({ amqpPort: 0, stompPort: 0 })
  const queues = await openQueues(cluster)
  /**
   * @param {string} path after `/api/tabmq/`
   * @param {object} [body]
   */
  async function api(path, body, method = body ? 'POST' : 'GET') {
    const response = await queues.api(method, `/api/tabmq/${path}`, body)
    if (response.status >= 300) throw new Error(`${response.status} ${response.body.reason}`)
    return response.body
  }
  /** @param {string} name */
  async function client(name) {
    const connection = await amqplib.connect(String(amqpUrl), {
      noDelay: true,
      clientProperties: { connection_name: name },
    })
    connection.on('error', () => {})
    defer(t, () => connection.close().catch(() => {}))
    return Object.assign(await connection.createConfirmChannel(), { end: () => connection.close() })
  }
  /** @returns {Promise<Recorded[]>} */
  const recent = async () => (await api('traffic/messages?count=5000')).messages
  async function record() {
    await cluster.ui()
    await until('the server records', () => recent().catch(() => false))
  }
  return { cluster, queues, api, client, recent, record, stompUrl: String(stompUrl) }
}

/** @param {{ payload: string } | null} content */
const textOf = (content) => Buffer.from(content?.payload ?? '', 'base64').toString()

/**
 * A message and its history in one line.
 * @param {Recorded} message
 */
function told({ content, origin, steps }) {
  const from = origin ? `${origin.sender?.name ?? 'server'} > [${origin.queues}]` : 'earlier'
  const said = steps.map((step) => {
    const { type, client, reason, requeue, redelivered, kept } = Object(step)
    const words = [type, client?.name, reason, requeue && 'requeue', redelivered && 'again', kept && 'kept']
    return words.filter(Boolean).join(' ')
  })
  return [`${textOf(content)}: ${from}`, ...said].join(', ')
}

/**
 * @param {import('amqplib').Channel} channel
 * @param {string} queue
 */
const get = async (channel, queue) => /** @type {import('amqplib').GetMessage} */ (await channel.get(queue))

test('nothing is recorded until cluster.ui() is called, and then each message has its history', async (t) => {
  const { api, client, recent, record, stompUrl } = await start(t)
  const [shop, cook] = await Promise.all([client('shop'), client('cook')])
  await shop.assertQueue('failed')
  await shop.assertQueue('work', { deadLetterExchange: '', deadLetterRoutingKey: 'failed' })
  await shop.assertQueue('brief', { messageTtl: 0 })
  shop.sendToQueue('work', Buffer.from('old'))
  await shop.waitForConfirms()
  await assert.rejects(recent(), /^Error: 404 Traffic is recorded only while/)

  await record()
  for (const text of ['cake', 'pie']) shop.sendToQueue('work', Buffer.from(text), { persistent: true })
  shop.publish('amq.direct', 'nowhere', Buffer.from('lost'))
  shop.sendToQueue('brief', Buffer.from('late'))
  await shop.waitForConfirms()
  cook.ack(await get(cook, 'work'))
  cook.nack(await get(cook, 'work'), false, true)
  cook.reject(await get(cook, 'work'), false)
  await get(cook, 'work')
  await cook.end()
  const stomp = await Stomp.open(stompUrl, { 'client-id': 'till' })
  defer(t, () => stomp.socket.destroy())
  await stomp.call('SUBSCRIBE', { destination: '/queue/bills', id: 'tabmq-page.1', ack: 'client-individual' })
  await stomp.call('SEND', { destination: '/queue/bills' }, 'bill')
  const [bill] = await stomp.take(1)
  await stomp.call('ACK', { id: bill.headers.ack })

  const messages = await recent()
  assert.deepEqual(messages.map(told), [
    'cake: shop > [work], delivered cook, rejected cook requeue, requeued, delivered cook again, rejected cook, deadLettered rejected, became',
    'pie: shop > [work], delivered cook, requeued',
    'lost: shop > []',
    'late: shop > [brief], dropped expired',
    'old: earlier, delivered cook, acked cook',
    'cake: server > [failed]',
    'bill: till > [bills], delivered till, acked till',
  ])
  const cake = messages[0]
  const letter = messages[5]
  const last = messages[6]
  assert.deepEqual([Object(cake.steps.at(-1)).message, letter.origin?.cause], [letter.id, cake.id])
  assert.deepEqual([cake.jms, last.jms, bill.headers['x-tabmq-id']], [false, true, String(last.id)])

  const { amqp, jms, clients } = await api('traffic/counts')
  assert.deepEqual(amqp, { published: 4, unroutable: 1, delivered: 4, acked: 1, rejected: 2 })
  assert.deepEqual(jms, { published: 1, unroutable: 0, delivered: 1, acked: 1, rejected: 0 })
  assert.deepEqual(
    clients.map(({ name, closed_at }) => `${name}${closed_at ? ' (closed)' : ''}`),
    ['shop', 'till', 'cook (closed)'],
  )
})

test(
  'the recording cuts large bodies, stays within its bound, and counts every message',
  { tags: ['more'] },
  async (t) => {
    const { api, client, record } = await start(t)
    await record()
    const shop = await client('shop')
    for (let n = 0; n < 140; n++) shop.publish('amq.direct', String(n), Buffer.alloc(70_000))
    await shop.waitForConfirms()
    const { first, count, bytes, cut, version, messages } = await api('traffic/messages?count=1')
    assert.ok(count < 128 && bytes <= 8 << 20, `${count} messages have ${bytes} bytes`)
    assert.deepEqual([first + count, cut], [140, 138])
    const { content } = messages[0]
    assert.deepEqual([content.routing_key, textOf(content).length, content.payload_bytes], ['139', 65_536, 70_000])
    assert.deepEqual((await api(`traffic/messages?after=${version}`)).messages, [])
    await assert.rejects(api(`traffic/messages/${content.id - 139}`), /404/)
    assert.equal((await api('traffic/counts')).amqp.published, 140)
  },
)

test("a stream's record has the id of its publish, and an ack keeps it", async (t) => {
  const { client, recent, record } = await start(t)
  await record()
  const reader = await client('reader')
  await reader.assertQueue('log', { arguments: { 'x-queue-type': 'stream' } })
  await reader.prefetch(5)
  await reader.consume('log', (message) => message && reader.ack(message), { arguments: { 'x-stream-offset': 0 } })
  for (const text of ['same', 'same']) reader.sendToQueue('log', Buffer.from(text))
  await until('both are acked', async () => (await recent()).flatMap(({ steps }) => steps).length === 4)
  const messages = await recent()
  assert.deepEqual(messages.map(told), Array(2).fill('same: reader > [log], delivered reader, acked reader kept'))
  assert.deepEqual(
    messages.map(({ steps }) => Object(steps[0]).offset),
    [0, 1],
  )
})

test('a message that the journal has not stored is not reported as delivered', async (t) => {
  const { cluster, queues, api, client, recent, record } = await start(t, {})
  await record()
  const cook = await client('cook')
  const got = []
  const traced = []
  await cook.assertQueue('work')
  await cook.consume('work', (message) => got.push(String(message?.content)))
  queues.on('trace', (events) => traced.push(...events.map(({ type }) => type)))
  await Promise.all([cluster.kill(2), cluster.kill(3)])
  cook.sendToQueue('work', Buffer.from('cake'), { persistent: true })
  await until('it is routed', () => traced.length)

  const scene = await api('scene/%2F')
  const [{ ready, unacked, messages }] = scene.queues
  assert.deepEqual([ready, unacked, messages[0].pending], [1, 0, true])
  assert.deepEqual([scene.consumers[0].unacked, scene.consumers[0].messages], [0, []])
  assert.equal((await api('queues/%2F/work/read', { ids: [messages[0].id] })).messages[0].state, 'pending')
  assert.deepEqual([got, traced, (await recent()).map(told)], [[], ['routed'], ['cake: cook > [work]']])

  await Promise.all([cluster.start(2), cluster.start(3)])
  await until('the cook has it', () => got.length && traced.length === 2)
  assert.deepEqual(traced, ['routed', 'delivered'])
  assert.deepEqual((await api('queues/%2F/work/ids')).unacked, [[messages[0].id, 'cook']])
})

test('single messages are read exactly, sent again, moved and deleted', async (t) => {
  const { queues, api, client } = await start(t)
  const shop = await client('shop')
  await Promise.all(['work', 'other'].map((name) => shop.assertQueue(name)))
  const headers = [
    ['big', 'long', '9007199254740993'],
    ['ratio', 'float', '0.1'],
    ['nothing', 'double', 'NaN'],
    [{ base64: '/w==' }, 'longstr', { base64: '/v8=' }],
    ['nested', 'table', [['list', 'array', [['decimal', [2, 314]]]]]],
    ['empty', 'void', null],
  ]
  const properties = { delivery_mode: 2, timestamp: '18446744073709551615', type: 'order' }
  const sent = { queue: 'work', exchange: 'gone', routing_key: 'key', properties, headers, payload: btoa('cake') }
  /** @type {number[]} */
  const ids = []
  for (let n = 0; n < 3; n++) ids.push((await api('publish/%2F', sent)).id)
  shop.nack(await get(shop, 'work'))
  await shop.checkQueue('work')

  const read = async (queue = 'work', wanted = ids) => (await api(`queues/%2F/${queue}/read`, { ids: wanted })).messages
  const before = await read()
  assert.deepEqual([before[0].headers, before[0].properties, textOf(before[0])], [headers, properties, 'cake'])
  assert.deepEqual([before[0].exchange, before[0].routing_key], ['gone', 'key'])
  assert.deepEqual(
    before.map((message) => message.delivered_before),
    [true, false, false],
  )
  await queues.kill()
  await queues.start()
  assert.deepEqual(
    (await read()).slice(1).map((message) => [message.redelivered, message.delivered_before]),
    Array(2).fill([true, false]),
    'after a restart the flag is set as in RabbitMQ, but nobody is said to have had the message',
  )

  assert.deepEqual(await api(`queues/%2F/work/messages/${ids[0]}/move`, { queue: 'other' }), { moved: true })
  await api(`queues/%2F/work/messages/${ids[1]}`, undefined, 'DELETE')
  await assert.rejects(api(`queues/%2F/work/messages/${ids[1]}`, undefined, 'DELETE'), /404 The queue has no ready/)
  assert.deepEqual(await api(`queues/%2F/work/messages/${ids[2]}/retry`, {}), { moved: false })
  await queues.kill()
  await queues.start()
  assert.deepEqual((await api('queues/%2F/work/ids')).ready, [ids[2], 1])
  const [moved] = (await api('queues/%2F/other/ids')).ready
  assert.deepEqual((await read('other', [moved]))[0].headers, headers)

  for (const [wrong, reason] of [
    [{ headers: [['n', 'byte', 300]] }, /'byte' must be a number within the range/],
    [{ headers: [['n', 'text', '']] }, /a type of AMQP/],
    [{ payload_bytes: 70_000 }, /not the size of 'payload'/],
    [{ queue: 'missing' }, /404 queue_not_found/],
  ])
    await assert.rejects(api('publish/%2F', { ...sent, ...wrong }), reason)
})
