// Calls that open and end a stored cluster overlap, as under StrictMode and hot reload.
// TABMQ_OVERLAP_SEEDS=FIRST,COUNT chooses other orders.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'
import { seeded } from '../../support/seeded.mjs'
import { seedsFrom } from '../../support/variables.mjs'

const [FIRST, COUNT] = seedsFrom('TABMQ_OVERLAP_SEEDS', [1, 10])
const ACTIONS = ['open', 'open', 'open', 'abort', 'abort', 'close', 'destroy', 'takeOver', 'queues']

test('an effect that runs twice gets a working cluster', { timeout: 180_000 }, async (t) => {
  const site = await startSite(t)
  await runPage(await BROWSERS.Chromium(t), site.url, { module: 'embedding/overlaps', call: 'strictMode' })
})

test('random orders of calls leave no lock and no worker', { timeout: COUNT * 30_000 }, async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  for (let seed = FIRST; seed < FIRST + COUNT; seed++) {
    const random = seeded(seed)
    const action = (step) => (step === 0 ? 'open' : ACTIONS[random(ACTIONS.length)])
    const steps = Array.from({ length: 8 }, (_, step) => [action(step), random(12), random(2 ** random(6))])
    const order = JSON.stringify({ name: `seed-${seed}`, steps })
    await assert.doesNotReject(
      page.evaluate(`import('/pages/embedding/overlaps.js').then((it) => it.inOrder(${order}))`),
      order,
    )
  }
})
