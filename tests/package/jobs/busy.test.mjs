// Workers in tabs that compute, are paused, or seem to be leaving.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { defer, openWholeChromium, startSite, until } from '../../support/browser.mjs'
import { NONE, call, openInPage } from '../../support/apps/jobs.mjs'
import { openWebKit } from '../../support/webkit.mjs'

const LIMIT = { timeout: 300_000 }

async function tabOpener(t) {
  const site = await startSite(t)
  const browser = await openWholeChromium(t)
  return async () => {
    const page = await browser.open(`${site.url}/pages/blank.html`)
    await page.evaluate(openInPage)
    return page
  }
}

test('a handler that computes for 20 seconds finishes once, while other tabs wait', LIMIT, async (t) => {
  const openTab = await tabOpener(t)
  const owner = await openTab()
  const joined = await openTab()
  await joined.evaluate(`var events = []
    for (const name of ['progress', 'done']) jobs.on(name, (event) => events.push(event.progress ?? event.result))`)
  await call(joined, 'add', 'compute')
  await owner.evaluate(() => {
    globalThis.jobs.work(({ progress, signal }) => {
      progress(0.5)
      for (const end = performance.now() + 20_000; performance.now() < end;);
      return new Promise((resolve) => setTimeout(() => resolve(signal.aborted ? 'aborted' : 'first'), 500))
    })
  })
  await until('it runs', () => joined.evaluate('events.length > 0'))
  await joined.evaluate(`void jobs.work(() => 'second')`)
  const late = await openTab()
  await until('it is done', () => joined.evaluate('events.length > 1'))
  assert.deepEqual(await joined.evaluate('events'), [0.5, 'first'])
  assert.deepEqual([await owner.evaluate('cluster.role'), await call(late, 'counts')], ['owner', NONE])
})

test('a paused tab gets no jobs', LIMIT, async (t) => {
  const openTab = await tabOpener(t)
  const owner = await openTab()
  const paused = await openTab()
  await paused.evaluate(
    'new Promise((resolve) => (jobs.work(resolve, { concurrency: 5 }), jobs.add(0))).then(() => {})',
  )
  await until('it is done', async () => (await call(owner, 'list')).length === 0)
  const devtools = await paused.context().newCDPSession(paused)
  await devtools.send('Debugger.enable')
  const pausing = new Promise((resolve) => devtools.once('Debugger.paused', resolve))
  await paused.evaluate('void setTimeout(() => { debugger })')
  await pausing
  // The server takes a moment to notice the silence.
  await call(owner, 'add', 1, { delay: 500 })
  await until('the job is due', async () => (await call(owner, 'counts')).delayed === 0)
  assert.deepEqual(await call(owner, 'counts'), { ...NONE, waiting: 1 })
  await devtools.send('Debugger.resume')
  await until('it has run', async () => (await call(owner, 'list')).length === 0)
})

test('a reload during a request costs no attempt', LIMIT, async (t) => {
  const page = await (await tabOpener(t))()
  await page.route('**/never', () => {})
  await call(page, 'add', 1, { attempts: 1 })
  for (let reloads = 0; reloads < 3; reloads++) {
    await Promise.all([page.waitForRequest('**/never'), page.evaluate(`void jobs.work(() => fetch('/never'))`)])
    await page.reload()
    await page.evaluate(openInPage)
    assert.deepEqual(await call(page, 'counts'), { ...NONE, waiting: 1 })
  }
})

test(
  'leaving during a request costs no attempt in WebKit without beforeunload, as on iOS',
  { ...LIMIT, tags: ['tools'] },
  async (t) => {
    const webkit = await openWebKit(t)
    if (!webkit) return
    const page = `${(await startSite(t, {}, () => ({}))).url}/pages/blank.html`
    // The upload gets no answer, and the way back to the page takes long enough to store a failure.
    const server = createServer(({ url }, response) => {
      if (url === '/back') setTimeout(() => response.writeHead(302, { location: `${page}?again` }).end(), 2500)
    }).listen(0, '127.0.0.1')
    defer(t, () => server.close().closeAllConnections())
    await once(server, 'listening')
    const slow = `http://127.0.0.1:${Object(server.address()).port}`

    await webkit.navigate(page)
    const uploading = once(server, 'request')
    await webkit.execute(`addEventListener('beforeunload', (event) => event.stopImmediatePropagation())
    return (${openInPage})({ attempts: 1 }).then(() => {
      jobs.work(() => fetch('${slow}/upload'))
      return jobs.add(1)
    })`)
    await uploading
    await webkit.navigate(`${slow}/back`)
    const counts = await webkit.execute(`return (${openInPage})().then(() => jobs.counts())`)
    assert.deepEqual(counts, { ...NONE, waiting: 1 })
  },
)

test('a download costs attempts as usual, and jobs ask for persistent storage', LIMIT, async (t) => {
  const page = await (await tabOpener(t))()
  const asked = await page.evaluate(async () => {
    const { cluster, jobs } = /** @type {any} */ (globalThis)
    const asked = []
    const { openJobs } = await import(String('/sdk/jobs.js'))
    for (const options of [{ persist: false }, {}]) {
      navigator.storage.persist = async () => Boolean(asked.push(options))
      await openJobs(cluster, 'others', options)
    }
    jobs.work(() => Promise.reject(new Error(`run ${++globalThis.runs}`)))
    globalThis.runs = 0
    dispatchEvent(new Event('beforeunload'))
    await jobs.add(1, { attempts: 1 })
    return asked
  })
  assert.deepEqual(asked, [{}])
  await until('it has failed', async () => (await call(page, 'counts')).failed === 1, { timeoutMs: 20_000 })
  assert.equal(await page.evaluate('runs'), 1)
})
