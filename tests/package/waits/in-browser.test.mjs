// `waitFor` and `drained` in a tab that has joined, while another tab has the brokers and the queue server.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'
import { openInPage } from '../../support/apps/jobs.mjs'
import { outlasts } from './tools.mjs'

test('a joined tab waits for a chain from Kafka to a job, without opening the queues', async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const owner = await browser.open(`${site.url}/pages/blank.html`)
  await owner.evaluate(openInPage)
  const guest = await browser.open(`${site.url}/pages/blank.html`)
  await guest.evaluate(async (url) => {
    globalThis.cluster = await (await import(url)).createCluster({ name: 'album', topics: ['photos:2'] })
  }, '/sdk/index.js')
  await owner.evaluate(async () => {
    const cluster = globalThis.cluster
    const jobs = globalThis.jobs
    const gate = new Promise((resolve) => (globalThis.finish = resolve))
    globalThis.done = []
    jobs.work(({ data }) => gate.then(() => void globalThis.done.push(data)))
    const consumer = cluster.kafka().consumer({ groupId: 'gallery' })
    await consumer.subscribe({ topic: 'photos' })
    void consumer.run({ eachMessage: ({ message }) => jobs.add(message.value.text()) })
  })
  const refusal = await guest.evaluate(async () => {
    const cluster = globalThis.cluster
    await Promise.all([cluster.waitFor({ group: 'gallery' }), cluster.waitFor({ queue: 'jobs.uploads' })])
    await cluster
      .kafka()
      .producer()
      .send({ topic: 'photos', messages: [{ value: 'cat' }] })
    await cluster.drained({ group: 'gallery' })
    return cluster.drained({ timeout: 2000 }).catch(({ message }) => `${cluster.role}: ${message}`)
  })
  assert.match(refusal, /^joined: .* queue 'jobs.uploads' has 0 ready and 1 unacknowledged/)
  await Promise.all([guest.evaluate(() => globalThis.cluster.drained()), owner.evaluate(() => globalThis.finish())])
  assert.deepEqual(await owner.evaluate(() => globalThis.done), ['cat'])
})

test("drained waits for the tab's worker of jobs, which connects again after a restore", async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await browser.open(`${site.url}/pages/blank.html`)
  await page.evaluate(openInPage)
  const runs = await page.evaluate(async () => {
    const cluster = globalThis.cluster
    const jobs = globalThis.jobs
    await jobs.add('cat')
    const snapshot = await cluster.snapshot()
    let runs = 0
    const worker = jobs.work(() => void runs++)
    await cluster.drained()
    await cluster.restore(snapshot, { reset: true })
    await cluster.drained()
    await worker.close()
    await jobs.add('dog')
    await cluster.drained({ except: [{ queue: 'jobs.uploads' }] })
    return runs
  })
  assert.equal(runs, 2)
})

test('the consumer of a joined tab commits at once for drained', { timeout: 60_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const owner = await browser.open(`${site.url}/pages/blank.html`)
  await owner.evaluate(openInPage)
  const guest = await browser.open(`${site.url}/pages/blank.html`)

  const outcome = await guest.evaluate(async (url) => {
    const cluster = await (await import(url)).createCluster({ name: 'album', topics: ['photos:2'] })
    const producer = cluster.kafka().producer()
    const consumer = cluster.kafka().consumer({ groupId: 'gallery' })
    let handled = 0
    await consumer.subscribe({ topic: 'photos' })
    await consumer.run({ eachMessage: async () => void handled++ })
    await cluster.waitFor({ group: 'gallery' })
    await producer.send({ topic: 'photos', messages: [{ value: 'cat' }] })
    await cluster.drained()

    // While the clock stands still, the commit interval never ends.
    const stoppedAt = performance.now()
    performance.now = () => stoppedAt
    for (let round = 0; round < 10; round++) {
      await producer.send({ topic: 'photos', messages: [{ value: 'dog' }] })
      await cluster.drained()
    }
    return { role: cluster.role, handled }
  }, '/sdk/index.js')
  assert.deepEqual(outcome, { role: 'joined', handled: 11 })
})

test('drained asks the table of another handle in its tab', async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  const outcome = await page.evaluate(async (url) => {
    const { createCluster } = await import(url)
    const cluster = await createCluster({ name: 'album', topics: ['photos'] })
    const table = (await createCluster({ name: 'album' })).kafka().table({ topic: 'photos' })
    await table.ready
    await cluster
      .kafka()
      .producer()
      .send({ topic: 'photos', messages: [{ key: 'cat', value: '1' }] })
    await table.sync()
    return cluster.drained()
  }, '/sdk/index.js')
  assert.deepEqual(outcome, { blindSpots: [] })
})

test("a job is unfinished although its worker has ended with the owner's tab", { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const owner = await browser.open(`${site.url}/pages/blank.html`)
  await owner.evaluate(openInPage)
  const guest = await browser.open(`${site.url}/pages/blank.html`)
  await guest.evaluate(async (url) => {
    globalThis.cluster = await (await import(url)).createCluster({ name: 'album', brokers: 1 })
  }, '/sdk/index.js')
  await owner.evaluate(async () => {
    await globalThis.jobs.add('cat')
    await new Promise((started) => globalThis.jobs.work(() => new Promise(() => started(null))))
  })
  await owner.close()

  const drained = (/** @type {{ timeout: number }} */ limit) =>
    guest
      .evaluate((limit) => globalThis.cluster.drained(limit).catch(({ name, message }) => ({ name, message })), limit)
      .then((result) => ('blindSpots' in result ? result : Promise.reject(result)))
  await outlasts(drained, /the queues are not open/)
  await guest.evaluate(async (url) => {
    globalThis.jobs = await (await import(url)).openJobs(globalThis.cluster, 'uploads')
  }, '/sdk/jobs.js')
  await outlasts(drained, /'jobs.uploads' has 1 ready/)
  await guest.evaluate(() => void globalThis.jobs.work(() => {}))
  await drained({ timeout: 30_000 })
})
