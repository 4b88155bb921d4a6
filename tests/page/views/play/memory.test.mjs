// What Kafka's Play says stays true through a reset of offsets, a broker's end, a reload and a move to another tab.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../../support/browser.mjs'
import { becomes, openPage, picture, ready, says, visit } from '../../../support/page.mjs'
import { services } from '../../../support/playground/services.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { SENTENCE, open, send, texts } from '../queues/queue-tools.mjs'

/** @typedef {import('playwright-core').Page} Page */

const LIMIT = { timeout: 200_000 }

/** @type {(page: Page, topic: string, settings?: object) => Promise<void>} */
async function showNewTopic(page, topic, settings = {}) {
  const topics = [{ topic, numPartitions: 1, ...settings }]
  await page.evaluate((topics) => globalThis.tabmq.admin.createTopics({ topics }), topics)
  await page.waitForFunction((topic) => globalThis.tabmq.store.model.topics.has(topic), topic)
  await visit(page, `#/play/${topic}`)
  await page.waitForSelector(`.pic-lane.leader[data-lane$="/${topic}-0"]`)
}

/** @type {(page: Page, client: string, action: string) => Promise<void>} */
async function act(page, client, action) {
  await page.click(`[data-menu="${client}"]`)
  await page.click(`[data-client-do=${action}]`)
}

/** @type {(page: Page, topic: string) => Promise<string>} */
const endOf = (page, topic) =>
  page.evaluate(async (topic) => (await globalThis.tabmq.admin.fetchTopicOffsets(topic))[0].high, topic)

test('a failed message keeps its topic, and a keyed one shows its key', LIMIT, async (t) => {
  const page = await open(t, { view: 'play', query: 'demo=off', oneBroker: true })
  await showNewTopic(page, 'two')
  await showNewTopic(page, 'one')
  const fault = await page.evaluateHandle(() =>
    globalThis.tabmq.cluster.injectFault({ api: 'Produce', topic: 'one', error: 'INVALID_RECORD', count: 'always' }),
  )
  /** The field is in use when the send fails, so the message goes to the note. */
  async function fail(text) {
    await page.$eval(
      '[name=message]',
      (/** @type {HTMLInputElement} */ field, text) => {
        field.value = text
        field.form.requestSubmit()
        field.value = 'next'
      },
      text,
    )
    await says(page, '[data-note=failed]', new RegExp(`^Failed for topic one: ${text} +Send again +Discard$`))
  }

  await fail('junk')
  await page.click('[data-do=discard]')
  await page.waitForSelector('[data-note=failed]', { state: 'detached' })

  await fail('tea')
  await fault.evaluate((one) => one.clear())
  await visit(page, '#/play/two')
  await page.waitForSelector('[data-lane$="/two-0"]')
  await picture(page, 'play-failed.png')
  await page.click('[data-do=retry]')
  await says(page, SENTENCE, /stored “tea”/)
  assert.deepEqual([await endOf(page, 'one'), await endOf(page, 'two')], ['1', '0'])

  await send(page, {}, '')
  await says(page, '.toast', /^Type a message first\./)

  await send(page, { key: 'Ann' }, 'cake')
  await says(page, SENTENCE, /stored “cake”.*Its key “Ann” chose the partition/)
  await becomes(() => texts(page, '.pic-cell.own small'), ['Ann'])
  await picture(page, 'play-key.png')
})

test('the notice about waiting messages names where they are sent', LIMIT, async (t) => {
  const page = await open(t, { view: 'play', query: 'demo=off', oneBroker: true })
  await showNewTopic(page, 'two')
  await showNewTopic(page, 'one')
  await page.evaluate(async () => {
    await globalThis.tabmq.cluster.injectFault({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', count: 'always' })
  })
  await send(page, {}, 'tea')
  await visit(page, '#/play/two')
  await page.waitForSelector('[data-lane$="/two-0"]')
  await send(page, {}, 'cake')
  await says(page, '.play-form .whole:has([data-waiting])', /^Sending to topic one: tea +Sending to topic two: cake/)
  await picture(page, 'play-waiting.png')
})

test('a consumer that is stopped from another tab does not start there first', LIMIT, async (t) => {
  const browser = withOneBroker(await openChromium(t))
  const site = await startSite(t)
  const first = await openPage(browser, site, { view: 'play' })
  await showNewTopic(first, 'orders')
  await send(first, {}, 'tea')
  await says(first, SENTENCE, /reader-1 received it/)

  const page = await openPage(browser, site, { view: 'groups/readers' })
  await page.click('[data-member] [data-do=stop]')
  await says(page, 'tabmq-lag .marks', /Empty/)
  await page.click('[data-consumer=reader-1] [data-do=again]')
  await page.waitForSelector('[data-consumer=reader-1].running')
  await becomes(async () => (await page.textContent('tabmq-lag .marks')).match(/reader-1 [a-z]+/g), ['reader-1 starts'])
  await picture(page, 'lag-marks.png')
})

test('messages travel again after a reset, and skipped ones are called skipped', LIMIT, async (t) => {
  const page = await open(t, { view: 'play', query: 'demo=off', oneBroker: true })
  await showNewTopic(page, 'orders')
  const titles = () =>
    page.$$eval('.pic-cell', (cells) => cells.map((one) => one.getAttribute('title').replace(/^.*?: /, '')))
  const reset = (offset) =>
    page.evaluate(
      (partitions) => globalThis.tabmq.admin.setOffsets({ groupId: 'readers', topic: 'orders', partitions }),
      [{ partition: 0, offset }],
    )
  async function stop() {
    await page.click('[data-do=stop-group]')
    await says(page, SENTENCE, /^Group readers is stopped\. New messages/)
    await page.waitForFunction(() => globalThis.tabmq.store.model.groups.get('readers').state === 'Empty')
  }
  await send(page, {}, 'tea')
  await says(page, SENTENCE, /reader-1 received it/)
  await stop()

  await reset('0')
  await says(page, SENTENCE, /^Group readers is stopped\. .*reset, so it reads earlier messages again/)
  await becomes(titles, ['not read yet by readers'])
  const flights = await page.evaluateHandle(() => {
    const picture = /** @type {any} */ (document.querySelector('tabmq-picture'))
    const flights = []
    const fly = picture.fly.bind(picture)
    picture.fly = (flight, ms) => (flights.push(`${flight.label} to ${flight.to}`), fly(flight, ms))
    return flights
  })
  await page.click('[data-do=start-group]')
  await says(page, SENTENCE, /^Group readers is running again\. .*reads earlier messages again/)
  await becomes(() => flights.jsonValue(), ['tea to readers/reader-1'])
  await becomes(titles, ['read'])

  await stop()
  await send(page, {}, 'cake')
  await says(page, SENTENCE, /stored “cake”/)
  await reset('2')
  await becomes(titles, ['read', 'skipped by readers'])
  await page.reload()
  await becomes(titles, ['read', 'skipped by readers'])
  await page.click('[data-do=start-group]')
  await says(page, SENTENCE, /^Group readers is running again\. .*reset, so it skips/)
  await picture(page, 'play-skipped.png')
  await send(page, {}, 'soup')
  await becomes(titles, ['read', 'skipped by readers', 'read'])

  await stop()
  // These two cancel each other.
  await reset('0')
  await says(page, SENTENCE, /reads earlier messages again/)
  await reset('3')
  await says(page, SENTENCE, /^Group readers is stopped\. It goes on where the group stopped\.$/)
  await reset('1')
  await becomes(titles, ['read', 'not read yet by readers', 'not read yet by readers'])
  await page.click('[data-do=start-group]')
  await becomes(titles, ['read', 'read', 'read'])

  await t.test('a removed consumer stays removed through a reload', async () => {
    await act(page, 'readers/reader-1', 'remove')
    await becomes(() => services(page).list(), [])
    await page.reload()
    await ready(page)
    await page.waitForSelector('.pic-cell')
    await send(page, {}, 'pie')
    await says(page, SENTENCE, /stored “pie”.*It stays there until you add or start a consumer/)
    assert.deepEqual(await services(page).list(), [])
  })

  await t.test('a group that starts at the end has skipped what was there', async () => {
    await services(page).put({ name: 'late', inputs: [{ name: 'orders' }], options: { fromBeginning: false } })
    await says(page, '[data-node="late/late"]', /0/)
    await send(page, {}, 'jam')
    await says(page, SENTENCE, /late received it/)
    await becomes(
      async () => (await titles()).map((title) => title.includes('skipped by late')),
      [true, true, true, true, false],
    )
  })
})

test("a producer's count outlasts brokers, and a tab says that they have moved to it", LIMIT, async (t) => {
  const browser = await openChromium(t)
  const site = await startSite(t)
  const first = await openPage(browser, site, { view: 'play' })
  await showNewTopic(first, 'orders', { numPartitions: 3, replicationFactor: 3 })
  await services(first).put({ name: 'reader', inputs: [{ name: 'orders' }] })
  await says(first, '[data-node="reader/reader"]', /0 1 2/)
  await act(first, 'reader/reader', 'slow')

  const page = await openPage(browser, site, { view: 'play/orders' })
  const produce = (count) =>
    page.evaluate(async (count) => {
      const producer = globalThis.tabmq.cluster.kafka({ clientId: 'console-producer' }).producer()
      const messages = Array.from({ length: count }, (_, at) => ({ partition: at % 3, value: 'tea' }))
      await producer.send({ topic: 'orders', messages })
      await producer.disconnect()
    }, count)
  const card = '[data-node="/console-producer"]'
  await produce(12)
  await says(page, card, /12 sent/)
  await page.click('[data-do=kill-1]')
  await says(page, SENTENCE, /^Broker 1 was killed.*took over/)
  await says(page, card, /12 sent/)

  await first.close()
  const isRunning = () => page.evaluate(() => globalThis.tabmq.store.brokers().every((one) => one.state === 'running'))
  await until('all brokers run', isRunning, { timeoutMs: 60_000 })
  await says(page, '[data-node="reader/reader"]', /slowed/)
  await produce(3)
  await says(page, card, /15 sent/)
  await says(page, SENTENCE, /all of them have restarted here/)
  await picture(page, 'play-restarted.png')
})

test("a retry that is stored twice counts once on its producer's card, in any tab", LIMIT, async (t) => {
  const browser = withOneBroker(await openChromium(t))
  const site = await startSite(t)
  const openTab = (view) => openPage(browser, site, { view, query: 'demo=off' })
  const page = await openTab('play')
  await showNewTopic(page, 'orders')
  await page.evaluate(async () => {
    await globalThis.tabmq.cluster.injectFault({ api: 'Produce', topic: 'orders', loseResponse: true })
  })
  await services(page).put({ name: 'shop', outputs: [{ name: 'orders' }], count: 1, options: { idempotent: false } })
  await becomes(() => endOf(page, 'orders'), '2')
  await page.waitForFunction(() =>
    Object.values(globalThis.tabmq.cluster.metrics().brokers).some((report) =>
      report[Symbol.for('tabmq.producers')].some(({ clientId, records }) => clientId === 'shop' && records === 2),
    ),
  )
  await send(page, {}, 'tea')
  await says(page, SENTENCE, /stored “tea”/)
  await says(page, '[data-node="/shop"]', /(?<!\d)1 sent/)

  const second = await openTab('play/orders')
  await says(second, '[data-node="/shop"]', /(?<!\d)1 sent/)
  await act(second, '/shop', 'start')
  await becomes(() => endOf(second, 'orders'), '4')
  for (const tab of [page, second]) await says(tab, '[data-node="/shop"]', /(?<!\d)2 sent/)

  await page.close()
  await says(await openTab('play/orders'), '[data-node="/shop"]', /(?<!\d)2 sent/)
})

test('all tabs know what a consumer has skipped that one of them has started', LIMIT, async (t) => {
  const browser = withOneBroker(await openChromium(t))
  const site = await startSite(t)
  const first = await openPage(browser, site, { view: 'play' })
  await showNewTopic(first, 'orders')
  await send(first, {}, 'tea')
  await says(first, SENTENCE, /received it/)

  const page = await openPage(browser, site, { view: 'play/orders' })
  await services(first).put({ name: 'late', inputs: [{ name: 'orders' }], options: { fromBeginning: false } })
  await page.waitForSelector('.pic-cell[title*="skipped by late"]')
})

test('waiting messages are counted although the queue server has a transactional id', LIMIT, async (t) => {
  const page = await open(t, { query: 'demo=off', oneBroker: true })
  await page.waitForFunction(() => globalThis.tabmq.store.model.transactions.has('tabmq-queues'))
  await showNewTopic(page, 'orders')
  await send(page, {}, 'tea')
  await says(page, SENTENCE, /reader-1 received it/)
  await page.click('[data-do=stop-group]')
  await says(page, SENTENCE, /^Group readers is stopped/)
  await page.waitForFunction(() => globalThis.tabmq.store.model.groups.get('readers').state === 'Empty')
  await send(page, {}, 'cake', 'soup')
  await says(page, SENTENCE, /stored “soup”/)
  await page.click('[data-do=start-group]')
  await says(page, SENTENCE, /with the 2 messages that waited/)
})
