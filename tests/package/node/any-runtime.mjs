// The main uses of the package, without a test runner, so that Bun and Deno run them, too: `npm test runtimes`.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { connectKafka, createCluster } from '../../../dist/sdk/node.js'
import { openRegistry } from '../../../dist/sdk/registry.node.js'
import { kafkajs } from '../../support/node.mjs'

const { bun, deno, node } = process.versions
console.log(bun ? `Bun ${bun}` : deno ? `Deno ${deno}` : `Node ${node}`)
setTimeout(() => assert.fail('the process has not ended after a minute'), 60_000).unref?.()

const topic = 'orders'
const cluster = await createCluster({ brokers: 3, profile: 'lab', config: { 'default.replication.factor': 3 } })
/**
 * @param {string} key
 * @param {{ producer: () => any }} kafka
 */
async function send(key, kafka) {
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ key, value: 'x' }] })
  await producer.disconnect()
  console.log(`  sent: ${key}`)
}

await send('with its own client', cluster.kafka())
await send(
  'with kafkajs, without a port',
  kafkajs(cluster.bootstrapServers(), { socketFactory: cluster.socketFactory() }),
)
const brokers = await cluster.listen()
await send('with kafkajs, over TCP', kafkajs(brokers))
const remote = await connectKafka({ brokers })
await send('with connectKafka', remote)
await remote.close()
await cluster.kill(1)
await send('after a crash', cluster.kafka())
await cluster.start(1)

const file = await cluster.snapshot()
await cluster.reset()
await cluster.restore(file)
const consumer = cluster.kafka().consumer({ groupId: 'billing' })
await consumer.subscribe({ topics: [topic], fromBeginning: true })
const keys = new Set()
for await (const { message } of consumer) if (keys.add(message.key.text()).size === 5) break
console.log('  read all of them in a group, after snapshot, reset and restore')

const registry = await openRegistry(cluster)
const body = JSON.stringify({ schema: '"string"' })
assert.equal((await (await registry.fetch('/subjects/orders-key/versions', { method: 'POST', body })).json()).id, 1)
console.log('  registered a schema')

const jobs = await openJobs(cluster, 'uploads')
await jobs.add(new File(['a picture'], 'cat.jpg'))
const { data } = await new Promise((resolve) => jobs.work(resolve))
assert.deepEqual([data.name, await data.text()], ['cat.jpg', 'a picture'])
await jobs.close()
await cluster.close()
console.log('  ran a job')

const dataDir = mkdtempSync(join(tmpdir(), 'tabmq-test-'))
const stored = await createCluster({ dataDir })
await send('to a data folder', stored.kafka())
await stored.close()
rmSync(dataDir, { recursive: true })
