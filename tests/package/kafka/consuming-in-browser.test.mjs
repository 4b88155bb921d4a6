// A consumer in Chromium: with a backlog, beside a second tab, over a reload, frozen, and with more records than it may
// hold.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'

const OPTIONS = { timeout: 180_000 }

/** Loads tests/support/pages/kafka/shop.js into a page. The result calls its functions. */
function shopIn(page) {
  const call = (name, ...args) =>
    page.evaluate(async ([name, args]) => (await import('/pages/kafka/shop.js'))[name](...args), [name, args])
  return Object.assign(call, { page })
}

async function start(t, partitions) {
  const site = await startSite(t)
  const browser = await openChromium(t)
  return async function openTab() {
    const shop = shopIn(await browser.open(`${site.url}/pages/blank.html`))
    await shop('open', partitions)
    return shop
  }
}

test('a backlog of busy handlers leaves the page alive, and is handled once', OPTIONS, async (t) => {
  const shop = await (await start(t, 1))()
  await shop('send', { count: 400 })

  await shop('consume', { fromBeginning: true, busyMs: 10 })
  await until('everything is committed', async () => (await shop('committed')) === '400')
  const { calls, mostInOneTask, commitsMeanwhile, heartbeatsMeanwhile } = await shop('figures')
  assert.equal(calls, 400)
  assert.ok(mostInOneTask < 10, `${mostInOneTask} calls of 10 ms in one task`)
  assert.ok(commitsMeanwhile > 1 && heartbeatsMeanwhile > 1, `${commitsMeanwhile}, ${heartbeatsMeanwhile}`)
})

test('a second tab in the middle of a batch loses no record', { ...OPTIONS, tags: ['ci'] }, async (t) => {
  const openTab = await start(t, 3)
  const first = await openTab()
  await first('consume', { inBatches: true, waitMs: 200 })
  await first('send', { count: 40 })
  await until('the first tab is in a batch', async () => (await first('handled')).length > 0)

  const second = await openTab()
  await second('consume', { inBatches: true })
  await first('hurry')
  await until('everything is committed', async () => (await second('committed')) === '40,40,40')
  const handled = [...(await first('handled')), ...(await second('handled'))]
  assert.deepEqual([handled.length, new Set(handled).size], [120, 120])
})

test('after a reload a group reads what was sent since it first began', { ...OPTIONS, tags: ['ci'] }, async (t) => {
  const shop = await (await start(t, 2))()
  await shop('send', { count: 3 })
  await shop('consume', {})

  await shop.page.reload()
  await shop('open', 2)
  await shop('send', { count: 1 })
  await shop('consume', {})
  await until('everything is committed', async () => (await shop('committed')) === '4,4')
  assert.deepEqual((await shop('handled')).sort(), ['0:3', '1:3'])
})

test(
  'a frozen tab gives its partitions to the others, and takes its share again',
  { ...OPTIONS, tags: ['ci'] },
  async (t) => {
    const openTab = await start(t, 2)
    const owner = await openTab()
    const other = await openTab()
    const has = (shop, count) => until(`a tab has ${count}`, async () => (await shop('figures')).partitions === count)
    // Only leaving can end so long a session in time.
    for (const shop of [owner, other]) await shop('consume', { sessionTimeout: 600_000 })
    await has(owner, 1)

    // Playwright keeps its pages visible, so Chromium won't freeze them. The debugger stops this one after the same
    // event.
    const devtools = await other.page.context().newCDPSession(other.page)
    await devtools.send('Debugger.enable')
    const freeze = "document.dispatchEvent(new Event('freeze')); debugger; document.dispatchEvent(new Event('resume'))"
    const resumed = other.page.evaluate(freeze)
    await has(owner, 2)

    await devtools.send('Debugger.resume')
    await resumed
    await has(owner, 1)
    await owner('send', { count: 1 })
    await until('both tabs read', async () => (await owner('committed')) === '1,1')
  },
)

test(
  'a tab commits before it enters the back/forward cache, and reads on when it is back',
  { ...OPTIONS, tags: ['ci'] },
  async (t) => {
    const openTab = await start(t, 1)
    const owner = await openTab()
    const other = await openTab()
    const hasHandled = (count) => until(`${count} are handled`, async () => (await other('handled')).length >= count)
    await owner('send', { count: 3 })
    await other('consume', { fromBeginning: true, autoCommitInterval: 600_000 })
    await hasHandled(3)

    // Playwright turns the cache off, so the page gets the events alone.
    const dispatch = (type) =>
      other.page.evaluate((type) => dispatchEvent(new PageTransitionEvent(type, { persisted: true })), type)
    await dispatch('pagehide')
    await until('they are committed', async () => (await owner('committed')) === '3')

    await dispatch('pageshow')
    await owner('send', { count: 1 })
    await hasHandled(4)
    assert.deepEqual(await other('handled'), ['0:0', '0:1', '0:2', '0:3'])
  },
)

for (const concurrency of [1, 100])
  test(
    `a slow consumer of 100 full partitions, ${concurrency} at a time, has one bound on memory`,
    OPTIONS,
    async (t) => {
      const openTab = await start(t, 100)
      const owner = await openTab()
      await owner('send', { count: 95, bytes: 10_000 })

      // In a tab of its own, so that no producer has grown the memory.
      const shop = await openTab()
      const before = (await shop('figures')).wasmBytes
      await shop('consume', { fromBeginning: true, waitMs: 100 * Math.sqrt(concurrency), concurrency })
      const partitions = async () => new Set((await shop('handled')).map((record) => record.split(':')[0])).size
      await until('each partition has had a turn', async () => (await partitions()) === 100)
      const grown = (await shop('figures')).wasmBytes - before
      t.diagnostic(`the wasm has grown by ${Math.round(grown / 1e6)} MB`)
      assert.ok(before > 0 && grown < 40e6, `the wasm has grown from ${before} by ${grown} bytes`)

      await shop('hurry')
      await until('everything is committed', async () => (await shop('committed')) === Array(100).fill(95).join())
      const handled = await shop('handled')
      assert.deepEqual([handled.length, new Set(handled).size], [9500, 9500])
    },
  )
