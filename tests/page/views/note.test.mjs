// Learn: each statement is shown on the open cluster, and what it says is what the cluster did.
import assert from 'node:assert/strict'
import { openChromium, startSite } from '../../support/browser.mjs'
import { openPage, picture, says, violations } from '../../support/page.mjs'
import { test, testMore } from '../../support/tiers.mjs'

/** What each experiment must have seen. */
const SEEN = {
  decoupled: /all of them after [\d.]+ sec.*0 *espresso *1 *latte *2 *mocha/,
  shared: /handled 30 records.*worker-1 *\d *10 *worker-2 *\d *10 *worker-3 *\d *10/,
  again: /delivered 2 times.*1 *not finished.*2 *finished/,
  offsets: /0 *0 *order 1 *0 *1 *order 4 *1 *0 *order 2/,
  immutable: /0 *order 7 *one apple *1 *order 7 *two apples/,
  retention: /for 7 days/,
  keys: /15 records.*ann *\d *bob *\d *chloe *\d *dilek *\d *emil *\d */,
  keyless: /in turns *10 *10 *10/,
  order: /0 *1, 4, 7 *1 *2, 5, 8 *2 *3, 6, 9/,
  batches: /200 records took .* in one batch/,
  replicas: /on 3 brokers.*0 *\d *\d, \d *1, 2, 3/,
  acks: /0 *[\d.]+ ms *not told *1 *[\d.]+ ms *\d+ *all *[\d.]+ ms *\d+/,
  election: /Broker (\d) was killed\. Broker (?!\1)\d led .* All 20 acknowledged records are there/,
  quorum: /3 voters, of which 1 may fail.*3 *2 *1 *4 *3 *1 *5 *3 *2/,
  bootstrap: /3 brokers.*broker-1:9092.*broker-3:9092/,
  growth: /none failed.*ann *\d *\d/,
}

test('each statement is true on the open cluster', { timeout: 300_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site, { view: 'note' })
  assert.deepEqual(
    await page.locator('[data-show]').evaluateAll((all) => all.map((button) => button.dataset.show)),
    Object.keys(SEEN),
  )
  for (const [id, words] of Object.entries(SEEN)) {
    await page.click(`[data-show=${id}]`)
    await page.waitForSelector(`[data-show=${id}]:enabled`)
    assert.equal(await page.locator(`[data-note=${id}]`).textContent(), '', id)
    await says(page, `[data-seen=${id}]`, words)
  }
  assert.deepEqual(await violations(page), [])
  await picture(page, 'learn.png')
  await page.selectOption('select[name=lang]', 'ko')
  await says(page, '[data-seen=keys]', /레코드 15개/)
  await says(page, '[data-seen=keyless]', /차례대로 *10 *10 *10/)
  await picture(page, 'learn-ko.png')
})

testMore('Cancel ends an experiment at once, although no broker answers', { timeout: 60_000 }, async (t) => {
  const site = await startSite(t)
  const page = await openPage(await openChromium(t), site, { view: 'note' })
  await page.evaluate(async () => {
    const { cluster } = /** @type {any} */ (globalThis).tabmq
    for (const { id } of cluster.brokers()) await cluster.kill(id, { silent: true })
  })
  await page.click('[data-show=keys]')
  await page.click('tabmq-statement#keys .job button')
  // Requests have 30 seconds.
  await page.waitForSelector('[data-show=keys]:enabled', { timeout: 10_000 })
  await says(page, '[data-note=keys]', /^Cancelled/)
})
