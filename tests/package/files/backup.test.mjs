// A backup of a running cluster is whole. A copy of its folder, or an interrupted restore, does not pass as whole.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { connectKafka, salvage } from '../../../dist/sdk/node.js'
import { NOTHING, contentsOf } from '../../support/storage/contents.mjs'
import { defer, open, sendTo, tabmq, until } from '../../support/node.mjs'
import { channelOf, counts, drain, numbers, publish } from '../../support/queues/amqp.mjs'
import { filesIn, scratch, valuesOf } from '../../support/storage/folders.mjs'
import { client, serving } from '../../support/queues/queue-ports.mjs'

const ONE = { brokers: 1, config: {} }

/** Copies some files of a running cluster. Those that it deletes meanwhile are left out. */
function copy(from, to, pattern) {
  fs.mkdirSync(join(to, 'broker-1'), { recursive: true })
  for (const name of filesIn(from).filter((name) => pattern.test(name)))
    try {
      fs.copyFileSync(join(from, name), join(to, name))
    } catch (error) {
      if (error.code !== 'ENOENT') throw error
    }
}

test('a backup has all that was confirmed before it, while a busy queue has __queues trimmed', async (t) => {
  const dataDir = scratch(t)
  const indexLast = scratch(t)
  const indexFirst = scratch(t)
  const command = await serving(t, '--port', '0', '--control-port', '0', '--data-dir', dataDir)
  const [address, control] = [/broker 1 is at (\S+)/, /control port is at (\S+)/].map((line) =>
    String(line.exec(command.printed.out)?.[1]),
  )
  const kafka = await connectKafka({ brokers: [address] })
  const admin = kafka.admin()
  const producer = kafka.producer()
  defer(t, () => Promise.all([admin.disconnect(), producer.disconnect()]))
  const { channel } = await client(t, command.amqpUrl)
  for (const queue of ['old', 'busy', 'growing']) await channel.assertQueue(queue)
  await publish(channel, 'old', numbers(100))
  copy(dataDir, indexLast, /\.log$/)
  copy(dataDir, indexFirst, /index$/)

  await channel.consume('busy', (message) => message && channel.ack(message))
  let confirmed = 0
  let isBusy = true
  const busy = (async () => {
    for (; isBusy; confirmed++) {
      await publish(channel, 'busy', Array(10).fill('x'.repeat(4000)))
      await publish(channel, 'growing', [String(confirmed)])
      await sendTo(producer, 'events', String(confirmed))
    }
  })()
  const backups = []
  for (let round = 0; round < 2; round++) {
    const [{ high }] = await admin.fetchTopicOffsets('__queues')
    await until(
      'the old messages have moved',
      async () => Number((await admin.fetchTopicOffsets('__queues'))[0].low) > Number(high),
      { timeoutMs: 90_000 },
    )
    backups.push({ before: confirmed, file: new Uint8Array(await (await fetch(`${control}/snapshot`)).arrayBuffer()) })
  }
  isBusy = false
  await busy
  copy(dataDir, indexLast, /index$/)
  copy(dataDir, indexFirst, /\.log$/)

  const cluster = await open(t, ONE)
  const queues = await openQueues(cluster)
  const restored = async (file) => {
    await cluster.reset()
    await cluster.restore(file)
    const channel = await channelOf(t, queues)
    assert.deepEqual(await drain(channel, 'old'), numbers(100))
    return channel
  }
  for (const { before, file } of backups) {
    assert.deepEqual((await drain(await restored(file), 'growing')).slice(0, before), numbers(before))
    assert.deepEqual((await valuesOf(cluster, 'events')).slice(0, before).map(String), numbers(before))
  }
  for (const folder of [indexLast, indexFirst]) {
    const { complete, file } = await salvage({ dataDir: folder })
    const channel = await restored(file)
    // The index has copies of small writes, which may be all that the data files lack.
    if (!complete) continue
    assert.deepEqual(await drain(channel, 'growing'), numbers(confirmed))
    assert.deepEqual((await valuesOf(cluster, 'events')).map(String), numbers(confirmed))
  }
})

/** A snapshot with a queue, a group and these topics, and what a restore makes of it. */
async function saved(t, topics) {
  const cluster = await open(t, ONE)
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka().producer()
  for (const topic of topics) await sendTo(producer, topic, `a record of ${topic}`)
  await admin.setOffsets({ groupId: 'billing', topic: topics[0], partitions: [{ partition: 0, offset: '1' }] })
  await admin.alterConfigs({
    resources: [{ type: 32, name: 'billing', configEntries: [{ name: 'share.auto.offset.reset', value: 'earliest' }] }],
  })
  const channel = await channelOf(t, await openQueues(cluster))
  await channel.assertQueue('jobs')
  await publish(channel, 'jobs', numbers(3))
  const file = await cluster.snapshot()
  await cluster.reset()
  await cluster.restore(file)
  return { file, contents: await contentsOf(cluster) }
}

test('after Ctrl-C or SIGKILL during --load, the same command loads everything', { tags: ['more'] }, async (t) => {
  // Topics are written many at a time, and some must be left when the signal comes.
  const { file, contents } = await saved(t, numbers(60))
  const dataDir = scratch(t)
  const path = join(scratch(t), 'saved.zip')
  fs.writeFileSync(path, file)
  const args = ['--port', '0', '--data-dir', dataDir, '--load', path, '--profile', 'lab']
  const has = async (text) => {
    const logs = filesIn(dataDir).filter((name) => name.endsWith('.log'))
    const texts = await Promise.all(
      logs.map((name) => fs.promises.readFile(join(dataDir, name), 'latin1').catch(() => '')),
    )
    return texts.some((one) => one.includes(text))
  }
  for (const [signal, topic] of /** @type {const} */ ([
    ['SIGINT', 0],
    ['SIGKILL', 3],
  ])) {
    const command = tabmq(t, ...args)
    await until('a part is loaded', () => has(`a record of ${topic}`), { timeoutMs: 90_000 })
    command.child.kill(signal)
    await command.closed
  }
  const command = tabmq(t, ...args)
  await until('it is ready', () => /^ready$/m.test(command.printed.out), { timeoutMs: 90_000 })
  command.child.kill('SIGKILL')
  await command.closed
  const cluster = await open(t, { ...ONE, dataDir })
  assert.deepEqual(await contentsOf(cluster), contents)
  assert.equal((await counts(await openQueues(cluster))).jobs, 3)
})

test('a start removes an interrupted restore and says so, unless a client has written to its topics', async (t) => {
  const { file, contents } = await saved(t, ['a', 'b'])
  const warn = t.mock.method(console, 'warn', () => {})
  const warnings = () => warn.mock.calls.map((call) => call.arguments[0]).join('\n')
  const dataDir = scratch(t)
  const untouched = scratch(t)
  const first = await open(t, { ...ONE, dataDir })
  first.injectFault({ api: 'OffsetCommit', delayMs: 60_000, count: 'always' })
  first.restore(file).catch(() => {})
  const admin = first.kafka().admin()
  await until('only its end is left', async () => (await admin.fetchOffsets({ groupId: 'billing' })).length > 0)
  await assert.rejects(first.snapshot(), /A restore is under way/)
  await first.pause(1)
  copy(dataDir, untouched, /./)
  await first.resume(1)
  await sendTo(first.kafka().producer(), 'b', 'of a client')
  await first.kill(1)
  await first.close()
  assert.ok((await salvage({ dataDir: untouched })).warnings.some(({ code }) => code === 'restoreUnfinished'))

  const emptied = await open(t, { ...ONE, dataDir: untouched })
  assert.match(warnings(), /was interrupted, so its topics were removed: __queues, a, b/)
  assert.deepEqual(await contentsOf(emptied), NOTHING)

  const kept = await open(t, { ...ONE, dataDir })
  assert.match(warnings(), /its topics are incomplete.*a client has written to b/)
  assert.equal((await valuesOf(kept, 'b')).length, 2)
  await assert.rejects(kept.restore(file), { why: 'leftOver' })
  await kept
    .kafka()
    .admin()
    .deleteTopics({ topics: ['b'] })
  await kept.restore(file)
  assert.deepEqual(await contentsOf(kept), contents)
})
