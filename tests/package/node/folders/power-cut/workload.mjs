// The program whose power is cut: `workload.mjs FOLDER BROKERS PARTITIONS RUN`. Run 1 starts a cluster and uses each
// way to store and delete. Run 2 recovers it. The notes go into the recording, in order with the file operations.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import fs from 'node:fs'
import { join } from 'node:path'
import { untilWith } from '../../../../support/pages/until.js'
import { App, COMPACTED, QUEUE, idOf, recordFact } from './app.mjs'
import { survey } from './survey.mjs'

const until = untilWith({ timeoutMs: 60_000, pauseMs: 20 })
const [dataDir, brokers, partitions, run] = process.argv.slice(2)
const recording = fs.openSync(String(process.env.TABMQ_RECORDING), 'a')
const note = (/** @type {object} */ event) => void fs.writeSync(recording, `${JSON.stringify(event)}\n`)
const begin = (/** @type {string} */ name) => note({ type: 'phase', name })
const range = (/** @type {number} */ length) => Array.from({ length }, (_, at) => at)

/** Single and outstanding sends to segments that roll, with a reader and its commits. */
async function send() {
  const reader = app.kafka.consumer({ topic: 'orders', from: 'earliest' })
  await reader.run({
    // A record that was delivered must not vanish either.
    eachMessage: async ({ message }) =>
      app.acknowledge({ [recordFact('orders', 0, idOf(message.value))]: Number(message.offset) }),
  })
  for (let round = 0; round < 6; round++) {
    await Promise.all(range(3).map((at) => app.send('orders', [0, 0], 100 + 900 * at)))
    const [offset] = Object.values(await app.send('orders', [0], 5000))
    await app.commit('orders', Number(offset) + 1)
  }
  await reader.disconnect()
}

/** These records contain a part of the folder's own index, as a backup would. Recovery must not take it for entries. */
async function sendToMany() {
  const headers = { backup: fs.readFileSync(join(dataDir, 'broker-1', 'index')).subarray(0, 200) }
  for (const bytes of [100, 3000, 100, 30_000, 100]) await app.send('clicks', range(Number(partitions)), bytes, headers)
}

async function sendLarge() {
  for (const bytes of [300_000, 100, 300_000, 100_000, 300_000, 100]) await app.send('photos', [0], bytes)
}

async function transact() {
  for (const [at, end] of /** @type {const} */ (['commit', 'abort', 'commit', 'commit']).entries()) {
    await app.send('clicks', [0])
    await app.transact('invoices', end, { topic: 'clicks', offset: at + 1 })
  }
}

async function compact() {
  for (const at of range(16)) await app.put(`key-${at % 3}`, at === 13)
  await until('the first record is compacted away', async () => {
    for await (const { message } of app.kafka.consumer({ topic: COMPACTED, from: 'earliest' }))
      return message.offset !== '0'
    return false
  })
  await app.put('key-0')
}

async function deleteRecords() {
  for (const offset of [3, 16, 30]) {
    await app.delete(
      (fact, value) => fact.startsWith('record orders/') && value < offset,
      () => app.admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset }] }),
    )
    await app.send('orders', [0])
  }
}

/** The second topic of the name has fewer records than the group had read of the first. */
async function recreateTopic() {
  await app.createTopic('drafts', 2)
  await app.send('drafts', [0, 0, 0, 1], 2000)
  await app.commit('drafts', 3)
  await app.delete(
    (fact) => fact.includes(' drafts/'),
    () => app.admin.deleteTopics({ topics: ['drafts'] }),
  )
  await app.createTopic('drafts', 1)
  await app.send('drafts', [0])
}

/** @param {import('amqplib').ConfirmChannel} channel */
async function publishAndAck(channel) {
  for (const bytes of [100, 5000, 300_000, 100]) {
    await Promise.all([app.publish(channel, bytes), app.publish(channel, 100)])
    const message = await channel.get(QUEUE)
    assert(message)
    // An ack has no answer, but it is stored before a later publish is.
    await app.change({ [`message ${idOf(message.content)}`]: null }, () => {
      channel.ack(message)
      return app.publish(channel, 100)
    })
  }
}

/** @param {Awaited<ReturnType<App['openQueues']>>['jobs']} jobs */
async function runJobs(jobs) {
  await Promise.all([2000, 400_000, 2000].map((bytes) => app.addJob(jobs, bytes)))
  const ends = new EventTarget()
  /** @type {Record<string, null>} */
  const finished = {}
  jobs.on('done', ({ id }) => {
    finished[`job ${id}`] = null
    ends.dispatchEvent(new Event('done'))
  })
  const worker = jobs.work(({ id }) => app.ask({ [`job ${id}`]: null }))
  await once(ends, 'done')
  await worker.close()
  // Like an ack, a job's end is announced at once, and is stored before a later job is.
  await app.change({ ...finished }, () => app.addJob(jobs, 20_000))
}

async function useQueues() {
  const { channel, jobs, close } = await app.openQueues()
  await Promise.all([publishAndAck(channel), runJobs(jobs)])
  await close()
}

async function firstRun() {
  begin('creating topics')
  await app.createTopic('orders', 1, { 'segment.bytes': '20000' })
  await Promise.all([
    app.createTopic('clicks', Number(partitions)),
    app.createTopic('photos', 1, { 'segment.bytes': '650000' }),
    app.createTopic('invoices', 2),
    app.createTopic(COMPACTED, 1, {
      'cleanup.policy': 'compact',
      'segment.bytes': '1024',
      'min.cleanable.dirty.ratio': '0.01',
    }),
  ])
  begin('sending')
  await Promise.all([send(), sendToMany(), sendLarge()])
  begin('transactions')
  await transact()
  begin('queues')
  await useQueues()
  begin('compaction')
  await compact()
  begin('deleting')
  await Promise.all([deleteRecords(), recreateTopic()])

  begin('a clean stop and start')
  await app.cluster.close()
  app = Object.assign(await App.open(dataDir, Number(brokers), 2, note), { stored: app.stored })
  await app.send('orders', [0])

  begin('a reset that keeps definitions')
  await app.delete(
    (fact) => !/^(topic|offset) /.test(fact),
    () => app.cluster.reset({ keepDefinitions: true }),
  )
  await app.send('orders', [0, 0])
  begin('a reset')
  await app.delete(
    () => true,
    () => app.cluster.reset(),
  )
  await app.createTopic('orders', 1)
  await app.send('orders', [0])
}

async function recover() {
  begin('the first writes after a recovery')
  note({ type: 'surveyed', facts: await survey(app) })
}

const isFirst = run === '1'
begin(isFirst ? 'the first start' : 'a recovery')
let app = await App.open(dataDir, Number(brokers), isFirst ? 1 : 3, note)
await (isFirst ? firstRun() : recover())
begin('a clean stop')
await app.cluster.close()
