// tabmq answers the program as RabbitMQ has. compare.mjs checks the recording against RabbitMQ itself.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { expected } from './differences.mjs'
import { recorded, run } from './program.mjs'
import { startTabmq } from './tabmq.mjs'

test("tabmq gives RabbitMQ's answers over STOMP", async (t) => {
  const ours = await run(await startTabmq(t))
  const theirs = await recorded()
  assert.deepEqual(Object.keys(ours), Object.keys(theirs), 'record the answers with UPDATE=1 make compare')
  for (const [name, lines] of Object.entries(theirs))
    await t.test(name, () => assert.deepEqual(ours[name], expected(name, lines)))
})
