// The samples of docs/node/, docs/start/tutorial.md and docs/brokers/external.md run as they are written, but on free
// ports.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { defer, fromRoot, kafkajs, open, tabmq, until } from '../../support/node.mjs'
import { LATE_TIER_UP } from '../../support/system/v8-flags.mjs'
import { read, sectionOf, spansOf } from '../../support/project/markdown.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const TESTS = 'docs/node/tests.md'
const COMPOSE = 'docs/node/compose.md'
const ACCESS = 'docs/node/access.md'
const EXTERNAL = 'docs/brokers/external.md'
const TUTORIAL = 'docs/start/tutorial.md'

/**
 * The first block of code that contains `text`.
 * @param {string} page
 * @param {string} text
 */
function sample(page, text) {
  const found = [...read(page).matchAll(/^```\w+\n(.*?)^```/gms)].find(([, code]) => code.includes(text))
  assert.ok(found, `${page} has no sample with ${text}`)
  return found[1]
}

/**
 * For a sample that expects a cluster.
 * @param {string} code
 */
const withCluster = (code) => `
  import { createCluster } from 'tabmq'
  const cluster = await createCluster({ brokers: 1 })
  await cluster.kafka().producer().send({ topic: 'orders', messages: [{ value: 'a pear' }] })
  ${code}
  await cluster.close()`

/**
 * A folder with tabmq and kafkajs. `node` and `sh` run code there, and return what it prints.
 * @param {TestContext} t
 */
async function project(t) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-sample-'))
  defer(t, () => rm(folder, { recursive: true }))
  await mkdir(join(folder, 'node_modules'))
  await symlink(fromRoot('dist/sdk'), join(folder, 'node_modules/tabmq'))
  await symlink(fromRoot('node_modules/kafkajs'), join(folder, 'node_modules/kafkajs'))
  // With NODE_TEST_CONTEXT, a sample's tests would report to this file's runner.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, FORCE_COLOR: '0', no_proxy: '127.0.0.1' }
  /**
   * @param {string} program
   * @param {string[]} args
   */
  const run = async (program, ...args) =>
    (await promisify(execFile)(program, args, { cwd: folder, env, timeout: 120_000 })).stdout
  return {
    folder,
    sh: (/** @type {string} */ code) => run('sh', '-ec', code),
    async node(/** @type {string} */ code) {
      await writeFile(join(folder, 'sample.mjs'), code)
      return run(process.execPath, LATE_TIER_UP, 'sample.mjs')
    },
  }
}

/**
 * Starts the command in a transcript's first line, and compares its output with the other lines.
 * @param {TestContext} t
 * @param {string} transcript
 * @param {(flags: string[]) => string[]} [adapt]
 */
async function replay(t, transcript, adapt = (flags) => flags) {
  const [command, ...lines] = transcript.split('\n')
  const { child, printed } = tabmq(t, ...adapt(command.replace(/^.*( tabmq|\/cli\.js) (-- )?/, '').split(' ')))
  await until('the command is ready', () => /^ready\n/m.test(printed.out) || child.exitCode !== null)
  const withoutPorts = (/** @type {string} */ text) => text.replace(/:\d+/g, '').replace(/ +/g, ' ')
  assert.equal(printed.err, '')
  assert.equal(withoutPorts(printed.out.replace(/(?<=^ready\n).*/ms, '')), withoutPorts(lines.join('\n')))
  return printed.out
}

test('the first test passes', async (t) => {
  const { node } = await project(t)
  assert.match(await node(sample(TESTS, 'node:test')), /\bpass 1$/m)
})

test('a test opens the queue ports and the page, and restores its snapshot', async (t) => {
  const { node } = await project(t)
  const code = ['amqpPort', 'snapshot()', 'ui()'].map((text) => sample(TESTS, text)).join('')
  const report = `
    const [{ high }] = await cluster.kafka().admin().fetchTopicOffsets('orders')
    console.log(amqpUrl, managementUrl, stompUrl, openwireUrl, high)`
  assert.match(await node(withCluster(code + report)), /\?join=\S+\namqp:\S+ http:\S+ stomp:\S+ tcp:\S+ 1\n$/)
})

test('the injected fault reports the hit that the page shows', async (t) => {
  const { node } = await project(t)
  const code = sample(TESTS, 'injectFault')
  assert.equal(await node(`${code}console.log(hits.length)`), `${/\/\/ (.*)/.exec(code)[1]}\n2\n`)
})

test('the samples of a lost confirm and of a later time run', async (t) => {
  const { node } = await project(t)
  await node(withCluster(sample(TESTS, "api: 'publish'") + sample(TESTS, 'advanceTime')))
})

test('a record is sent while a broker is down', async (t) => {
  const { node } = await project(t)
  await node(sample(TESTS, 'cluster.kill'))
})

test('curl injects a fault, and the table has exactly the routes of the control port', async (t) => {
  const { sh } = await project(t)
  const [url] = /http:\S+/.exec(await replay(t, sample(TESTS, '--control-port')))
  assert.match(await sh(`CONTROL=${url}\n${sample(TESTS, 'curl')}`), /^\{\}\n.*location: \/faults\/1\r/s)

  const { error } = await (await fetch(`${url}/unknown`)).json()
  const documented = spansOf(sectionOf(TESTS, 'The control port')).filter((span) => /^[A-Z]+ \//.test(span))
  assert.deepEqual(documented.sort(), error.match(/[A-Z]+ \/[\w/-]+/g).sort())
})

test('the compose file starts with the output that the page shows', async (t) => {
  const file = join((await project(t)).folder, 'compose.yml')
  await writeFile(file, sample(COMPOSE, 'services:'))
  await replay(t, sample(COMPOSE, '--config-file'), (flags) => [
    ...flags.map((flag) => (flag === 'compose.yml' ? file : flag)),
    '--port=0',
  ])
})

test('a user sees only the topic that an ACL allows', async (t) => {
  const { node } = await project(t)
  assert.equal(await node(sample(ACCESS, 'connectKafka')), "[ 'orders' ]\n")
})

test('the sample for ACLs finds the one of the start and the one that it creates', async (t) => {
  const { node } = await project(t)
  const calls = `${sample(ACCESS, 'createAcls')}console.log(resources[0].acls.length)`
  assert.equal(await node(sample(ACCESS, 'connectKafka').replace(/^console.log.*/m, calls)), '2\n')
})

test('a test notices a refusal that its app hides', async (t) => {
  const { node } = await project(t)
  const withApp = (/** @type {string} */ topic) => {
    const app = `await kafka.producer().send({ topic: '${topic}', messages: [{ value: 'a' }] }).catch(() => {})`
    const check = sample(TESTS, 'accessDenied').replace('// Run the app, and then:', app)
    return `import assert from 'node:assert'\n${sample(ACCESS, 'connectKafka').replace(/^console.log.*/m, check)}`
  }
  await node(withApp('orders'))
  await assert.rejects(node(withApp('salaries')), /AssertionError.*resourceName: 'salaries'/s)
})

test('a client logs in over TLS with the self-signed certificate', async (t) => {
  const { folder, sh } = await project(t)
  const [openssl, command] = sample(ACCESS, 'openssl').split('\n')
  await sh(openssl)
  const flags = command.split(' ').map((word) => (word.endsWith('.pem') ? join(folder, word) : word))
  const { printed } = tabmq(t, ...flags.slice(2), '--port', '0', '--topic', 'orders')
  const [, address] = await until('the command is ready', () => /broker 1 is at (\S+)/.exec(printed.out))
  const admin = kafkajs([address], {
    ssl: { ca: await readFile(join(folder, 'cert.pem')) },
    sasl: { mechanism: 'scram-sha-256', username: 'app', password: 'secret' },
  }).admin()
  defer(t, () => admin.disconnect())
  assert.deepEqual(await admin.listTopics(), ['orders'])
})

test('a second listener gets its own address', async (t) => {
  const { node } = await project(t)
  assert.match(await node(withCluster(sample(ACCESS, 'listeners:'))), /^\[ '127\.0\.0\.1:\d+' \]\n$/)
})

test('another cluster gets a copied record and a sent one', async (t) => {
  const { node } = await project(t)
  const target = await open(t, { brokers: 1, config: {} })
  const [address] = await target.listen()
  const forTarget = (/** @type {string} */ text) => {
    assert.match(sample(EXTERNAL, text), /localhost:9092/)
    return sample(EXTERNAL, text).replaceAll('localhost:9092', address)
  }
  await node(withCluster(forTarget('mirror(')))
  await node(forTarget('.send('))
  const values = []
  for await (const { message } of target.kafka().consumer({ topic: 'orders', from: 'earliest' }))
    if (values.push(message.value.text()) === 2) break
  assert.deepEqual(values, ['a pear', 'two apples'])
})

test("the tutorial's commands send and read text and Avro", async (t) => {
  const flags = sample(TUTORIAL, '--registry-port').trim().replace('8081', '0').split(' ').slice(2)
  const { printed } = tabmq(t, ...flags, '--port', '0')
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const [broker, registry] = [/^broker 1 is at (.+)$/m, /registry is at (\S+)/].map((line) => line.exec(printed.out)[1])
  const { sh } = await project(t)
  const npx = `npx() { shift; "${process.execPath}" ${LATE_TIER_UP} node_modules/tabmq/cli.js "$@" --bootstrap-server ${broker}; }\n`
  assert.match(await sh(npx + sample(TUTORIAL, 'greetings')), /^hello$.*^readers +greetings +0 +1 +1 +0 /ms)
  const withSchema = sample(TUTORIAL, 'order.avsc').replaceAll('http://localhost:8081', registry)
  assert.equal(await sh(npx + withSchema), '{"drink":"latte"}\n["orders-value"]')
})

test("the tutorial's program registers a schema", async (t) => {
  const { node } = await project(t)
  assert.equal(await node(sample(TUTORIAL, 'openRegistry')), '1\n')
})
