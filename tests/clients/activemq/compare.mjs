// `make compare`: runs one program for each protocol with ActiveMQ and with tabmq. With UPDATE=1 it records ActiveMQ's
// answers anew.
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { BRIEFLY, java, startActiveMq } from '../../support/queues/activemq.mjs'
import { defer } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { APPLICATIONS } from './applications.mjs'
import { expected } from './differences.mjs'
import { PRINTED, USERS } from './logins.mjs'
import { format, recorded, recordingOf, runJms, runStomp } from './program.mjs'
import { startTabmq } from './tabmq.mjs'

for (const [protocol, run] of Object.entries({ stomp: runStomp, jms: runJms }))
  test(`tabmq answers ${protocol} as ActiveMQ does, or differences.mjs says why not`, async (t) => {
    const activemq = await startActiveMq()
    defer(t, activemq.close)
    const theirs = await run(activemq)
    const ours = await run(await startTabmq(t))
    assert.doesNotMatch(format(theirs), /the case has failed/)
    if (process.env.UPDATE) await writeFile(recordingOf(protocol), format(theirs))
    for (const [name, lines] of Object.entries(theirs))
      await t.test(name, () => assert.deepEqual(ours[name], expected(name, lines)))
    assert.deepEqual(await recorded(protocol), theirs, 'the recording is not what ActiveMQ answers')
  })

test('ActiveMQ gives the applications what applications.test.mjs expects of tabmq', async (t) => {
  const activemq = await startActiveMq()
  defer(t, activemq.close)
  for (const { name, skip, check } of APPLICATIONS)
    await t.test(name, { skip, timeout: 300_000 }, (t) => check(t, activemq))
})

test('ActiveMQ refuses logins as the tests expect of tabmq', async (t) => {
  const activemq = await startActiveMq([...BRIEFLY, `-Dlogin=app:${USERS.app}`])
  defer(t, activemq.close)
  assert.equal(await (await java('client', 'Logins.java', [activemq.openwireUrl])).output(), PRINTED)
  const stomp = new Stomp(activemq.stompUrl)
  stomp.write('CONNECT', { login: 'app', passcode: 'wrong' })
  await stomp.closed()
  assert.equal(stomp.frames[0].headers.message, 'User name [app] or password is invalid.')
})
