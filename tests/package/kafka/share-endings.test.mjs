// How a share consumer's work ends: a handler that stops its own consumer, and records that the group gives up.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { RejectError, clientOf, logLevel } from '../../../dist/sdk/node.js'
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

test('a loop hears of them too, with the topic of their dead letters', async (t) => {
  const { worker, givenUp } = await start(t, ['rejected', 'left'], { 'errors.deadletterqueue.topic.name': 'dlq.tasks' })
  for await (const { message, deliveryCount } of worker) {
    if (deliveryCount === 5) break
    await worker.acknowledge(message, message.value.text() === 'rejected' ? 'reject' : 'release')
  }
  assert.deepEqual(givenUp, ['0 rejected 1 null dlq.tasks', '1 exhausted 5 null dlq.tasks'])
})

test('a record whose deliveries were used up by workers that ended is reported before its last one', async (t) => {
  const { cluster, offset } = await start(t, ['long'], { 'share.delivery.count.limit': '3' })
  /** @type {string[]} */
  const steps = []
  t.mock.method(console, 'warn', (/** @type {string} */ text) => /delivery limit/.test(text) && steps.push('warning'))
  for (const visit of [1, 2, 3]) {
    const { port, end } = cluster.lend()
    const worker = (await clientOf(port)).kafka().shareConsumer({ groupId: 'workers' })
    worker.on(worker.events.LAST_DELIVERY, ({ payload }) => void steps.push(`last of ${payload.offset}`))
    await worker.subscribe({ topic: 'tasks', fromBeginning: true })
    await worker.run({ eachMessage: ({ deliveryCount }) => new Promise(() => steps.push(`delivery ${deliveryCount}`)) })
    await until('the task has begun', () => steps.includes(`delivery ${visit}`)).finally(end)
  }
  await until('the record is given up', async () => (await offset()) === '1')
  assert.deepEqual(steps, ['delivery 1', 'delivery 2', 'warning', 'last of 0', 'delivery 3'])
})
