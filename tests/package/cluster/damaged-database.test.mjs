// Each kind of row of a cluster's databases is deleted, truncated, and gets a flipped bit.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'
import { assertOnlyDamageIsLost, casesOf, optionsOf } from '../../support/storage/damage-table.mjs'
import { fromRoot } from '../../support/node.mjs'
import { nameOf } from '../../support/pages/cluster/damage.js'

const bytesOf = ([, value]) => Buffer.from(value?.base64 ?? '', 'base64')
const withText = (rows, text) => rows.find((row) => bytesOf(row).includes(text))
const withKey = (rows, name) => rows.find(([key]) => key === name)
const rowOfLog = ({ segments, chunks }, text) => segments.find(([[log]]) => log === withText(chunks, text)?.[0][0])

/** Finds a row of each kind in a broker's stores, or in those of the catalog. */
const KINDS = {
  'the last chunk of a log': ({ chunks }) => withText(chunks, nameOf('rolled', 11)),
  'a chunk of a closed segment': ({ chunks }) => withText(chunks, nameOf('rolled', 5)),
  'a piece of a chunk': ({ chunks }) => withText(chunks, nameOf('large', 1)),
  "a log's only segment row": (stores) => rowOfLog(stores, nameOf('large', 0)),
  "a closed segment's row": (stores) => rowOfLog(stores, nameOf('rolled', 0)),
  'a bundle': ({ chunks }) => chunks.find((row) => bytesOf(row)[0] === 0xff && bytesOf(row).includes('<bundled')),
  'a chunk of the metadata log': ({ chunks }) => withText(chunks, 'segment.bytes'),
  'entries of the write-ahead log': ({ journal }) => withText(journal, '<small') ?? withText(journal, '<bundled'),
  'an inline entry': ({ meta }) => withText(meta, '<last'),
  "the quorum's state": ({ meta }) => withKey(meta, 'quorum-state'),
  'the high watermarks': ({ meta }) => withKey(meta, 'replication-offset-checkpoint'),
  'the catalog': (_, { meta }) => withKey(meta, 'cluster'),
}

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const site = await startSite(t, { '/releases/': fromRoot('tests/releases/pages') })
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  await page.evaluate(
    async (urls) => {
      const [tabmq, ...modules] = await Promise.all(urls.map((url) => import(url)))
      Object.assign(globalThis, { tools: Object.assign({ tabmq }, ...modules) })
    },
    ['/sdk/index.js', '/pages/cluster/damage.js', '/releases/dump.js'],
  )
  return page
}

/**
 * The databases of a filled cluster, the catalog's first.
 * @param {import('playwright-core').Page} page
 * @param {number} brokers
 */
const filled = (page, brokers) =>
  page
    .evaluate(async (options) => {
      const { tabmq, fill, dump } = globalThis.tools
      for (const { name } of await indexedDB.databases()) indexedDB.deleteDatabase(name)
      const cluster = await tabmq.createCluster({ name: 'test', ...options })
      await fill(cluster)
      // It stores its high watermarks, which a running broker does every five seconds.
      if (options.brokers === 1) await cluster.stop(1)
      await cluster.close()
      // Playwright transfers one string much faster than thousands of values.
      return JSON.stringify(await dump())
    }, optionsOf(brokers))
    .then(JSON.parse)

/**
 * @param {import('playwright-core').Page} page
 * @param {object[]} databases
 */
const reopened = (page, databases) =>
  page.evaluate(async (databases) => {
    const { tabmq, load, served, dump } = globalThis.tools
    const warnings = []
    console.warn = (warning) => warnings.push(warning)
    for (const { name } of await indexedDB.databases()) indexedDB.deleteDatabase(name)
    await load(JSON.parse(databases))
    const found = await served(tabmq, { name: 'test' })
    return { found, warnings, left: found.refusal && JSON.stringify(await dump()) }
  }, JSON.stringify(databases))

for (const brokers of [1, 3])
  test(
    `damage to a row costs ${brokers === 1 ? 'one broker only its damaged batches' : 'three brokers nothing'}`,
    { tags: ['more'] },
    async (t) => {
      const page = await start(t)
      const salvaged = () => page.evaluate(() => globalThis.tools.salvaged(globalThis.tools.tabmq, { name: 'test' }))
      let whole = await filled(page, brokers)
      const kinds = Object.keys(KINDS).filter((kind) => brokers === 1 || kind !== 'the high watermarks')
      for (const { kind, how, broker, damage } of casesOf(kinds, brokers))
        await t.test(`broker ${broker} of ${brokers}: ${kind}, ${how}`, { timeout: 120_000 }, async () => {
          const rowIn = (databases) => KINDS[kind](databases[broker].stores, databases[0].stores)
          // Which appends are in the write-ahead log depends on timing.
          for (let tries = 0; !rowIn(whole) && tries < 8; tries++) whole = await filled(page, brokers)
          const databases = structuredClone(whole)
          const row = rowIn(databases)
          const before = bytesOf(row)
          const after = damage(bytesOf(row))
          row[1] = after && { base64: after.toString('base64') }
          // The row of an inline entry stays, as that of a transaction without one.
          if (!after && kind !== 'an inline entry')
            for (const { stores } of databases)
              for (const store of Object.keys(stores)) stores[store] = stores[store].filter((other) => other !== row)
          const { found, warnings, left } = await reopened(page, databases)
          if (found.refusal) {
            assert.ok(brokers === 1 || kind === 'the catalog', found.refusal)
            for (const store of ['chunks', 'segments'])
              assert.deepEqual(JSON.parse(left)[broker].stores[store], databases[broker].stores[store])
          }
          await assertOnlyDamageIsLost({ brokers, before, after, found, warnings, salvaged })
        })
    },
  )

test('the only voter has lost its database, or the end of its metadata log', async (t) => {
  const page = await start(t)
  const [catalog, voter, other] = await filled(page, 2)
  assert.match((await reopened(page, [catalog, other])).found.refusal, /lost the databases with its metadata/)
  const [[log, from]] = withText(voter.stores.chunks, 'segment.bytes')
  voter.stores.chunks = voter.stores.chunks.filter(([key]) => key[0] !== log || key[1] < from)
  assert.match((await reopened(page, [catalog, voter, other])).found.refusal, /metadata log is damaged/)
})
