// tabmq/jobs in browser tabs that are closed, reloaded or out of storage.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'
import { NONE, call, openInPage, storedFiles } from '../../support/apps/jobs.mjs'
import { seeded } from '../../support/seeded.mjs'
import { numberFrom } from '../../support/variables.mjs'

const SEED = numberFrom('SEED', 1)

const openJobsIn = (page, takeOver) => page.evaluate(openInPage, { attempts: 2, backoff: 50, takeOver })
const restart = (page) => page.evaluate(() => globalThis.queues.kill().then(() => globalThis.queues.start()))
const isIdle = async (page) => Object.entries(await call(page, 'counts')).every(([key, n]) => key === 'failed' || !n)

test(
  `each job ends as done, failed or removed while tabs and the server die, and no file is left (SEED=${SEED})`,
  { timeout: 300_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const random = seeded(SEED)
    const all = []
    await browser.context.exposeFunction('fateOf', (number, attempt) => {
      const job = all[number]
      if (job.refusals-- > 0) return 'refusal'
      job.lastAttempt = Math.max(job.lastAttempt, attempt)
      job.isDone ||= attempt > job.failures
      if (attempt > job.failures) return 'success'
      return attempt === 1 && job.hangs ? 'hang' : 'failure'
    })
    async function work(page, takeOver) {
      await openJobsIn(page, takeOver)
      await page.evaluate(() => {
        const handler = async ({ data: { number, ms, bytes, file }, attempt }) => {
          await new Promise((resolve) => setTimeout(resolve, ms))
          if (bytes.some((byte) => byte !== number % 256) || !(await globalThis.isWhole(file)))
            reportError(new Error(`job ${number} has changed`))
          const fate = await globalThis.fateOf(number, attempt)
          if (fate === 'refusal') return new Response('', { status: 429 })
          if (fate === 'hang') return new Promise(() => {})
          if (fate === 'failure') throw new Error(`job ${number}`)
        }
        globalThis.jobs.work(handler, { concurrency: 4, pauseOnStatus: [429], stallTimeout: 5000 })
      })
      return page
    }
    const openTab = async (takeOver) => work(await browser.open(`${site.url}/pages/blank.html`), takeOver)
    // The oldest one runs the cluster.
    const tabs = [await openTab(), await openTab()]

    async function add(page) {
      const job = { number: all.length, failures: random(3), lastAttempt: 0, id: '' }
      Object.assign(job, { refusals: Number(random(8) === 0), hangs: random(15) === 0 })
      all.push(job)
      const plan = { number: job.number, ms: random(20) ** 2, size: random(20) ** 4, fileSize: random(3) * 50_000 }
      const id = random(2) ? `photo-${job.number}` : undefined
      const delay = random(3) * 400
      const send = ({ size, fileSize, options, ...data }) => {
        const bytes = new Uint8Array(size).fill(data.number)
        const file = globalThis.fileOf(data.number, fileSize)
        return globalThis.jobs.add({ ...data, bytes, file }, options)
      }
      const given = { ...plan, options: { id, delay } }
      // If both calls stored it, the list would have it twice.
      const pages = id && delay > 0 ? [...tabs] : [page]
      const results = await Promise.allSettled(pages.map((one) => one.evaluate(send, given)))
      for (const result of results)
        if (result.status === 'rejected') unanswered(result.reason)
        else job.id = result.value
    }
    async function list(page) {
      const ids = await page.evaluate('jobs.list().then((all) => all.map(({ id }) => id))')
      assert.deepEqual(ids, [...new Set(ids)])
    }
    async function clear(page) {
      const earlier = all.filter((job) => job.id)
      for (const job of all) job.mayBeRemoved = true
      await call(page, 'clear')
      for (const job of earlier) job.isRemoved = true
    }
    async function remove(page) {
      const job = all.at(-1 - random(30))
      if (!job?.id || job.mayBeRemoved) return
      job.mayBeRemoved = true
      if (random(2)) job.mayBeRemoved = job.isRemoved = await call(page, 'remove', job.id)
      else job.isRemoved = await call(page, 'cancel', job.id).then(() => true)
    }
    async function retry(page) {
      for (const { id, data } of await call(page, 'failed', { limit: 1 }))
        if (await call(page, 'retry', id)) Object.assign(all[data.number], { failures: 0, isRetried: true })
    }
    const pause = (page) => call(page, 'pause')
    const resume = (page) => call(page, 'resume')
    const unanswered = (error) => assert.match(error.message, /been closed|context was destroyed|server has restarted/)
    const actions = [add, add, add, add, add, add, remove, remove, retry, list, pause, resume, resume]
    const act = () => actions[random(actions.length)](tabs[random(2)]).catch(unanswered)

    for (let round = 0; round < 9; round++) {
      for (let count = 0; count < 15; count++) await act()
      const underWay = Array.from({ length: 10 }, act)
      if (round % 3 === 0) await restart(tabs[random(2)])
      else if (round % 4 === 1) {
        const idle = tabs[1]
        tabs.splice(0, 2, await openTab(true), tabs[0])
        await idle.close()
      } else {
        const [page] = tabs.splice(round % 3 === 1 ? 0 : random(2), 1)
        tabs.push(await (random(2) ? page.close().then(() => openTab()) : page.reload().then(() => work(page))))
      }
      await Promise.all(underWay)
      if (round === 2) await clear(tabs[random(2)])
    }

    await resume(tabs[0])
    await until('all jobs have ended', () => isIdle(tabs[0]))
    await restart(tabs[0])
    await until('the repeated jobs have ended', () => isIdle(tabs[0]))
    const withFiles = await tabs[0].evaluate(
      'jobs.list().then((all) => all.flatMap((it) => (it.data.file.size ? it.id : [])))',
    )
    for (const { data, error, attempts } of await call(tabs[1], 'failed')) {
      const job = all[data.number]
      assert.deepEqual([error.message, attempts, job.lastAttempt], [`job ${job.number}`, 2, 2])
      assert.ok(
        !job.hasFailed && !job.isRemoved,
        `it is listed once, and not after its removal: ${JSON.stringify(job)}`,
      )
      job.hasFailed = true
    }
    const lost = all.filter((job) => job.id && !job.isDone && !job.hasFailed && !job.mayBeRemoved)
    assert.deepEqual(lost, [])
    const kept = await storedFiles(tabs[0])
    assert.deepEqual(
      withFiles.filter((id) => !kept.includes(id)),
      [],
      'jobs without their files',
    )
    await until('only failed jobs have files', async () =>
      (await storedFiles(tabs[0])).every((id) => withFiles.includes(id)),
    )
    await call(tabs[0], 'clear')
    assert.deepEqual(await storedFiles(tabs[1]), [])
    for (const key of ['id', 'isDone', 'hasFailed', 'isRemoved', 'isRetried'])
      t.diagnostic(`${key}: ${all.filter((job) => job[key]).length} of ${all.length}`)
  },
)

test('a full quota rejects add, and jobs that become due meanwhile make room', { timeout: 360_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await browser.open(`${site.url}/pages/blank.html`)
  const devtools = await browser.context.newCDPSession(page)
  await devtools.send('Storage.overrideQuotaForOrigin', { origin: site.url, quotaSize: 35_000_000 })
  await openJobsIn(page)
  const filling = page.evaluate(async () => {
    const photo = Array.from({ length: 50 }, () => crypto.getRandomValues(new Uint8Array(60_000)))
    for (;;) await globalThis.jobs.add(photo, { delay: 5000 })
  })
  await assert.rejects(filling, /the storage is full/)
  await until('all are due', async () => (await call(page, 'counts')).delayed === 0)
  // The first job must not hold up the others, although its failure can't be stored.
  await page.evaluate(() => {
    let first
    globalThis.jobs.work(({ id }) => new Response('', { status: id === (first ??= id) ? 500 : 200 }))
  })
  // Chromium can take 30 s to notice free space, and the storage can then become full once more.
  await until('all have ended', () => isIdle(page), { timeoutMs: 240_000 })
  await until('there is room', () => call(page, 'add', 'more', { delay: 1e9 }).catch(() => false))
  await restart(page)
  assert.deepEqual(await call(page, 'counts'), { ...NONE, delayed: 1, failed: 1 })
})

test('closing an idle tab restarts no job of another one, and ends no pause', { timeout: 180_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const tabs = []
  for (let count = 0; count < 3; count++) {
    tabs.push(await browser.open(`${site.url}/pages/blank.html`))
    await openJobsIn(tabs[count])
  }
  const [first, second, busy] = tabs
  const work = `var runs = []
    void jobs.work((job) => new Promise((end) => runs.push({ job, end })), { concurrency: 2 })`
  const runsIn = (page) => page.evaluate('runs.map(({ job }) => `${job.id} ${job.signal.aborted}`)')
  await busy.evaluate(work)
  for (const id of ['a', 'b']) await call(busy, 'add', 1, { id })
  await until('both run', async () => (await runsIn(busy)).length === 2)
  await second.evaluate(work)

  await first.close()
  await call(second, 'add', 1, { id: 'c' })
  await until('the new job runs', async () => (await runsIn(second)).length > 0)
  assert.deepEqual([await runsIn(second), await runsIn(busy)], [['c false'], ['a false', 'b false']])

  await call(second, 'pause')
  await until('all know of the pause', () => busy.evaluate('jobs.getSnapshot().paused'))
  await second.reload()
  await openJobsIn(second)
  await second.evaluate(work)
  await until('c waits', async () => (await call(busy, 'counts')).waiting === 1)
  await call(busy, 'cancel', 'b')
  await until('b is aborted', async () => `${await runsIn(busy)}` === 'a false,b true')
  await busy.evaluate('runs.forEach(({ end }) => end())')
  await until('a is done', async () => (await call(busy, 'list')).length === 1)
  assert.deepEqual(await call(busy, 'counts'), { ...NONE, waiting: 1, paused: { reason: 'manual' } })
  assert.deepEqual(await runsIn(second), [])

  // A pause that no server has heard of does not hold up `close`.
  await busy.evaluate('queues.kill()')
  await busy.evaluate('void jobs.close().then(() => (globalThis.isClosed = true))')
  await until('the jobs are closed', () => busy.evaluate('globalThis.isClosed'))
})

test(
  'a tab that takes over gets its jobs, although it is slow to start the brokers',
  { timeout: 180_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const [old, next] = await Promise.all([1, 2].map(() => browser.open(`${site.url}/pages/blank.html`)))
    await openJobsIn(old)
    await call(old, 'add', 1)
    await next.evaluate(() => {
      const { set } = Object.getOwnPropertyDescriptor(IDBRequest.prototype, 'onsuccess')
      Object.defineProperty(IDBOpenDBRequest.prototype, 'onsuccess', {
        set(listener) {
          set.call(this, listener && ((event) => setTimeout(listener, 1000, event)))
        },
      })
    })
    await openJobsIn(next, true)
    assert.deepEqual(await call(next, 'counts'), { ...NONE, waiting: 1 })
  },
)
