// A cluster in Node: its own clients, faults, reset, and the end of the process.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { createCluster } from '../../../dist/sdk/node.js'
import { defer, kafkajs, open, until } from '../../support/node.mjs'

const PACKAGE = JSON.stringify(new URL('../../../dist/sdk/node.js', import.meta.url).href)
const JOBS = JSON.stringify(new URL('../../../dist/sdk/jobs.node.js', import.meta.url).href)

/**
 * Runs a program that imports the package. Rejects if the program does not end.
 * @param {string} body
 */
async function run(body) {
  const program = `import { createCluster } from ${PACKAGE}\n${body}`
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { timeout: 20_000 })
  const printed = { out: '', err: '' }
  child.stdout.on('data', (text) => (printed.out += text))
  child.stderr.on('data', (text) => (printed.err += text))
  const [code, signal] = await once(child, 'close')
  return { code, signal, ...printed }
}

test('a producer and a group of two go on when the leader is killed, and no acknowledged record is lost', async (t) => {
  const cluster = await open(t)
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] })
  /** @type {Set<string>} */
  const seen = new Set()
  for (let member = 0; member < 2; member++) {
    const consumer = kafka.consumer({ groupId: 'billing' })
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
    await consumer.run({ eachMessage: async ({ message }) => void seen.add(message.value.text()) })
  }
  const producer = kafka.producer()
  const send = (/** @type {number} */ from) =>
    Promise.all(
      Array.from({ length: 100 }, (_, n) =>
        producer.send({ topic: 'orders', messages: [{ key: `${n}`, value: `${from + n}` }] }),
      ),
    )
  await send(0)
  const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] })
  const { leader } = topics[0].partitions[0]
  const sending = send(100)
  await cluster.kill(leader)
  await sending
  await until('all records are read', () => seen.size === 200)
  await cluster.start(leader)
  assert.deepEqual(
    cluster.brokers().map(({ state }) => state),
    ['running', 'running', 'running'],
  )
})

test('unmodified kafkajs works without a port, through socketFactory', async (t) => {
  const cluster = await open(t)
  const kafka = kafkajs(cluster.bootstrapServers(), { socketFactory: cluster.socketFactory() })
  const producer = kafka.producer({ idempotent: true })
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ key: 'ann', value: 'two apples' }] })
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 })
  defer(t, () => Promise.all([producer.disconnect(), consumer.disconnect()]))
  await consumer.connect()
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  const value = await new Promise((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => resolve(message.value.toString()) }).catch(reject)
  })
  assert.equal(value, 'two apples')
})

test('reset leaves no topic, no group and no offset, and the names can be used again at once', async (t) => {
  const cluster = await open(t)
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  for (let round = 0; round < 3; round++) {
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 3 }] })
    const [{ baseOffset }] = await kafka
      .producer()
      .send({ topic: 'orders', messages: [{ value: `of round ${round}`, partition: 0 }] })
    assert.equal(baseOffset, '0')
    const consumer = kafka.consumer({ groupId: 'billing' })
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
    for await (const { message } of consumer) {
      assert.equal(message.value.text(), `of round ${round}`)
      break
    }
    await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })
    await cluster.reset()
    assert.deepEqual(await admin.listTopics(), [])
    assert.deepEqual(await admin.listGroups(), { groups: [] })
  }
})

test('reset removes the members of a group that still consumes', async (t) => {
  const cluster = await open(t)
  const kafka = cluster.kafka({ logLevel: 0 })
  await kafka.producer().send({ topic: 'orders', messages: [{ value: 'x' }] })
  // Or its next request for metadata would create the topic again.
  const consumer = kafka.consumer({ groupId: 'billing', allowAutoTopicCreation: false })
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: async () => {} })
  await cluster.reset()
  assert.deepEqual(await kafka.admin().listTopics(), [])
})

test('a storage that Node does not have is refused by name', async () => {
  await assert.rejects(createCluster({ storage: 'indexeddb' }), {
    name: 'TabmqOptionError',
    option: 'storage',
    message: "storage: must be 'memory', the only storage in Node",
  })
})

test('a wrong broker config and a missing wasm file are refused with the reason', async () => {
  await assert.rejects(createCluster({ config: { 'min.insync.replicas': 'many' } }), {
    name: 'TabmqStartError',
    message: /min\.insync\.replicas/,
  })
  await assert.rejects(createCluster({ wasmUrl: '/nowhere.wasm' }), { name: 'TabmqStartError', message: /nowhere/ })
})

test('a script that closes nothing ends by itself, after its calls are done', async () => {
  const { code, out, err } = await run(`
    const cluster = await createCluster({ brokers: 3 })
    const kafka = cluster.kafka()
    const [{ baseOffset }] = await kafka.producer().send({ topic: 'orders', messages: [{ value: 'x' }] })
    const consumer = kafka.consumer({ groupId: 'billing' })
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
    for await (const { message } of consumer) {
      console.log(baseOffset, message.value.text())
      break
    }`)
  assert.deepEqual({ code, out, err }, { code: 0, out: '0 x\n', err: '' })
})

test('a restore keeps the process alive while a broker is slow to answer', async () => {
  const { code, out, err } = await run(`
    const cluster = await createCluster({ brokers: 1 })
    await cluster.kafka().producer().send({ topic: 'orders', messages: [{ value: 'x' }] })
    const file = await cluster.snapshot()
    // The reset's clients keep their connections, so its other calls are done before one on a new connection is.
    await cluster.reset()

    const connect = cluster.connect.bind(cluster)
    cluster.connect = (...address) => {
      const port = connect(...address)
      const post = port.postMessage
      port.postMessage = (...firstRequest) => {
        port.postMessage = post
        setTimeout(() => port.postMessage(...firstRequest), 100).unref()
      }
      return port
    }
    console.log((await cluster.restore(file, { reset: true })).records)`)
  assert.deepEqual({ code, out, err }, { code: 0, out: '1\n', err: '' })
})

test('a running consumer keeps the process alive, and a closed cluster does not', async () => {
  const { code, out, err } = await run(`
    const cluster = await createCluster()
    const consumer = cluster.kafka({ logLevel: 0 }).consumer({ groupId: 'billing' })
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
    let handled
    const isHandled = new Promise((resolve) => (handled = resolve))
    await consumer.run({ eachMessage: async ({ message }) => handled(console.log(message.value.text())) })
    setTimeout(async () => {
      await cluster.kafka().producer().send({ topic: 'orders', messages: [{ value: 'late' }] })
      await isHandled
      await cluster.close()
    }, 500).unref()`)
  assert.deepEqual({ code, out, err }, { code: 0, out: 'late\n', err: '' })
})

test('an abandoned iterator does not keep the process alive after the cluster is closed', async () => {
  const { code, out, err } = await run(`
    const cluster = await createCluster()
    const kafka = cluster.kafka()
    await kafka.producer().send({ topic: 'orders', messages: [{ value: 'x' }] })
    async function readOne(groupId) {
      const consumer = kafka[groupId]({ groupId })
      await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
      console.log((await consumer[Symbol.asyncIterator]().next()).value.topic)
    }
    await readOne('consumer')
    await readOne('shareConsumer')
    await cluster.close()`)
  assert.deepEqual({ code, out, err }, { code: 0, out: 'orders\norders\n', err: '' })
})

/** Runs a program with a job whose handler ignores its signal, and never ends. */
const runWithHandler = (ending) =>
  run(`
    import { openJobs } from ${JOBS}
    const cluster = await createCluster({ brokers: 1 })
    const cancel = new AbortController()
    const jobs = await openJobs(cluster, 'uploads', { signal: cancel.signal })
    await jobs.add('x')
    let worker
    await new Promise((started) => (worker = jobs.work(() => new Promise(started))))
    ${ending}`)

test("a worker's close after the cluster's resolves without waiting for its handler", async () => {
  const result = await runWithHandler(`
    await cluster.close()
    await worker.close()
    console.log('closed')`)
  assert.deepEqual(result, { code: 0, signal: null, out: 'closed\n', err: '' })
})

test('neither an earlier close nor a later abort makes the process wait for a handler of a closed cluster', async () => {
  // A process that waited for the handler would end with a warning.
  for (const ending of ['jobs.close(); await cluster.close()', 'await cluster.close(); cancel.abort()'])
    assert.deepEqual(await runWithHandler(ending), { code: 0, signal: null, out: '', err: '' }, ending)
})

test('a consumer that is disconnected while it starts ends at once', { timeout: 20_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  await cluster
    .kafka()
    .producer()
    .send({ topic: 'orders', messages: [{ value: 'x' }] })
  // At each step of the start.
  for (let steps = 0; steps < 40; steps++) {
    const consumer = cluster.kafka().consumer({ topic: 'orders', from: 'earliest' })
    const running = consumer.run({ eachMessage: async () => {} }).catch((error) => error.message)
    for (let n = 0; n < steps; n++) await null
    await consumer.disconnect()
    assert.match((await running) ?? 'closed', /closed|stopped/)
  }
})

test('a cluster that is closed while it starts, or is in use, rejects all calls and leaves nothing behind', async () => {
  const { code, out, err } = await run(`
    const cluster = await createCluster({ brokers: 3 })
    await cluster.listen()
    const sending = cluster.kafka().producer().send({ topic: 'orders', messages: [{ value: 'x' }] })
    await cluster.close()
    for (const call of [sending, cluster.reset(), cluster.listen(), cluster.kill(1)])
      console.log(await call.then(() => 'done', ({ name }) => name))`)
  assert.deepEqual({ code, err }, { code: 0, err: '' })
  assert.deepEqual(out.trim().split('\n'), Array(4).fill('KafkaJSNonRetriableError'))
})

test("a send to a topic that can't be created fails with the reason, and its records are never written", async (t) => {
  const kafka = (await open(t, { brokers: 1, config: { 'default.replication.factor': 3 } })).kafka({ logLevel: 0 })
  const producer = kafka.producer()
  const send = () => producer.send({ topic: 'orders', messages: [{ value: 'x' }] })
  await assert.rejects(send(), {
    type: 'INVALID_REPLICATION_FACTOR',
    message: /'orders' can't be created.*only 1 broker/,
  })
  await kafka.admin().createTopics({ topics: [{ topic: 'orders', numPartitions: 1, replicationFactor: 1 }] })
  assert.equal((await send())[0].baseOffset, '0')
})

test('a paused leader is replaced, and is in sync again after resume', async (t) => {
  const cluster = await open(t)
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka({ requestTimeout: 1000, logLevel: 0 }).producer()
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1 }] })
  const partition = async () => (await admin.describeTopics({ topics: ['orders'] })).topics[0].partitions[0]
  const send = async () => (await producer.send({ topic: 'orders', messages: [{ value: 'x' }] }))[0].baseOffset
  await send()
  const { leader, leaderEpoch } = await partition()
  await cluster.pause(leader)
  assert.equal(await send(), '1')
  await cluster.resume(leader)
  await until('it is in sync in a later epoch', async () => {
    const now = await partition()
    return now.leaderEpoch > leaderEpoch && now.isr.includes(leader)
  })
  assert.equal(await send(), '2', 'the request that waited at the paused broker has written nothing')
  // The cluster must close all the same.
  await cluster.pause(leader)
})
