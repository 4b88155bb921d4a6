// tabmq answers the program as RabbitMQ has. compare.mjs checks the recording against RabbitMQ itself.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import routing from './cases/routing.mjs'
import { expected } from './differences.mjs'
import { CASES, recorded, run } from './program.mjs'
import { startTabmq } from './tabmq.mjs'

/**
 * @param {import('node:test').TestContext} t
 * @param {string[]} names of cases
 */
async function compare(t, names) {
  const broker = await startTabmq(t)
  const answers = await recorded()
  for (const name of names)
    await t.test(name, async () => assert.deepEqual(await run(broker, name), expected(name, answers[name])))
}

const OTHERS = Object.keys(CASES).filter((name) => !(name in routing))

test("tabmq gives RabbitMQ's answers about routing", { tags: ['quick'] }, (t) => compare(t, Object.keys(routing)))
test("tabmq gives RabbitMQ's other answers", (t) => compare(t, OTHERS))
