// Runs the samples of docs/operate/ and docs/dev/formats.md. Only their addresses are replaced, with those of local
// servers.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import amqplib from 'amqplib'
import { connectKafka } from '../../../dist/sdk/node.js'
import { scratch } from '../../support/storage/folders.mjs'
import { client } from '../../support/queues/queue-ports.mjs'
import { certificate } from '../../support/network/certificates.mjs'
import { COMMAND, defer, freePorts, open, sendTo, until } from '../../support/node.mjs'
import { LATE_TIER_UP } from '../../support/system/v8-flags.mjs'
import { read, samplesOf, sectionOf } from '../../support/project/markdown.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('../../../dist/sdk/node.js').Kafka} Kafka */

const DATA = 'docs/operate/data.md'
const FORMATS = 'docs/dev/formats.md'
const TIMEOUT = { timeout: 180_000 }
const SINGLE = { brokers: 1, config: {} }
const NPX = `npx() { shift; exec node ${LATE_TIER_UP} "$COMMAND" "$@"; }`

/** @param {string} page */
const commandsOf = (page) => [...read(page).matchAll(/^```sh\n(.*?)\n```/gms)].map(([, code]) => code)

/**
 * Runs samples in a folder. As in a terminal, an `export` also applies to the later samples.
 * @param {TestContext} t
 * @param {string} cwd
 * @param {Record<string, string | number>} addresses what replaces each of a page's
 */
function terminal(t, cwd, addresses, env = {}) {
  const prelude = [NPX]
  /** @param {string} sample */
  function launch(sample) {
    const code = sample.replace(/(?:[\w.]+:|\b)\d{4}\b/g, (address) => {
      assert.ok(address in addresses, `the test has no server for ${address}`)
      return String(addresses[address])
    })
    assert.doesNotMatch(code, /example\.com/)
    const script = [...prelude, code].join('\n')
    prelude.push(...(code.match(/^export .*/gm) ?? []))
    const child = spawn('sh', ['-ec', script], { cwd, env: { PATH: process.env.PATH, COMMAND, ...env } })
    const closed = once(child, 'close')
    const stop = (/** @type {NodeJS.Signals} */ signal = 'SIGTERM') => {
      child.kill(signal)
      return closed
    }
    defer(t, () => stop('SIGKILL'))
    const command = { child, closed, stop, printed: '' }
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (command.printed += text))
    return command
  }
  return {
    /** @param {string} sample */
    async run(sample) {
      const command = launch(sample)
      const [status] = await command.closed
      assert.equal(status, 0, command.printed)
      return command.printed
    },
    /** @param {string} sample */
    async start(sample, line = /^ready$/m) {
      const command = launch(sample)
      await until('the command has started', () => line.test(command.printed) || command.child.exitCode !== null)
      assert.match(command.printed, line)
      return command
    },
  }
}

/** @param {{ printed: string }} command */
const amqpUrlOf = ({ printed }) => /amqp:\S+/.exec(printed)[0]

/**
 * @param {TestContext} t
 * @param {{ printed: string }} command
 */
async function kafkaOf(t, { printed }) {
  const kafka = await connectKafka({ brokers: [/broker 1 is at (\S+)/.exec(printed)[1]] })
  defer(t, () => kafka.close())
  return kafka
}

/** @param {Kafka} kafka */
async function addOrders(kafka) {
  await sendTo(kafka.producer(), 'orders', 'two apples', 'a pear')
  await kafka.admin().setOffsets({ groupId: 'billing', topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })
}

/** @param {Kafka} kafka */
async function assertOrders(kafka) {
  const [{ high }] = await kafka.admin().fetchTopicOffsets('orders')
  const [{ partitions }] = await kafka.admin().fetchOffsets({ groupId: 'billing', topics: ['orders'] })
  assert.deepEqual([high, partitions[0].offset], ['2', '1'])
}

/**
 * @param {TestContext} t
 * @param {string} url
 */
async function addEmail(t, url) {
  const { channel, connection } = await client(t, url)
  await channel.assertQueue('emails', { durable: true })
  channel.sendToQueue('emails', Buffer.from('Welcome'), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
}

/** @param {string} url */
async function assertEmail(url, options = {}) {
  const connection = await amqplib.connect(url, options)
  try {
    const message = await (await connection.createChannel()).get('emails')
    assert.equal(message && String(message.content), 'Welcome')
  } finally {
    await connection.close()
  }
}

test('the commands of the manual back up, restore and salvage a cluster', TIMEOUT, async (t) => {
  const [serve, backUp, restore, salvage, ...others] = commandsOf(DATA)
  assert.deepEqual(others, [])
  const port = await freePorts(1)
  const { run, start } = terminal(t, scratch(t), { 5672: 0, 9090: port, '127.0.0.1:9090': `127.0.0.1:${port}` })
  const original = await start(`${serve} --port 0`)
  await addOrders(await kafkaOf(t, original))
  await addEmail(t, amqpUrlOf(original))
  await run(backUp)
  await original.stop()

  const restored = await start(`${restore} --port 0`)
  await assertOrders(await kafkaOf(t, restored))
  await assertEmail(amqpUrlOf(restored))
  assert.match(await run(salvage), /topics: 1, records: 2, groups: 1/)

  const version = (await run(commandsOf(FORMATS)[0])).trim()
  assert.ok(sectionOf(FORMATS, 'Formats').includes(`| **${version}** | database version`))
})

test('the code of the manual restores a snapshot and copies a topic', TIMEOUT, async (t) => {
  const cluster = await open(t, SINGLE)
  await addOrders(cluster.kafka())
  const code = `export default async (cluster) => {${samplesOf(DATA).join('')}return { topics, groups, records, offsetsKept }}`
  const { default: sample } = await import(`data:text/javascript,${encodeURIComponent(code)}`)
  assert.deepEqual(await sample(cluster), { topics: 1, groups: 1, records: 2, offsetsKept: true })
})

test('the commands of the manual migrate each kind of source, and serve the moved queues', TIMEOUT, async (t) => {
  const [dryRun, migrate, serve, fromRunning, fromSnapshot, toRabbit, ...others] = commandsOf('docs/operate/migrate.md')
  assert.deepEqual(others, [])
  const folder = scratch(t)
  const source = await open(t, { ...SINGLE, dataDir: join(folder, 'data') })
  const from = await source.listen({ port: 0, amqpPort: 0 })
  await addOrders(source.kafka())
  await addEmail(t, from.amqpUrl)

  const { cert, key, certFile } = await certificate(t)
  const secure = { port: 0, tls: { cert, key }, users: { alice: 'your-password', admin: 'your-password' } }
  const kafka = await open(t, SINGLE)
  const rabbit = await open(t, SINGLE)
  const { host } = new URL((await rabbit.listen({ ...secure, amqpPort: 0 })).amqpUrl)
  const addresses = {
    5672: 0,
    'localhost:9092': from[0],
    'kafka.example.com:9093': (await kafka.listen(secure))[0],
    'mq.example.com:5671': host,
  }
  const { run, start } = terminal(t, folder, addresses, { NODE_EXTRA_CA_CERTS: certFile })
  const [password] = dryRun.split('\n')
  await run(`${password}\n${fromRunning}`)
  await assertOrders(kafka.kafka())
  writeFileSync(join(folder, 'backup.zip'), await source.snapshot())
  await source.close()

  assert.match(await run(dryRun), /create +queue +emails +1 message/)
  assert.match(await run(migrate), /^Migrated and verified/m)
  const server = await start(serve)
  await assertEmail(amqpUrlOf(server))
  await server.stop()

  await kafka
    .kafka()
    .admin()
    .deleteTopics({ topics: ['orders', '__queues'] })
  assert.match(await run(fromSnapshot), /^Migrated and verified: 2 records/m)
  await assertOrders(kafka.kafka())

  await run(toRabbit)
  await assertEmail(`amqps://admin:your-password@${host}`, { ca: cert })
})

test('the command of the manual starts a queue server, and then a standby that takes over', TIMEOUT, async (t) => {
  const [serve] = commandsOf('docs/operate/journal.md')
  const brokers = await (await open(t, SINGLE)).listen({ port: 0 })
  const { start } = terminal(t, scratch(t), { 'localhost:9092': brokers[0], 5672: await freePorts(1) })
  const active = await start(serve)
  const standby = await start(serve, /^standby:/m)
  await addEmail(t, amqpUrlOf(active))
  await active.stop()
  await until('the standby has taken over', () => /^ready$/m.test(standby.printed))
  await assertEmail(amqpUrlOf(standby))
})
