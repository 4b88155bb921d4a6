// A full or damaged journal, as the user of the command or the package sees it.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import amqplib from 'amqplib'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { defer, freePorts, open, tabmq, until } from '../../support/node.mjs'
import { contentsOf, scratch } from '../../support/storage/folders.mjs'

const SLOWLY = { timeoutMs: 120_000 }

/**
 * @param {import('node:test').TestContext} t
 * @param {string} url
 */
async function channelTo(t, url) {
  const connection = (await amqplib.connect(url)).on('error', () => {})
  defer(t, () => void connection.close().catch(() => {}))
  return connection.createConfirmChannel()
}

/**
 * @param {import('amqplib').ConfirmChannel} channel
 * @param {string} queue
 * @param {number} count
 */
async function publish(channel, queue, count) {
  await channel.assertQueue(queue)
  for (let n = 0; n < count; n++)
    channel.sendToQueue(queue, Buffer.from(`${queue}-${n}-`.padEnd(10_000)), { persistent: true })
  await channel.waitForConfirms()
}

test('the command says why publishers are blocked, and that acks behind an old message have ended it', async (t) => {
  const port = await freePorts(2)
  const { printed } = tabmq(t, '--memory-bytes', '20000000', '--port', `${port}`, '--amqp-port', `${port + 1}`)
  await until('it is ready', () => /^ready$/m.test(printed.out), SLOWLY)
  const url = `amqp://127.0.0.1:${port + 1}`
  const sender = await channelTo(t, url)
  const worker = await channelTo(t, url)
  await publish(sender, 'old', 1)
  const filling = publish(sender, 'jobs', 2200)
  await until('the block is reported', () => printed.err.includes('publishers are blocked (diskFull)'), SLOWLY)
  await worker.consume('jobs', (message) => worker.ack(message))
  await until('its end is reported', () => printed.err.includes('publishers are no longer blocked'), SLOWLY)
  await filling
  assert.equal((await worker.checkQueue('old')).messageCount, 1)
})

test('a flipped bit costs one batch, a foreign record nothing, and both are reported', async (t) => {
  const options = { brokers: 1, config: {}, dataDir: scratch(t) }
  const first = await open(t, options)
  const channel = await channelTo(t, (await first.listen({ amqpPort: 0 })).amqpUrl)
  for (const queue of ['a', 'b']) await publish(channel, queue, 200)
  await first.close()
  const path = join(
    options.dataDir,
    String(contentsOf(options.dataDir).find(([, bytes]) => bytes.includes('a-70-'))[0]),
  )
  const bytes = readFileSync(path)
  bytes[bytes.indexOf('a-70-')] ^= 1
  writeFileSync(path, bytes)

  const cluster = await open(t, options)
  const queues = await openQueues(cluster)
  const [a, b] = (await queues.api('GET', '/api/queues')).body.map(({ messages }) => messages)
  assert.ok(a < 200 && a > 160 && b === 200, `${a} and ${b} messages`)
  assert.deepEqual(
    queues.damage.map(({ kind }) => kind),
    ['unreadable'],
  )
  assert.match(queues.damage[0].message, /^offsets \d+ to \d+ of __queues are damaged/)

  const [{ from, to }] = queues.damage
  await until('the loss is listed', () => cluster.losses().length > 0)
  assert.deepEqual(cluster.losses(), [{ topic: '__queues', partition: 0, from, to }])
  await cluster.snapshot()

  const reports = []
  queues.on('damage', ({ kind, from, to }) => reports.push([kind, from, to]))
  const [{ baseOffset }] = await cluster
    .kafka()
    .producer()
    .send({ topic: '__queues', messages: [{ key: 'who', value: 'else' }] })
  await queues.api('PUT', '/api/queues/%2F/c', { durable: true })
  await until('it is reported', () => reports.length > 0)
  assert.deepEqual(reports, [['foreign', Number(baseOffset), Number(baseOffset) + 1]])
})
