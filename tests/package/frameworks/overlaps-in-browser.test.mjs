// Calls that open and end a stored cluster overlap, as under StrictMode and hot reload. TABMQ_SEEDS sets the number of
// orders.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'
import { seeded } from '../../support/seeded.mjs'

const SEEDS = Number(process.env.TABMQ_SEEDS ?? 10)
const ACTIONS = ['open', 'open', 'open', 'abort', 'abort', 'close', 'destroy', 'takeOver', 'queues']

test('an effect that runs twice gets a working cluster', { timeout: 180_000 }, async (t) => {
  const site = await startSite(t)
  await runPage(await BROWSERS.Chromium(t), site.url, { module: 'embedding/overlaps', call: 'strictMode' })
})

test('random orders of calls leave no lock and no worker', { timeout: SEEDS * 30_000 }, async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  for (let seed = 1; seed <= SEEDS; seed++) {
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
