// The patterns of policies: they match as in PCRE, and stored ones that PCRE refuses still load.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { ONE_BROKER, openShop } from '../../support/queues/amqp.mjs'
import { open, until } from '../../support/node.mjs'

/** The journal's record of the policy `old` with the pattern `^o**`, as 0.8.0 stored it. */
const OLD_POLICY = {
  key: Buffer.from('\x04\x01/\x03old'),
  value: Buffer.from('\x01\0\0\0\x04^o**\x03all\0\0\0\0\0\0\0\0\0\0\0\x14\x0amax-lengthl\0\0\0\0\0\0\0\x05'),
}

test('a backslash makes an angle bracket a plain character', async (t) => {
  const { queues } = await openShop(t)
  const definition = { 'max-length': 5 }
  await queues.api('PUT', '/api/queues/%2F/List%3Cint%3E', { durable: true })
  await queues.api('PUT', '/api/policies/%2F/tags', { pattern: '^\\<', definition, priority: 1 })
  await queues.api('PUT', '/api/policies/%2F/lists', { pattern: '^List\\<.*\\>$', definition })

  assert.equal((await queues.api('GET', '/api/queues/%2F/List%3Cint%3E')).body.policy, 'lists')
  assert.equal((await queues.api('GET', '/api/queues/%2F/orders')).body.policy ?? null, null)
})

test('a stored pattern that PCRE refuses loads from a journal and a snapshot, and matches nothing', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const { cluster, queues } = await openShop(t)
  await queues.kill()
  const producer = cluster.kafka().producer()
  await producer.send({ topic: '__queues', messages: [OLD_POLICY] })
  const restored = await open(t, ONE_BROKER)
  await restored.restore(await cluster.snapshot())

  await queues.start()
  for (const loaded of [queues, await openQueues(restored)]) {
    assert.equal((await loaded.api('GET', '/api/policies/%2F/old')).body.pattern, '^o**')
    assert.equal((await loaded.api('GET', '/api/queues/%2F/orders')).body.policy ?? null, null)
    assert.deepEqual(loaded.damage, [])
  }
  await until('the policy has a warning', () =>
    warn.mock.calls.some((call) => /policy 'old' .* applies to nothing .*\^o\*\*/.test(call.arguments[0])),
  )
})
