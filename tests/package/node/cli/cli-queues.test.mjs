// `npx tabmq` for RabbitMQ's clients: its ports, --definitions, --journal, and attach.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePorts, gateway, open, tabmq, until } from '../../../support/node.mjs'
import { HUNG_UP } from '../../../support/queues/amqp.mjs'
import { DEFINITIONS, api, client, fileOf, serving, take, takenPort } from '../../../support/queues/queue-ports.mjs'

const JSON_TEXT = JSON.stringify(
  { ...DEFINITIONS, parameters: [{ name: 'copy', component: 'federation-upstream' }] },
  null,
  2,
)

test('the command loads definitions in each encoding, and closes its clients with a reason', async (t) => {
  for (const [contents, signal] of /** @type {const} */ ([
    [`\ufeff${JSON_TEXT.replaceAll('\n', '\r\n')}`, 'SIGINT'],
    [Buffer.from(`\ufeff${JSON_TEXT}`, 'utf16le'), 'SIGTERM'],
    [Buffer.from(`\ufeff${JSON_TEXT}`, 'utf16le').swap16(), 'SIGTERM'],
  ])) {
    const path = await fileOf(t, contents)
    const { amqpUrl, managementUrl, child, printed, closed } = await serving(t, '--port', '0', '--definitions', path)
    assert.equal((await api(managementUrl, 'queues/%2F/orders')).body.arguments['x-label'], '주문')
    assert.ok(
      printed.out.includes(`amqp-publish -u ${amqpUrl} `) && printed.out.includes(`${managementUrl}/api/queues`),
    )
    const connected = await client(t, amqpUrl)
    child.kill(signal)
    assert.match(String(await connected.closed), /320 \(CONNECTION-FORCED\)/)
    assert.deepEqual(await closed, [0, null])
    assert.deepEqual(printed.err.trimEnd().split('\n').sort(), [
      `tabmq: warning: ${path}: ignored parameters[0] 'copy': tabmq has no federation`,
      "tabmq: warning: ignored 'x-label' of queue 'orders' in vhost '/'. tabmq does not know this setting.",
    ])
  }
})

test('wrong flags, files and ports get one sentence', async (t) => {
  const taken = String(await takenPort(t))
  const [guarded] = await (await open(t, { brokers: 1, config: {} })).listen({ port: 0, users: { ann: 'secret' } })
  const free = ['--port', '0', '--amqp-port', '0']
  const loading = async (/** @type {string | Buffer} */ contents) => [
    ...free,
    '--definitions',
    await fileOf(t, contents),
  ]
  for (const [options, code, sentence] of /** @type {[string[], number, string][]} */ ([
    [['--amqp-port', 'amqp'], 2, '--amqp-port: must be a whole number from 0 to 65535'],
    [[...free, '--definitions', 'nowhere.json'], 2, '--definitions: ENOENT'],
    [await loading(Buffer.from('{"queues":[{"name":"é"}]}', 'latin1')), 2, 'line 1 is not UTF-8'],
    [await loading(Buffer.from(JSON_TEXT, 'utf16le')), 2, 'UTF-16 without a byte order mark'],
    [await loading('{\n"queues": [],\n}'), 2, 'definitions.json: not JSON: trailing comma at line 3'],
    [await loading('{"queues":[{"name":"q","durable":"yes"}]}'), 2, "queues[0] 'q': 'durable' must be true or false"],
    [['--port', '0', '--amqp-port', taken], 1, 'is in use. Choose another port, or 0 for free ones. (--amqp-port)'],
    [[...free, '--management-port', taken], 1, '(--management-port)'],
    [['attach', '--port', '0', '--amqp-port', taken], 1, '(--amqp-port)'],
    [['--journal', 'kafka'], 2, '--journal: must be the address of a Kafka broker'],
    [['--journal', `127.0.0.1:${taken}`, '--brokers', '3'], 2, "--brokers: can't be used with --journal"],
    [['--journal', `127.0.0.1:${await freePorts(1)}`, '--amqp-port', '0'], 1, '(--journal)'],
    [['--journal', guarded, '--amqp-port', '0'], 1, 'add --journal-user'],
  ])) {
    const { printed, closed } = tabmq(t, ...options)
    assert.deepEqual([(await closed)[0], printed.out], [code, ''], `${options.join(' ')}: ${printed.err}`)
    assert.ok(/^tabmq: .*\n$/.test(printed.err) && printed.err.includes(sentence), printed.err)
  }
})

test(
  'with --journal, queues outlive the command, and a second command takes them over',
  { tags: ['ci'] },
  async (t) => {
    const [journal] = await (await open(t, { brokers: 1, config: {} })).listen()
    const killed = await serving(t, '--journal', journal, '--definitions', await fileOf(t, JSON.stringify(DEFINITIONS)))
    assert.doesNotMatch(killed.printed.out, /broker 1/)
    const { channel } = await client(t, killed.amqpUrl)
    for (const text of ['one', 'two']) channel.sendToQueue('orders', Buffer.from(text), { persistent: true })
    await channel.waitForConfirms()
    killed.child.kill('SIGKILL')

    const first = await serving(t, '--journal', journal)
    // A command that can't open its port leaves the journal to the one that has the port.
    assert.equal((await tabmq(t, '--journal', journal, '--amqp-port', new URL(first.amqpUrl).port).closed)[0], 1)
    const taken = await api(first.managementUrl, 'queues/%2F/orders/get', 'POST', {
      count: 1,
      ackmode: 'ack_requeue_false',
      encoding: 'auto',
    })
    assert.equal(taken.body[0].payload, 'one')

    const second = await serving(t, '--journal', journal)
    await api(first.managementUrl, 'vhosts/late', 'PUT').catch(() => {})
    assert.deepEqual(await first.closed, [1, null])
    assert.match(first.printed.err, /^tabmq: the queue server has failed: /m)
    assert.equal(String(await take((await client(t, second.amqpUrl)).channel)), 'two')
    assert.equal((await api(second.managementUrl, 'vhosts/late')).status, 404)
  },
)

test('with --journal, the command says why it gets no transactional id', async (t) => {
  const config = { 'transaction.state.log.replication.factor': 3 }
  const [journal] = await (await open(t, { brokers: 1, config })).listen()
  const { printed } = tabmq(t, '--journal', journal, '--amqp-port', '0')
  const reason = /^tabmq: the queue server waits, .*COORDINATOR_NOT_AVAILABLE.*replication\.factor/m
  await until('the reason is printed', () => reason.test(printed.err))
})

test('a dead letter that its topic refuses is dropped with a warning', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const configEntries = [{ name: 'max.message.bytes', value: '100' }]
  await cluster
    .kafka()
    .admin()
    .createTopics({ topics: [{ topic: 'dead', configEntries }] })
  const { amqpUrl, printed } = await serving(t, '--journal', (await cluster.listen())[0])
  const { channel } = await client(t, amqpUrl)
  await channel.checkQueue('dead')
  await channel.assertQueue('work', { messageTtl: 0, deadLetterExchange: '', deadLetterRoutingKey: 'dead' })
  channel.sendToQueue('work', Buffer.alloc(1000))
  const warning = /^tabmq: warning: dropped 1 message of queue 'dead' in vhost '\/': the stream's topic has refused/m
  await until('the drop is reported', () => warning.test(printed.err))
})

test('with --journal, an address other than loopback needs another password for guest', async (t) => {
  const [journal] = await (await open(t, { brokers: 1, config: {} })).listen()
  const options = ['--journal', journal, '--host', '0.0.0.0']
  const refused = tabmq(t, ...options, '--amqp-port', '0')
  assert.deepEqual(await refused.closed, [2, null])
  assert.match(refused.printed.err, /guest must not have the password guest on 0\.0\.0\.0/)
  const users = [{ name: 'guest', password: 'other', tags: '' }]
  const { amqpUrl, managementUrl } = await serving(
    t,
    ...options,
    '--definitions',
    await fileOf(t, JSON.stringify({ users })),
  )
  assert.match(managementUrl, /^http:\/\/127\.0\.0\.1:/)
  await assert.rejects(client(t, amqpUrl), /403/)
  await client(t, amqpUrl.replace('//', '//guest:other@'))
})

test('attach leads both ports to the queues of one page after another', async (t) => {
  const { url, printed } = await gateway(t, 'attach', '--port', '0', '--amqp-port', '0', '--management-port', '0')
  const cluster = await open(t, { brokers: 1, config: {} })
  const used = url()
  const { amqpUrl = '', managementUrl = '' } = await cluster.attach(used)
  assert.equal((await api(managementUrl, 'definitions', 'POST', DEFINITIONS)).status, 204)
  await until('the command says where they are', () => printed.out.includes(`the queue server is at ${amqpUrl}\n`))
  // Larger than a message of the WebSocket and than the window, in both directions and on both ports.
  const payload = '큐'.repeat(500_000)
  const message = { routing_key: 'orders', payload, payload_encoding: 'string', properties: {} }
  await api(managementUrl, 'exchanges/%2F/amq.default/publish', 'POST', message)
  const { channel, closed } = await client(t, amqpUrl)
  channel.sendToQueue('orders', await take(channel))
  await channel.waitForConfirms()
  assert.ok((await api(managementUrl, 'tabmq/queues/%2F/orders/messages')).body[0].payload === payload)

  await cluster.detach()
  await closed
  await until('the command has a new address', () => url() !== used)
  assert.equal((await api(managementUrl, 'overview')).status, 503)
  await assert.rejects(client(t, amqpUrl), HUNG_UP)
  await cluster.attach(url())
  assert.equal((await (await client(t, amqpUrl)).channel.checkQueue('orders')).messageCount, 1)
})
