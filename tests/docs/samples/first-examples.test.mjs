// The first examples of the quick start, jobs and the outbox lose nothing, as they are written. Each runs as an app in
// Chromium, whose server fails in ordinary ways. The browser goes offline, is closed, and reopens after a month.
// In a second test, the site is updated while a tab is open, and one user logs out for another.
// The first example for tests has no such server and stores nothing, so it runs in Node, on a network that fails.
//
//   TABMQ_EXAMPLE_SEEDS=FIRST,COUNT   runs these seeds
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { defer, fromRoot, openChromium, temporaryProfile, until } from '../../support/browser.mjs'
import { seeded } from '../../support/seeded.mjs'
import { openAfterSleep } from '../../support/system/sleep.mjs'
import { LATE_TIER_UP } from '../../support/system/v8-flags.mjs'
import { samplesOf } from '../../support/project/markdown.mjs'
import { seedsFrom } from '../../support/variables.mjs'
import { FAULTS, startServer } from './unreliable-server.mjs'

/** @typedef {import('playwright-core').Page} Page */

const [FIRST, COUNT] = seedsFrom('TABMQ_EXAMPLE_SEEDS', [1, 1])

const MONTH_MS = 31 * 86_400_000
/** By default, these checks first run after 5 and 10 minutes. */
const FREQUENT_CHECKS = { 'log.retention.check.interval.ms': 200, 'offsets.retention.check.interval.ms': 10 }
const KEYS = ['ann', 'ben', 'cy']

/**
 * An app's scripts. `example` is the manual's, followed by a line that hands its variables to the test. `cluster` only
 * opens the same cluster, so that the retention checks run before anything is read.
 * @param {string} page
 * @param {string} variables
 */
function scriptsOf(page, variables) {
  const [code] = samplesOf(page)
  const opening = /^[^]*?await createCluster\(.*\n/
    .exec(code)[0]
    .replace('createCluster({', `$& config: ${JSON.stringify(FREQUENT_CHECKS)},`)
  return { example: `${code}globalThis.app = { ${variables} }`, cluster: `${opening}globalThis.app = { cluster }` }
}

/**
 * @param {import('playwright-core').BrowserContext} context
 * @param {string} url
 * @param {number} laterMs how far the computer's date is ahead
 */
async function openApp(context, url, laterMs) {
  const page = await openAfterSleep(context, url, laterMs)
  await until(`${url} has run`, () => page.evaluate(() => Boolean(globalThis.app)))
  return page
}

/**
 * @param {Page} page
 * @param {{ key: string, value: string }[]} messages
 */
const write = (page, messages) =>
  page.evaluate(async (messages) => {
    await globalThis.app.cluster.kafka().producer().send({ topic: 'orders', messages })
  }, messages)

/**
 * Closes the cluster when its checks have run, which a topic with a retention of its own shows.
 * @param {Page} page
 */
async function runRetentionChecks(page) {
  await page.evaluate(async () => {
    const kafka = globalThis.app.cluster.kafka()
    const admin = (globalThis.app.admin = kafka.admin())
    // A coordinator checks only the offsets that it has loaded.
    await admin.fetchOffsets({ groupId: 'billing' })
    await admin.createTopics({ topics: [{ topic: 'expiring', configEntries: [{ name: 'retention.ms', value: '1' }] }] })
    await kafka.producer().send({ topic: 'expiring', messages: [{ value: 'x', timestamp: Date.now() - 60_000 }] })
  })
  await until('the retention checks have run', () =>
    page.evaluate(async () => (await globalThis.app.admin.fetchTopicOffsets('expiring'))[0].low === '1'),
  )
  await page.evaluate(() => globalThis.app.cluster.close())
}

for (let seed = FIRST; seed < FIRST + COUNT; seed++)
  test(`the first examples lose nothing, with seed ${seed}`, { timeout: 600_000 }, async (t) => {
    const random = seeded(seed)
    const shop = await startServer(t, scriptsOf('docs/browser/quick-start.md', 'cluster, consumer'), seed)
    const album = await startServer(t, scriptsOf('docs/browser/jobs.md', 'uploads'), seed + 1000)
    const ingest = await startServer(t, scriptsOf('docs/browser/outbox.md', 'cluster, outbox'), seed + 2000)
    const servers = [shop, album, ingest]
    const profile = await temporaryProfile(t)

    /** The work that the apps have stored. */
    const orders = []
    const photos = []
    /** What the quick start's consumer has printed. */
    const billed = []
    /** @type {Page} */
    let shopPage
    /** @type {Page} */
    let albumPage
    /** @type {Page} */
    let ingestPage

    async function startBrowser() {
      const browser = await openChromium(t, { profile })
      browser.context.on('console', (message) => {
        if (message.location().url === `${shop.url}/example.js`) billed.push(message.text())
      })
      return browser
    }
    async function runExamples(context, laterMs) {
      const opening = servers.map(({ url }) => openApp(context, `${url}/example.html`, laterMs))
      ;[shopPage, albumPage, ingestPage] = await Promise.all(opening)
      orders.push({ key: 'ann', value: 'two apples' })
      photos.push('a picture')
    }
    /** Gives each app more work, and resolves with the id of the new job. */
    async function addWork() {
      const messages = Array.from({ length: 2 + random(4) }, (_, at) => ({
        key: KEYS[random(KEYS.length)],
        value: `order ${orders.length + at}`,
      }))
      orders.push(...messages)
      await Promise.all([write(shopPage, messages), write(ingestPage, messages)])
      photos.push(`picture ${photos.length}`)
      return albumPage.evaluate(
        (text) => globalThis.app.uploads.add({ file: new File([text], 'a.jpg') }),
        photos.at(-1),
      )
    }
    const jobs = () =>
      albumPage.evaluate(async () => {
        const rows = (await globalThis.app.uploads.list()).map(async ({ id, state, attempts, error, data }) => {
          // A file can't be read once its job is done.
          const text = state === 'failed' && (await data.file.text())
          return { id, state, attempts, hasError: Boolean(error), text }
        })
        return Promise.all(rows)
      })
    /** Ends the outbox's pause, which would grow to minutes. */
    const outboxState = () =>
      ingestPage.evaluate(() => (globalThis.app.outbox.tryNow(), globalThis.app.outbox.getSnapshot()))

    async function meetEveryFault() {
      for (const server of [album, ingest]) server.failOnceInEachWay()
      for (let round = 0; round < 3; round++) await addWork()
      await until('every fault has happened', async () => {
        // A failed job makes no more requests.
        if ((await jobs()).every(({ state }) => state === 'failed') || (await outboxState()).waiting === 0)
          await addWork()
        return album.faultsLeft + ingest.faultsLeft === 0
      })
    }
    async function goOffline(context) {
      await context.setOffline(true)
      const id = await addWork()
      const job = await until('the upload has failed', async () =>
        (await jobs()).find((it) => it.id === id && it.hasError),
      )
      assert.equal(job.attempts, 0, 'the attempts that time offline has cost')
      await context.setOffline(false)
    }

    // The first visit.
    const first = await startBrowser()
    await runExamples(first.context, 0)
    const phases = [meetEveryFault, () => goOffline(first.context)]
    for (const phase of random(2) ? phases : phases.reverse()) await phase()

    // It ends during an outage, with a failed job, waiting jobs, and records that nobody has read.
    for (const server of [album, ingest]) server.isDown = true
    await addWork()
    await until('a job has no attempts left', async () => (await jobs()).some(({ state }) => state === 'failed'))
    await until('all orders are billed', () => billed.length >= orders.length)
    await shopPage.evaluate(() => globalThis.app.consumer.disconnect())
    await addWork()
    await first.close()

    // A month later.
    const second = await startBrowser()
    for (const { url } of servers) {
      const page = await openApp(second.context, `${url}/cluster.html`, MONTH_MS)
      await runRetentionChecks(page)
      await page.close()
    }
    for (const server of [album, ingest]) server.isDown = false
    await runExamples(second.context, MONTH_MS)
    await meetEveryFault()
    await until('no job waits', async () => (await jobs()).every(({ state }) => state === 'failed'))
    await until('no record waits', async () => (await outboxState()).waiting === 0)
    await until('the last order is billed', () => billed.at(-1)?.startsWith(`${orders.length - 1} `))

    assert.deepEqual(
      billed,
      orders.map(({ value }, offset) => `${offset} ${value}`),
    )

    const uploaded = album.stored.map(({ path, body }) => /** @type {const} */ ([path.replace('/photos/', ''), body]))
    const failed = (await jobs()).map(({ id, text }) => /** @type {const} */ ([id, text]))
    assert.deepEqual([...new Map([...uploaded, ...failed]).values()].sort(), photos.sort())

    // A server ignores a record whose id it has seen.
    const received = new Map(ingest.stored.flatMap(({ body }) => JSON.parse(body)).map((record) => [record.id, record]))
    const byKey = (records) => KEYS.map((key) => records.filter((it) => it.key === key).map(({ value }) => value))
    assert.deepEqual(byKey([...received.values()]), byKey(orders))

    for (const { faults } of [album, ingest]) assert.deepEqual([...faults].sort(), Object.keys(FAULTS).sort())
  })

test(
  'the first examples go through an update, a refusal inside a 200, and a logout',
  { timeout: 600_000 },
  async (t) => {
    const shop = await startServer(t, scriptsOf('docs/browser/quick-start.md', 'cluster'), 1)
    const album = await startServer(t, scriptsOf('docs/browser/jobs.md', 'cluster, uploads'), 1)
    const ingest = await startServer(t, scriptsOf('docs/browser/outbox.md', 'cluster, outbox'), 1)
    const { context } = await openChromium(t, { profile: await temporaryProfile(t) })
    /** What the quick start's consumer has printed. */
    const billed = []
    context.on('console', (message) => {
      if (message.location().url === `${shop.url}/example.js` && message.type() === 'log') billed.push(message.text())
    })

    const logIn = (user) => context.addCookies([{ name: 'user', value: user, url: shop.url }])
    const openTabs = () =>
      Promise.all([shop, album, ingest].map(({ url }) => openApp(context, `${url}/example.html`, 0)))
    const addWork = (/** @type {Page[]} */ [shopPage, albumPage, ingestPage], value) =>
      Promise.all([
        write(shopPage, [{ key: 'ann', value }]),
        write(ingestPage, [{ key: 'ann', value }]),
        albumPage.evaluate((text) => globalThis.app.uploads.add({ file: new File([text], 'a.jpg') }), value),
      ])
    function answer(refusal) {
      for (const server of [album, ingest]) Object.assign(server, { refusal, refused: 0 })
    }
    const areRefused = () => until('both servers have refused', () => album.refused > 0 && ingest.refused > 0)
    /** Resolves when the servers have all that is left. */
    async function deliver(/** @type {Page[]} */ [, albumPage, ingestPage]) {
      await ingestPage.evaluate(() => globalThis.app.outbox.flush())
      await until('no job is left', () =>
        albumPage.evaluate(async () => {
          const { uploads } = globalThis.app
          for (const { id } of await uploads.failed()) await uploads.retry(id)
          return (await uploads.list()).length === 0
        }),
      )
    }
    const haveClosed = (pages) =>
      Promise.all(
        pages.map((page) => until('it has closed', () => page.evaluate(() => globalThis.app.cluster.closed.aborted))),
      )

    // The site is updated while a tab has work that the server refuses.
    await logIn('ann')
    answer('graphql')
    const old = await openTabs()
    await addWork(old, 'before the update')
    await areRefused()
    for (const server of [shop, album, ingest]) server.version = '99.0.0'
    const updated = await openTabs()
    await haveClosed(old)
    for (const page of old)
      assert.equal(await page.evaluate(() => globalThis.app.cluster.closed.reason.coded.code), 'siteUpdated')
    answer('notOk')
    await addWork(updated, 'after the update')
    await areRefused()
    answer(null)
    await deliver(updated)
    await until('all orders are billed', () => new Set(billed).size === 4)
    assert.deepEqual(
      [...new Set(billed)],
      ['0 two apples', '1 before the update', '2 two apples', '3 after the update'],
    )

    // The user logs out in a second tab, and discards the unsent work.
    answer('graphql')
    const second = await openTabs()
    await addWork(second, 'discarded')
    await areRefused()
    const logout = samplesOf('docs/browser/outbox.md').find((code) => code.includes('cluster.destroy()'))
    await Promise.all([
      ...second.slice(0, 2).map((page) => page.evaluate(() => globalThis.app.cluster.destroy())),
      second[2].evaluate(`(async ({ cluster, outbox }, confirm) => { ${logout} })(app, () => true)`),
    ])

    // The next user logs in at once.
    await logIn('ben')
    answer(null)
    await updated[2].evaluate(() => globalThis.app.outbox.tryNow())
    const next = await openTabs()
    await addWork(next, 'of the next user')
    await deliver(next)
    await haveClosed([...updated, ...second])

    // A server ignores what it has under the same id.
    const uploads = new Map(album.stored.map(({ path, body, user }) => [path, `${user}: ${body}`]))
    const records = new Map(
      ingest.stored.flatMap(({ body, user }) => JSON.parse(body).map(({ id, value }) => [id, `${user}: ${value}`])),
    )
    const expected = (own) =>
      [`ann: ${own}`, 'ann: before the update', `ann: ${own}`, 'ann: after the update'].concat(
        `ben: ${own}`,
        'ben: of the next user',
      )
    assert.deepEqual([...records.values()], expected('two apples'))
    assert.deepEqual([...uploads.values()].sort(), expected('a picture').sort())
    await until('the next user has a new shop', () => billed.includes('1 of the next user'))
  },
)

for (let seed = FIRST; seed < FIRST + COUNT; seed++)
  test(`the first test waits for its app on a slow network that loses a response, with seed ${seed}`, async (t) => {
    const cwd = await mkdtemp(join(tmpdir(), 'tabmq-sample-'))
    defer(t, () => rm(cwd, { recursive: true }))
    await mkdir(join(cwd, 'node_modules'))
    await symlink(fromRoot('dist/sdk'), join(cwd, 'node_modules/tabmq'))
    await symlink(fromRoot('node_modules/kafkajs'), join(cwd, 'node_modules/kafkajs'))
    await writeFile(join(cwd, 'orders.test.mjs'), samplesOf('docs/node/tests.md')[0])

    const args = [LATE_TIER_UP, '--import', import.meta.resolve('./unreliable-network.mjs'), 'orders.test.mjs']
    // With NODE_TEST_CONTEXT, the example would report to this file's runner.
    const env = { ...process.env, NODE_TEST_CONTEXT: undefined, FORCE_COLOR: '0', TABMQ_EXAMPLE_SEED: `${seed}` }
    const running = promisify(execFile)(process.execPath, args, { cwd, env, timeout: 120_000 })
    const { stdout } = await running.catch((error) => error)
    assert.match(stdout, /^a response is lost$.*\bpass 1$/ms)
  })
