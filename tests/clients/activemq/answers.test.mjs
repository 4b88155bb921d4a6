// tabmq answers the programs as ActiveMQ has. compare.mjs checks the recordings against ActiveMQ itself.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { java, lacksJava } from '../../support/queues/activemq.mjs'
import { seedsFrom } from '../../support/variables.mjs'
import { expected } from './differences.mjs'
import { recorded, runJms, runStomp } from './program.mjs'
import { startTabmq } from './tabmq.mjs'

async function check(t, protocol, answers) {
  for (const [name, lines] of Object.entries(await recorded(protocol)))
    await t.test(name, () => assert.deepEqual(answers[name], expected(name, lines)))
}

test("tabmq gives ActiveMQ's answers over STOMP", async (t) => check(t, 'stomp', await runStomp(await startTabmq(t))))

for (const [client, release] of Object.entries({ client: '6', 'client-5': '5' }))
  test(
    `tabmq gives ActiveMQ's answers to activemq-client ${release}`,
    { skip: lacksJava(), tags: ['tools'] },
    async (t) => check(t, 'jms', await runJms(await startTabmq(t), client)),
  )

test(
  "selectors agree with ActiveMQ's parser on random expressions and messages",
  { skip: lacksJava(), tags: ['tools'] },
  async (t) => {
    const { openwireUrl, stompUrl } = await startTabmq(t)
    const [seed, count] = seedsFrom('SELECTORS', [1, 1500]).map(String)
    const program = await java('client', 'Selectors.java', [openwireUrl, new URL(stompUrl).port, seed, count])
    assert.match(await program.output(), /^compared: \d{3,} refusals, \d{4,} matches, \d{4,} others\n$/)
  },
)
