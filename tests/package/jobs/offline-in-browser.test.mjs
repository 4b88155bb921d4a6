// Jobs while Chromium is offline. offline.test.mjs has the variants.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'
import { call, openInPage } from '../../support/apps/jobs.mjs'
import { openAfterSleep, sleep } from '../../support/system/sleep.mjs'

/** Runs in a Web Worker. A job's data is the address that it fetches. */
function work(origin) {
  globalThis.onmessage = async ({ data: port }) => {
    const [{ clientOf }, { openJobs }] = await Promise.all(
      ['index', 'jobs'].map((it) => import(`${origin}/sdk/${it}.js`)),
    )
    const client = await clientOf(port)
    const [uploads, patient] = await Promise.all(['uploads', 'patient'].map((name) => openJobs(client, name)))
    uploads.work(({ data }) => fetch(origin + data))
    patient.work(() => postMessage(navigator.onLine), { waitWhileOffline: true })
    postMessage('ready')
  }
}

test('in a Web Worker, time offline costs no attempt, and jobs go on afterwards', { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const { context, open } = await openChromium(t)
  const page = await open(`${site.url}/pages/blank.html`)
  await page.evaluate(openInPage, { attempts: 1 })
  await page.evaluate(async (code) => {
    const worker = new Worker(URL.createObjectURL(new Blob([code], { type: 'text/javascript' })), { type: 'module' })
    const { port } = globalThis.cluster.lend()
    globalThis.heard = []
    worker.onmessage = ({ data }) => globalThis.heard.push(data)
    worker.postMessage(port, [port])
    globalThis.patient = await (await import('/sdk/jobs.js')).openJobs(globalThis.queues, 'patient')
  }, `(${work})(location.origin)`)
  const heard = () => page.evaluate(() => globalThis.heard)
  await until('the worker is ready', async () => (await heard()).length > 0)

  await context.setOffline(true)
  await call(page, 'add', '/pages/until.js')
  await until('the upload has failed', () => page.evaluate(async () => (await globalThis.jobs.list())[0].error?.name))
  await page.evaluate(() => globalThis.patient.add(1))
  const [{ attempts }] = await call(page, 'list')
  assert.equal(attempts, 0)

  await context.setOffline(false)
  await until('the upload is done', async () => (await call(page, 'list')).length === 0)
  await until('the other job has run', async () => (await heard()).length > 1)
  assert.deepEqual(await heard(), ['ready', true])
})

test('a browser that is wrong about being offline only delays a job', { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const { context } = await openChromium(t)
  const page = await openAfterSleep(context, `${site.url}/pages/blank.html`)
  await page.evaluate(openInPage, { attempts: 1 })
  await page.evaluate(async () => {
    Object.defineProperty(navigator, 'onLine', { value: false })
    let runs = 0
    globalThis.jobs.work(() => new Response(null, { status: ++runs > 1 ? 200 : 503 }))
    await globalThis.jobs.add(1)
  })
  await until('it is delayed', async () => (await call(page, 'counts')).delayed === 1)
  await sleep(page, 60_000)
  await until('it is done', async () => (await call(page, 'list')).length === 0)
})
