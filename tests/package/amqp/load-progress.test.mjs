// A large journal may load for longer than the `timeout`.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadTimer, progressOf } from '../../../www/sdk/amqp/load-progress.js'
import { channelOf, counts, openShop, publish } from '../../support/queues/amqp.mjs'

test('the state says how much of a large journal is loaded', { tags: ['more'] }, async (t) => {
  const { queues } = await openShop(t)
  await publish(await channelOf(t, queues), 'orders', Array(180).fill('x'.repeat(100_000)))
  await queues.kill()
  const reasons = []
  queues.on('state', ({ state, reason }) => state === 'loading' && reason && reasons.push(reason))
  await queues.start()
  assert.deepEqual(reasons.slice(0, 1), ['its journal is being loaded, and 8 MiB are read'])
  assert.deepEqual([queues.reason, await counts(queues)], [undefined, { orders: 180 }])
})

test('the time limit begins anew with each step of loading, and with nothing else', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const end = t.mock.fn()
  const timer = loadTimer(1000, end)
  for (const reason of [progressOf(8 << 20), progressOf(16 << 20), 'too few brokers']) {
    t.mock.timers.tick(999)
    timer.changed(reason)
  }
  assert.equal(end.mock.callCount(), 0)
  t.mock.timers.tick(1)
  assert.equal(end.mock.callCount(), 1)
})
