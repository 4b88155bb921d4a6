// tabmq answers the program as RabbitMQ has. compare.mjs checks the recording against RabbitMQ itself.
import assert from 'node:assert/strict'
import { testMore } from '../../support/tiers.mjs'
import { expected } from './differences.mjs'
import { CASES, recorded, run } from './program.mjs'
import { startTabmq } from './tabmq.mjs'

testMore("tabmq gives RabbitMQ's answers", async (t) => {
  const [broker, answers] = [await startTabmq(t), await recorded()]
  for (const name of Object.keys(CASES))
    await t.test(name, async () => assert.deepEqual(await run(broker, name), expected(name, answers[name])))
})
