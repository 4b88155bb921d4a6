// How a share consumer's work ends: a handler that stops its own consumer, and records that the group gives up.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { RejectError, clientOf, joinCluster, logLevel } from '../../../dist/sdk/node.js'
import { open, sendTo, until } from '../../support/node.mjs'

/**
 * @param {import('node:test').TestContext} t
 * @param {string[]} tasks
 * @param {Record<string, string>} [configs]
 */
async function start(t, tasks, configs = {}) {
  const cluster = await open(t, { brokers: 1, config: { 'num.partitions': 1 } })
  const kafka = cluster.kafka({ logLevel: logLevel.NOTHING })
  await sendTo(kafka.producer(), 'tasks', ...tasks)
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
  await kafka.admin().alterConfigs({ resources: [{ type: 32, name: 'workers', configEntries }] })
  const worker = kafka.shareConsumer({ groupId: 'workers' })
  await worker.subscribe({ topic: 'tasks', fromBeginning: true })
  /** @type {string[]} */
  const steps = []
  worker.on(worker.events.STOP, () => void steps.push('STOP'))
  /** @type {string[]} */
  const givenUp = []
  worker.on(worker.events.RECORD_FAILED, ({ payload }) => {
    const { groupId, topic, partition, offset, tries, reason, error, deadLetterTopic } = payload
    assert.deepEqual([groupId, topic, partition], ['workers', 'tasks', 0])
    givenUp.push(`${offset} ${reason} ${tries} ${error?.message ?? error} ${deadLetterTopic}`)
  })
  const offset = async () => (await kafka.admin().fetchShareOffsets({ groupId: 'workers' }))[0].partitions[0].offset
  return { cluster, kafka, worker, steps, givenUp, offset }
}

for (const end of /** @type {const} */ (['stop', 'disconnect'])) {
  for (const awaitsFirst of [false, true])
    test(`${end} settles in a handler${awaitsFirst ? ' after an await' : ''}, whose record is accepted`, async (t) => {
      const { worker, steps, offset } = await start(t, ['wanted', 'other'])
      worker.on(worker.events.DISCONNECT, () => void steps.push('DISCONNECT'))
      await worker.run({
        async eachMessage({ message }) {
          if (awaitsFirst) await turn()
          await worker[end]()
          steps.push(message.value.text())
        },
      })
      const events = end === 'stop' ? ['STOP'] : ['STOP', 'DISCONNECT']
      await until('the consumer has ended', () => steps.includes(events.at(-1)))
      assert.deepEqual([steps, await offset()], [['wanted', ...events], '1'])
    })

  test(`${end} settles in a loop, which can still acknowledge its record`, async (t) => {
    const { worker, steps, offset } = await start(t, ['wanted', 'other'])
    for await (const { message } of worker) {
      await turn()
      await worker[end]()
      steps.push(message.value.text())
      await worker.acknowledge(message, 'accept')
    }
    assert.deepEqual([steps, await offset()], [['wanted', 'STOP'], '1'])
  })
}

test("a stop from outside waits for the handler, also one from another consumer's handler", async (t) => {
  const { kafka, worker, steps, offset } = await start(t, ['slow'])
  await worker.run({
    async eachMessage() {
      steps.push('begun')
      await until('the stop is called', () => steps.includes('stops'))
      await turn()
      steps.push('ended')
    },
  })
  await until('the task has begun', () => steps.length > 0)
  const other = kafka.shareConsumer({ groupId: 'others' })
  await other.subscribe({ topic: 'tasks', fromBeginning: true })
  await other.run({
    async eachMessage() {
      steps.push('stops')
      await worker.stop()
      steps.push('stopped')
    },
  })
  await until('the stop has settled', () => steps.includes('stopped'))
  assert.deepEqual([steps, await offset()], [['begun', 'stops', 'ended', 'STOP', 'stopped'], '1'])
})

test('cluster.close settles in a handler, and the consumer stops', async (t) => {
  const { cluster, worker, steps } = await start(t, ['wanted', 'other'])
  await worker.run({
    async eachMessage({ message }) {
      await turn()
      await cluster.close()
      steps.push(message.value.text())
    },
  })
  await until('the consumer has stopped', () => steps.length > 1)
  assert.deepEqual(steps, ['wanted', 'STOP'])
})

test('a program hears of each record that is given up, and of no other', async (t) => {
  const tasks = ['good', 'rejected', 'invalid', 'fails', 'released', 'late']
  const { worker, givenUp, offset } = await start(t, tasks, { 'share.delivery.count.limit': '3' })
  await worker.run({
    async eachMessage({ message, deliveryCount, reject, release }) {
      const task = message.value.text()
      if (task === 'rejected') reject()
      if (task === 'invalid') throw new RejectError('no image')
      if (task === 'fails' || task === 'released' || (task === 'late' && deliveryCount < 3)) release()
      if (task === 'fails') throw new Error('offline')
    },
  })
  await until('all tasks are finished', async () => (await offset()) === '6')
  await worker.stop()
  assert.deepEqual(givenUp.sort(), [
    '1 rejected 1 null null',
    '2 rejected 1 no image null',
    '3 exhausted 3 offline null',
    '4 exhausted 3 null null',
  ])
})

test('a loop hears of them too, with the topic of their dead letters', { tags: ['more'] }, async (t) => {
  const { worker, givenUp } = await start(t, ['rejected', 'left'], { 'errors.deadletterqueue.topic.name': 'dlq.tasks' })
  for await (const { message, deliveryCount } of worker) {
    await worker.acknowledge(message, message.value.text() === 'rejected' ? 'reject' : 'release')
    if (deliveryCount === 5) break
  }
  assert.deepEqual(givenUp, ['0 rejected 1 null dlq.tasks', '1 exhausted 5 null dlq.tasks'])
})

test('a record is reported before its last delivery, which a stop does not use up', { timeout: 60_000 }, async (t) => {
  const { worker, steps, givenUp, offset } = await start(t, ['long'], { 'share.delivery.count.limit': '2' })
  worker.on(worker.events.LAST_DELIVERY, ({ payload }) => void steps.push(`last of ${payload.offset}`))
  for (const type of /** @type {const} */ ([undefined, 'accept']))
    for await (const { message, deliveryCount } of worker) {
      steps.push(`delivery ${deliveryCount}`)
      if (deliveryCount === 1 || type) await worker.acknowledge(message, type ?? 'release')
      if (deliveryCount === 2) break
    }
  const last = ['last of 0', 'delivery 2', 'STOP']
  assert.deepEqual([steps, givenUp, await offset()], [['delivery 1', ...last, ...last], [], '1'])
})

test("a worker's stop during the last delivery reports no loss", async (t) => {
  const { cluster } = await start(t, ['long'], { 'share.delivery.count.limit': '2' })
  const { port, end } = cluster.lend()
  t.after(() => end())
  const member = (await clientOf(port)).kafka({ logLevel: logLevel.NOTHING }).shareConsumer({ groupId: 'workers' })
  const steps = []
  member.on(member.events.RECORD_FAILED, ({ payload }) => void steps.push(payload.reason))
  await member.subscribe({ topic: 'tasks', fromBeginning: true })
  for (const type of /** @type {const} */ ([undefined, 'accept']))
    for await (const { message, deliveryCount } of member) {
      steps.push(deliveryCount)
      if (deliveryCount === 1 || type) await member.acknowledge(message, type ?? 'release')
      if (deliveryCount === 2) break
    }
  assert.deepEqual(steps, [1, 2, 2])
})

const offline = () => Promise.reject(new TypeError('Failed to fetch'))
const endless = () => new Promise(() => {})

/** Each way starts a member, and returns its `kafka`, its options, its handler and the function that ends it. */
const WAYS = {
  'a stop during a retry': ({ kafka }) => ({ kafka, handle: offline, end: (worker) => worker.stop() }),
  'a disconnect with records that the handler has not seen': ({ kafka }) => {
    const { promise, reject } = Promise.withResolvers()
    const end = (worker) => Promise.all([worker.disconnect(), reject(new Error('aborted'))])
    return { kafka, options: { maxRecords: 3 }, handle: () => promise, end }
  },
  'a signal': ({ kafka }) => {
    const view = new AbortController()
    const end = (worker) => (view.abort(), worker.stop())
    return { kafka, options: { signal: view.signal }, handle: offline, end }
  },
  'a handler that outlasts the stop': ({ cluster }) => ({
    kafka: cluster.kafka({ logLevel: logLevel.NOTHING, requestTimeout: 2000 }),
    handle: endless,
    end: (worker) => worker.stop(),
  }),
  'closing a joined cluster': async ({ cluster }) => {
    const joined = await joinCluster(await cluster.ui())
    return { kafka: joined.kafka({ logLevel: logLevel.NOTHING }), handle: offline, end: () => joined.close() }
  },
  'a lost connection': async ({ cluster }) => {
    const { port, end } = cluster.lend()
    return { kafka: (await clientOf(port)).kafka({ logLevel: logLevel.NOTHING }), handle: endless, end }
  },
}

for (const [name, way] of Object.entries(WAYS))
  test(`${name} costs no delivery`, async (t) => {
    const parts = await start(t, ['a', 'b', 'c'], { 'share.delivery.count.limit': '2' })
    for (let visit = 0; visit < 2; visit++) {
      const { kafka, options, handle, end } = await way(parts)
      const member = kafka.shareConsumer({ groupId: 'workers', ...options })
      await member.subscribe({ topic: 'tasks', fromBeginning: true })
      let hasBegun = false
      await member.run({ eachMessage: () => ((hasBegun = true), handle()) })
      await until('a task has begun', () => hasBegun)
      await end(member)
    }

    const handled = []
    await parts.worker.run({
      eachMessage: async ({ message, deliveryCount }) => void handled.push(`${message.value} ${deliveryCount}`),
    })
    await until('all tasks are finished', async () => (await parts.offset()) === '3')
    assert.deepEqual(handled.sort(), ['a 1', 'b 1', 'c 1'])
  })
