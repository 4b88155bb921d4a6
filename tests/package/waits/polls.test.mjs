// The waits poll when the cluster has done something, and share their polls.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import amqplib from 'amqplib'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { defer, open, sendTo } from '../../support/node.mjs'
import { withoutTimers } from '../../support/system/timers.mjs'
import { ONE_BROKER } from '../../support/queues/amqp.mjs'
import { gated, outlasts } from './tools.mjs'

/** @import { TestContext } from 'node:test' */

const LIMIT = { timeout: 60_000 }

/** @param {TestContext} t */
const start = (t) => open(t, { ...ONE_BROKER, topics: ['orders:1:1', 'noise:1:1'] })

/**
 * Calls `heard` with each poll that a broker's thread gets, and with a function that passes the poll on.
 * @param {TestContext} t
 * @param {(pass: () => void) => void} heard
 */
function interceptPolls(t, heard) {
  const { postMessage } = Worker.prototype
  Worker.prototype.postMessage = function (message, ...rest) {
    const pass = () => postMessage.call(this, message, ...rest)
    return message.data?.type === 'progress' ? heard(pass) : pass()
  }
  t.after(() => void (Worker.prototype.postMessage = postMessage))
}

/** @param {TestContext} t */
function countPolls(t) {
  const polls = { count: 0 }
  interceptPolls(t, (pass) => {
    polls.count++
    pass()
  })
  return polls
}

/**
 * Starts a consumer of `orders`.
 * @param {TestContext} t
 * @param {import('../../../dist/sdk/node.js').Cluster} cluster
 * @param {string} groupId
 * @param {Parameters<import('../../../dist/sdk/node.js').Consumer['run']>[0]} [options]
 */
async function consume(t, cluster, groupId, options) {
  const consumer = cluster.kafka({ logLevel: 0 }).consumer({ groupId })
  defer(t, () => consumer.disconnect())
  await consumer.subscribe({ topics: ['orders'] })
  await consumer.run({ eachMessage: async () => {}, ...options })
}

test("withoutTimers holds back the package's own timers", LIMIT, async (t) => {
  const cluster = await start(t)
  const later = pause(300, 'still waiting')
  /** @type {Promise<string> | undefined} */
  let outcome

  await withoutTimers(t, async () => {
    outcome = cluster.waitFor({ group: 'billing', timeout: 1 }).catch(({ name }) => name)
    assert.equal(await Promise.race([outcome, later]), 'still waiting')
  })
  assert.equal(await outcome, 'KafkaJSTimeout')
})

test('waits for a share consumer and for jobs need no timer', LIMIT, async (t) => {
  const cluster = await start(t)
  const kafka = cluster.kafka({ logLevel: 0 })
  const jobs = await openJobs(cluster, 'uploads')
  const consumer = kafka.shareConsumer({ groupId: 'billing' })
  defer(t, () => consumer.disconnect())
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: async () => void (await jobs.add('photo')) })
  await cluster.waitFor({ group: 'billing' })

  await withoutTimers(t, async () => {
    let done = 0
    const isReady = cluster.waitFor({ queue: 'jobs.uploads' })
    jobs.work(() => void done++)
    await isReady

    const producer = kafka.producer()
    for (let round = 1; round <= 10; round++) {
      await sendTo(producer, 'orders', 'apple', 'pear', 'plum')
      await cluster.drained()
      assert.equal(done, 3 * round)
    }
  })
})

test('drained leaves a consumer with its own commit interval alone', LIMIT, async (t) => {
  const cluster = await start(t)
  await consume(t, cluster, 'billing')
  await consume(t, cluster, 'archive', { autoCommitInterval: 600_000 })
  await Promise.all(['billing', 'archive'].map((group) => cluster.waitFor({ group })))

  await sendTo(cluster.kafka().producer(), 'orders', 'apple')
  await cluster.drained({ group: 'billing' })
  await outlasts((limit) => cluster.drained(limit), /ms: group 'archive' has a lag of 1 in [^;]*$/)
})

test('drained notices a send that has just left, although nobody has awaited it', LIMIT, async (t) => {
  const cluster = await start(t)
  const { amqpUrl } = await cluster.listen({ amqpPort: 0 })
  const connection = await amqplib.connect(amqpUrl, { noDelay: true })
  defer(t, () => connection.close())
  const channel = await connection.createChannel()
  await channel.assertQueue('mail')

  let handled = 0
  await channel.consume('mail', (message) => {
    handled++
    channel.ack(message)
  })
  await consume(t, cluster, 'billing', { eachMessage: async () => void handled++ })
  await cluster.waitFor({ group: 'billing' })
  const producer = cluster.kafka().producer()
  await sendTo(producer, 'orders', 'apple')
  await cluster.drained()

  for (let round = 2; round <= 200; round++) {
    if (round % 2 === 0) channel.sendToQueue('mail', Buffer.from('hello'))
    else void sendTo(producer, 'orders', 'apple')
    await cluster.drained()
    assert.equal(handled, round)
  }
})

test('many waits at once share their polls', LIMIT, async (t) => {
  const cluster = await start(t)
  const groups = Array.from({ length: 50 }, (_, number) => `group-${number}`)
  await Promise.all(groups.map((group) => consume(t, cluster, group)))
  await Promise.all(groups.map((group) => cluster.waitFor({ group })))

  const polls = countPolls(t)
  await Promise.all(groups.map((group) => cluster.waitFor({ group })))
  assert.equal(polls.count, 2)
})

test('a long wait polls rarely beside an idle cluster, and does not spin beside a busy one', LIMIT, async (t) => {
  const cluster = await start(t)
  const handler = gated()
  await consume(t, cluster, 'billing', { eachMessage: handler.eachMessage })
  defer(t, () => handler.open())
  await cluster.waitFor({ group: 'billing' })

  const producer = cluster.kafka().producer()
  handler.close()
  await sendTo(producer, 'orders', 'apple')
  const polls = countPolls(t)
  const drained = cluster.drained({ group: 'billing' })

  /** A slow machine only lowers this rate. */
  async function pollsPerSecond(/** @type {() => Promise<unknown>} */ work) {
    const before = polls.count
    const began = performance.now()
    while (performance.now() - began < 1000) await work()
    return (1000 * (polls.count - before)) / (performance.now() - began)
  }

  const idle = await pollsPerSecond(() => pause(100))
  assert.ok(idle > 0 && idle < 40, `${idle} polls a second`)
  const busy = await pollsPerSecond(() => sendTo(producer, 'noise', 'tick'))
  assert.ok(busy > 0 && busy < 100, `${busy} polls a second`)

  handler.open()
  await drained
  assert.deepEqual(handler.got, ['apple'])
})

test('a broker that needs over a second for each answer is not taken for absent', LIMIT, async (t) => {
  const cluster = await start(t)
  await consume(t, cluster, 'billing')
  await cluster.waitFor({ group: 'billing' })

  interceptPolls(t, (pass) => void setTimeout(pass, 1200))
  assert.deepEqual(await cluster.waitFor({ group: 'billing' }), { blindSpots: [] })
})

// This comes last, because a producer with `linger` changes all later waits of its thread.
test('drained gives a record time to leave a producer in which it lingers', LIMIT, async (t) => {
  const cluster = await start(t)
  await sendTo(cluster.kafka().producer({ linger: 5 }), 'orders', 'apple')

  for (let round = 0; round < 20; round++) {
    const began = performance.now()
    await cluster.drained()
    // A lower bound holds on a busy machine, too.
    assert.ok(performance.now() - began > 5)
  }
})
