// How an outbox shares its requests, its memory and the thread among keys and partitions.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { defer, until } from '../../support/node.mjs'
import { NEVER, quietCluster } from '../../support/apps/outbox.mjs'

const topic = 'orders'

/**
 * @param {import('node:test').TestContext} t
 * @param {number} [numPartitions]
 */
async function openTopic(t, numPartitions = 1) {
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka()
  await kafka.admin().createTopics({ topics: [{ topic, numPartitions }] })
  const producer = kafka.producer()

  /**
   * Writes one record for each of `count` keys, which begin with `name`.
   * @param {string} name
   * @param {number} count
   * @param {{ partition?: number, value?: Uint8Array }} [fields]
   */
  function write(name, count, fields) {
    const messages = Array.from({ length: count }, (_, n) => ({ key: `${name} ${n}`, value: 'x', ...fields }))
    return producer.send({ topic, messages })
  }
  return { cluster, write }
}

/**
 * A `send` whose calls wait until the test answers them.
 * @param {import('node:test').TestContext} t
 */
function manualServer(t) {
  /** @type {{ key: string, answer: (isAccepted: boolean) => void }[]} */
  const calls = []
  let isClosed = false
  const close = () => {
    isClosed = true
    for (const { answer } of calls) answer(true)
  }
  defer(t, close)

  const send = ([{ key }]) => isClosed || new Promise((answer) => calls.push({ key: key.text(), answer }))
  return { calls, send, close }
}

for (const isReloaded of [false, true]) {
  test(`retries that hang leave a request for healthy keys${isReloaded ? ', also after a reload' : ''}`, async (t) => {
    const { cluster, write } = await openTopic(t)
    const server = manualServer(t)
    const options = {
      topic,
      retry: NEVER,
      timeout: 3_600_000,
      send: (records) => records[0].key.text().startsWith('good') || (records[0].tries > 0 && server.send(records)),
    }
    let outbox = await cluster.upstream(options)
    await write('bad', 12)
    await until('each key has failed', () => outbox.getSnapshot().failing === 12)

    if (isReloaded) {
      await outbox.stop()
      outbox = await cluster.upstream(options)
    } else {
      outbox.tryNow()
    }
    await until('the retries hang', () => server.calls.length >= 3)
    await write('good', 20)
    await until('the healthy keys are delivered', () => outbox.getSnapshot().delivered === 20)
    assert.equal(server.calls.length, 3)

    server.close()
    await until('all keys are delivered', () => outbox.getSnapshot().delivered === 32)
  })
}

test('healthy keys behind many that hang are sent after the first time-outs, within the concurrency', async (t) => {
  const { cluster, write } = await openTopic(t)
  await write('bad', 24)
  await write('good', 3)
  const keys = []
  let running = 0
  let mostRunning = 0
  const outbox = await cluster.upstream({
    topic,
    timeout: 500,
    retry: NEVER,
    async send([{ key }], { signal }) {
      keys.push(key.text())
      if (key.text().startsWith('good')) return true
      mostRunning = Math.max(mostRunning, ++running)
      await once(signal, 'abort')
      running--
      return false
    },
  })

  await until('the healthy keys are delivered', () => outbox.getSnapshot().delivered === 3)
  // On a busy machine, the second time-outs may come between them.
  assert.ok(keys.indexOf('good 2') < 8 && keys.indexOf('good 0') < 16, keys.join())
  assert.equal(mostRunning, 4)
})

test('with one request at a time, healthy keys wait for one retry that hangs, and retries go on', async (t) => {
  const { cluster } = await openTopic(t)
  const keys = []
  const outbox = await cluster.upstream({
    topic,
    concurrency: 1,
    maxRecords: 1,
    timeout: 50,
    retry: NEVER,
    send([{ key, tries }]) {
      keys.push(key.text())
      // The retries are now due before the second record of each healthy key.
      if (keys.length === 4) outbox.tryNow()
      return key.text().startsWith('good') || (tries > 0 && new Promise(() => {}))
    },
  })

  const written = ['bad 0', 'bad 1', 'bad 2', 'good 0', 'good 1', 'good 2', 'good 0', 'good 1', 'good 2']
  const messages = written.map((key) => ({ key, value: 'x' }))
  await cluster.kafka().producer().send({ topic, messages })
  await until('each has had two requests', () => keys.length === 12)
  assert.deepEqual(keys.slice(6), ['bad 0', 'good 0', 'good 1', 'good 2', 'bad 1', 'bad 2'])
})

test('a record does not wait for the backlog of another partition', async (t) => {
  const { cluster, write } = await openTopic(t, 2)
  await write('old', 200, { partition: 0 })
  const keys = []
  const outbox = await cluster.upstream({
    topic,
    concurrency: 1,
    async send([{ key }]) {
      keys.push(key.text())
      if (keys.length === 1) await write('fresh', 1, { partition: 1 })
      // This leaves the outbox time to fetch the fresh record.
      if (!keys.includes('fresh 0')) await setTimeout(50)
      return true
    },
  })

  await until('all are delivered', () => outbox.getSnapshot().delivered === 201)
  assert.ok(keys.indexOf('fresh 0') < 200, `it was request ${keys.indexOf('fresh 0')}`)
})

for (const concurrency of [1, 10]) {
  test(`other tasks run during a backlog whose send awaits nothing, with a concurrency of ${concurrency}`, async (t) => {
    const { cluster, write } = await openTopic(t)
    await write('key', 30)
    let callsInTask = 0
    let mostCallsInTask = 0
    const outbox = await cluster.upstream({
      topic,
      concurrency,
      send() {
        if (callsInTask++ === 0) setImmediate().then(() => (callsInTask = 0))
        mostCallsInTask = Math.max(mostCallsInTask, callsInTask)
        const end = performance.now() + 10
        while (performance.now() < end);
        return true
      },
    })

    await until('all are delivered', () => outbox.getSnapshot().delivered === 30)
    assert.ok(mostCallsInTask < 10, `${mostCallsInTask} calls in one task`)
  })
}

test('all partitions together hold 20 MiB of records, and all of their backlog is delivered', async (t) => {
  const { cluster, write } = await openTopic(t, 31)
  const value = new Uint8Array(1e6)
  for (let partition = 0; partition < 30; partition++) await write(`photo ${partition}`, 1, { partition, value })
  let isUp = false
  const tries = new Map()
  const outbox = await cluster.upstream({
    topic,
    retry: { initialRetryTime: 20, multiplier: 1 },
    send([record]) {
      tries.set(record.key.text(), record.tries)
      return isUp
    },
  })

  // Each record in memory is tried.
  await until('those that fit have failed often', () => [...tries.values()].filter((count) => count > 10).length >= 21)
  assert.equal(tries.size, 21)
  await write('note', 1, { partition: 30 })
  await until('a small record is tried all the same', () => tries.has('note 0'))

  isUp = true
  await until('all are delivered', () => outbox.getSnapshot().delivered === 31)
})

test('a partition whose failing keys fill the shared memory does not block the others', async (t) => {
  const { cluster, write } = await openTopic(t, 2)
  const value = new Uint8Array(1e6)
  for (let n = 0; n < 22; n++) await write(`bad ${n}`, 1, { partition: 0, value })
  const outbox = await cluster.upstream({ topic, retry: NEVER, send: ([{ key }]) => key.text().startsWith('good') })
  await until('the shared memory is full', () => outbox.getSnapshot().failing === 17)

  for (let n = 0; n < 6; n++) await write(`good ${n}`, 1, { partition: 1, value })
  await until('the other partition is delivered', () => outbox.getSnapshot().delivered === 6)
  assert.equal(outbox.getSnapshot().failing, 17)
})

test('a request holds the records of one key, or those without a key', async (t) => {
  const { cluster } = await openTopic(t)
  const messages = ['ann', null, 'ben', 'ann', null].map((key, n) => ({ key, value: String(n) }))
  await cluster.kafka().producer().send({ topic, messages })
  const requests = []
  await cluster.upstream({ topic, send: (records) => requests.push(records.map(({ value }) => value).join()) > 0 })

  await until('all are sent', () => requests.length === 3)
  assert.deepEqual(requests, ['0,3', '1,4', '2'])
})
