// `make compare`: runs raw frames and two applications with RabbitMQ's STOMP plugins and with tabmq. With UPDATE=1 it
// records RabbitMQ's answers anew. The applications' packages come from npm and Maven.
import assert from 'node:assert/strict'
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { run as execute } from '../../../support/system/run.mjs'
import { defer, fromRoot } from '../../../support/node.mjs'
import { startRabbitMq } from '../../../support/queues/rabbitmq.mjs'
import { format } from '../../activemq/program.mjs'
import { expected } from './differences.mjs'
import { RECORDING, recorded, run } from './program.mjs'
import { startTabmq } from './tabmq.mjs'

const FOLDER = fromRoot('tests/clients/rabbitmq/stomp/applications')

/** Each program gets the broker's URL, and prints these lines. */
const APPLICATIONS = {
  'rx-stomp-2': {
    install: `echo '{}' >package.json
      npm install --silent @stomp/rx-stomp@2 @stomp/stompjs@7 rxjs@7 uuid@14 ws@8`,
    file: 'rpc.mjs',
    command: [process.execPath],
    url: 'stompWsUrl',
    printed: ['one call: 5', '50 calls at once: true', 'a stream: 3 2 1', 'bytes: 3,2,1,0', 'after a reconnect: 42'],
  },
  'spring-stomp-relay-7.1': {
    install: `mvn --batch-mode --quiet --file ${FOLDER}/pom.xml dependency:copy-dependencies -DoutputDirectory="$PWD/jars"`,
    file: 'Relay.java',
    command: ['java', '-cp', 'jars/*'],
    url: 'stompUrl',
    printed: [
      'exchange: hello at /exchange/amq.direct/room.2',
      'topic: rain at /topic/weather.seoul',
      'queue: job at /queue/relayed',
      'again: job, redelivered true',
      'from a client: hi at /topic/weather.busan',
      'error: not_found',
    ],
  },
}

/**
 * Resolves with the folder that has the application and its packages.
 * @param {keyof typeof APPLICATIONS} name
 */
async function installed(name) {
  const { install, file } = APPLICATIONS[name]
  const cwd = fromRoot(`target/suites/${name}`)
  if ((await readFile(`${cwd}/installed`, 'utf8').catch(() => '')) !== install) {
    await rm(cwd, { recursive: true, force: true })
    await mkdir(cwd, { recursive: true })
    const { code, output } = await execute('bash', ['-ec', install], { cwd })
    assert.equal(code, 0, output)
    await writeFile(`${cwd}/installed`, install)
  }
  await copyFile(`${FOLDER}/${file}`, `${cwd}/${file}`)
  return cwd
}

test('STOMP works as with RabbitMQ, or differences.mjs says why not', async (t) => {
  const rabbitmq = { ...(await startRabbitMq(undefined, { stomp: true })), settleMs: 300 }
  defer(t, rabbitmq.close)
  const tabmq = await startTabmq(t)
  const theirs = await run(rabbitmq)
  const ours = await run(tabmq)
  assert.doesNotMatch(format(theirs), /the case has failed/)
  if (process.env.UPDATE) await writeFile(RECORDING, format(theirs))
  for (const [name, lines] of Object.entries(theirs))
    await t.test(name, () => assert.deepEqual(ours[name], expected(name, lines)))
  await t.test("the recording has RabbitMQ's answers", async () => assert.deepEqual(await recorded(), theirs))

  for (const [name, { file, command, url, printed }] of Object.entries(APPLICATIONS))
    for (const [product, broker] of Object.entries({ rabbitmq, tabmq }))
      await t.test(`${name} with ${product}`, { timeout: 300_000 }, async () => {
        const cwd = await installed(/** @type {keyof typeof APPLICATIONS} */ (name))
        const { code, output } = await execute(command[0], [...command.slice(1), file, broker[url]], { cwd })
        assert.equal(code, 0, output)
        assert.deepEqual(output.match(/(?<=^> ).*/gm), printed, output)
      })
})
