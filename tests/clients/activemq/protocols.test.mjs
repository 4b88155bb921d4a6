// One message in every protocol: each protocol sends, and each receives.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { lacksJava } from '../../support/queues/activemq.mjs'
import { until } from '../../support/node.mjs'
import { amqpParty, jmsParty, kafkaParty, stompParty } from './parties.mjs'
import { startTabmq } from './tabmq.mjs'

const WITH_JAVA = { skip: lacksJava(), timeout: 300_000 }
const STREAM = { 'x-queue-type': 'stream' }
const TEXT = Buffer.from('"é한😀"')
/** The messages of java/Driven.java, with the body as it prints it. Only the last three need `x-jms-body`. */
const KINDS = {
  text: { body: TEXT, contentType: 'text/plain', jms: `text ${TEXT}` },
  json: { body: TEXT, contentType: 'application/json', jms: `text ${TEXT}` },
  bytes: { body: Buffer.from('00ff02', 'hex'), contentType: 'application/octet-stream', jms: 'bytes 00ff02' },
  map: { body: Buffer.from('0000000100016e0500000007', 'hex'), jms: 'map 7' },
  stream: { body: Buffer.from('0500000007', 'hex'), jms: 'stream 7' },
  object: {
    body: Buffer.from(
      'aced0005737200116a6176612e6c616e672e496e746567657212e2a0a4f781873802000149000576616c7565' +
        '787200106a6176612e6c616e672e4e756d62657286ac951d0b94e08b02000078700000000779',
      'hex',
    ),
    jms: 'object 7',
  },
}
/** Their properties: the value, and its type in Java, in amqplib and in `amqp.types`. */
const PROPERTIES = Object.entries({
  flag: { value: true, java: 'Boolean', amqp: 'boolean', letter: 't' },
  tiny: { value: -8, java: 'Byte', amqp: 'byte', letter: 'b' },
  small: { value: 16, java: 'Short', amqp: 'short', letter: 's' },
  count: { value: 32, java: 'Integer', amqp: 'int', letter: 'I' },
  large: { value: 2 ** 40, java: 'Long', amqp: 'long', letter: 'l' },
  share: { value: 0.5, java: 'Float', amqp: 'float', letter: 'f' },
  price: { value: 2.25, java: 'Double', amqp: 'double', letter: 'd' },
  city: { value: '서울', java: 'String', amqp: 'string', letter: 'S' },
})
const properties = (each) => Object.fromEntries(PROPERTIES.map(([name, property]) => [name, each(property)]))
const AS_TEXT = properties(({ value }) => String(value))
const isText = (kind) => KINDS[kind].jms.startsWith('text')
const times = () => ({ timestamp: Date.now() - 1234, expires: Date.now() + 3_600_000 })

/** Compares only the fields that `wanted` has. */
const assertHas = (found, wanted) =>
  assert.deepEqual(Object.fromEntries(Object.keys(wanted).map((name) => [name, found[name]])), wanted)

/** @param {import('node:test').TestContext} t */
async function partiesOf(t, withJava = false) {
  const { cluster, stompUrl, amqpUrl, openwireUrl } = await startTabmq(t)
  return {
    stomp: await stompParty(t, stompUrl, { 'client-id': 'stomp' }),
    amqp: await amqpParty(t, amqpUrl),
    kafka: kafkaParty(cluster),
    jms: withJava ? await jmsParty(t, openwireUrl) : undefined,
  }
}

/** Each sends a message of a kind to a queue, and gives its times and, unless the server chooses it, its id. */
const SEND = {
  jms: ({ jms }, queue, kind) => jms.send(`queue://${queue}`, kind),
  async stomp({ stomp }, queue, kind) {
    const sent = times()
    const { body, contentType } = KINDS[kind]
    const fields = { persistent: true, priority: 7, 'correlation-id': 'c-1', type: 'order' }
    const headers = { ...AS_TEXT, ...fields, 'reply-to': '/topic/answers', ...sent }
    if (kind === 'json') headers['content-type'] = contentType
    if (kind === 'bytes') headers['content-length'] = body.length
    await stomp.send(`/queue/${queue}`, headers, body)
    return sent
  },
  async amqp({ amqp }, queue, kind) {
    const sent = { ...times(), id: 'ID:m-1' }
    const { body, contentType } = KINDS[kind]
    const headers = {
      ...properties(({ value, amqp }) => ({ '!': amqp, value })),
      'x-jms-timestamp': { '!': 'long', value: sent.timestamp },
      'x-jms-expiration': { '!': 'long', value: sent.expires },
      ...(!contentType && { 'x-jms-body': kind }),
    }
    const fields = { persistent: true, priority: 7, correlationId: 'c-1', type: 'order', replyTo: 'topic://answers' }
    await amqp.send('', queue, body, { ...fields, contentType, messageId: sent.id, headers })
    return sent
  },
  async kafka({ kafka }, topic, kind) {
    const sent = { ...times(), id: 'ID:m-1' }
    const { body, contentType } = KINDS[kind]
    const headers = {
      ...AS_TEXT,
      'x-jms-timestamp': String(sent.timestamp),
      'x-jms-expiration': String(sent.expires),
      ...(contentType ? { 'amqp.content-type': contentType } : { 'x-jms-body': kind }),
      'amqp.delivery-mode': '2',
      'amqp.priority': '7',
      'amqp.message-id': sent.id,
      'amqp.correlation-id': 'c-1',
      'amqp.type': 'order',
      'amqp.reply-to': 'topic://answers',
      'amqp.types': `${PROPERTIES.map(([, { letter }]) => letter).join('')}ll${contentType ? '' : 'S'}`,
    }
    await kafka.send(topic, { value: body, headers })
    return sent
  },
}

const assertId = (found, id) => (id ? assert.equal(found, id) : assert.match(found, /^ID:tabmq:/))

/** Each receives that message. `isTyped` is false for one of STOMP, whose properties are texts. */
const CHECK = {
  async jms({ jms }, queue, kind, { id, timestamp, expires }, isTyped) {
    const message = await jms.receive(`queue://${queue}`)
    const fields = { persistent: true, priority: 7, correlationId: 'c-1', type: 'order', replyTo: 'topic://answers' }
    assertHas(message, { ...fields, body: KINDS[kind].jms, destination: `queue://${queue}`, timestamp, expires })
    assertId(message.id, id)
    assertHas(message.properties, {
      ...properties(({ value, java }) => `${isTyped ? java : 'String'} ${value}`),
      ...(kind === 'json' && { 'content-type': 'String application/json' }),
    })
  },
  async stomp({ stomp }, queue, kind, { id, timestamp, expires }) {
    const { headers, body } = await stomp.receive(`/queue/${queue}`)
    assert.deepEqual(body, KINDS[kind].body)
    assertId(headers['message-id'], id)
    assertHas(headers, {
      ...AS_TEXT,
      ...(kind === 'json' && { 'content-type': 'application/json' }),
      'content-length': isText(kind) ? undefined : String(body.length),
      destination: `/queue/${queue}`,
      persistent: 'true',
      priority: '7',
      'correlation-id': 'c-1',
      type: 'order',
      'reply-to': '/topic/answers',
      timestamp: String(timestamp),
      expires: String(expires),
    })
  },
  async amqp({ amqp }, queue, kind, { id, timestamp, expires }, isTyped) {
    const message = await amqp.receive(queue)
    const { body, contentType } = KINDS[kind]
    assert.deepEqual(message.body, body)
    assertId(message.properties.messageId, id)
    const fields = { deliveryMode: 2, priority: 7, correlationId: 'c-1', type: 'order', replyTo: 'topic://answers' }
    assertHas(message.properties, { ...fields, ...(contentType && { contentType }) })
    assertHas(message.properties.headers, {
      ...(isTyped ? properties(({ value }) => value) : AS_TEXT),
      ...(!contentType && { 'x-jms-body': kind }),
      'x-jms-timestamp': timestamp,
      'x-jms-expiration': expires,
    })
  },
  async kafka({ kafka }, topic, kind, { id, timestamp, expires }, isTyped) {
    const { headers, ...record } = await kafka.receive(topic)
    const { body, contentType } = KINDS[kind]
    assert.deepEqual(record.body, body)
    assertId(headers['amqp.message-id'], id)
    assertHas(headers, {
      ...AS_TEXT,
      ...(contentType ? { 'amqp.content-type': contentType } : { 'x-jms-body': kind }),
      'amqp.delivery-mode': '2',
      'amqp.priority': '7',
      'amqp.correlation-id': 'c-1',
      'amqp.type': 'order',
      'amqp.reply-to': 'topic://answers',
      'x-jms-timestamp': String(timestamp),
      'x-jms-expiration': String(expires),
    })
    const letters = Object.fromEntries(Object.keys(headers).map((name, at) => [name, headers['amqp.types'][at]]))
    assertHas(
      letters,
      properties(({ letter }) => (isTyped ? letter : 'S')),
    )
  },
}

/**
 * Sends each kind that a protocol can send.
 * @param {import('node:test').TestContext} t
 */
function pass(t, parties, from, to) {
  return t.test(`from ${from} to ${to}`, async () => {
    const name = `${from}-${to}`
    if (from === 'kafka') await parties.kafka.create(name)
    const declared = { ...(from === 'kafka' && { 'x-kafka-topic': name }), ...(to === 'kafka' && STREAM) }
    const queue = from === 'kafka' ? `${name}.work` : name
    if (from === 'amqp' || Object.keys(declared).length > 0)
      await parties.amqp.channel.assertQueue(queue, { arguments: declared })
    for (const kind of from === 'stomp' ? ['text', 'json', 'bytes'] : Object.keys(KINDS))
      await CHECK[to](parties, queue, kind, await SEND[from](parties, name, kind), from !== 'stomp')
  })
}

test('a message keeps its body, fields and properties between STOMP, AMQP and Kafka', async (t) => {
  const parties = await partiesOf(t)
  const names = ['stomp', 'amqp', 'kafka']
  for (const from of names) for (const to of names) if (from !== to) await pass(t, parties, from, to)

  await t.test('the first use has made a durable queue without arguments', async () => {
    assert.equal((await parties.amqp.channel.assertQueue('stomp-amqp', { durable: true })).queue, 'stomp-amqp')
  })
  await t.test('a message of AMQP is text if its content type says so and its body is UTF-8', async () => {
    const { amqp, stomp } = parties
    await stomp.subscribe('/queue/kinds')
    for (const [contentType, body, length] of [
      ['text/csv; charset=utf-8', 'é', undefined],
      ['application/xml', 'é', undefined],
      ['text/plain', Buffer.of(0xe9), '1'],
      ['image/png', 'é', '2'],
      [undefined, 'é', '2'],
    ]) {
      await amqp.send('', 'kinds', body, { contentType })
      assertHas((await stomp.receive('/queue/kinds')).headers, {
        'content-type': contentType,
        'content-length': length,
      })
    }
  })
})

test('the same between JMS and each of them', { ...WITH_JAVA, tags: ['tools'] }, async (t) => {
  const parties = await partiesOf(t, true)
  for (const other of ['stomp', 'amqp', 'kafka']) {
    await pass(t, parties, 'jms', other)
    await pass(t, parties, other, 'jms')
  }
  await t.test('a topic and its durable subscription', async () => {
    const { jms, stomp, amqp, kafka } = parties
    await jms.subscribe('topic://news.rain', 'all')
    await listenToNews(parties)
    await jms.send('topic://news.rain', 'text')
    await stomp.send('/topic/news.rain', {}, 'of STOMP')
    await amqp.send('amq.topic', 'news.rain', 'of AMQP', { contentType: 'text/plain' })
    assert.equal((await amqp.channel.checkQueue('subscription://jms/all')).consumerCount, 1)
    for (const text of [String(TEXT), 'of STOMP', 'of AMQP']) {
      assertHas(await jms.receive('topic://news.rain'), { destination: 'topic://news.rain', body: `text ${text}` })
      await assertNews({ stomp, amqp, kafka }, text)
    }
  })
})

async function listenToNews({ stomp, amqp, kafka }) {
  await stomp.subscribe('/topic/news.*', { 'activemq.subscriptionName': 'news' })
  await kafka.create('archive')
  await amqp.channel.assertQueue('inbox')
  for (const queue of ['inbox', 'archive']) await amqp.channel.bindQueue(queue, 'amq.topic', 'news.#')
}

async function assertNews({ stomp, amqp, kafka }, text) {
  const frame = await stomp.receive('/topic/news.*')
  const body = Buffer.from(text)
  assert.deepEqual([frame.headers.destination, frame.body], ['/topic/news.rain', body])
  assertHas(await amqp.receive('inbox'), { route: ['amq.topic', 'news.rain'], body })
  assertHas(await kafka.receive('archive'), { key: 'news.rain', body })
}

test('a topic is a key of amq.topic, and an AMQP client and a STOMP client answer each other', async (t) => {
  const parties = await partiesOf(t)
  const { stomp, amqp } = parties
  await listenToNews(parties)
  await stomp.send('/topic/news.rain', {}, 'of STOMP')
  await assertNews(parties, 'of STOMP')
  await amqp.send('amq.topic', 'news.rain', 'of AMQP', {})
  await assertNews(parties, 'of AMQP')
  assert.equal((await amqp.channel.checkQueue('subscription://stomp/news')).consumerCount, 1)

  await stomp.subscribe('/queue/stomp.service')
  await t.test('AMQP asks, with an exclusive queue', async () => {
    const { queue } = await amqp.channel.assertQueue('', { exclusive: true })
    await amqp.send('', 'stomp.service', 'ping', { replyTo: queue, correlationId: '1' })
    const { headers } = await stomp.receive('/queue/stomp.service')
    await stomp.send(headers['reply-to'], { 'correlation-id': headers['correlation-id'] }, 'pong')
    const { properties, body } = await amqp.receive(queue)
    assert.deepEqual([properties.correlationId, String(body)], ['1', 'pong'])
  })
  await t.test('AMQP asks, with direct reply-to', async () => {
    const { channel } = amqp
    const answers = []
    await channel.consume('amq.rabbitmq.reply-to', (message) => answers.push(String(message.content)), { noAck: true })
    await amqp.send('', 'stomp.service', 'ping', { replyTo: 'amq.rabbitmq.reply-to' })
    await stomp.send((await stomp.receive('/queue/stomp.service')).headers['reply-to'], {}, 'pong')
    await until('the answer has come', () => answers.length > 0)
    assert.deepEqual(answers, ['pong'])
  })
  for (const replyTo of ['/temp-queue/answers', '/queue/answers'])
    await t.test(`STOMP asks, with ${replyTo}`, async () => {
      await stomp.subscribe(replyTo)
      await stomp.send('/queue/amqp.service', { 'reply-to': replyTo, 'correlation-id': '2' }, 'ping')
      const { replyTo: queue, correlationId } = (await amqp.receive('amqp.service')).properties
      await amqp.send('', queue, 'pong', { correlationId })
      const { headers, body } = await stomp.receive(replyTo)
      assert.deepEqual([headers.destination, headers['correlation-id'], String(body)], [replyTo, '2', 'pong'])
    })
})
