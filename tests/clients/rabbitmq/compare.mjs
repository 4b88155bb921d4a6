// `make compare`: runs one program with RabbitMQ and with tabmq. With UPDATE=1 it records RabbitMQ's answers anew. No
// registry has the plugin for `x-delayed-message`. Without DELAYED_PLUGIN (see scripts/unix/rabbitmq.sh), its recorded
// answers count.
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { defer } from '../../support/node.mjs'
import { startRabbitMq } from '../../support/queues/rabbitmq.mjs'
import delayed from './cases/delayed.mjs'
import { expected } from './differences.mjs'
import { CASES, RECORDING, format, recorded, run } from './program.mjs'
import { startTabmq } from './tabmq.mjs'

test('tabmq answers as RabbitMQ does, or differences.mjs says why not', async (t) => {
  const rabbitmq = await startRabbitMq()
  const tabmq = await startTabmq(t)
  defer(t, rabbitmq.close)
  const recording = await recorded()
  /** @type {Record<string, string[]>} */
  const answers = {}
  for (const name of Object.keys(CASES))
    await t.test(name, async (t) => {
      const lacksPlugin = name in delayed && !process.env.DELAYED_PLUGIN
      if (lacksPlugin) t.diagnostic("compared with the plugin's recorded answers")
      answers[name] = lacksPlugin ? recording[name] : await run(rabbitmq, name)
      assert.doesNotMatch(answers[name].join('\n'), /the case has failed/)
      assert.deepEqual(await run(tabmq, name), expected(name, answers[name]))
    })
  if (process.env.UPDATE) await writeFile(RECORDING, format(answers))
  assert.deepEqual(await recorded(), answers, 'the recording is not what RabbitMQ answers')
})
