// A share consumer keeps a record whose handler has thrown, and retries it without using up its deliveries.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { RejectError, logLevel } from '../../../dist/sdk/node.js'
import { open, sendTo, until } from '../../support/node.mjs'

const QUICK = { initialRetryTime: 5, maxRetryTime: 20 }
/** Longer than any test. */
const NEVER = { initialRetryTime: 3_600_000 }

/** @param {number} length */
const numbered = (length) => Array.from({ length }, (_, n) => `${n}`)

/**
 * Tasks wait in one partition for a new group.
 * @param {import('node:test').TestContext} t
 * @param {string[]} tasks
 * @param {object} [options] of the consumer
 * @param {Record<string, string | number>} [config] of the broker
 */
async function start(t, tasks, options = {}, config = {}) {
  const cluster = await open(t, { brokers: 1, config, topics: ['tasks:1'] })
  const kafka = cluster.kafka({ logLevel: logLevel.NOTHING })
  await sendTo(kafka.producer(), 'tasks', ...tasks)
  const worker = kafka.shareConsumer({ groupId: 'workers', ...options })
  await worker.subscribe({ topic: 'tasks', fromBeginning: true })
  const offset = async () => (await kafka.admin().fetchShareOffsets({ groupId: 'workers' }))[0].partitions[0].offset
  return { cluster, kafka, worker, offset }
}

describe('retries in a share group', { concurrency: 3 }, () => {
  test('records outlast an outage that is longer than their locks, in their first delivery', async (t) => {
    const lockMs = 3000
    const { worker, offset } = await start(
      t,
      numbered(20),
      {},
      { 'group.share.min.record.lock.duration.ms': lockMs, 'group.share.record.lock.duration.ms': lockMs },
    )
    const handled = []
    let upAt
    await worker.run({
      async eachMessage({ message, deliveryCount }) {
        upAt ??= performance.now() + lockMs
        if (performance.now() < upAt) throw new TypeError('Failed to fetch')
        handled[Number(message.offset)] = deliveryCount
      },
    })
    await until('all tasks are finished', async () => (await offset()) === '20')
    assert.deepEqual(handled, Array(20).fill(1))
  })

  test('other records go on during a pause, and a stop does not wait for its end', async (t) => {
    const { worker, offset } = await start(t, ['bad', ...numbered(5)], { retry: NEVER, maxRecords: 1 })
    const seen = []
    await worker.run({
      async eachMessage({ message }) {
        seen.push(message.value.text())
        if (message.offset === '0') throw new Error('offline')
      },
    })
    await until('the others are handled', () => seen.length === 6)
    await worker.stop()

    await worker.run({
      eachMessage: async ({ message, deliveryCount }) => void seen.push(`${message.value} ${deliveryCount}`),
    })
    await until('all tasks are finished', async () => (await offset()) === '6')
    assert.deepEqual(seen, ['bad', ...numbered(5), 'bad 1'])
  })

  test('retries that are always due neither keep new records out nor exceed the concurrency', async (t) => {
    const { kafka, worker } = await start(t, numbered(5), { retry: { initialRetryTime: 0 } })
    let attempts = 0
    let running = 0
    let mostRunning = 0
    let hasNew = false
    await worker.run({
      concurrency: 2,
      async eachMessage({ message }) {
        attempts++
        mostRunning = Math.max(mostRunning, ++running)
        await new Promise((resolve) => setTimeout(resolve, 5))
        running--
        if (message.value.text() !== 'new') throw new Error('offline')
        hasNew = true
      },
    })
    await until('the tasks are retried', () => attempts > 20)
    await sendTo(kafka.producer(), 'tasks', 'new')
    await until('the new task is handled', () => hasNew)
    assert.equal(mostRunning, 2)
  })

  test('a retry can release or reject its record', async (t) => {
    const { worker, offset } = await start(t, ['task'], { retry: QUICK })
    const calls = []
    await worker.run({
      async eachMessage({ deliveryCount, attempt, release }) {
        calls.push(`${deliveryCount}.${attempt}`)
        if (attempt === 2 && deliveryCount === 1) release()
        throw attempt === 3 ? new RejectError('hopeless') : new Error('offline')
      },
    })
    await until('the task is finished', async () => (await offset()) === '1')
    assert.deepEqual(calls, ['1.1', '1.2', '2.1', '2.2', '2.3'])
  })

  test('after its retries a consumer reports a crash, and goes on unless restartOnFailure stops it', async (t) => {
    const answers = [true, false]
    const retry = { ...QUICK, retries: 2, restartOnFailure: async () => answers.shift() }
    const { worker, offset } = await start(t, ['task'], { retry })
    const steps = []
    worker.on(worker.events.CRASH, ({ payload }) => void steps.push(`${payload.error.message} ${payload.restart}`))
    await worker.run({
      async eachMessage({ deliveryCount }) {
        steps.push(deliveryCount)
        throw new Error('offline')
      },
    })
    await until('the consumer has stopped', () => steps.includes('offline false'))
    assert.deepEqual(steps, [1, 1, 1, 'offline true', 1, 1, 1, 'offline false'])
    assert.equal(await offset(), '0')
  })

  test('the pauses go on growing after a crash', async (t) => {
    const retry = { initialRetryTime: 5, factor: 0, maxRetryTime: 40, retries: 1 }
    const { worker } = await start(t, ['task'], { retry })
    const pauses = []
    worker.on(worker.events.CRASH, ({ payload }) => void pauses.push(Reflect.get(payload.error, 'retryTime')))
    await worker.run({ eachMessage: () => Promise.reject(new Error('offline')) })
    await until('three crashes', () => pauses.length >= 3)
    assert.deepEqual(pauses.slice(0, 3), [10, 40, 40])
  })

  test('in an outage a consumer leaves most of a backlog untouched', async (t) => {
    const { worker, offset } = await start(t, numbered(1000), { retry: NEVER })
    let attempts = 0
    await worker.run({
      async eachMessage() {
        attempts++
        throw new Error('offline')
      },
    })
    await until('many tasks have failed', () => attempts >= 100)
    assert.equal(await offset(), '0')
    await worker.stop()
    assert.equal(attempts, 100)

    await worker.run({ eachMessage: async () => {} })
    await until('all tasks are finished', async () => (await offset()) === '1000')
  })

  for (const keepDefinitions of [false, true])
    test(`a reset with keepDefinitions ${keepDefinitions} ends the retries of its records`, async (t) => {
      const { cluster, kafka, worker } = await start(t, ['old'], { retry: QUICK })
      const seen = []
      await worker.run({
        async eachMessage({ message }) {
          seen.push(message.value.text())
          throw new Error('offline')
        },
      })
      await until('the task is retried', () => seen.length > 1)
      await cluster.reset({ keepDefinitions })
      await cluster.waitFor({ group: 'workers' })
      await sendTo(kafka.producer(), 'tasks', 'new')
      await until('the new task has begun', () => seen.includes('new'))
      seen.length = 0
      await until('it is retried', () => seen.length >= 10)
      assert.deepEqual(new Set(seen), new Set(['new']))
    })
})
