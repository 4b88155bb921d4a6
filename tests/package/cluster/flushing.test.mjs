// Which IndexedDB transactions wait for the disk.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '../../support/browser.mjs'
import { openBlank } from './tools.mjs'

const NEVER = '9223372036854775807'
const ROUNDS = 20

/** Notes the durability of each transaction that writes. It runs in a page or a worker. */
function watchWrites() {
  const { transaction } = IDBDatabase.prototype
  globalThis.writes = []
  IDBDatabase.prototype.transaction = function (...args) {
    const begun = Reflect.apply(transaction, this, args)
    if (begun.mode === 'readwrite') globalThis.writes.push({ database: this.name, durability: begun.durability })
    return begun
  }
}

/**
 * A page with a cluster. `flushesOf` runs a step in the page `ROUNDS` times, and counts the broker's strict
 * transactions meanwhile.
 * @param {import('node:test').TestContext} t
 * @param {object} config
 */
async function openWatched(t, config) {
  const { page } = await openBlank(t)
  await page.evaluate(watchWrites)
  await page.evaluate(async ([config, sdk]) => {
    const [{ createCluster }, { openJobs }] = await Promise.all([import(`${sdk}/index.js`), import(`${sdk}/jobs.js`)])
    const cluster = await createCluster({ name: 'test', brokers: 1, topics: ['orders'], config })
    const admin = cluster.kafka().admin()
    const producer = cluster.kafka().producer()
    const jobs = await openJobs(cluster, 'work')
    const send = (topic) => producer.send({ topic, messages: [{ value: 'v' }] })
    const commit = (offset) =>
      admin.setOffsets({ groupId: 'g', topic: 'orders', partitions: [{ partition: 0, offset: String(offset) }] })
    const addJob = (data = {}) => jobs.add(data)
    // The first calls also write metadata.
    await Promise.all([send('orders'), commit(0), addJob()])
    Object.assign(globalThis, { admin, send, commit, addJob })
  }, /** @type {const} */ ([config, '/sdk']))
  for (const worker of page.workers()) await worker.evaluate(watchWrites)

  async function takeFlushes() {
    const writes = await Promise.all(page.workers().map((one) => one.evaluate(() => globalThis.writes.splice(0))))
    const durabilities = writes.flat().map(({ durability }) => durability)
    assert.ok(!durabilities.includes('relaxed'), 'in Firefox, a relaxed transaction endangers the strict ones')
    return durabilities.filter((durability) => durability === 'strict').length
  }
  /** @param {(round: number) => unknown} step */
  async function flushesOf(step) {
    await takeFlushes()
    for (let round = 1; round <= ROUNDS; round++) await page.evaluate(step, round)
    return takeFlushes()
  }
  /** The broker also flushes its metadata and its housekeeping, so the step is repeated until a count is exact. */
  const needsOnly = (count, step, name) =>
    until(`${name} needs ${count} flushes`, async () => (await flushesOf(step)) === count)
  return { page, flushesOf, needsOnly, takeFlushes }
}

const STEPS = {
  send: () => globalThis.send('orders'),
  commit: (offset) => globalThis.commit(offset),
  job: () => globalThis.addJob(),
}

test('by default, each acknowledged write is flushed, unless its topic says otherwise', { tags: ['ci'] }, async (t) => {
  const { page, flushesOf, needsOnly, takeFlushes } = await openWatched(t, {})
  for (const [name, step] of Object.entries(STEPS)) assert.ok((await flushesOf(step)) >= ROUNDS, name)

  const takeFromPage = () => page.evaluate(() => globalThis.writes.splice(0))
  const ofCatalog = (await takeFromPage()).filter(({ database }) => database === 'tabmq/test')
  assert.deepEqual(new Set(ofCatalog.map(({ durability }) => durability)), new Set(['strict']), 'the catalog')
  // A smaller file would be a part of the job's record.
  await page.evaluate(() => globalThis.addJob({ file: new File([new Uint8Array(20_000)], 'cat.jpg') }))
  assert.equal((await takeFromPage()).at(-1)?.durability, 'strict', "a job's file")

  const configure = (configs) =>
    page.evaluate(async (configs) => {
      const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
      await globalThis.admin.alterConfigs({ resources: [{ type: 2, name: 'orders', configEntries }] })
    }, configs)
  await configure({ 'flush.messages': '10' })
  await needsOnly(ROUNDS / 10, STEPS.send, 'send')

  await configure({ 'flush.messages': NEVER, 'flush.ms': '200' })
  await takeFlushes()
  await page.evaluate(STEPS.send)
  await until('flush.ms has flushed the record', takeFlushes)
})

test('log.flush.interval.messages spares records, offsets and jobs the flush, but no topic or deletion', async (t) => {
  const { flushesOf, needsOnly } = await openWatched(t, { 'log.flush.interval.messages': 10_000 })
  for (const [name, step] of Object.entries(STEPS)) await needsOnly(0, step, name)

  const deleteBefore = (offset) =>
    globalThis.admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: String(offset) }] })
  assert.ok((await flushesOf(deleteBefore)) >= ROUNDS)
  const createTopic = (round) => globalThis.admin.createTopics({ topics: [{ topic: `topic-${round}` }] })
  assert.ok((await flushesOf(createTopic)) >= ROUNDS)
})
