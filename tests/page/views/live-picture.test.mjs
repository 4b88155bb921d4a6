// The live cluster's picture, ledger and traces.
import assert from 'node:assert/strict'
import { Spans } from '../../../www/js/state/ledger/spans.js'
import { openChromium, startSite } from '../../support/browser.mjs'
import { becomes, openPage, says, violations } from '../../support/page.mjs'
import { test, testMore } from '../../support/tiers.mjs'

const figure = (row, name) => `.ledger [data-row="${row}"] [data-figure=${name}]`

async function open(t, query) {
  const page = await openPage(await openChromium(t), await startSite(t), { query })
  await page.setViewportSize({ width: 1280, height: 1800 })
  return page
}

test('scattered offsets keep their count in bounded memory', () => {
  const spans = new Spans()
  for (let from = 0; from < 10_000; from += 10) spans.add(from, from + 5)
  assert.deepEqual([spans.count, spans.list.length], [5000, 64])
  assert.deepEqual(spans.unite(9993, 9998), [{ from: 9993, to: 9995 }])
  assert.deepEqual(spans.cut(9996), { removed: [{ from: 9996, to: 9998, count: 2 }], unsure: 0 })
  assert.ok(spans.cut(100).unsure > 0)
})

test("the demo's records can be traced, and its clients slowed, crashed and stopped", async (t) => {
  const page = await open(t, 'lang=en')
  const act = async (client, action, words) => {
    await page.click(`[data-node="${client}"]`)
    await page.click(`[data-client-do=${action}]`)
    await says(page, `[data-node="${client}"]`, words)
  }
  await says(page, '.ledger-verdict', /^Nothing acknowledged is lost/)
  await page.waitForSelector('.pic-flights .ack', { state: 'attached' })
  await act('/demo', 'slow', /slowed/)
  await act('/demo', 'stop', /stopped/)
  await becomes(async () => {
    const all = [
      figure('demo', 'sent'),
      figure('demo', 'acked'),
      figure('demo', 'reachedLog'),
      figure('coffee-orders', 'offsetsInLog'),
    ]
    return new Set(await page.locator(all.join()).allTextContents()).size
  }, 1)

  await page.locator('.pic-lane.leader .pic-cell').last().click()
  const steps = () => page.$$eval('[data-step]', (all) => [...new Set(all.map((one) => one.dataset.step))].sort())
  const whole = ['acked', 'appended', 'committed', 'copied', 'delivered', 'sent', 'watermark']
  await becomes(steps, whole)
  assert.equal(await page.locator('[data-step=copied]').count(), 2)
  assert.deepEqual(await violations(page), [])
  await page.click('text=Show its key and value')
  await page.waitForSelector('tabmq-record')
  await becomes(steps, whole)
  await page.goBack()

  await act('baristas/barista-1', 'slow', /slowed/)
  await act('baristas/barista-1', 'stop', /stopped/)
  await act('baristas/barista-2', 'stop', /stopped/)
  await page.evaluate(() =>
    globalThis.tabmq.admin.resetOffsets({ groupId: 'baristas', topic: 'coffee-orders', earliest: true }),
  )
  await act('baristas/barista-2', 'start', /P0/)
  await says(page, figure('baristas', 'deliveredAgain'), /^[1-9]/)
  await act('baristas/barista-2', 'crash', /crashed/)

  await page.hover('.lead [data-term=quorum]')
  await page.waitForSelector('.tip a[href^="#/lessons/"]')
  await page.waitForSelector('.story a[href="#/lessons"]')
})

testMore('acknowledged records that a new leader lacks are counted as lost, by offset', async (t) => {
  const page = await open(t, 'demo=off&lang=en')
  const [first, second] = await page.evaluate(async () => {
    const replicas = [1, 2, 3].filter((id) => id !== globalThis.tabmq.cluster.model.controller)
    const configEntries = [
      { name: 'unclean.leader.election.enable', value: 'true' },
      { name: 'min.insync.replicas', value: '1' },
    ]
    await globalThis.tabmq.admin.createTopics({
      topics: [{ topic: 'risky', replicaAssignment: [{ partition: 0, replicas }], configEntries }],
    })
    return replicas
  })
  const send = (count, acks) =>
    page.evaluate(
      async ([length, acks]) => {
        const producer = globalThis.tabmq.kafka.producer({ idempotent: false })
        await producer.send({
          topic: 'risky',
          acks,
          messages: Array.from({ length }, () => ({ value: crypto.randomUUID() })),
        })
        await producer.disconnect()
      },
      [count, acks],
    )
  const source = (name, ...given) =>
    page.evaluate(([name, given]) => globalThis.tabmq.source[name](...given), [name, given])

  await send(3, -1)
  await says(page, '.ledger-verdict', /^Nothing acknowledged is lost/)
  await source('setLink', first, second, { cut: true })
  await send(5, 1)
  await says(page, figure('risky', 'offsetsInLog'), /^8$/)
  await source('kill', first)
  // Other records take the offsets of the lost ones.
  await send(7, -1)
  await says(page, '.ledger-verdict.bad', /^5 .*risky-0: 3–7/)
  await says(page, figure('page', 'acked'), /^15$/)
  await says(page, figure('page', 'reachedLog'), /^10$/)

  // An unclean election loses committed records, too.
  await source('kill', second)
  await source('start', first)
  await says(page, figure('page', 'reachedLog'), /^3$/)
  await says(page, '.ledger-verdict.bad', /^12 /)
})
