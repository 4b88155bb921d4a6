// A storage that fails costs only its own broker, and the console, the events and the health check say why.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka, createCluster } from '../../../../dist/sdk/node.js'
import { COMMAND, defer, fromRoot, open, sendTo, until } from '../../../support/node.mjs'
import { contentsOf, scratch, valuesOf } from '../../../support/storage/folders.mjs'
import { client } from '../../../support/queues/queue-ports.mjs'

/**
 * Runs the command.
 * @param {import('node:test').TestContext} t
 * @param {string[]} flags
 */
async function command(t, flags, { openFiles = 1024, env = {} } = {}) {
  const args = [COMMAND, '--port', '0', '--control-port', '0', '--profile', 'lab', ...flags]
  const child = spawn('sh', ['-c', `ulimit -n ${openFiles}; exec "$@"`, 'sh', process.execPath, ...args], {
    env: { ...process.env, ...env },
  })
  const exited = new Promise((resolve) => child.on('exit', resolve))
  defer(t, () => (child.kill('SIGKILL'), exited))
  let printed = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (printed += text))
  const isReady = () => /^ready$/m.test(printed) || (child.exitCode !== null && assert.fail(printed))
  await until('the command is ready', isReady, { timeoutMs: 90_000 })
  const url = /^the control port is at (.*)$/m.exec(printed)?.[1]
  const call = async (/** @type {string} */ path, method = 'GET') => {
    const response = await fetch(url + path, { method })
    return { ...Object(await response.json()), status: response.status }
  }
  const { bootstrapServers, amqpUrl } = await call('/ready')
  const kafka = await connectKafka({ brokers: bootstrapServers.split(','), logLevel: 0 })
  defer(t, () => kafka.close())
  return {
    kafka,
    amqpUrl,
    call,
    printed: () => printed,
    warnings: () => printed.split('\n').filter((line) => line.startsWith('tabmq: broker ')),
  }
}

/**
 * Puts a folder in the place of a broker's index. Returns the undo.
 * @param {string} dataDir
 * @param {number} id
 */
function blockIndex(dataDir, id) {
  const index = join(dataDir, `broker-${id}`, 'index')
  fs.renameSync(index, `${index}.kept`)
  fs.mkdirSync(join(index, 'blocked'), { recursive: true })
  return () => {
    fs.rmSync(index, { recursive: true })
    fs.renameSync(`${index}.kept`, index)
  }
}

/**
 * The command's environment for failing-disk.cjs, and a function that sets its fault.
 * @param {import('node:test').TestContext} t
 */
function failingDisk(t) {
  const file = join(scratch(t), 'fault.json')
  const set = (/** @type {object} */ fault) => {
    fs.writeFileSync(`${file}.next`, JSON.stringify(fault))
    fs.renameSync(`${file}.next`, file)
  }
  set({})
  return {
    set,
    env: { NODE_OPTIONS: `--require "${fromRoot('tests/package/node/folders/failing-disk.cjs')}"`, TABMQ_FAULT: file },
  }
}

/**
 * A closed cluster of three brokers with two records.
 * @param {import('node:test').TestContext} t
 */
async function storedCluster(t) {
  const dataDir = scratch(t)
  const cluster = await open(t, { dataDir })
  await sendTo(cluster.kafka().producer(), 'orders', 'a', 'b')
  await cluster.close()
  return dataDir
}

const toEach = (/** @type {number} */ length) => Array.from({ length }, (_, partition) => ({ partition, value: 'x' }))

test('two brokers run without a third whose storage does not open, and one alone fails with the cause', async (t) => {
  const dataDir = await storedCluster(t)
  blockIndex(dataDir, 1)
  const unblockSecond = blockIndex(dataDir, 2)
  const stored = contentsOf(join(dataDir, 'broker-1'))
  await assert.rejects(createCluster({ dataDir }), { name: 'TabmqStartError', message: /did not start: .*EISDIR/ })
  unblockSecond()

  const flags = ['--data-dir', dataDir, '--topic', 'single:6:1', '--topic', 'triple:3:3', '--amqp-port', '0']
  const { kafka, amqpUrl, call, warnings } = await command(t, flags)
  assert.match(warnings().join('\n'), /^tabmq: broker 1 is down: .*EISDIR.*move the folder broker-1.*tabmq salvage.*$/)
  const health = await call('/health')
  assert.equal(health.status, 503)
  assert.match(health.error, /^broker 1 is down: .*EISDIR/)
  await kafka.producer().send({ topic: 'single', messages: toEach(6) })
  await kafka.producer().send({ topic: 'triple', messages: toEach(3) })
  await sendTo(kafka.producer(), 'orders', 'c')
  assert.deepEqual((await valuesOf({ kafka: () => kafka }, 'orders')).map(String), ['a', 'b', 'c'])
  await (await client(t, amqpUrl)).channel.assertQueue('jobs', { durable: true })
  assert.deepEqual(contentsOf(join(dataDir, 'broker-1')), stored)

  fs.renameSync(join(dataDir, 'broker-1'), join(scratch(t), 'aside'))
  assert.equal((await call('/brokers/1/start', 'POST')).status, 200)
  const inSync = async () =>
    (await kafka.admin().fetchTopicMetadata({ topics: ['orders'] })).topics[0].partitions[0].isr
  await until('the broker has refilled', async () => (await inSync()).includes(1))
  await until('the cluster is healthy', async () => (await call('/health')).status === 200)
  await until('the console says so', () => warnings().includes('tabmq: broker 1: Its storage works again.'))
})

test('two brokers run without a third whose storage takes no writes', async (t) => {
  const dataDir = await storedCluster(t)
  const disk = failingDisk(t)
  disk.set({ call: 'writeSync', code: 'EIO', path: 'broker-1' })
  const { kafka, call } = await command(t, ['--data-dir', dataDir], disk)
  assert.match((await call('/health')).error, /^broker 1\b.*EIO/)
  await sendTo(kafka.producer(), 'orders', 'c')
})

test('a write that does not end is named, and is acknowledged when it has', async (t) => {
  const disk = failingDisk(t)
  const { kafka, call, warnings } = await command(t, ['--data-dir', scratch(t), '--topic', 'orders'], disk)
  const producer = kafka.producer()
  await sendTo(producer, 'orders', 'a')
  disk.set({ call: 'writeSync', hangs: true })
  const waiting = sendTo(producer, 'orders', 'b')
  await until('the health check fails', async () => /not answer.*\(file write\)/.test((await call('/health')).error))
  disk.set({})
  await waiting
  await until('the console says that it is over', () => warnings().length > 1)
  assert.match(warnings().join('\n'), /^tabmq: broker 1: Its storage does not answer: .*\n.*works again\.$/)
  assert.deepEqual((await valuesOf({ kafka: () => kafka }, 'orders')).map(String), ['a', 'b'])
})

test('while a flush does not end, its write waits and the broker answers others', async (t) => {
  const disk = failingDisk(t)
  const { kafka, call } = await command(t, ['--data-dir', scratch(t), '--topic', 'orders'], disk)
  await sendTo(kafka.producer(), 'orders', 'a')
  disk.set({ call: 'fdatasync', hangs: true })
  let isAcknowledged = false
  const waiting = sendTo(kafka.producer(), 'orders', 'b').then(() => (isAcknowledged = true))
  await until('the health check fails', async () => /not answer.*\(file sync\)/.test((await call('/health')).error))
  assert.deepEqual([(await kafka.admin().fetchTopicOffsets('orders'))[0].high, isAcknowledged], ['1', false])
  disk.set({})
  await waiting
  await until('the cluster is healthy', async () => (await call('/health')).status === 200)
})

test('a write whose flush fails is acknowledged only after one that succeeds, and is stored once', async (t) => {
  for (const code of ['EIO', 'ENOSPC']) {
    const disk = failingDisk(t)
    const { kafka, call } = await command(t, ['--data-dir', scratch(t), '--topic', 'orders'], disk)
    const producer = kafka.producer({ idempotent: true })
    await sendTo(producer, 'orders', 'a')
    disk.set({ call: 'fdatasync', code })
    let isAcknowledged = false
    const waiting = sendTo(producer, 'orders', 'b').then(() => (isAcknowledged = true))
    await until('the health check fails', async () => /EIO|is full/.test((await call('/health')).error))
    assert.equal(isAcknowledged, false)
    disk.set({})
    await waiting
    assert.deepEqual((await valuesOf({ kafka: () => kafka }, 'orders')).map(String), ['a', 'b'], code)
  }
})

test('publishers learn whether the disk fails or is full, and only a full one asks for deletions', async (t) => {
  for (const [code, reason, warning, isFull] of [
    ['EIO', 'storage failure', 'publishers are blocked (storageFailed)', false],
    ['ENOSPC', 'low on disk', 'publishers are blocked (diskFull)', true],
  ]) {
    const disk = failingDisk(t)
    const { amqpUrl, printed } = await command(t, ['--data-dir', scratch(t), '--amqp-port', '0'], disk)
    const { connection, channel } = await client(t, amqpUrl)
    await channel.assertQueue('orders')
    const publish = () => channel.sendToQueue('orders', Buffer.from('tea'), { persistent: true })
    const blocked = once(connection, 'blocked')

    disk.set({ call: 'fdatasync', code })
    publish()
    await until('the block is reported', () => printed().includes('publishers are blocked'))
    publish()
    assert.deepEqual(await blocked, [reason])
    assert.ok(printed().includes(String(warning)), printed())
    assert.equal(/is full|purge|delete/.test(printed()), isFull, printed())

    disk.set({})
    await channel.waitForConfirms()
  }
})

test('with a low limit of open files, many partitions take records and clients still connect', async (t) => {
  const flags = ['--data-dir', scratch(t), '--brokers', '3', '--topic', 'wide:100:3', '--amqp-port', '0']
  const { kafka, amqpUrl, warnings } = await command(t, flags, { openFiles: 256 })
  await kafka.producer().send({ topic: 'wide', messages: toEach(100) })
  await Promise.all(Array.from({ length: 40 }, () => client(t, amqpUrl)))
  assert.deepEqual(warnings(), [])
})

test('a broker goes on with one descriptor, and without any says so once, until it is over', async (t) => {
  const disk = failingDisk(t)
  const { kafka, call, warnings } = await command(t, ['--data-dir', scratch(t), '--topic', 'wide:20'], disk)
  const send = () => kafka.producer().send({ topic: 'wide', messages: toEach(20) })
  disk.set({ call: 'openSync', code: 'ENFILE', openFiles: 1 })
  await send()
  assert.deepEqual(warnings(), [])

  disk.set({ call: 'openSync', code: 'EMFILE' })
  const waiting = send()
  await until('the health check fails', async () => /EMFILE.*ulimit -n/.test((await call('/health')).error))
  disk.set({})
  await waiting
  await until('the console says that it is over', () => warnings().length > 1)
  assert.match(warnings().join('\n'), /^tabmq: broker 1: Its storage fails: EMFILE.*\n.*works again\.$/)
  assert.equal((await call('/health')).status, 200)
  assert.equal((await valuesOf({ kafka: () => kafka }, 'wide')).length, 40)
})

test('the health check names a full storage and blocked publishers, until there is room', async (t) => {
  const { kafka, amqpUrl, call, warnings } = await command(t, ['--memory-bytes', '4194304', '--amqp-port', '0'])
  const { channel } = await client(t, amqpUrl)
  await channel.assertQueue('jobs', { durable: true })
  for (let sent = 0; sent < 4; sent++) await sendTo(kafka.producer(), 'load', 'x'.repeat(900_000))
  channel.sendToQueue('jobs', Buffer.alloc(900_000), { persistent: true })
  const both = /^broker 1: .*memory is full.*\nthe queue server is blocked: ./
  await until('the health check has both', async () => both.test((await call('/health')).error))
  await kafka.admin().deleteTopics({ topics: ['load'] })
  await until('the cluster is healthy', async () => (await call('/health')).status === 200)
  await until('the console says both', () => /memory is full.*has room again/s.test(warnings().join()))
})
