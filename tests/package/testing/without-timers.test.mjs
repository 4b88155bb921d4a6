// While nothing fails, `reset` and `advanceTime` wait for events. This thread's timers never fire here, so a wait for
// one never ends.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import amqplib from 'amqplib'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { defer, open } from '../../support/node.mjs'
import { withoutTimers } from '../../support/system/timers.mjs'

const LIMIT = { timeout: 60_000 }
const MINUTE = 60_000

/** @param {import('node:test').TestContext} t */
const start = (t) => open(t, { brokers: 1, profile: 'test', config: {}, topics: ['orders:2'] })

/**
 * The threads that start from now on.
 * @param {import('node:test').TestContext} t
 */
function newThreads(t) {
  /** @type {import('node:worker_threads').Worker[]} */
  const threads = []
  const add = (/** @type {import('node:worker_threads').Worker} */ thread) => threads.push(thread)
  process.on('worker', add)
  defer(t, () => process.off('worker', add))
  return threads
}

for (const keepDefinitions of [false, true]) {
  test(`keepDefinitions ${keepDefinitions}: jobs need no timer and no thread after a reset`, LIMIT, async (t) => {
    const cluster = await start(t)
    const jobs = await openJobs(cluster, 'mail')
    /** @type {(data: unknown) => void} */
    let handle
    jobs.work(({ data }) => handle(data))
    const threads = newThreads(t)

    await withoutTimers(t, async () => {
      for (const round of [1, 2, 3]) {
        await jobs.pause()
        await jobs.add('left over')
        await cluster.reset({ keepDefinitions })

        const handled = new Promise((resolve) => (handle = resolve))
        await jobs.add(round, { delay: MINUTE })
        await cluster.advanceTime(MINUTE)
        assert.equal(await handled, round)
      }
    })
    assert.equal(threads.length, 0)
  })
}

test('amqplib finds an empty server after each reset, without a timer or a thread', LIMIT, async (t) => {
  const cluster = await start(t)
  const { amqpUrl = '' } = await cluster.listen({ amqpPort: 0 })
  const admin = cluster.kafka().admin()
  const configEntries = [{ name: 'log.retention.ms', value: '60000' }]
  const threads = newThreads(t)

  await withoutTimers(t, async () => {
    for (let round = 0; round < 3; round++) {
      await admin.alterConfigs({ resources: [{ type: 4, name: '', configEntries }] })
      await cluster.reset()

      const connection = await amqplib.connect(amqpUrl, { noDelay: true })
      const channel = await connection.createConfirmChannel()
      assert.equal((await channel.assertQueue('mail')).messageCount, 0)
      channel.sendToQueue('mail', Buffer.from('hello'), { persistent: true })
      await channel.waitForConfirms()
      await connection.close()
    }
  })
  assert.equal(threads.length, 0)
})

test('a reset gives back the memory of a queue server that has grown', LIMIT, async (t) => {
  const cluster = await start(t)
  const { amqpUrl = '' } = await cluster.listen({ amqpPort: 0 })
  const connection = await amqplib.connect(amqpUrl)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('mail')
  for (let count = 0; count < 40; count++) channel.sendToQueue('mail', Buffer.alloc(1 << 20))
  await channel.waitForConfirms()
  await connection.close()

  const threads = newThreads(t)
  await cluster.reset()
  assert.equal(threads.length, 1)
})
