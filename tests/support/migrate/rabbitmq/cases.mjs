// Migrations to a RabbitMQ-compatible broker. tests/package/migrate/rabbitmq.test.mjs runs them with tabmq as the
// target, and tests/clients/migrate/rabbitmq/compare.mjs with RabbitMQ.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { publishAll } from '../../../../www/sdk/amqp-client/publisher.js'
import { defer, tabmq, until } from '../../node.mjs'
import { seeded } from '../../seeded.mjs'
import { Peer } from '../../queues/amqp1/peer.mjs'
import { asRabbitMq43 } from './refusals.mjs'
import { assertListed, bodies, clientOf, named, numbers, openSource, setUp, urlOf } from './setup.mjs'

/** @typedef {(t: import('node:test').TestContext, target: import('./setup.mjs').Target) => Promise<void>} Case */

const ALL = { configure: '.*', write: '.*', read: '.*' }
const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }
const STREAM = { arguments: { 'x-queue-type': 'stream' } }
const FROM_START = { 'x-stream-offset': 'first' }

/**
 * An app's start.
 * @param {import('./setup.mjs').Client} client
 */
async function declareShop(client) {
  await client.assertExchange('shop', 'topic')
  await client.assertExchange('failed', 'fanout')
  await client.assertQueue('orders', { deadLetterExchange: 'failed' })
  await client.assertQueue('audit', QUORUM)
  await client.assertQueue('failures')
  await client.bindQueue('orders', 'shop', 'order.*')
  await client.bindQueue('audit', 'shop', '#')
  await client.bindQueue('failures', 'failed', '')
}

/** @param {import('amqplib').Message[]} messages */
const envelopes = (messages) =>
  messages.map(({ fields, content }) => `${fields.exchange} ${fields.routingKey} ${content}`)

/** @param {import('node:test').TestContext} t */
async function temporaryFolder(t) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-to-rabbitmq-'))
  defer(t, () => rm(folder, { recursive: true, force: true }))
  return folder
}

/** @type {Record<string, Case>} */
export const MAIN = {
  async 'an app processes half of its messages on tabmq, and exactly the other half on the target'(t, target) {
    const dataDir = await temporaryFolder(t)
    const { source, api, move, connect } = await setUp(t, target, 'half', { dataDir })
    await declareShop(source.client)
    await source.client.send('shop', 'order.new', numbers(0, 1200))
    assert.deepEqual(bodies(await source.client.take('orders', 600)), numbers(0, 600))
    // One is rejected, and one stays unacked.
    const rejected = await source.client.get('orders')
    assert.ok(rejected && (await source.client.get('orders')))
    source.client.reject(rejected, false)
    await source.client.close()
    await source.cluster.close()

    const plan = await move({ from: dataDir, dryRun: true })
    const counts = plan.items.filter(({ kind }) => kind === 'queue').map(({ name, counts }) => [name, counts.messages])
    assert.deepEqual(Object.fromEntries(counts), { audit: 1200, failures: 1, orders: 599 })
    assert.equal(await api('GET', 'vhosts/half'), undefined)
    assert.equal((await move({ from: dataDir })).copied.messages, 1800)

    const client = await connect()
    await declareShop(client)
    const orders = await client.take('orders')
    assert.deepEqual(
      envelopes(orders),
      numbers(601, 1200).map((n) => `shop order.new ${n}`),
    )
    assert.deepEqual(bodies(await client.take('audit', 100)), numbers(0, 100))
    const [failure] = await client.take('failures')
    assert.deepEqual(envelopes([failure]), ['failed order.new 600'])
    assert.equal(failure.properties.headers?.['x-death']?.[0].queue, 'orders')

    const again = await move({ from: dataDir, allowLoss: true })
    assertListed(again.leftOut, 'orders', /lacks 599 messages/)
    assert.deepEqual([again.copied.messages, await client.count('orders')], [0, 0])
    assert.deepEqual(
      again.items.filter(({ kind, action }) => action !== 'none' && kind !== 'virtual host'),
      [],
    )
    /** @type {{ name: string }[]} */
    const queues = await api('GET', 'queues/half')
    assert.deepEqual(queues.map(({ name }) => name).sort(), ['audit', 'failures', 'orders', 'tabmq.migrate.progress'])
    await until('one record is back', async () => (await client.count('tabmq.migrate.progress')) === 1)
  },
}

/** @type {Record<string, Case>} */
export const MORE = {
  async 'messages of AMQP 1.0 count as a loss, and move without their reserved header'(t, target) {
    const { source, move, connect } = await setUp(t, target, 'sections')
    await source.client.assertQueue('work')
    await source.client.assertQueue('log', STREAM)
    const peer = new Peer(source.amqpUrl)
    defer(t, () => peer.socket.destroy())
    await peer.logIn()
    await peer.open({ container: 'app' })
    const sender = await peer.sender(null)
    const send = (/** @type {string} */ to, /** @type {boolean} */ durable) =>
      sender.send({ header: { durable }, properties: { to }, application: { region: 'emea' }, data: 'order' })
    await send('/queues/work', true)
    await send('/queues/work', false)
    await send('/queues/log', true)

    const plan = await move({ dryRun: true })
    assert.equal(plan.canRun, false)
    assertListed(plan.leftOut, 'work', /2 messages of AMQP 1\.0/)
    assertListed(plan.leftOut, 'log', /1 message of AMQP 1\.0/)
    await move({ allowLoss: true })
    const moved = await connect()
    const messages = [...(await moved.take('work')), ...(await moved.take('log', 1, FROM_START))]
    assert.deepEqual(
      messages.map(({ properties }) => properties.headers),
      [{ region: 'emea' }, { region: 'emea' }, { region: 'emea', 'x-stream-offset': 0 }],
    )
  },

  async 'messages keep their properties byte for byte, their priority and their remaining time'(t, target) {
    const { source, api, move, connect } = await setUp(t, target, 'exact')
    const { client } = source
    const hex = (/** @type {string} */ text) => Buffer.from(text.replaceAll(' ', ''), 'hex')
    // In the order of their names, as RabbitMQ delivers them: an array with a table, bytes, a decimal, a float, the
    // largest 64-bit number, a string that is not UTF-8, a timestamp, a void.
    const headers = hex(
      '0161 41 0000000a 46 00000005 016b 75 fffe  0162 78 00000002 00ff  0163 44 02 000007cf  0164 66 3dcccccd' +
        '0165 6c 7fffffffffffffff  0166 53 00000002 c328  0167 54 0000000065000000  0168 56',
    )
    const properties = Buffer.concat([
      hex('fefc 0161 0162 000000'),
      Buffer.from([headers.length]),
      headers,
      hex('02 03 02fffe 0163 0164 0000000065000001 0165 056775657374 0166 0167'),
    ])
    const large = Buffer.from(Array.from({ length: 1_200_000 }, (_, at) => at % 251))
    for (const name of ['raw', 'copied', 'other', 'brief', 'expired']) await client.assertQueue(name)
    await publishAll(client, [{ exchange: '', key: Buffer.from('raw'), properties, body: large, isMandatory: true }])
    await client.send('', 'copied', ['cc'], { CC: 'other' })
    await client.assertQueue('ranked', { maxPriority: 5 })
    for (const [at, priority] of [1, 5, 1, 3, 5].entries()) await client.send('', 'ranked', [`${at}`], { priority })
    await client.assertQueue('limited', { messageTtl: 900_000 })
    await client.send('', 'limited', ['by queue'])
    await client.send('', 'brief', ['by message'], { expiration: 600_000 })
    const sentAt = Date.now()
    // Behind the head it stays in the source after its time. On the target it needs the binding for its dead letter.
    await client.assertQueue('waiting', { deadLetterExchange: 'amq.fanout' })
    await client.bindQueue('expired', 'amq.fanout', '')
    await client.send('', 'waiting', ['head'])
    await client.send('', 'waiting', ['overdue'], { expiration: 1 })
    await source.api('PUT', 'users/exact-ann', { password: 'secret', tags: '' })
    await source.api('PUT', 'permissions/%2F/exact-ann', ALL)
    await (
      await clientOf(t, urlOf(source, '/', 'exact-ann:secret'))
    ).send('', 'brief', ['signed'], { userId: 'exact-ann' })

    const age = Date.now() - sentAt
    const report = await move()
    assertListed(report.leftOut, 'brief', /1 message of other users/)
    const moved = await connect()
    /** @type {Buffer[]} */
    const received = []
    Object(moved.connection).stream.on('data', (/** @type {Buffer} */ bytes) => received.push(bytes))
    const [raw] = await moved.take('raw')
    assert.ok(raw.content.equals(large))
    assert.ok(Buffer.concat(received).includes(properties))
    assert.deepEqual(
      envelopes([raw]).map((text) => text.slice(0, 5)),
      [' raw '],
    )
    for (const queue of ['copied', 'other']) {
      const copies = await moved.take(queue)
      assert.deepEqual(envelopes(copies), ['tabmq.migrate copied cc'])
      assert.deepEqual(copies[0].properties.headers, { CC: ['other'] })
    }
    assert.deepEqual(bodies(await moved.take('ranked')), ['1', '4', '3', '0', '2'])
    const [brief, signed] = await moved.take('brief')
    const [limited] = await moved.take('limited')
    for (const [{ properties }, ttl] of /** @type {const} */ ([
      [brief, 600_000],
      [limited, 900_000],
    ]))
      assert.ok(properties.expiration <= ttl - age && properties.expiration > ttl - 300_000, properties.expiration)
    assert.deepEqual(
      [signed.properties.userId, signed.properties.headers],
      [undefined, { 'x-original-user-id': 'exact-ann' }],
    )
    assert.deepEqual(bodies(await moved.take('waiting', 1)), ['head'])
    assert.deepEqual(bodies(await moved.take('expired', 1)), ['overdue'])

    await api('PUT', 'users/exact-mover', { password: 'secret', tags: 'impersonator' })
    await api('PUT', 'permissions/exact/exact-mover', ALL)
    await client.send('', 'brief', ['signed'], { userId: 'guest' })
    await move({ to: urlOf(target, 'exact', 'exact-mover:secret'), managementUrl: 'none', allowLoss: true })
    assert.equal((await moved.take('brief'))[0].properties.userId, 'guest')
  },

  async 'users, policies, virtual hosts and shovels move, and nothing that differs is overwritten'(t, target) {
    const { source, api, move, createVhost } = await setUp(t, target, 'rules')
    const { client } = source
    const policy = { pattern: '.*', 'apply-to': 'queues', priority: 1, definition: { 'message-ttl': 3_600_000 } }
    await source.api('PUT', 'policies/%2F/hour', {
      ...policy,
      definition: { ...policy.definition, 'ha-sync-batch-size': 5 },
    })
    await source.api('PUT', 'vhosts/rules-2', { description: 'second', default_queue_type: 'quorum' })
    await source.api('PUT', 'users/rules-ann', { password: 'secret', tags: 'monitoring' })
    await source.api('PUT', 'permissions/rules-2/rules-ann', { ...ALL, configure: '^$' })
    await source.api('PUT', 'global-parameters/rules-limit', { value: { most: 3 } })
    const second = await clientOf(t, urlOf(source, 'rules-2'))
    await second.assertQueue('inbox')
    await second.send('', 'inbox', ['first'])
    await client.assertQueue('outbox')
    const shovel = {
      'src-uri': 'amqp://',
      'src-queue': 'outbox',
      'dest-uri': 'amqp://localhost/rules-2',
      'dest-queue': 'inbox',
    }
    await source.api('PUT', 'parameters/shovel/%2F/forward', { value: shovel })
    await client.assertExchange('parts', 'x-consistent-hash')
    for (const name of ['z', 'a', 'm']) {
      await client.assertQueue(name)
      await client.bindQueue(name, 'parts', '2')
    }
    await client.assertExchange('by-header', 'headers', { alternateExchange: 'amq.fanout' })
    await client.bindExchange('parts', 'by-header', '', { 'x-match': 'all', size: { '!': 'long', value: 2 ** 40 } })
    const spread = async (/** @type {import('./setup.mjs').Client} */ to) => {
      for (const key of numbers(0, 20)) await to.send('by-header', key, [key], { headers: { size: 2 ** 40 } })
      return [bodies(await to.take('z')), bodies(await to.take('a')), bodies(await to.take('m'))]
    }
    const expected = await spread(client)

    const moved = await createVhost()
    await moved.assertExchange('parts', 'fanout')
    await moved.assertQueue('a', { maxLength: 1 })
    await moved.assertQueue('m')
    await moved.send('', 'm', ['theirs'])
    await moved.assertQueue('z')
    const { consumerTag } = await moved.consume('z', () => {})
    await api('PUT', 'users/rules-ann', { password: 'another', tags: 'monitoring' })
    await api('PUT', 'policies/rules/hour', { ...policy, priority: 2 })
    const exported = async () => ({ ...(await api('GET', 'definitions/rules')), users: await api('GET', 'users') })
    const before = await exported()
    const { plan } = await move().then(
      () => assert.fail('it has run'),
      (error) => error,
    )
    assert.deepEqual(named(plan.conflicts), [
      'exchange parts',
      'policy hour',
      'queue a',
      'queue m',
      'queue z',
      'user rules-ann',
    ])
    assertListed(plan.conflicts, 'a', /x-max-length/)
    assert.deepEqual(await exported(), before)

    await moved.cancel(consumerTag)
    await moved.purgeQueue('m')
    for (const path of ['exchanges/rules/parts', 'queues/rules/a', 'users/rules-ann', 'policies/rules/hour'])
      await api('DELETE', path)
    const report = await move()
    assert.deepEqual(named(report.leftOut), ['policy hour', 'user guest'])
    assert.deepEqual(await spread(moved), expected)
    assert.deepEqual((await api('GET', 'policies/rules/hour')).definition, policy.definition)
    assert.deepEqual((await api('GET', 'global-parameters/rules-limit')).value, { most: 3 })
    assert.equal((await api('GET', 'queues/rules-2/inbox')).type, 'quorum')
    // The policy for all queues must not expire the progress.
    assert.match('tabmq.migrate.progress', new RegExp((await api('GET', 'policies/rules/tabmq.migrate')).pattern))
    await moved.send('', 'outbox', ['second'])
    const ann = await clientOf(t, urlOf(target, 'rules-2', 'rules-ann:secret'))
    assert.deepEqual(bodies(await ann.take('inbox', 2)), ['first', 'second'])

    await api('PUT', 'users/rules-ann', { password: 'rotated', tags: '' })
    await api('DELETE', 'parameters/shovel/rules/forward')
    await source.api('DELETE', 'global-parameters/rules-limit')
    const again = await move({ dryRun: true })
    assert.deepEqual(named(again.conflicts), ['global parameter rules-limit', 'user rules-ann'])
    assert.deepEqual(named(again.items.filter(({ action }) => action === 'create')), ['shovel forward'])
  },

  async 'topic permissions move, and allow the same keys in a renamed virtual host'(t, target) {
    const { source, api, move, createVhost } = await setUp(t, target, 'keys')
    await source.client.assertExchange('events', 'topic')
    await source.api('PUT', 'users/keys-ann', { password: 'secret', tags: '' })
    await source.api('PUT', 'permissions/%2F/keys-ann', ALL)
    const rule = { write: '^{vhost}{username}$', read: '' }
    for (const exchange of ['amq.topic', 'events'])
      await source.api('PUT', 'topic-permissions/%2F/keys-ann', { exchange, ...rule })

    await createVhost()
    for (let run = 0; run < 2; run++) await move()
    for (const exchange of ['amq.topic', 'events']) {
      const ann = await clientOf(t, urlOf(target, 'keys', 'keys-ann:secret'))
      await ann.send(exchange, '/keys-ann', ['allowed'])
      ann.publish(exchange, 'keyskeys-ann', Buffer.from('refused'))
      assert.match(String(await once(ann, 'error')), /write access to topic 'keyskeys-ann'/)
    }

    await api('PUT', 'topic-permissions/keys/keys-ann', { exchange: 'events', write: '.*', read: '' })
    await source.api('DELETE', 'topic-permissions/%2F/keys-ann/amq.topic')
    const { conflicts } = await move({ dryRun: true })
    assertListed(conflicts, 'keys-ann on events', /differs in: write/)
    assertListed(conflicts, 'keys-ann on amq.topic', /the source no longer has it/)
    await api('DELETE', 'topic-permissions/keys/keys-ann/amq.topic')
    assert.deepEqual(named((await move({ dryRun: true })).conflicts), ['topic permission keys-ann on events'])
  },

  async 'queues are adapted to what RabbitMQ 4.3 accepts, and the plan says so'(t, target) {
    const { source, url, move, createVhost } = await setUp(t, target, 'newest')
    const moved = await createVhost()
    const args = { 'x-queue-master-locator': 'min-masters', 'x-queue-version': 1, 'x-consumer-timeout': 600_000 }
    await source.client.assertQueue('old', { arguments: { ...args, 'x-queue-mode': 'lazy' } })
    await source.client.assertQueue('brief', { durable: false })
    for (const queue of ['old', 'brief']) await source.client.send('', queue, ['one'])
    const to = await asRabbitMq43(t, url)
    const { leftOut } = await move({ to, dryRun: true })
    for (const key of Object.keys(args)) assertListed(leftOut, 'old', new RegExp(`without the argument ${key}`))
    assertListed(leftOut, 'brief', /becomes durable/)
    for (const count of [2, 0]) assert.equal((await move({ to })).copied.messages, count)
    assert.equal((await moved.assertQueue('old', { arguments: { 'x-queue-mode': 'lazy' } })).messageCount, 1)
    assert.equal((await moved.assertQueue('brief')).messageCount, 1)
  },

  async 'a user with one virtual host and no management API gets what AMQP can make'(t, target) {
    const { source, api, move, createVhost } = await setUp(t, target, 'hosted')
    await declareShop(source.client)
    await source.client.assertQueue('ranked', { maxPriority: 3 })
    await source.client.send('shop', 'order.new', numbers(0, 5))
    await source.api('PUT', 'policies/%2F/long', { pattern: '^audit$', definition: { 'max-length': 1000 } })
    await source.api('PUT', 'vhosts/hosted-2', {})
    const second = await clientOf(t, urlOf(source, 'hosted-2'))
    await second.assertQueue('stays')
    await second.send('', 'stays', ['one'])
    const moved = await createVhost({ default_queue_type: 'quorum' })
    await api('PUT', 'users/hosted', { password: 'p@ss/word', tags: '' })
    await api('PUT', 'permissions/hosted/hosted', { configure: '^(?!audit)', write: '^(?!orders)', read: '^(?!shop)' })
    const options = { to: urlOf(target, 'hosted', 'hosted:p%40ss%2Fword'), managementUrl: 'none' }

    const plan = await move({ ...options, dryRun: true })
    const missing = plan.missingPermissions.map(({ operation, name }) => `${operation} ${name}`)
    assert.deepEqual(missing.sort(), ['configure hosted/audit', 'read hosted/shop', 'write hosted/orders'])
    assert.deepEqual(await api('GET', 'queues/hosted'), [])
    await api('PUT', 'permissions/hosted/hosted', ALL)
    await assert.rejects(move(options), /virtual host 'hosted-2': .* stays behind with 1 message/)
    const report = await move({ ...options, allowLoss: true })
    assertListed(report.leftOut, 'long', /needs the management API/)
    // Declarations without a type must still work, whatever the target's default is.
    await declareShop(moved)
    await moved.assertQueue('ranked', { maxPriority: 3, arguments: { 'x-queue-type': 'classic' } })
    assert.deepEqual(
      envelopes(await moved.take('orders', 5)),
      numbers(0, 5).map((n) => `shop order.new ${n}`),
    )

    await assert.rejects(
      move({ ...options, to: urlOf(target, 'hosted', 'hosted:wrong-secret') }),
      (/** @type {Error} */ error) => {
        assert.match(error.message, /as user 'hosted': ACCESS_REFUSED/)
        return !error.message.includes('wrong-secret')
      },
    )
    await assert.rejects(move({ ...options, to: options.to.replace(/hosted$/, 'none') }), /has no virtual host 'none'/)
  },

  async 'streams and the unread records of a topic move, without aborted ones'(t, target) {
    const { source, move, connect } = await setUp(t, target, 'logs')
    const { client, cluster } = source
    await client.assertQueue('events', STREAM)
    await client.send('', 'events', numbers(0, 20), { headers: { n: 7 } })
    const producer = cluster.kafka().producer({ transactionalId: 'jobs' })
    await cluster
      .kafka()
      .admin()
      .createTopics({ topics: [{ topic: 'jobs', numPartitions: 1 }] })
    for (const [from, isCommitted] of /** @type {const} */ ([
      [0, true],
      [10, false],
      [20, true],
    ])) {
      const transaction = await producer.transaction()
      await transaction.send({
        topic: 'jobs',
        messages: numbers(from, from + 10).map((value) => ({ key: 'k', value })),
      })
      await (isCommitted ? transaction.commit() : transaction.abort())
    }
    // The limit keeps the other records in the topic.
    const small = { pattern: '^work$', definition: { 'max-length': 16, overflow: 'reject-publish' } }
    await source.api('PUT', 'policies/%2F/small', small)
    await client.assertQueue('work', { arguments: { 'x-kafka-topic': 'jobs' } })
    await until('the queue is full', async () => (await client.count('work')) === 16)
    for (const text of ['0', '1']) assert.equal(String(Object(await client.get('work', { noAck: true })).content), text)
    await until('the queue is full again', async () => (await client.count('work')) === 16)
    await client.close()
    const from = await cluster.snapshot()

    const { leftOut } = await move({ from, allowLoss: true })
    assertListed(leftOut, 'work', /has 2 messages beyond its length limit/)
    const moved = await connect()
    const events = await moved.take('events', 20, FROM_START)
    assert.deepEqual([bodies(events), events[0].properties.headers?.n], [numbers(0, 20), 7])
    assert.deepEqual(bodies(await moved.take('work')), [...numbers(2, 10), ...numbers(20, 28)])
    assert.equal((await move({ from, allowLoss: true })).copied.messages, 2)
    assert.deepEqual(bodies(await moved.take('work')), numbers(28, 30))
  },

  async 'what RabbitMQ lacks of JMS is listed, and so are messages that are too large'(t, target) {
    const { source, move, connect } = await setUp(t, target, 'jms')
    const { hostname, port } = new URL(String(source.listening.stompUrl))
    const socket = createConnection(Number(port), hostname)
    defer(t, () => socket.destroy())
    let answers = ''
    socket.on('data', (bytes) => (answers += bytes))
    const frames = [
      'CONNECT\naccept-version:1.2\nclient-id:shop\n\n',
      'SUBSCRIBE\nid:1\ndestination:/topic/news\nactivemq.subscriptionName:big\nselector:size > 1\n\n',
      'SEND\ndestination:/queue/jobs\npersistent:true\nCC:boss\n\nsmall',
      `SEND\ndestination:/queue/jobs\npersistent:true\nAMQ_SCHEDULED_DELAY:3600000\n\nlater`,
      'DISCONNECT\nreceipt:end\n\n',
    ]
    socket.write(frames.map((frame) => `${frame}\0`).join(''))
    await until('all frames are answered', () => answers.includes('receipt-id:end'))
    await source.client.assertQueue('wide', STREAM)
    const messages = [{ value: 'fits' }, { value: 'wide', headers: { a: 'x'.repeat(140_000) } }]
    await source.cluster.kafka().producer().send({ topic: 'wide', messages })

    const { leftOut } = await move({ allowLoss: true })
    const losses = leftOut.filter(({ losesMessages }) => losesMessages)
    assert.deepEqual(named(losses), ['exchange ActiveMQ.Scheduler', 'queue wide'])
    const subscription = leftOut.find(({ text }) => /durable JMS subscription/.test(text))
    assertListed(leftOut, String(subscription?.name), /ignores its JMS selector/)
    const moved = await connect()
    const [job, ...others] = await moved.take('jobs')
    assert.deepEqual([String(job.content), job.properties.headers?.['x-original-CC'], others], ['small', 'boss', []])
    assert.deepEqual(bodies(await moved.take('wide', 1, FROM_START)), ['fits'])
  },

  async "a running source's transient messages are reported, or moved with its management API"(t, target) {
    const { source, move, connect } = await setUp(t, target, 'live')
    const { client } = source
    await client.assertExchange('chat', 'direct', { durable: false })
    await client.assertQueue('mixed')
    await client.assertQueue('brief', { durable: false })
    await client.bindQueue('brief', 'chat', 'hello')
    await client.send('', 'mixed', ['0'], { persistent: false })
    await client.send('', 'mixed', ['1'])
    await client.send('chat', 'hello', numbers(0, 700), { persistent: false })
    await client.get('brief')

    const from = await connectKafka({ brokers: source.listening })
    defer(t, () => from.close())
    await assert.rejects(move({ from }), /transient messages .* --source-management-url/)
    assert.equal((await move({ from, allowLoss: true })).copied.messages, 1)
    for (const n of [2, 3, 4]) await client.send('', 'mixed', [`${n}`], { persistent: n === 3 })
    await move({ from, sourceManagementUrl: source.managementUrl })
    assert.equal((await move()).copied.messages, 0)
    const moved = await connect()
    assert.deepEqual(bodies(await moved.take('mixed')), ['1', '0', '2', '3', '4'])
    assert.deepEqual(
      envelopes(await moved.take('brief')),
      numbers(0, 700).map((n) => `chat hello ${n}`),
    )
    const kept = await client.take('mixed')
    assert.deepEqual([bodies(kept), kept.some(({ fields }) => fields.redelivered)], [numbers(0, 5), false])
  },

  async 'delayed messages keep their time, or are listed if the target lacks the plugin'(t, target) {
    const { source, move, connect } = await setUp(t, target, 'later')
    const { client } = source
    await client.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } })
    await client.assertQueue('due')
    await client.bindQueue('due', 'later', 'k')
    await client.send('later', 'k', ['in an hour'], { headers: { 'x-delay': 3_600_000 } })
    await client.send('later', 'k', ['soon'], { headers: { 'x-delay': 1500 } })
    const { queue } = await client.assertQueue('', { durable: true })
    await client.send('', queue, ['nameless'])

    const report = await move({ allowLoss: true })
    const losses = report.leftOut.filter(({ losesMessages }) => losesMessages)
    assertListed(losses, queue, /server has named it/)
    if (target.isReal && !process.env.DELAYED_PLUGIN) return assertListed(losses, 'later', /lacks the plugin/)
    const moved = await connect()
    assert.deepEqual([report.copied.messages, bodies(await moved.take('due', 1))], [2, ['soon']])
    assert.equal(await moved.count('due'), 0)
  },

  async 'a target that refuses or drops messages fails the migration, which goes on when the cause is gone'(t, target) {
    const { source, api, move, createVhost } = await setUp(t, target, 'full')
    await source.client.assertQueue('work')
    await source.client.send('', 'work', numbers(0, 30))
    const moved = await createVhost()
    const limit = (/** @type {string} */ overflow) =>
      api('PUT', 'policies/full/limit', { pattern: '^work$', definition: { 'max-length': 10, overflow } })
    const blind = { managementUrl: 'none' }

    await limit('drop-head')
    assertListed((await move({ dryRun: true })).leftOut, 'work', /20 messages beyond its length limit/)
    await assert.rejects(move(blind), /'work' has 10 messages on the target instead of 30/)
    await assert.rejects(move(blind), /'work': has lost messages on the target/)
    await moved.deleteQueue('work')
    await limit('reject-publish')
    await assert.rejects(move(blind), /refused a message for 'work' \(nack\)/)
    await api('DELETE', 'policies/full/limit')
    await until('the limit is gone', async () => !(await api('GET', 'queues/full/work')).policy)
    assert.equal((await move(blind)).copied.messages, 20)
    assert.deepEqual(bodies(await moved.take('work')), numbers(0, 30))

    const record = Buffer.from(JSON.stringify({ version: 3, number: 1e6 }))
    moved.sendToQueue('tabmq.migrate.progress', record)
    await moved.waitForConfirms()
    await assert.rejects(move(), /a newer tabmq has begun this migration/)
    await until('both records are back', async () => (await moved.count('tabmq.migrate.progress')) === 2)
    await moved.deleteQueue('tabmq.migrate.progress')
    await assert.rejects(move(), /its progress .* is gone/)
  },

  async 'a second run is refused, a bound exchange delivers to no other queue, and a return is reported'(t, target) {
    const { source, move, createVhost } = await setUp(t, target, 'twice')
    await declareShop(source.client)
    await source.client.send('shop', 'order.new', ['order'])
    await source.client.send('shop', 'login', ['login'])
    const moved = await createVhost()
    await declareShop(moved)

    // The first has made its plan when the second runs.
    await assert.rejects(move({ onPlan: () => move() }), /another migration has just run/)
    await move({ onPlan: () => assert.rejects(move(), /another migration is running/) })
    assert.deepEqual(envelopes(await moved.take('orders')), ['tabmq.migrate order.new order'])
    assert.deepEqual(envelopes(await moved.take('audit')), ['tabmq.migrate order.new order', 'shop login login'])

    for (const queue of ['orders', 'audit']) await source.client.purgeQueue(queue)
    await source.client.send('shop', 'login', ['again'])
    await assert.rejects(
      move({ onPlan: () => moved.unbindQueue('audit', 'shop', '#') }),
      /returned a message .*NO_ROUTE/,
    )
    await move()
    assert.deepEqual(envelopes(await moved.take('audit')), ['shop login again'])
  },

  async "a hole in a running source's journal is a loss"(t, target) {
    const dataDir = await temporaryFolder(t)
    const { source, move } = await setUp(t, target, 'hole', { dataDir })
    await source.client.assertQueue('work')
    for (const text of ['before', 'destroyed', 'after']) await source.client.send('', 'work', [text])
    await source.cluster.close()
    for (const name of (await readdir(dataDir, { recursive: true })).filter((name) => name.endsWith('.log'))) {
      const text = await readFile(join(dataDir, name), 'latin1')
      await writeFile(join(dataDir, name), text.replace('destroyed', 'Destroyed'), 'latin1')
    }
    const { listening, managementUrl } = await openSource(t, { dataDir })
    const from = await connectKafka({ brokers: listening })
    defer(t, () => from.close())
    const options = { from, sourceManagementUrl: managementUrl }
    await assert.rejects(move(options), /__queues': damage has destroyed records/)
    assert.equal((await move({ ...options, allowLoss: true })).copied.messages, 2)
  },

  async 'a target that blocks publishers is reported'(t, target) {
    const { source, move, createVhost } = await setUp(t, target, 'blocked')
    await source.client.assertQueue('work')
    await source.client.send('', 'work', numbers(0, 3))
    const moved = await createVhost()
    const unblock = await target.block()
    // tabmq's stand-in for a full disk is a storage error.
    await assert.rejects(move(), /blocks publishers \((low on|storage failure)/).finally(unblock)
    await move()
    assert.deepEqual(bodies(await moved.take('work')), numbers(0, 3))
  },
}

/**
 * Kills the command when the target has each of some seeded numbers of messages.
 * @param {import('node:test').TestContext} t
 * @param {import('./setup.mjs').Target} target
 * @param {number} kills
 */
export async function survivesKills(t, target, kills) {
  const { source, url, createVhost } = await setUp(t, target, 'kills')
  const count = 400 * kills
  await declareShop(source.client)
  await source.client.send('shop', 'order.new', numbers(0, count))
  const moved = await createVhost()
  for (const [queue, options] of /** @type {const} */ ([
    ['orders', { deadLetterExchange: 'failed' }],
    ['audit', QUORUM],
  ]))
    await moved.assertQueue(queue, options)
  const apis = ['--management-url', target.managementUrl, '--source-management-url', source.managementUrl]
  const start = () => tabmq(t, 'migrate', source.listening[0], '--to', url, ...apis)
  const arrived = async () => (await moved.count('orders')) + (await moved.count('audit'))
  const below = seeded(kills)
  for (let kill = 0; kill < kills; kill++) {
    const point = 800 * kill + 1 + below(400)
    const { child, closed, printed } = start()
    await until(`${point} messages have arrived`, async () => child.exitCode !== null || (await arrived()) >= point)
    child.kill('SIGKILL')
    const [status] = await closed
    assert.ok(!status, printed.out + printed.err)
    t.diagnostic(`killed after ${point} messages, and the target has ${await arrived()}`)
  }
  const { closed, printed } = start()
  assert.equal((await closed)[0], 0, printed.out + printed.err)
  let duplicates = 0
  for (const queue of ['orders', 'audit']) {
    const all = envelopes(await moved.take(queue))
    const once = all.filter((text, at) => text !== all[at - 1])
    assert.deepEqual(
      once,
      numbers(0, count).map((n) => `shop order.new ${n}`),
    )
    duplicates += all.length - once.length
  }
  t.diagnostic(`${duplicates} duplicates`)
  assert.ok(duplicates <= kills, `${duplicates} duplicates`)
}
