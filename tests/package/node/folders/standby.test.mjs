// Standby queue servers, and starts that fail beside a running server. The group's timing is tested in virtual time, in
// src/sim/queues/tests/server/standby.rs.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { Peer } from '../../../support/queues/amqp1/peer.mjs'
import { bodyOf } from '../../../support/queues/amqp1/values.mjs'
import { defer, freePorts, fromRoot, open, until } from '../../../support/node.mjs'
import { CHANNEL_CLOSED, HUNG_UP, channelOf, counts, drain, publish, statesOf } from '../../../support/queues/amqp.mjs'
import { client, fileOf, take, takenPort } from '../../../support/queues/queue-ports.mjs'
import { killRepeatedly, server } from '../../../support/queues/standby.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const definitions = { queues: [{ name: 'orders', vhost: '/', durable: true }] }
/** For servers that must stay active, however busy the machine is. */
const PATIENT = ['--journal-session-timeout', '60000']

/** @param {TestContext} t */
async function journalOf(t, config = {}) {
  const quick = { 'group.min.session.timeout.ms': 500, 'group.initial.rebalance.delay.ms': 0 }
  const cluster = await open(t, { brokers: 1, config: { ...quick, ...config } })
  const [journal] = await cluster.listen()
  // A server waits only 5 s for the coordinators' topic.
  await cluster.kafka().admin().describeGroups(['tabmq-queues'])
  return {
    cluster,
    journal,
    options: ['--journal', journal, '--definitions', await fileOf(t, JSON.stringify(definitions))],
  }
}

/**
 * @param {TestContext} t
 * @param {import('../../../../www/sdk/amqp.js').JournalOptions} options
 */
async function queuesOn(t, options) {
  const queues = await openQueues({ sessionTimeout: 60_000, ...options })
  defer(t, () => queues.close())
  return queues
}

test('standbys take over from killed servers, and nothing confirmed is lost', { tags: ['ci'] }, async (t) => {
  const { options } = await journalOf(t)
  await killRepeatedly(t, { options: [...options, '--journal-session-timeout', '1000'], kills: 2, seed: 1 })
})

test('a standby with the same ports takes them over after Ctrl-C, without waiting for the session', async (t) => {
  const port = await freePorts(2)
  const ports = ['--amqp-port', String(port), '--activemq-amqp-port', String(port + 1)]
  const options = [...(await journalOf(t)).options, ...PATIENT, ...ports]
  const first = await server(t, ...options)
  const second = await server(t, ...options, '--standby')
  assert.match(
    second.status(),
    new RegExp(`^standby: the queue server on .* \\(ports ${port}, ${port + 1}\\) is active$`),
  )
  const { channel, closed } = await client(t, `amqp://127.0.0.1:${port}`)
  await publish(channel, 'orders', ['one', 'two'])

  first.child.kill('SIGINT')
  assert.match(String(await closed), /CONNECTION-FORCED/)
  assert.deepEqual(await first.closed, [0, null])
  await until('the standby is active', second.isActive)
  assert.equal(String(await take((await client(t, `amqp://127.0.0.1:${port}`)).channel)), 'one')
  const peer = new Peer(`amqp://127.0.0.1:${port + 1}`)
  defer(t, () => peer.socket.destroy())
  await peer.logIn()
  await peer.open({ container: '' })
  assert.equal(bodyOf((await (await peer.receiver('orders')).take())[0]), 'two')
})

test('a standby has closed ports, and one that was stopped and replaced waits again', async (t) => {
  const { cluster, options } = await journalOf(t)
  const port = await freePorts(2)
  const first = await server(
    t,
    ...options,
    '--standby',
    '--amqp-port',
    String(port),
    '--journal-session-timeout',
    '500',
  )
  await until('the first server is active', first.isActive)
  const { channel, closed } = await client(t, first.url())
  process.kill(Number(first.child.pid), 'SIGSTOP')
  const second = await server(t, ...options, '--amqp-port', String(port + 1), ...PATIENT)
  assert.ok(second.isActive())
  const admin = cluster.kafka().admin()
  const members = async () => (await admin.describeGroups(['tabmq-queues'])).groups[0].members
  await until('its session has ended', async () => (await members()).length === 1)
  // This message needs no write, so the fence alone would not stop its confirm.
  channel.sendToQueue('orders', Buffer.from('transient'))
  const confirms = channel.waitForConfirms()
  process.kill(Number(first.child.pid), 'SIGCONT')
  await assert.rejects(confirms, CHANNEL_CLOSED)
  await closed
  await until('it waits again', () => first.status().endsWith(`(port ${port + 1}) is active`))
  await assert.rejects(client(t, first.url()), /ECONNREFUSED/)
  second.child.kill('SIGTERM')
  await until('it is active again', first.isActive)
})

test('a standby whose journal is deleted says why it starts again', async (t) => {
  const { cluster, options } = await journalOf(t)
  const active = await server(t, ...options, ...PATIENT, '--standby')
  await until('it is active', active.isActive)
  const { channel } = await client(t, active.url())
  await cluster
    .kafka()
    .admin()
    .deleteTopics({ topics: ['__queues'] })
  await assert.rejects(publish(channel, 'orders', ['one']), CHANNEL_CLOSED)
  await until('it says why', () => /starts again, because .* or it was deleted/.test(active.printed.err))
})

test('a command that fails to start leaves the running one alone', async (t) => {
  const { journal, options } = await journalOf(t)
  const first = await server(t, ...options, ...PATIENT)
  const { channel } = await client(t, first.url())
  const misspelt = await fileOf(t, '{"queues":[{"name":"q","vhost":"misspelt"}]}')
  const taken = String(await takenPort(t))
  /** @type {[string[], number, RegExp][]} */
  const failures = [
    [['--definitions', misspelt], 2, /--definitions: .*there is no virtual host 'misspelt'/],
    [['--standby', '--definitions', misspelt], 2, /there is no virtual host 'misspelt'/],
    [['--host', '0.0.0.0'], 2, /guest must not have the password guest/],
    [['--standby', '--management-port', taken], 1, /is in use.*\(--management-port\)/],
    [['--standby', '--tls-cert', misspelt, '--tls-key', misspelt], 2, /--tls-cert/],
    [['--journal-session-timeout', '5'], 2, /--journal-session-timeout: must be/],
  ]
  for (const [flags, code, sentence] of failures) {
    const second = await server(t, '--journal', journal, ...flags)
    assert.deepEqual([(await second.closed)[0], second.activations()], [code, 0], second.printed.err)
    assert.match(second.printed.err, sentence)
    await publish(channel, 'orders', [flags.join(' ')])
  }
  assert.equal((await server(t, '--standby')).printed.err, 'tabmq: --standby: needs --journal\n')
})

test('openQueues with standby waits, takes over, and waits again', async (t) => {
  const { journal } = await journalOf(t)
  const first = await queuesOn(t, { journal })
  const second = await queuesOn(t, { journal, standby: true, definitions })
  assert.deepEqual([second.state, second.reason], ['standby', 'another queue server is active'])
  assert.equal((await second.api('GET', '/api/overview')).status, 503)
  await assert.rejects(channelOf(t, second), HUNG_UP)
  await assert.rejects(openQueues({ journal, definitions: { queues: [{ name: 'q', vhost: 'misspelt' }] } }), {
    name: 'TabmqOptionError',
    message: /^definitions: queues\[0\] 'q': there is no virtual host/,
  })
  assert.deepEqual(await counts(first), {})

  const states = statesOf(second)
  await first.close()
  await until('the standby runs', () => second.state === 'running')
  await publish(await channelOf(t, second), 'orders', ['one'])
  const third = await queuesOn(t, { journal })
  await until('it waits again', () => String(second.state) === 'standby')
  assert.deepEqual(
    states.filter((state) => state !== 'loading'),
    ['running', 'standby'],
  )
  assert.deepEqual(await drain(await channelOf(t, third), 'orders'), ['one'])
})

test('a standby serves the journal if its definitions no longer fit when it takes over', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const { journal } = await journalOf(t)
  const first = await queuesOn(t, { journal, definitions: { vhosts: [{ name: 'shop' }] } })
  const second = await queuesOn(t, { journal, standby: true, definitions: { queues: [{ name: 'q', vhost: 'shop' }] } })
  const channel = await channelOf(t, first)
  await channel.assertQueue('orders')
  await publish(channel, 'orders', ['one'])
  assert.equal((await first.api('DELETE', '/api/vhosts/shop')).status, 204)

  await first.close()

  const refusal = /not imported: .*there is no virtual host 'shop'/
  await until('the refusal is reported', () => warn.mock.calls.some((call) => refusal.test(call.arguments.join(' '))))
  assert.deepEqual(await drain(await channelOf(t, second), 'orders'), ['one'])
})

test('a standby takes over from a process whose main thread hangs', async (t) => {
  const { journal } = await journalOf(t)
  const program = `
    import { openQueues } from ${JSON.stringify(pathToFileURL(fromRoot('dist/sdk/amqp.node.js')))}
    import { writeSync } from 'node:fs'
    await openQueues({ journal: '${journal}', sessionTimeout: 500 })
    writeSync(1, 'ready')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)`
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program])
  defer(t, () => child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  const standby = await queuesOn(t, { journal, standby: true, sessionTimeout: 1000 })
  await until('the standby runs', () => standby.state === 'running')
})

test('without the permission for the group, a server runs alone, and a standby says why it cannot', async (t) => {
  const { cluster, journal } = await journalOf(t, { 'group.min.session.timeout.ms': 8000 })
  const warn = t.mock.method(console, 'warn', () => {})
  const warned = (/** @type {RegExp} */ pattern) => warn.mock.calls.some((call) => pattern.test(call.arguments[0]))
  await cluster.injectFault({ api: 'JoinGroup', error: 'GROUP_AUTHORIZATION_FAILED', count: 'always' })
  const alone = await queuesOn(t, { journal, definitions })
  assert.ok(warned(/No standby can follow this queue server.*Read on the group tabmq-queues/))
  await assert.rejects(openQueues({ journal, standby: true }), /Read on the group tabmq-queues/)

  await cluster.clearFaults()
  const standby = await queuesOn(t, { journal, standby: true, sessionTimeout: 6000 })
  await until('the standby knows', () => /is not in the group tabmq-queues/.test(String(standby.reason)))
  assert.ok(warned(/session timeout is 10000 ms, because the brokers' group\.min\.session\.timeout\.ms/))
  await publish(await channelOf(t, alone), 'orders', ['one'])
})
