// Migrates queues over AMQP, with tabmq as the target. `make compare` runs the same cases with RabbitMQ.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { connectKafka, createCluster, migrate } from '../../../dist/sdk/node.js'
import { addressOf, usualApiAddresses } from '../../../www/sdk/node/migrate/rabbitmq/address.js'
import { MAIN, MORE, survivesKills } from '../../support/migrate/rabbitmq/cases.mjs'
import { RERUNS, matchesAfterChanges } from '../../support/migrate/rabbitmq/reruns.mjs'
import { apiOf, openSource } from '../../support/migrate/rabbitmq/setup.mjs'
import { certificate } from '../../support/network/certificates.mjs'
import { defer, open, until } from '../../support/node.mjs'
import { serving } from '../../support/network/proxy.mjs'
import { numberFrom } from '../../support/variables.mjs'

const cluster = await createCluster({ brokers: 1, profile: 'lab' })
after(() => cluster.close())
const { amqpUrl = '', managementUrl = '' } = await cluster.listen({ amqpPort: 0, managementPort: 0 })
const target = { amqpUrl, managementUrl, isReal: false, block }

async function block() {
  const queues = await openQueues(cluster)
  cluster.injectFault({ api: 'Produce', topic: '__queues', error: 'KAFKA_STORAGE_ERROR', count: 'always' })
  const written = apiOf(target)('PUT', 'global-parameters/blocked', { value: 1 })
  await until('publishers are blocked', () => queues.state === 'blocked')
  return async () => {
    cluster.clearFaults()
    await written
    await until('publishers go on', () => queues.state === 'running')
  }
}

for (const [name, run] of Object.entries(MAIN)) test(name, (t) => run(t, target))
for (const [name, run] of Object.entries({ ...MORE, ...RERUNS })) test(name, (t) => run(t, target))

test('a migration that is killed loses nothing, and keeps the order', (t) => survivesKills(t, target, 2))

test('after random changes on both sides, a success means that they are equal', (t) =>
  matchesAfterChanges(t, target, numberFrom('SEED', 1), 25))

test('a cluster whose queue server is closed has no transient messages to lose', async (t) => {
  const from = await open(t, { brokers: 1, config: {} })
  const queues = await openQueues(from)
  await queues.api('PUT', '/api/queues/%2F/idle', { durable: true })
  await queues.close()
  assert.equal((await migrate({ from, to: amqpUrl, managementUrl, dryRun: true })).canRun, true)
})

test('amqps and an https management API work with a private CA', async (t) => {
  const tls = await certificate(t)
  const { cluster: from, client } = await openSource(t)
  await client.assertQueue('work')
  await client.send('', 'work', ['one'])
  const secure = await open(t, { brokers: 1, config: {} })
  const listening = await secure.listen({ amqpPort: 0, managementPort: 0, tls: { cert: tls.cert, key: tls.key } })
  const options = { from, to: String(listening.amqpUrl), managementUrl: String(listening.managementUrl) }
  await assert.rejects(migrate(options), /self.signed/)
  assert.equal((await migrate({ ...options, ca: String(tls.cert) })).copied.messages, 1)
})

test('an address of the wrong server or protocol is refused, and nothing is written', async (t) => {
  const source = await openSource(t)
  await source.client.assertQueue('mixed-up')
  await source.client.send('', 'mixed-up', ['one'])
  const { cluster: from } = source
  const remote = await connectKafka({ brokers: source.listening })
  defer(t, () => remote.close())
  const other = await openSource(t)
  const noApi = await serving(t, (socket) => socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\n\r\n{}')))
  /** @type {[Partial<import('../../../dist/sdk/node.js').MigrateOptions>, RegExp][]} */
  const cases = [
    [{ managementUrl: source.managementUrl }, /managementUrl: belongs to another broker/],
    [{ sourceManagementUrl: managementUrl }, /sourceManagementUrl: belongs to the RabbitMQ target/],
    [{ sourceManagementUrl: other.managementUrl }, /sourceManagementUrl: has other queues/],
    [{ to: source.amqpUrl }, /to: must not be the source's own queue server/],
    [{ from: remote, to: source.amqpUrl }, /purge them first, but only if the target is not the source's/],
    [{ managementUrl: `http://${noApi}` }, /a response that is not understood/],
    [{ managementUrl: managementUrl.replace('http:', 'https:') }, /does not use TLS$/],
    [{ to: amqpUrl.replace('amqp:', 'amqps:') }, /does not use TLS$/],
    [{ to: managementUrl.replace('http:', 'amqp:') }, /Is this its port for amqp:/],
  ]
  for (const [options, error] of cases)
    await assert.rejects(migrate({ from, to: amqpUrl, managementUrl: 'none', ...options }), error)
  assert.equal(await apiOf(target)('GET', 'queues/%2F/mixed-up'), undefined)
  assert.equal(await source.api('GET', 'exchanges/%2F/tabmq.migrate'), undefined)
})

test('a user moves to a target that shows password hashes only in its definitions, as RabbitMQ 4.4 does', async (t) => {
  const hiding = createServer((asked, response) => {
    const { method, headers, url = '' } = asked
    const forwarded = request(new URL(url, managementUrl), { method, headers }, async (answer) => {
      const body = await text(answer)
      const hidden = body.replace(/"password_hash":"[^"]*"/g, '"has_password":true')
      response.writeHead(Number(answer.statusCode)).end(url.startsWith('/api/users') ? hidden : body)
    })
    asked.pipe(forwarded)
  }).listen(0, '127.0.0.1')
  await once(hiding, 'listening')
  defer(t, () => hiding.close())
  const source = await openSource(t)
  await source.api('PUT', 'users/hidden', { password: 'first', tags: '' })
  const { port } = /** @type {import('node:net').AddressInfo} */ (hiding.address())
  const move = () => migrate({ from: source.cluster, to: amqpUrl, managementUrl: `http://127.0.0.1:${port}` })

  await move()
  assert.equal((await move()).items.find(({ name }) => name === 'hidden')?.action, 'reuse')
  await apiOf(target)('PUT', 'users/hidden', { password: 'second', tags: '' })
  await assert.rejects(move(), /user 'hidden': exists on the target, and differs in: password hash/)
})

test("the management API's address is derived only from the usual ports", () => {
  const derived = (/** @type {string} */ url) => usualApiAddresses(addressOf(url)).map(({ url }) => url.origin)
  assert.deepEqual(derived('amqp://[::1]/shop'), ['http://[::1]:15672'])
  assert.deepEqual(derived('amqps://a:b@mq.example'), ['https://mq.example:15671', 'https://mq.example'])
  assert.deepEqual(derived('amqp://mq.example:5673'), [])
  for (const url of ['amqp://ann:se/cret@mq.example', 'amqp://ann:1/cret@mq.example', 'amqp://ann:%cret@mq.example'])
    assert.throws(
      () => addressOf(url),
      (/** @type {Error} */ { name, message }) => name === 'TabmqOptionError' && !/cret/.test(message),
    )
})
