// Standby queue servers on Apache Kafka with three brokers, SASL and ACLs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CHANNEL_CLOSED, publish } from '../../../support/queues/amqp.mjs'
import { client, fileOf } from '../../../support/queues/queue-ports.mjs'
import { killRepeatedly, server } from '../../../support/queues/standby.mjs'
import { startManagedKafka } from '../../../support/kafka/apache.mjs'
import { until } from '../../../support/node.mjs'

const TOPIC = { topic: '__queues', allow: ['Create', 'DescribeConfigs', 'Read', 'Write', 'Delete'] }
const TRANSACTIONAL_ID = { transactionalId: 'tabmq-queues', allow: ['Write'] }
const GROUP = { group: 'tabmq-queues', allow: ['Read'] }

test('standby queue servers work with Apache Kafka', { timeout: 600_000 }, async (t) => {
  const configs = ['group.min.session.timeout.ms=6000', 'group.initial.rebalance.delay.ms=3000']
  const kafka = await startManagedKafka(t, { brokers: 3, users: ['queues', 'limited'], configs })
  if (!kafka) return t.skip('Apache Kafka needs a JDK, Maven and its registry')
  await kafka.grant('queues', TOPIC, TRANSACTIONAL_ID, GROUP)
  const definitions = await fileOf(t, JSON.stringify({ queues: [{ name: 'orders', durable: true }] }))
  const as = (/** @type {string} */ user) => [
    ...['--journal', String(kafka.brokers), '--definitions', definitions],
    ...['--journal-user', `${user}:${kafka.sasl(user).password}`],
  ]

  const { servers, ...result } = await killRepeatedly(t, { options: as('queues'), kills: 10, seed: 7 })
  t.diagnostic(`ten kills: ${JSON.stringify(result)}`)
  const active = servers.find((one) => one.isActive())
  assert.ok(active)
  const { channel } = await client(t, active.url())
  const standby = await server(t, ...as('queues'), '--standby')

  await t.test('a missing permission stops a start, and not the active server', async (t) => {
    const without = (/** @type {string} */ name) => ({ ...TOPIC, allow: TOPIC.allow.filter((one) => one !== name) })
    /** @type {[Parameters<typeof kafka.grant>[1][], string[], RegExp][]} */
    const cases = [
      [[without('Read'), TRANSACTIONAL_ID, GROUP], [], /Read on the topic __queues/],
      [[without('Write'), TRANSACTIONAL_ID, GROUP], ['--standby'], /Write on the topic __queues/],
      [[TOPIC, { ...TRANSACTIONAL_ID, allow: ['Describe'] }, GROUP], ['--standby'], /Write on the transactional id/],
      [[TOPIC, TRANSACTIONAL_ID, { ...GROUP, allow: ['Describe'] }], ['--standby'], /Read on the group tabmq-queues/],
    ]
    for (const [grants, flags, sentence] of cases) {
      await kafka.grant('limited', ...grants)
      const refused = await server(t, ...as('limited'), ...flags)
      assert.equal(refused.child.exitCode, 1, refused.printed.out)
      assert.match(refused.printed.err, sentence)
      await publish(channel, 'orders', ['after a failed start'])
      await kafka.revoke('limited')
    }
  })

  await t.test('a restart of each broker, so also of the coordinator, changes nothing', async () => {
    for (const id of [1, 2, 3]) {
      await kafka.restart(id)
      await publish(channel, 'orders', ['after a restart'])
    }
    assert.equal(standby.activations(), 0)
  })

  await t.test('the standby replaces a stopped server, which then waits, and takes over after Ctrl-C', async (t) => {
    process.kill(Number(active.child.pid), 'SIGSTOP')
    await until('the standby is active', standby.isActive)
    channel.sendToQueue('orders', Buffer.from('transient'))
    const confirms = channel.waitForConfirms()
    process.kill(Number(active.child.pid), 'SIGCONT')
    await assert.rejects(confirms, CHANNEL_CLOSED)
    await until('the old server waits', () => active.status().endsWith(') is active'))
    const stoppedAt = performance.now()
    standby.child.kill('SIGINT')
    await until('it is active again', active.isActive)
    t.diagnostic(`takeover after Ctrl-C: ${Math.round(performance.now() - stoppedAt)} ms`)
  })

  await t.test('a user without the group runs a single server, which the standby leaves alone', async (t) => {
    await kafka.grant('limited', TOPIC, TRANSACTIONAL_ID)
    const alone = await server(t, ...as('limited'))
    await until('the standby knows', () => active.status().includes('is not in the group tabmq-queues'))
    assert.match(alone.printed.err, /No standby can follow/)
    await publish((await client(t, alone.url())).channel, 'orders', ['alone'])
  })
})
