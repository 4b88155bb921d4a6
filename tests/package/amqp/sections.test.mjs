// The bare message of AMQP 1.0 stays whole in the queue server, and other protocols can neither see nor forge what
// keeps it.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import rhea from 'rhea'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { shownBody, stringValue } from '../../../www/js/views/messages/queues/exact.js'
import { ending, Peer } from '../../support/queues/amqp1/peer.mjs'
import {
  UUID,
  described,
  encode,
  encodeMessage,
  showMessage,
  symbol,
  types,
  ulong,
  uuid,
} from '../../support/queues/amqp1/values.mjs'
import { defer, open, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { run } from '../node/cli/run-tool.mjs'
import { warningsOf } from '../../support/options.mjs'
import { ONE_BROKER, channelOf, counts, get } from '../../support/queues/amqp.mjs'

const RESERVED = 'x-tabmq-amqp-1.0'
const TRACEPARENT = `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`
/** Wide encodings, a symbolic descriptor and a footer. */
const BARE = encode(
  described('amqp:properties:list', [ulong(7), null, null, types.Str32('subject')]),
  described(0x74, { z: types.Long(1), char: types.CharUTF32(0xd55c), traceparent: types.Str32(TRACEPARENT) }),
  described(0x77, types.Str32('한글')),
  described(0x78, types.wrap_symbolic_map({ 'x-opt-sum': symbol('s') })),
)
const HEAD = encodeMessage({ header: { durable: true }, annotations: { 'x-own': symbol('s'), 'x-delay': 1 } })

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const cluster = await open(t, ONE_BROKER)
  const queues = await openQueues(cluster)
  const ports = { amqpPort: 0, stompPort: 0, activemqAmqpPort: 0 }
  const {
    amqpUrl = '',
    stompUrl = '',
    activemqAmqpUrl = '',
  } = await cluster.listen({ ...ports, stompDialect: 'rabbitmq' })
  /**
   * @param {string} method
   * @param {string} path
   * @param {object} [body]
   */
  async function api(method, path, body = undefined) {
    const response = await queues.api(method, `/api/${path}`, body)
    assert.ok(response.status < 300, `${path}: ${JSON.stringify(response.body)}`)
    return response.body
  }
  async function connect() {
    const peer = new Peer(amqpUrl)
    defer(t, () => peer.socket.destroy())
    await peer.logIn()
    await peer.open({ container: 'test' })
    return peer
  }
  return { cluster, queues, amqpUrl, activemqAmqpUrl, stompUrl, api, connect }
}

test('a bare message arrives byte for byte, and no other protocol sees or forges its header', async (t) => {
  const { cluster, queues, stompUrl, api, connect } = await start(t)
  const declare = (name, args = {}) => api('PUT', `queues/%2F/${name}`, { durable: true, arguments: args })
  const holds = (name) => until(`a message in ${name}`, async () => (await counts(queues))[name] === 1)
  const shovel = (from, to, more = {}) =>
    api('PUT', `parameters/shovel/%2F/${from}`, {
      value: { 'src-uri': 'amqp://', 'src-queue': from, 'dest-uri': 'amqp://', ...to, ...more },
    })
  await api('PUT', 'exchanges/%2F/later', { type: 'x-delayed-message', arguments: { 'x-delayed-type': 'fanout' } })
  await declare('work', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' })
  await declare('log', { 'x-queue-type': 'stream' })
  for (const name of ['dead', 'moved', 'kept', 'old', 'edit', 'edited', 'forged', 'matched']) await declare(name)
  await api('POST', 'bindings/%2F/e/later/q/work', {})
  for (const name of ['log', 'kept', 'old', 'edit']) await api('POST', `bindings/%2F/e/amq.fanout/q/${name}`, {})
  await api('POST', 'bindings/%2F/e/amq.fanout/e/amq.headers', {})
  const matching = { 'x-match': 'any-with-x', [RESERVED]: null }
  await (await channelOf(t, queues)).bindQueue('matched', 'amq.headers', '', matching)

  let peer = await connect()
  assert.equal(await (await peer.sender('/exchanges/later')).send(Buffer.concat([HEAD, BARE])), 'accepted')
  const worker = await peer.receiver('/queues/work')
  worker.settle(await worker.take(), 'rejected')
  await holds('dead')
  await api('POST', 'tabmq/queues/%2F/dead/retry', {})
  worker.settle(await worker.take(), 'rejected')
  await holds('dead')
  const [id] = (await api('GET', 'tabmq/queues/%2F/dead/ids')).ready
  const [content] = (await api('POST', 'tabmq/queues/%2F/dead/read', { ids: [id] })).messages
  assert.equal(String(Buffer.from(shownBody(content).bytes)), '한글')
  assert.deepEqual(
    content.headers.find(([name]) => name === 'traceparent'),
    ['traceparent', 'longstr', TRACEPARENT],
  )
  await api('POST', `tabmq/queues/%2F/dead/messages/${id}/move`, { queue: 'moved' })
  await shovel('moved', { 'dest-exchange': 'amq.fanout' }, { 'dest-publish-properties': { priority: 3 } })
  await shovel('edit', { 'dest-queue': 'edited' }, { 'dest-publish-properties': { message_id: 'new' } })
  await holds('edited')
  await until('the stream has it', async () => (await counts(queues)).log === 1)

  const file = await cluster.snapshot()
  await cluster.reset()
  await cluster.restore(file)
  await queues.kill()
  await queues.start()
  peer = await connect()
  const take = async (source) => (await (await peer.receiver(source)).take())[0].bytes
  const first = { 'rabbitmq:stream-offset-spec': 'first' }
  for (const source of ['/queues/kept', { address: '/queues/log', filter: first }]) {
    const bytes = await take(source)
    assert.deepEqual(bytes.subarray(-BARE.length), BARE)
    assert.match(showMessage(bytes), /priority=3.*:count=ulong\(2\).*:x-own=:s /)
  }
  assert.equal(showMessage(await take('/queues/edited'), ['properties']), 'properties(messageId="new")')
  assert.equal((await counts(queues)).matched, 0)

  const channel = await channelOf(t, queues)
  const stomp = await Stomp.open(stompUrl, { login: 'guest', passcode: 'guest' })
  defer(t, () => stomp.socket.destroy())
  const overHttp = await api('POST', 'queues/%2F/old/get', { count: 1, ackmode: 'ack_requeue_true', encoding: 'auto' })
  const delivery = await get(channel, 'old')
  channel.nack(delivery)
  await stomp.call('SUBSCRIBE', { id: 's', destination: '/amq/queue/old' })
  for (const shown of [content, overHttp, delivery.properties, await stomp.take(1)].map((one) => JSON.stringify(one)))
    assert.ok(shown.includes(TRACEPARENT) && !shown.includes(RESERVED), shown)

  const forged = Buffer.concat([Buffer.from([1, 0, 0, 0, 0]), BARE])
  channel.sendToQueue('forged', Buffer.from('real'), { headers: { [RESERVED]: forged } })
  const headers = [[RESERVED, 'binary', forged.toString('base64')]]
  await channel.waitForConfirms()
  // As the page resends an edited text.
  const payload = Buffer.from(stringValue(Buffer.from('edited'))).toString('base64')
  await api('POST', 'tabmq/publish/%2F', { queue: 'forged', properties: { type: 'amqp-1.0' }, headers, payload })
  const received = await (await peer.receiver('/queues/forged')).take(2)
  assert.deepEqual(
    received.map(({ bytes }) => showMessage(bytes, ['properties', 'data', 'value'])),
    ['data:b"real"', 'value:"edited"'],
  )
})

test("rhea's defaults get hints, and their bodies are readable", async (t) => {
  const warnings = warningsOf(t)
  const { amqpUrl, activemqAmqpUrl, api } = await start(t)
  const warns = (pattern) => until(`a warning: ${pattern}`, () => warnings.some((text) => pattern.test(text)))
  function connect(url, login = {}) {
    const connection = rhea.connect({ host: '127.0.0.1', port: Number(new URL(url).port), reconnect: false, ...login })
    defer(t, () => connection.close())
    return connection.on('disconnected', () => {}).on('protocol_error', () => {})
  }
  // A cluster gives this warning once.
  for (const url of [amqpUrl, (await start(t)).activemqAmqpUrl]) {
    warnings.length = 0
    connect(url)
    await warns(/skipped the login.*username/)
  }

  const [rabbitmq, activemq] = [amqpUrl, activemqAmqpUrl].map((url) =>
    connect(url, { username: 'guest', password: 'guest' }),
  )
  const bodies = ['keep me', { z: 'chair', a: [2.5, null, true] }, [1, 'two'], Buffer.from('buf'), 42]
  for (const [queue, connection] of Object.entries({ bare: rabbitmq, '/queues/odd': activemq })) {
    const sender = connection.open_sender(queue)
    await once(sender, 'sendable')
    for (const body of bodies) {
      sender.send({ body })
      await once(sender, 'accepted')
    }
    const path = `tabmq/queues/%2F/${encodeURIComponent(queue)}`
    const { ready } = await api('GET', `${path}/ids`)
    const ids = ready.flatMap((length, at) => (at % 2 ? Array.from({ length }, (_, n) => ready[at - 1] + n) : []))
    const { messages } = await api('POST', `${path}/read`, { ids })
    assert.deepEqual(
      messages.map((content) => String(Buffer.from(shownBody(content).bytes))),
      ['keep me', '{"z":"chair","a":[2.5,null,true]}', '[1,"two"]', 'buf', '42'],
    )
  }
  await warns(/'bare' has the old format.*declare the queue.*not durable/)
  await warns(/'\/queues\/odd' has RabbitMQ's form/)
  for (const queue of ['bare', '/queues/odd']) {
    const { out, err } = await run(`queues --url ${amqpUrl} --read ${queue}`)
    assert.match(out, /^keep me\n.*\nbuf\n/s)
    assert.match(err, /^tabmq: warning: a body is in its protocol's encoding.*\n$/)
  }
  const refused = await run(`queues --url ${activemqAmqpUrl} --read bare`, { status: 1 })
  assert.match(refused.err, /speaks only AMQP 1.0.*--amqp-port/)

  activemq.open_receiver({ source: { address: 'filtered', filter: rhea.filter.selector('a = 1') } })
  activemq.open_receiver({ source: { address: 'filtered', filter: { plain: 'a = 1' } } })
  await warns(/ignored the filter 'plain'.*rhea.filter.selector/)
  assert.equal(warnings.filter((text) => text.includes('ignored the filter')).length, 1)

  await api('PUT', 'queues/%2F/log', { durable: true, arguments: { 'x-queue-type': 'stream' } })
  const filter = { 'rabbitmq:stream-filter': 'a', 'x-stream-offset': 'first', 'rabbitmq:stream-match-unfiltered': true }
  rabbitmq.open_receiver({ source: { address: '/queues/log', filter } })
  await warns(/the filter 'x-stream-offset' .* use rabbitmq:stream-offset-spec/)
})

test("RabbitMQ's port keeps values, and says where it differs", async (t) => {
  const warnings = warningsOf(t)
  const { queues, amqpUrl, stompUrl, api, connect } = await start(t)
  const declare = (name, args = {}) => api('PUT', `queues/%2F/${name}`, { durable: true, arguments: args })
  const matching = (pattern) => warnings.filter((text) => pattern.test(text))
  const warns = (pattern) => until(`a warning: ${pattern}`, () => matching(pattern).length === 1)
  const peer = await connect()
  const channel = await channelOf(t, queues)
  const send = async (address, message, fields = {}) => (await peer.sender(address, fields)).send(message)

  await t.test('modified annotations keep their types, which no other protocol sees', async () => {
    await declare('dead')
    await declare('work', {
      'x-queue-type': 'quorum',
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': 'dead',
    })
    const annotations = {
      'x-opt-array': rhea.types.wrap_array(['eu', 'us'], 0xb1, undefined),
      'x-opt-binary': Buffer.from('text'),
      'x-opt-list': ['eu', 'us'],
      'x-opt-map': rhea.types.wrap_map({ key: 'value' }),
      'x-opt-symbol': symbol('s'),
      'x-opt-time': new Date(1234),
      'x-opt-uuid': uuid(UUID),
    }
    const shown = (bytes) => showMessage(bytes, ['annotations']).match(/:x-opt-array=.*:x-opt-uuid=[^ }]+/)?.[0]
    const expected = shown(encodeMessage({ annotations }))
    assert.match(expected, /array\[/)
    await send('/queues/work', 'job')
    const worker = await peer.receiver('/queues/work')
    worker.settle(await worker.take(), 'modified', { annotations })
    const again = await worker.take()
    assert.equal(shown(again[0].bytes), expected)
    worker.settle(again, 'rejected')
    const reader = await peer.receiver('/queues/dead')
    const [letter] = await reader.take()
    assert.equal(shown(letter.bytes).replace(/ :x-opt-deaths=.*?(?= :x-opt-list)/, ''), expected)
    await reader.detach()

    const delivery = await get(channel, 'dead')
    channel.nack(delivery)
    const stomp = await Stomp.open(stompUrl, { login: 'guest', passcode: 'guest' })
    defer(t, () => stomp.socket.destroy())
    await stomp.call('SUBSCRIBE', { id: 's', destination: '/amq/queue/dead' })
    for (const text of [delivery.properties, await stomp.take(1)].map((one) => JSON.stringify(one)))
      assert.ok(text.includes('x-opt-symbol') && !text.includes(RESERVED), text)
  })

  await t.test('the properties CC and BCC are headers, also after a shovel, and route nothing', async () => {
    for (const name of ['mail', 'moved', 'bob']) await declare(name)
    await api('PUT', 'parameters/shovel/%2F/mail', {
      value: {
        'src-uri': 'amqp://',
        'src-queue': 'mail',
        'dest-uri': 'amqp://',
        'dest-queue': 'moved',
        'dest-publish-properties': { message_id: 'new' },
      },
    })
    for (const value of ['bob', ['bob']])
      assert.equal(await send('/queues/mail', { application: { CC: value, BCC: value }, data: 'x' }), 'accepted')
    await until('both have moved', async () => (await counts(queues)).moved === 2)
    assert.deepEqual({ ...(await get(channel, 'moved')).properties.headers }, { CC: 'bob', BCC: 'bob' })
    assert.equal((await counts(queues)).bob, 0)
  })

  await t.test('what RabbitMQ refuses works, with one warning', async () => {
    await declare('a%20b')
    await declare('small', { 'x-max-length-bytes': 1000 })
    assert.equal(await send('/exchanges/amq.topic/a:b+c@d.*', 'x'), 'released')
    assert.equal(await send('/queues/small', 'x', { sendMode: 0 }), 'accepted')
    assert.equal((await peer.sender('/queues/small', { sendMode: 1, receiveMode: 1 })).refusal, undefined)
    for (const round of [1, 2, 3]) {
      assert.equal(await send(null, { properties: { to: '/queues/a b' }, data: 'x' }), 'accepted')
      assert.equal(await send('/queues/a%20b', { annotations: { traceparent: '1' }, data: 'x' }), 'accepted')
      await (await peer.receiver('/queues/a%20b', { receiveMode: 1 })).take(round)
      assert.equal(await send('/queues/small', { application: { trace: 'x'.repeat(400) }, data: 'x' }), 'accepted')
    }
    await warns(/max-length-bytes of queue 'small'.* counts only bodies/)
    await warns(/RabbitMQ refuses the AMQP 1.0 address '\/queues\/a b'/)
    await warns(/RabbitMQ refuses the AMQP 1.0 annotation 'traceparent'/)
    await warns(/RabbitMQ refuses .* settle mode 'second'/)
  })

  await t.test('an ignored selector is not echoed, and large properties are rejected', async () => {
    const link = await peer.receiver({ address: '/queues/bob', filter: rhea.filter.selector('a = 1') })
    assert.deepEqual([link.refusal, link.terminus.filter ?? null], [undefined, null])
    const large = { application: { trace: 'x'.repeat(200_000) }, data: 'x' }
    assert.match(await send('/queues/bob', large), /^rejected.*message-size-exceeded/)
  })

  await t.test("the management API lists a connection's links, and closes it with RabbitMQ's text", async () => {
    const client = new Peer(amqpUrl)
    defer(t, () => client.socket.destroy())
    await client.logIn()
    await client.open({ container: 'listed' })
    await (await client.sender('/queues/bob', { name: 'out' })).send('x')
    await client.begin()
    await client.receiver('/queues/moved', { name: 'in' }).then((link) => link.take())
    const { name } = (await api('GET', 'connections')).find(({ container_id }) => container_id === 'listed')
    const path = `connections/${encodeURIComponent(name)}`
    const incoming = { handle: 0, link_name: 'out', target_address: '/queues/bob', unconfirmed_messages: 0 }
    const outgoing = { handle: 0, link_name: 'in', source_address: '/queues/moved', send_settled: false }
    assert.deepEqual(await api('GET', `${path}/sessions`), [
      { channel_number: 0, outgoing_unsettled_deliveries: 0, incoming_links: [incoming], outgoing_links: [] },
      { channel_number: 1, outgoing_unsettled_deliveries: 1, incoming_links: [], outgoing_links: [outgoing] },
    ])
    await api('DELETE', path)
    assert.match(ending(await client.next('close')), /connection:forced.*Connection forced: .*management plugin/)
  })

  await t.test('a warning names a missing virtual host', async () => {
    const client = new Peer(amqpUrl)
    defer(t, () => client.socket.destroy())
    await client.logIn()
    assert.equal((await client.open({ container: 'lost', hostname: 'vhost:missing' })).kind, 'disconnected')
    await warns(/refused an AMQP 1.0 client: vhost missing not found/)
  })
})
