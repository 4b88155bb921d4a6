// Migrates from tabmq to RabbitMQ. `make compare` runs this.
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { startRabbitMq } from '../../../support/queues/rabbitmq.mjs'
import { MAIN, MORE, survivesKills } from '../../../support/migrate/rabbitmq/cases.mjs'
import { RERUNS, matchesAfterChanges } from '../../../support/migrate/rabbitmq/reruns.mjs'
import { assertListed, bodies, numbers, setUp } from '../../../support/migrate/rabbitmq/setup.mjs'

const rabbitmq = await startRabbitMq()
after(() => rabbitmq.close())
const target = { ...rabbitmq, isReal: true, block: rabbitmq.alarm }

for (const [name, run] of Object.entries({ ...MAIN, ...MORE, ...RERUNS })) test(name, (t) => run(t, target))

test('a migration that is killed at ten points loses nothing, and keeps the order', (t) => survivesKills(t, target, 10))

test('after random changes on both sides, a success means that they are equal', (t) =>
  matchesAfterChanges(t, target, 1, 30))

test("a virtual host's max-queues is a conflict of the plan", async (t) => {
  const { source, api, move, createVhost } = await setUp(t, target, 'few')
  await source.client.assertQueue('work')
  await createVhost()
  await api('PUT', 'vhost-limits/few/max-queues', { value: 2 })
  assertListed((await move({ dryRun: true })).conflicts, 'few', /room for 3 queues/)
  await api('PUT', 'vhost-limits/few/max-queues', { value: 3 })
  await move()
})

test("a body above RabbitMQ's max_message_size is listed", async (t) => {
  const { source, move } = await setUp(t, target, 'large')
  await source.client.assertQueue('large', { arguments: { 'x-queue-type': 'stream' } })
  const messages = [{ value: Buffer.alloc((16 << 20) + 1) }]
  await source.cluster.kafka().producer().send({ topic: 'large', messages })
  assertListed((await move({ dryRun: true })).leftOut, 'large', /1 message beyond .* 16777216 bytes for a body/)
})

test('a crash of RabbitMQ loses nothing, and repeats at most one window', async (t) => {
  const { source, move, connect } = await setUp(t, target, 'crash')
  await source.client.assertQueue('work')
  await source.client.send('', 'work', numbers(0, 5000))
  /** @type {Promise<void> | undefined} */
  let restarted
  const crash = (/** @type {{ done: number }} */ { done }) => {
    if (done >= 1000) restarted ??= rabbitmq.crash(20)
  }
  await assert.rejects(move({ onProgress: crash }), /has closed the connection/)
  await restarted
  await move()
  const all = bodies(await (await connect()).take('work'))
  t.diagnostic(`${all.length - 5000} duplicates`)
  assert.deepEqual([...new Set(all)], numbers(0, 5000))
  assert.ok(all.length <= 5500)
})
