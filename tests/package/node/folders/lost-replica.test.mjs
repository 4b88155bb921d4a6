// Three brokers shut down, their folders are deleted or damaged, and they refill each other.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { open, sendTo, tabmq, until } from '../../../support/node.mjs'
import { contentsOf, scratch, valuesOf } from '../../../support/storage/folders.mjs'
import { client } from '../../../support/queues/queue-ports.mjs'

const cleanShutdowns = (dataDir) =>
  fs.readFileSync(join(dataDir, 'broker-1', 'index'), 'latin1').split('clean-shutdown').length - 1

test('records, offsets and queues survive while any one broker keeps its folder', { tags: ['quick'] }, async (t) => {
  const dataDir = scratch(t)
  const warn = t.mock.method(console, 'warn', () => {})
  const channelOf = async (cluster) => (await client(t, (await cluster.listen({ amqpPort: 0 })).amqpUrl)).channel
  let cluster = await open(t, { dataDir, topics: ['orders:1:3', 'single:3:1'] })
  await sendTo(cluster.kafka().producer(), 'orders', 'a', 'b')
  const partitions = [{ partition: 0, offset: '1' }]
  await cluster.kafka().admin().setOffsets({ groupId: 'shipping', topic: 'orders', partitions })
  const channel = await channelOf(cluster)
  await channel.assertQueue('jobs', { durable: true })
  channel.sendToQueue('jobs', Buffer.from('kept'), { persistent: true })
  await channel.waitForConfirms()

  for (const deleted of [[3], [1, 2]]) {
    const admin = cluster.kafka().admin()
    await until('all replicas are in sync, and all brokers vote', async () => {
      const { topics } = await admin.fetchTopicMetadata({ topics: ['orders', '__queues', '__consumer_offsets'] })
      const isInSync = topics.flatMap((topic) => topic.partitions).every(({ isr }) => isr.length === 3)
      return isInSync && (await admin.describeQuorum()).observers.length === 0
    })
    await cluster.close()
    assert.ok(cleanShutdowns(dataDir) > 0)
    for (const id of deleted) await fs.promises.rm(join(dataDir, `broker-${id}`), { recursive: true })

    cluster = await open(t, { dataDir })
    assert.deepEqual((await valuesOf(cluster, 'orders')).map(String), ['a', 'b'])
    const [committed] = await cluster.kafka().admin().fetchOffsets({ groupId: 'shipping' })
    assert.equal(committed.partitions[0].offset, '1')
    assert.equal((await (await channelOf(cluster)).checkQueue('jobs')).messageCount, 1)
    const warnings = warn.mock.calls.map((call) => call.arguments[0]).join('\n')
    for (const id of deleted) assert.match(warnings, new RegExp(`broker ${id}.*storage is empty`))
    for (const id of deleted) assert.match(warnings, new RegExp(`broker ${id} has lost all records of single-\\d`))
    assert.doesNotMatch(warnings, /records of orders/)
    assert.deepEqual(
      (await cluster.acceptLoss()).map(({ topic, to }) => [topic, to]),
      deleted.map(() => ['single', null]),
    )
  }
})

test('replicas that are all damaged, in different records, repair each other', async (t) => {
  const dataDir = scratch(t)
  const warn = t.mock.method(console, 'warn', () => {})
  const values = ['first', 'damaged on 1', 'damaged on 2', 'damaged on 3', 'last']
  let cluster = await open(t, { dataDir, topics: ['orders:1:3'], config: { 'min.insync.replicas': 3 } })
  const producer = cluster.kafka().producer()
  for (const value of values) await sendTo(producer, 'orders', value)
  await cluster.close()

  for (const id of [1, 2, 3]) {
    const folder = join(dataDir, `broker-${id}`)
    const [[name, bytes]] = contentsOf(folder).filter(([, content]) => content.includes(values[id]))
    bytes[bytes.indexOf(values[id])] ^= 1
    fs.writeFileSync(join(folder, name), bytes)
  }

  cluster = await open(t, { dataDir, config: {} })
  assert.deepEqual((await valuesOf(cluster, 'orders')).map(String), values)
  for (const id of [1, 2, 3]) {
    const warning = `broker ${id} can't read orders-0 at offset ${id}`
    await until(warning, () => warn.mock.calls.some((call) => call.arguments[0].includes(warning)))
  }
  await sendTo(cluster.kafka().producer(), 'orders', 'new')
  assert.deepEqual((await valuesOf(cluster, 'orders')).map(String), [...values, 'new'])
})

test('the folder of another broker or cluster is refused and stays as it is', async (t) => {
  const ours = scratch(t)
  const theirs = scratch(t)
  for (const dataDir of [ours, theirs]) await (await open(t, { dataDir })).close()
  t.mock.method(console, 'warn', () => {})
  for (const source of [join(ours, 'broker-1'), join(theirs, 'broker-3')]) {
    const folder = join(ours, 'broker-3')
    fs.rmSync(folder, { recursive: true })
    fs.cpSync(source, folder, { recursive: true })
    const before = contentsOf(folder)
    const cluster = await open(t, { dataDir: ours })
    assert.match(cluster.brokers()[2].reason, /its folder belongs to broker \d of cluster .*, not to broker 3/)
    await cluster.close()
    assert.deepEqual(contentsOf(folder), before)
  }
})

test('Ctrl-C and SIGTERM are clean shutdowns', async (t) => {
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM'])) {
    const dataDir = scratch(t)
    const { child, printed, closed } = tabmq(t, '--data-dir', dataDir, '--port', '0')
    await until('the command is ready', () => /^ready$/m.test(printed.out))
    assert.equal(cleanShutdowns(dataDir), 0)
    child.kill(signal)
    assert.deepEqual(await closed, [0, null])
    assert.equal(cleanShutdowns(dataDir), 1)
  }
})
