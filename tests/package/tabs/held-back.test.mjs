// The time limits of a cluster's start must not run out while the browser holds the page back.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'

const LIMIT = { timeout: 180_000 }

/** @param {import('node:test').TestContext} t */
const openBlank = async (t) => (await openChromium(t)).open(`${(await startSite(t)).url}/pages/blank.html`)

// Chromium prerenders nothing while a debugger is attached, so the page only claims to be prerendered.
test('a cluster in memory starts no worker until its prerendered page is shown', LIMIT, async (t) => {
  const page = await openBlank(t)
  const seen = await page.evaluate(async () => {
    const { createCluster } = await import('/sdk/index.js')
    const setPrerendering = (value) => Object.defineProperty(document, 'prerendering', { value, configurable: true })

    setPrerendering(true)
    let isOpen = false
    const opening = createCluster({ storage: 'memory' }).finally(() => (isOpen = true))
    // A later cluster takes at least as long as the first one would.
    setPrerendering(false)
    const later = await createCluster({ storage: 'memory' })
    await later
      .kafka()
      .producer()
      .send({ topic: 'orders', messages: [{ value: 'tea' }] })
    const wasOpen = isOpen

    document.dispatchEvent(new Event('prerenderingchange'))
    return { wasOpen, role: (await opening).role }
  })
  assert.deepEqual(seen, { wasOpen: false, role: 'owner' })
})

test('a prerendered page compiles the wasm before it is shown', LIMIT, async (t) => {
  const page = await openBlank(t)
  const seen = await page.evaluate(async () => {
    const { createCluster } = await import('/sdk/index.js')
    let workers = 0
    globalThis.Worker = class extends Worker {
      constructor(...given) {
        super(...given)
        workers++
      }
    }
    const { compileStreaming } = WebAssembly
    const compiled = Promise.withResolvers()
    WebAssembly.compileStreaming = (response) => compileStreaming(response).finally(compiled.resolve)

    Object.defineProperty(document, 'prerendering', { value: true })
    const opening = createCluster()
    await compiled.promise
    const hidden = { workers, locks: (await navigator.locks.query()).held }

    document.dispatchEvent(new Event('prerenderingchange'))
    return { hidden, role: (await opening).role }
  })
  assert.deepEqual(seen, { hidden: { workers: 0, locks: [] }, role: 'owner' })
})

test('a cluster starts in a page that stands still for longer than a worker may take', LIMIT, async (t) => {
  const page = await openBlank(t)
  page.on('dialog', (dialog) => setTimeout(() => dialog.accept(), 22_000))
  const role = await page.evaluate(async () => {
    const { createCluster } = await import('/sdk/index.js')
    const { postMessage } = Worker.prototype
    Worker.prototype.postMessage = function (...given) {
      Worker.prototype.postMessage = postMessage
      // The worker gets its first message only afterwards, as if it had been frozen with the page.
      setTimeout(() => {
        alert('This stops the page')
        postMessage.apply(this, given)
      })
    }
    return (await createCluster({ storage: 'memory' })).role
  })
  assert.equal(role, 'owner')
})
