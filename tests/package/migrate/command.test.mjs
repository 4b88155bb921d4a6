// `npx tabmq migrate`: its flags, its output and its exit statuses.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { open } from 'node:fs/promises'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { certificate } from '../../support/network/certificates.mjs'
import { COMMAND, defer, until } from '../../support/node.mjs'
import { channelOf, publish } from '../../support/queues/amqp.mjs'
import { side } from '../../support/migrate/clusters.mjs'

/**
 * @param {import('node:test').TestContext} t
 * @param {string[]} args
 * @param {Record<string, string>} [env]
 */
function start(t, args, env = {}) {
  const child = spawn(process.execPath, [COMMAND, 'migrate', ...args], { env: { ...process.env, ...env } })
  defer(t, () => child.kill('SIGKILL'))
  const printed = { out: '', err: '' }
  child.stdout.on('data', (text) => (printed.out += text))
  child.stderr.on('data', (text) => (printed.err += text))
  return { child, printed, ended: once(child, 'close').then(([status]) => ({ status, ...printed })) }
}

test('the command logs in to both clusters, prints its plan, and migrates', async (t) => {
  const [source, target] = await Promise.all([side(t), side(t)])
  const { cert, key, certFile } = await certificate(t)
  const listen = ({ cluster }, users) => cluster.listen({ port: 0, users, tls: { cert, key } })
  const [[from], [to]] = await Promise.all([listen(source, { ann: 'secret-1' }), listen(target, { bob: 'secret-2' })])
  const logins = [
    '--source-user',
    'ann',
    '--source-mechanism',
    'plain',
    '--source-ca',
    certFile,
    '--user',
    'bob',
    '--ca',
    certFile,
  ]
  const env = { TABMQ_SOURCE_PASSWORD: 'secret-1', TABMQ_PASSWORD: 'secret-2' }
  const run = (...more) => start(t, [from, '--to', to, ...logins, ...more], env).ended
  await source.send('orders', 'a', 'b', 'c')
  await source.send('used', 'ours')
  await target.send('used', 'theirs')
  await source.commit('bill\x1b[2Jing\n', 'orders', 2)

  const blocked = await run('--dry-run')
  assert.equal(blocked.status, 3, blocked.err)
  assert.match(blocked.out, /create +topic +orders +1 partition, up to 3 records\n/)
  assert.match(blocked.out, /create +group +bill\ufffd\[2Jing\ufffd +1 offset\n/)
  assert.match(blocked.out, /Conflicts:\n {2}topic 'used': /)
  assert.match(blocked.err, /nothing was written/)

  const done = await run('--topic', 'orders')
  assert.equal(done.status, 0, done.err)
  assert.match(done.out, /^Migrated and verified: 3 records, the offsets of 1 group\.\n\nNext:/m)
  assert.match(done.err, /^copying topics: 3 of 3 records \(100%\)$/m)
  assert.doesNotMatch(JSON.stringify([blocked, done]), /secret-|u001b/)
})

test('flags choose what moves', async (t) => {
  const [source, target] = await Promise.all([side(t), side(t, { brokers: 2 })])
  const [[from], [to]] = await Promise.all([source, target].map(({ cluster }) => cluster.listen({ port: 0 })))
  await source.send('orders', 'a')
  await source.send('short', 'a')
  await target.create('short', { 'retention.ms': 60_000 })
  await Promise.all(['one', 'two'].map((group) => source.commit(group, 'orders', 1)))
  const planned = async (...flags) => {
    const { status, out } = await start(t, [from, '--to', to, '--json', '--dry-run', ...flags]).ended
    const { items, replicationFactor } = JSON.parse(out)
    return `${status}: ${items.map(({ name }) => name)} x${replicationFactor}`
  }
  assert.equal(await planned('--group', 'two', '--replication-factor', '1'), '3: orders,short,two x1')
  assert.equal(await planned('--no-groups', '--allow-loss'), '0: orders,short x2')
  const queues = await openQueues(source.cluster)
  await queues.api('PUT', '/api/queues/%2F/jobs', { durable: true })
  await queues.close()
  assert.match(await planned('--no-topics', '--allow-loss'), /^0: __queues/)
  assert.equal(await planned('--no-topics', '--no-queues'), '0:  x2')
  assert.equal(await planned('--topic', 'orders', '--no-groups'), '0: orders x2')
  assert.match(await planned('--topic', 'orders', '--no-groups', '--queues', '--allow-loss'), /^0: orders,__queues/)
})

test("the management APIs' passwords come from the environment", async (t) => {
  const [source, target] = await Promise.all([side(t), side(t)])
  const listen = async ({ cluster }, users) => {
    const listening = await cluster.listen({ port: 0, amqpPort: 0, managementPort: 0, users })
    const [name] = Object.keys(users)
    const named = (url) => `${new URL(url).protocol}//${name}@${new URL(url).host}`
    return { broker: listening[0], amqp: named(listening.amqpUrl), api: named(listening.managementUrl) }
  }
  const [from, to] = await Promise.all([listen(source, { ann: 'a/b@1' }), listen(target, { bob: 'secret-2' })])
  await (await openQueues(source.cluster)).api('PUT', '/api/queues/%2F/jobs', { durable: true })
  const args = [from.broker, '--to', to.amqp, '--management-url', to.api, '--source-management-url', from.api]
  const run = (env) =>
    start(t, [...args, '--source-user', 'ann', '--dry-run'], { TABMQ_AMQP_PASSWORD: 'secret-2', ...env }).ended

  const planned = await run({ TABMQ_SOURCE_PASSWORD: 'a/b@1' })
  assert.equal(planned.status, 0, planned.out + planned.err)
  const refused = await run({ TABMQ_SOURCE_PASSWORD: 'a/b@1', TABMQ_SOURCE_MANAGEMENT_PASSWORD: 'wrong' })
  assert.match(refused.err, /whoami of user 'ann' with HTTP 401/)
})

test('Ctrl-C ends the command, which then resumes', async (t) => {
  const [source, target] = await Promise.all([side(t), side(t)])
  const [[from], [to]] = await Promise.all([source, target].map(({ cluster }) => cluster.listen({ port: 0 })))
  await source.send('orders', 'a')
  // The copy waits for this transaction.
  const transaction = await source.kafka
    .producer({ transactionalId: 'open', transactionTimeout: 300_000 })
    .transaction()
  await transaction.send({ topic: 'orders', messages: [{ value: 'b' }] })
  const { child, printed, ended } = start(t, [from, '--to', to])
  await until('it copies', () => printed.err.includes('warning: The copy waits until an open transaction'))
  child.kill('SIGINT')
  const { status, err } = await ended
  assert.equal(status, 130)
  assert.match(err, /Interrupted\..*Run the same command again to resume/)
  await transaction.commit()
  assert.equal((await start(t, [from, '--to', to]).ended).status, 0)
  assert.equal((await target.admin.fetchTopicOffsets('orders'))[0].high, '2')
})

test('wrong arguments are named, without a password', async (t) => {
  const [[plain], [guarded]] = await Promise.all(
    [{}, { users: { ann: 'right' } }].map(async (more) => (await side(t)).cluster.listen({ port: 0, ...more })),
  )
  for (const [args, status, message] of /** @type {[string[], number, RegExp][]} */ ([
    [['--to', plain], 2, /Name one SOURCE/],
    [['absent', '--to', plain], 2, /SOURCE: absent is not a data folder/],
    [[plain], 2, /--to: must be the address/],
    [[plain, '--to', 'kafka://ann:secret@localhost:1'], 2, /--to: must be the address/],
    [[plain, '--to', '127.0.0.1:65536'], 2, /--to: must be the address/],
    [[plain, '--to', plain, '--to', guarded], 2, /--to: only one Kafka cluster/],
    [[plain, '--to', 'amqp://ann:sec/ret@localhost'], 2, /--to: is no valid URL/],
    [[plain, '--to', 'amqp://ann@localhost'], 2, /TABMQ_AMQP_PASSWORD/],
    [[plain, '--to', plain, '--source-management-url', 'http://ann@localhost'], 2, /TABMQ_SOURCE_MANAGEMENT_PASSWORD/],
    [[plain, '--to', plain, '--queues', '--no-queues'], 2, /--queues: contradicts --no-queues/],
    [[plain, '--to', plain, '--ca', COMMAND + '.absent'], 2, /--ca: .* can't be read/],
    [[plain, '--to', plain], 2, /--to: must be another cluster/],
    [[plain, '--to', plain, '--replication-factor', 'x'], 2, /--replication-factor: must be a whole number/],
    [[plain, '--to', guarded], 1, /wants a login.*Add --user/],
    [[guarded, '--to', plain, '--source-user', 'ann:secret'], 1, /--source-user: .*authentication failed/],
    [[plain, '--to', plain, '--source-tls'], 1, /SOURCE: The cluster can't be reached/],
  ])) {
    const ended = await start(t, args).ended
    assert.match(ended.err, message)
    assert.equal(ended.status, status, ended.err)
    assert.doesNotMatch(ended.err, /sec.?ret/)
  }
})

test("a report that can't be written is a failure", async (t) => {
  const [source, target] = await Promise.all([side(t), side(t)])
  const [[from], [to]] = await Promise.all([source, target].map(({ cluster }) => cluster.listen({ port: 0 })))
  const readOnly = await open(COMMAND)
  defer(t, () => readOnly.close())
  const args = [COMMAND, 'migrate', from, '--to', to, '--json']
  const child = spawn(process.execPath, args, { stdio: ['ignore', readOnly.fd, 'ignore'] })
  defer(t, () => child.kill('SIGKILL'))
  assert.deepEqual(await once(child, 'close'), [1, null])
})

test("a running source's transient messages need --allow-loss, and its last line asks for another run", async (t) => {
  const [source, target] = await Promise.all([side(t, { config: { 'group.initial.rebalance.delay.ms': 0 } }), side(t)])
  const [from, [to]] = await Promise.all([source.cluster.listen({ managementPort: 0 }), target.cluster.listen()])
  const channel = await channelOf(t, await openQueues(source.cluster))
  await channel.assertQueue('tasks')
  channel.sendToQueue('tasks', Buffer.from('transient'))
  await publish(channel, 'tasks', ['persistent'])
  const run = async (...flags) => {
    const { status, out, err } = await start(t, [from[0], '--to', to, ...flags]).ended
    return `${status} ${err} ${out}`
  }
  const counting = ['--source-management-url', from.managementUrl]
  assert.match(await run(), /^3 [^]*needs --allow-loss\):\n.*transient messages.*--source-management-url/)
  assert.match(await run(...counting), /^3 [^]*queue 'tasks': 1 transient message would stay behind/)

  await channel.get('tasks', { noAck: true })
  await source.send('orders', 'a')
  await source.commit('app', 'orders', 1)
  const consumer = source.kafka.consumer({ groupId: 'app' })
  defer(t, () => consumer.disconnect())
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: async () => {} })
  await until('it has joined', async () => (await source.admin.describeGroups(['app'])).groups[0].members.length > 0)
  assert.match(await run(...counting), /^0 [^]*\n {2}Another run is needed.*\n$/)
})

test('--no-tls leaves --ca to RabbitMQ', async (t) => {
  const [source, kafka, rabbitmq] = await Promise.all([side(t), side(t), side(t)])
  const { cert, key, certFile } = await certificate(t)
  const [[from], [to]] = await Promise.all([source, kafka].map(({ cluster }) => cluster.listen()))
  const { amqpUrl } = await rabbitmq.cluster.listen({ amqpPort: 0, tls: { cert, key } })
  const args = [from, '--to', to, '--to', amqpUrl, '--ca', certFile, '--management-url', 'none']
  assert.match((await start(t, args).ended).err, /add --no-tls/)
  const { status, err } = await start(t, [...args, '--no-tls']).ended
  assert.equal(status, 0, err)
})
