// Programs with unmodified clients. Each checks what it gets from a broker: from tabmq in applications.test.mjs, and
// from ActiveMQ in compare.mjs.
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import stompit from 'stompit'
import { java, lacksJava } from '../../support/queues/activemq.mjs'
import { defer, fromRoot, until } from '../../support/node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('./program.mjs').Broker} Broker */

const STOMP_PY = '9.0.0'
const run = promisify(execFile)
const lacksPython = () => spawnSync('which', ['python3']).status !== 0 && 'needs Python'

/** `skip`: the reason, if this machine can't run it. */
export const APPLICATIONS = [
  { name: 'stompit', skip: false, check: checkStompit },
  { name: 'stomp.py', skip: lacksPython(), check: checkStompPy },
  { name: 'Spring Boot', skip: lacksJava(), check: checkSpring },
]

/**
 * @param {TestContext} t
 * @param {Broker} broker
 */
async function checkStompit(t, { stompUrl }) {
  const { hostname: host, port } = new URL(stompUrl)
  const connectHeaders = { host: '/', login: 'admin', passcode: 'admin', 'heart-beat': '5000,5000' }
  const client = await promisify(stompit.connect)({ host, port: Number(port), connectHeaders })
  defer(t, () => client.destroy())
  const send = (headers, body, through = client) =>
    new Promise((onReceipt) => through.send({ persistent: true, ...headers }, { onReceipt }).end(body))
  function subscribe(headers) {
    const got = []
    client.subscribe(headers, async (error, message) => error || got.push({ message, body: await buffer(message) }))
    return () => until(`a message of ${headers.destination}`, () => got.shift())
  }

  const destination = '/queue/stompit'
  const large = Buffer.alloc(2 << 20, '\0\n큐')
  await send({ destination, 'content-length': large.length, note: 'a:b\\c' }, large)
  for (const end of ['abort', 'commit']) {
    const transaction = client.begin()
    await send({ destination }, end, transaction)
    transaction[end]()
  }
  const next = subscribe({ destination, ack: 'client-individual', 'activemq.prefetchSize': 1 })
  const first = await next()
  assert.deepEqual([first.body.equals(large), first.message.headers.note], [true, 'a:b\\c'])
  client.ack(first.message)
  const second = await next()
  assert.equal(String(second.body), 'commit')
  client.nack(second.message)
  const dead = await subscribe({ destination: '/queue/ActiveMQ.DLQ' })()
  assert.deepEqual([String(dead.body), dead.message.headers['original-destination']], ['commit', destination])
  await Promise.all([once(client, 'end'), promisify(client.disconnect).call(client)])
}

/**
 * The first run installs stomp.py.
 * @param {TestContext} _
 * @param {Broker} broker
 */
async function checkStompPy(_, { stompUrl }) {
  const venv = fromRoot(`target/stomp.py-${STOMP_PY}`)
  if (!existsSync(join(venv, 'ready'))) {
    await run('python3', ['-m', 'venv', venv])
    await run(join(venv, 'bin/pip'), ['install', '--quiet', `stomp.py==${STOMP_PY}`], { timeout: 120_000 })
    await writeFile(join(venv, 'ready'), '')
  }
  const { hostname, port } = new URL(stompUrl)
  const args = ['-X', 'utf8', fromRoot('tests/clients/activemq/stomp_py.py'), hostname, port]
  const { stdout } = await run(join(venv, 'bin/python'), args, { timeout: 120_000 })
  const worked = ['1.0', '1.1', '1.2'].map((version) => `${version} b'\\x00\\xff' 서울 b'held' b'committed'`)
  assert.deepEqual(stdout.trimEnd().split('\n'), [...worked, "durable b'rain'"])
}

/**
 * @param {TestContext} t
 * @param {Broker} broker
 */
async function checkSpring(t, { openwireUrl }) {
  const program = await java('spring', 'shop/Shop.java', [openwireUrl])
  defer(t, program.kill)
  assert.deepEqual((await program.output()).trimEnd().split('\n'), [
    'selected: {item=lamp} 250',
    'left: 5',
    'committed: cash at attempt 2',
    'dead: forged',
    'topic: rain rain',
    'reply: a lamp costs 250',
    'jobs: 100',
  ])
}
