// The balance below the map, the comparison of the brokers, and what the cards show of handlers.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, temporaryProfile } from '../../../support/browser.mjs'
import { becomes, goTo, openPage, picture, ready, says, switchTo, violations } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { services } from '../../../support/playground/services.mjs'
import { linkMadeIn } from '../../../support/playground/exported-programs.mjs'
import { api } from '../queues/queue-tools.mjs'
import { fill, submit } from '../../../support/playground/forms.mjs'

/** @typedef {import('playwright-core').Page} Page */

/** @param {string} id */
const card = (id) => `.map-card[data-node="${id}"]`

const COLUMNS = ['sent', 'completed', 'deadLettered', 'lost', 'waiting', 'repeated', 'reordered']

/**
 * The rows of a table, with 0 for a column that it doesn't show.
 * @param {Page} page
 * @param {string} table
 */
const rowsOf = (page, table) =>
  page.$$eval(
    `${table} [data-run]`,
    (rows, columns) =>
      rows.map((row) => columns.map((name) => Number(row.querySelector(`[data-count=${name}]`)?.textContent ?? 0))),
    COLUMNS,
  )

/**
 * @param {Page} page
 * @param {string} table
 */
const columnsOf = (page, table) =>
  page.$$eval(`${table} [data-column]`, (all) => all.map(({ dataset }) => dataset.column))

/** @param {Page} page */
async function compare(page, killed = '') {
  await page.selectOption('[name=killed]', killed)
  await page.click('[data-do=compare]')
  await page.waitForSelector('tabmq-runs progress')
  await says(page, '[data-note=run]', /This takes about [\d.]+ (sec|min)/)
  await page.waitForSelector('tabmq-runs progress', { state: 'detached', timeout: 120_000 })
  assert.equal(await page.textContent('[data-note=run]'), '')
  return rowsOf(page, '[data-compared]')
}

const ROUTER = `state[message.text] = (state[message.text] ?? 0) + 1
if (message.text === 'junk') throw new Error('no such drink')
send(message.text === 'tea' ? 'bar' : 'kitchen', message.text)`

test('a router is built by clicking, compared, and opened from its link', { timeout: 280_000 }, async (t) => {
  const site = await startSite(t)
  const page = await openPage(withOneBroker(await openChromium(t)), site, { view: 'map' })
  await page.click('.map-canvas .empty button')
  await submit(page, {
    name: 'shop',
    output: 'orders',
    rate: '25',
    count: '8',
    key: 'Ann',
    text: '{tea|cake|tea|junk}',
  })
  await says(page, card('service:shop'), /all sent/)
  assert.deepEqual(await columnsOf(page, '[data-balance]'), ['sent', 'completed', 'waiting'])
  await page.dragAndDrop(card('topic:orders'), '.map-scroll', { targetPosition: { x: 30, y: 30 } })
  await fill(page, 'dialog', { name: 'router', output: 'bar' })
  await page.click('dialog [data-do=add-output]')
  await fill(page, 'dialog', { output2: 'kitchen', handler: ROUTER })
  await submit(page, { retries: '0', deadLetters: false })
  await page.dragAndDrop(card('topic:bar'), '.map-scroll', { targetPosition: { x: 30, y: 30 } })
  await submit(page, { name: 'barista', failureRate: '40', delayMs: '250' })
  await says(page, card('service:router'), /discarded ?2 ?error ?line 2/)
  await page.click(`${card('service:router')} .map-face`)
  await says(page, '.map-handler', /line 2: .*no such drink.*3 keys.*tea ?4/)
  await says(page, '[data-balance] [data-count=waiting]', /^0$/)
  await says(page, '[data-balance] [data-count=lost]', /^2$/)
  // Outside a comparison, chance decides whether the barista gives up on a message.
  const deadColumn = (await services(page).status('barista')).counts.deadLettered > 0 ? ['deadLettered'] : []
  assert.deepEqual(await columnsOf(page, '[data-balance]'), ['sent', 'completed', ...deadColumn, 'lost', 'waiting'])
  const state = await services(page).stateOf('router')

  await page.click('[data-do=compare]')
  await page.waitForSelector('iframe', { state: 'attached' })
  await page.click('tabmq-runs .job button')
  await page.waitForSelector('iframe', { state: 'detached' })
  await says(page, '[data-note=run]', /Cancelled/)

  const rows = await compare(page)
  const dead = rows[0][2]
  assert.ok(dead > 0)
  const fates = [100, 75 - dead, dead, 25, 0, 0]
  const reordered = rows[1][6]
  assert.deepEqual(rows, [
    [...fates, 0],
    [...fates, reordered],
    [...fates, 0],
  ])
  await says(
    page,
    '[data-compared] ul',
    /^On RabbitMQ, \d+ messages were overtaken: the failed attempts of barista [^.]*\.$/,
  )
  await says(page, '[data-outcomes]', /were the same on all three brokers\.$/)
  await picture(page, 'map-compare.png')
  assert.deepEqual(await violations(page), [])
  const size = page.viewportSize()
  await page.setViewportSize({ width: 390, height: 800 })
  const heading = await page.$eval('[data-column=sent]', (one) => parseFloat(getComputedStyle(one).fontSize))
  assert.ok(heading >= 13, `${heading} px`)
  if (size) await page.setViewportSize(size)

  // A commit just before the kill would leave nothing to repeat.
  await services(page).put({ ...(await services(page).get('router')), options: { commitInterval: 3_600_000 } })
  const [kafka] = await compare(page, 'router')
  assert.deepEqual([kafka[0], kafka[4]], [100, 0])
  assert.ok(kafka[5] > 0, 'the killed router repeats what it had not committed')
  await says(page, '[data-compared] h2', /router killed halfway/)
  await says(page, '[data-outcome=state]', /state of router differs.*Kafka.*Without the crash ?(25|50)/)
  await says(page, '[data-outcome=bar]', /tea.*Kafka.*\d+ such messages.*Without the crash ?50 such messages/)
  await picture(page, 'map-compare-crash.png')
  assert.deepEqual(await services(page).stateOf('router'), state)
  await says(page, '[data-balance] [data-count=sent]', /^8$/)
  assert.deepEqual(await services(page, 'activemq').list(), [])
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /compare-/)
  await page.click('[data-do=clear-state]')
  await page.click('dialog .danger')
  await says(page, '.map-handler', /0 keys/)
  const link = await linkMadeIn(page)
  await page.close()

  const guest = await (await openChromium(t, { profile: await temporaryProfile(t) })).open(link)
  await guest.click('[data-do=apply-stopped]')
  await says(guest, '[data-sentence]', /Click router to read its handler/)
  await guest.click('[data-do=compare]')
  await says(guest, '[data-note=run]', /read its handler first/)
  assert.equal(guest.frames().length, 1)
  await goTo(guest, 'share')
  await guest.click('[data-do=save-program]')
  await says(guest, 'dialog', /Read and allow the handler of router first/)
  await guest.keyboard.press('Escape')
  for (const name of ['shop', 'router']) {
    await guest.click(`${card(`service:${name}`)} .map-face`)
    await guest.click('.map-dock [data-do=start]')
  }
  await says(guest, '.map-handler pre', /no such drink/)
  await becomes(() => rowsOf(guest, '[data-balance]'), [[8, 0, 0, 0, 8, 0, 0]])
  await picture(guest, 'map-consent.png')
  await guest.click('[data-do=allow]')
  await says(guest, card('topic:kitchen'), /stored ?2/)
})

test('a kill charges twice on each broker, and one that misses says so', { timeout: 280_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map?preset=twice' })
  await page.waitForSelector('[data-hint]')

  const [kafka, ...queues] = await compare(page, 'payment')
  assert.deepEqual(queues, Array(2).fill([100, 100, 0, 0, 0, 1, 0]))
  assert.ok(kafka[5] >= 1, 'Kafka also repeats all since the last commit')
  await says(page, '[data-compared] ul', /^On each broker, payment was killed at the same point/)
  await says(page, '[data-outcomes]', /^Outcomes \d+ messages? from payment to charged-twice .*was charged 2 times/)
  await picture(page, 'map-compare-twice.png')

  await services(page).remove('payment')
  await services(page).put({ name: 'reader', inputs: [{ name: 'orders' }] })
  await services(page).put({ name: 'idle', inputs: [{ name: 'other' }] })
  assert.deepEqual(await compare(page, 'idle'), Array(3).fill([100, 100, 0, 0, 0, 0, 0]))
  await says(page, '[data-compared] ul', /^On Kafka, RabbitMQ, ActiveMQ, the kill missed/)
})

test('the presets fit the screen, and the form shows the handler that is opened', async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map/rabbitmq' })
  await page.setViewportSize({ width: 1280, height: 800 })
  await page.click('tabmq-map [data-do=presets]')
  assert.equal(await page.getAttribute('[data-preset]', 'data-preset'), 'hello')
  assert.equal(await page.$eval('dialog', (dialog) => dialog.scrollHeight - dialog.clientHeight), 0)
  await page.keyboard.press('Escape')

  await page.click('[data-do=add-service]')
  await fill(page, 'dialog', { input: 'a', output: 'b' })
  for (const side of ['input', 'output']) await page.click(`dialog [data-do=add-${side}]`)
  await page.click('dialog [data-more=handler] > summary')
  const isInSight = () =>
    page.$eval('dialog [name=handler]', (box) => {
      const { left, bottom } = box.getBoundingClientRect()
      return document.elementFromPoint(left + 20, bottom - 5) === box
    })
  await becomes(isInSight, true)
})

test('a preset starts clean, and a system keeps its own notes and dead letters', { timeout: 140_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map' })
  /** @param {string} id */
  async function choose(id) {
    await page.click('tabmq-map [data-do=presets]')
    await page.click(`[data-preset=${id}]`)
  }
  const [topic, queue] = ['topic', 'queue'].map((kind) => [{ kind, name: 'orders' }])
  for (const broker of ['kafka', 'activemq']) {
    await switchTo(page, broker)
    const system = services(page, broker)
    await system.put({ name: 'old', outputs: broker === 'kafka' ? topic : queue, text: 'stale', rate: 100, count: 20 })
    await says(page, card('service:old'), /all sent/)
    await choose('twice')
    if (broker === 'activemq') await says(page, 'dialog:last-of-type', /deletes the messages in: orders/)
    await page.click('[data-answer=anyway]')
    // The map closes a card's controls when it gets the hint.
    await page.waitForSelector('[data-hint]')
    await page.click(`${card('service:payment')} .map-face`)
    await says(page, '.map-state', /order 1/)
    assert.doesNotMatch(await page.innerText('.map-state'), /stale/)
    if (broker === 'activemq') break
    await system.crash('payment')
    await system.start('payment')
    await says(page, '.map-state', /order \d+\s*{"charges":2/)
    await says(page, card('topic:charged-twice'), /[1-9]/)
    await picture(page, 'map-twice.png')
    for (const name of ['shop', 'payment']) await system.remove(name)
    await system.put({ name: 'next', inputs: topic })
    await page.waitForSelector(card('service:next'))
    assert.equal(await page.locator('[data-hint]').count(), 0)
    await page.click('[data-do=clear]')
    await page.click('dialog button.danger')
    await page.waitForSelector('.map-canvas .empty')
  }

  const activemq = services(page, 'activemq')
  await activemq.remove('payment')
  await activemq.put({ name: 'fails', inputs: queue, failureRate: 1, retry: { retries: 0 } })
  await activemq.put({ name: 'idle', inputs: [{ kind: 'queue', name: 'other' }], handler: 'return' })
  await says(page, `${card('service:fails')} .dead`, /[1-9]/)
  await page.waitForSelector(`${card('service:idle')}:not(:has([data-side=dead]))`)

  await services(page).put({ name: 'mine', inputs: topic })
  await page.click('[data-switch=kafka]')
  await page.waitForSelector('[data-answer=go]')
  await picture(page, 'map-switch.png')
  await page.click('[data-answer=go]')
  await page.waitForSelector(card('service:mine'))
  assert.equal((await activemq.list()).length, 3)
  await page.click('[data-switch=activemq]')
  await page.click('[data-answer=anyway]')
  await page.waitForSelector('[data-notes]')
  await page.click('[data-do=clear]')
  await page.click('dialog button.danger')
  await page.waitForSelector('tabmq-runs', { state: 'detached' })
  await activemq.put({ name: 'source', outputs: queue })
  await activemq.put({ name: 'broken', inputs: queue, handler: 'if (' })
  await activemq.allow('broken')
  await page.click('[data-do=compare]')
  await says(page, '[data-note=run]', /Correct broken first. Its handler failed/)
  assert.equal(await page.locator('[data-notes]').count(), 0)
})

test("a preset asks before it moves a group's offsets, also after a reload", { timeout: 140_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map' })
  const system = services(page)
  const orders = [{ name: 'orders' }]
  const committed = () =>
    page.evaluate(async () => {
      const [{ partitions }] = await globalThis.tabmq.admin.fetchOffsets({ groupId: 'payment', topics: ['orders'] })
      return partitions[0].offset
    })
  /** @param {string} answer */
  async function choose(answer) {
    await page.click('[data-preset=twice]')
    await says(page, 'dialog:last-of-type', /skip their unread records: payment\./)
    await page.click(`[data-answer=${answer}]`)
  }
  await system.put({ name: 'old', outputs: orders, text: 'stale', rate: 100, count: 20, options: { partitions: 1 } })
  await says(page, card('service:old'), /all sent/)
  await page.evaluate(() =>
    globalThis.tabmq.admin.setOffsets({
      groupId: 'payment',
      topic: 'orders',
      partitions: [{ partition: 0, offset: '5' }],
    }),
  )
  await system.put({ name: 'mine', inputs: orders, running: false, options: { group: 'payment' } })
  await page.reload()
  await ready(page)
  await page.click('tabmq-map [data-do=presets]')
  await choose('cancel')
  assert.equal(await committed(), '5')
  await choose('anyway')
  await page.waitForSelector('[data-hint]')
  await page.click(`${card('service:payment')} .map-face`)
  await says(page, '.map-state', /order 1/)
  assert.doesNotMatch(await page.innerText('.map-state'), /stale/)
})

test(
  "ActiveMQ's dead letters from before a reload make a card's own a lower bound",
  { timeout: 140_000 },
  async (t) => {
    const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map' })
    await switchTo(page, 'activemq')
    const system = services(page, 'activemq')
    const orders = [{ kind: 'queue', name: 'orders' }]
    const dead = `${card('service:fails')} [data-side=dead]`
    await system.put({ name: 'fails', inputs: orders, failureRate: 1, retry: { retries: 0 } })
    await system.put({ name: 'early', outputs: orders, rate: 100, count: 3 })
    await says(page, dead, /dead letters ?3$/)
    await says(page, card('service:early'), /all sent/)
    await page.reload()
    await ready(page)
    await says(page, dead, /dead letters ?\?$/)
    await system.put({ name: 'late', outputs: orders, rate: 100, count: 2 })
    await says(page, dead, /dead letters ?≥2$/)
  },
)

test('the table agrees with the cards, also after a reload', { timeout: 200_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map' })
  const balance = () => rowsOf(page, '[data-balance]')
  const queue = (name) => [{ kind: 'queue', name }]

  await t.test('a typed message and a delayed one wait', async () => {
    const system = services(page)
    const handler = "send('later', message.text, { delay: 600_000 })"
    await system.put({ name: 'timer', inputs: [{ name: 'orders' }], outputs: [{ name: 'later' }], handler })
    await system.allow('timer')
    await system.put({ name: 'shop', outputs: [{ name: 'orders' }], count: 2, rate: 100 })
    await becomes(async () => (await system.status('timer')).counts.completed, 2)
    await system.stop('timer')
    await page.click(`${card('topic:orders')} .map-face`)
    await page.click('.map-send .primary')
    await page.getByText('Type a message first.').waitFor()
    await page.fill('.map-send [name=message]', 'typed')
    await page.keyboard.press('Enter')
    await becomes(balance, [[3, 0, 0, 0, 3, 0, 0]])
    await page.reload()
    await ready(page)
    await becomes(balance, [[3, 0, 0, 0, 3, 0, 0]])
  })

  await t.test('a source that has finished runs again for the visitor of a link', async () => {
    const guest = await (await openChromium(t, { profile: await temporaryProfile(t) })).open(await linkMadeIn(page))
    await guest.getByRole('button', { name: 'Start everything' }).click()
    await says(guest, card('service:shop'), /all sent/)
    await says(guest, card('service:timer'), /stopped/)
    await guest.close()
  })

  await t.test('a delivery limit loses each message once, unless a dead-letter exchange moves it', async () => {
    await page.goto(page.url().replace(/#.*/, '#/map/rabbitmq'))
    await page.waitForSelector('.map-canvas')
    const system = services(page, 'rabbitmq')
    const limit = { 'x-queue-type': 'quorum', 'x-delivery-limit': 0 }
    const onward = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'rescued' }
    await system.put({ name: 'rescue', inputs: queue('rescued') })
    await api(page, 'PUT', 'queues/play/strict', { durable: true, arguments: limit })
    await api(page, 'PUT', 'queues/play/kind', { durable: true, arguments: { ...limit, ...onward } })
    for (const name of ['strict', 'kind']) {
      await system.put({ name: `${name}-reader`, inputs: queue(name), options: { prefetch: 3, ack: 'manual' } })
      await system.put({ name: `to-${name}`, outputs: queue(name), count: 3, rate: 100 })
      const held = async () => (await api(page, 'GET', 'tabmq/scene/play')).queues.find((one) => one.name === name)
      await becomes(async () => (await held()).unacked, 3)
      await system.crash(`${name}-reader`)
    }
    await becomes(balance, [[6, 3, 0, 3, 0, 0, 0]])
    const lines = await page.$$eval('.map-card [data-line].bad', (all) => all.map((one) => one.textContent))
    assert.match(lines.join(), /^\s*discarded\s*3\s*$/)
  })
})

test(
  'cards and table agree on what waits for a stopped reader, and on what it misses',
  { timeout: 140_000 },
  async (t) => {
    const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map' })
    const system = services(page)
    const orders = [{ name: 'orders' }]
    const balance = () => rowsOf(page, '[data-balance]')
    const readers = ['billing', 'stock']
    await system.put({ name: 'shop', outputs: orders, count: 6, rate: 100, running: false, options: { partitions: 1 } })
    for (const name of readers) {
      await page.evaluate(
        (groupId) =>
          globalThis.tabmq.admin.setOffsets({ groupId, topic: 'orders', partitions: [{ partition: 0, offset: '0' }] }),
        name,
      )
      await system.put({ name, inputs: orders, workMs: 0, options: { commitInterval: 3_600_000 } })
    }
    await system.start('shop')
    await becomes(balance, [[6, 6, 0, 0, 0, 0, 0]])
    for (const name of readers) await system.crash(name)
    await system.start('shop')
    await becomes(balance, [[12, 6, 0, 0, 6, 0, 0]])

    await page.evaluate(() => void (location.hash = '#/play/orders'))
    await page.fill('tabmq-play [name=message]', 'typed')
    await page.keyboard.press('Enter')
    await page.goBack()
    await becomes(balance, [[13, 6, 0, 0, 7, 0, 0]])

    await page.evaluate(() =>
      globalThis.tabmq.admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '-1' }] }),
    )
    await becomes(balance, [[13, 6, 0, 7, 0, 0, 0]])
    const lines = () =>
      page.$$eval('.map-card [data-line].bad', (all) => all.map((one) => one.textContent.replace(/\s/g, '')))
    await becomes(lines, ['missed7', 'missed7'])
  },
)

test('a preset starts without the delayed messages of an earlier system', { timeout: 200_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map' })
  const handler = "send('deadlines', message.text, { delay: 600_000 })"
  const delayed = {
    kafka: () =>
      page.evaluate(async (topic) => {
        const { admin } = globalThis.tabmq
        const [{ partitions }] = await admin.fetchOffsets({ groupId: topic, topics: [topic] })
        return 3 - Math.max(0, Number(partitions[0].offset))
      }, 'delay.600s.to.deadlines'),
    activemq: async () => {
      const jobs = await api(page, 'GET', 'tabmq/jms/schedules')
      return jobs.filter(({ properties }) => properties.tabmq_route.endsWith('old*')).length
    },
  }
  for (const [broker, kind] of Object.entries({ kafka: 'topic', activemq: 'queue' })) {
    await page.goto(page.url().replace(/#.*/, broker === 'kafka' ? '#/map' : '#/map/activemq'))
    const system = services(page, broker)
    const place = (name) => [{ kind, name }]
    await system.put({ name: 'old', inputs: place('early'), outputs: place('deadlines'), handler })
    await system.allow('old')
    await system.put({ name: 'feed', outputs: place('early'), count: 3, rate: 100 })
    await becomes(async () => (await system.status('old')).counts.completed, 3)
    assert.equal(await delayed[broker](), 3)
    await page.click('tabmq-map [data-do=presets]')
    await page.click('[data-preset=deadline]')
    await page.click('[data-answer=anyway]')
    await page.waitForSelector(card('service:desk'))
    assert.equal(await delayed[broker](), 0)
  }
})

test('delayed messages that are removed while they wait are lost', { timeout: 140_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'transactions' })
  const handler = "send('later', message.text, { delay: 600_000 })"
  const name = 'delay.600s.to.later'
  const removals = {
    kafka: () =>
      page.evaluate(
        (topic) => globalThis.tabmq.admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '-1' }] }),
        name,
      ),
    rabbitmq: () => api(page, 'DELETE', `queues/play/${name}/contents`),
    async activemq() {
      for (const { properties } of await api(page, 'GET', 'tabmq/jms/schedules'))
        await api(page, 'DELETE', `tabmq/jms/schedules/${encodeURIComponent(properties.scheduledJobId)}`)
    },
  }
  for (const [broker, remove] of Object.entries(removals)) {
    const system = services(page, broker)
    const place = (name) => [{ kind: broker === 'kafka' ? 'topic' : 'queue', name }]
    await system.put({ name: 'timer', inputs: place('now'), outputs: place('later'), handler })
    await system.allow('timer')
    await system.put({ name: 'feed', outputs: place('now'), count: 3, rate: 100 })
    await becomes(async () => (await system.status('timer')).counts.completed, 3)
    await becomes(async () => (await system.counts()).waiting, 3)
    await remove()
    await becomes(async () => (await system.counts()).lost, 3)
  }
})

test('Compare finds the pace for a delay that the handler has not used yet', { timeout: 200_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'map' })
  const system = services(page)
  const handler = "send('later', message.text, { delay: 600_000 })"
  await system.put({ name: 'timer', inputs: [{ name: 'orders' }], outputs: [{ name: 'later' }], handler, workMs: 0 })
  await system.allow('timer')
  await system.put({ name: 'shop', outputs: [{ name: 'orders' }], rate: 100, running: false })
  assert.deepEqual(await compare(page), Array(3).fill([100, 100, 0, 0, 0, 0, 0]))
  await says(page, '[data-compared]', /were the same on all three brokers.*61× their pace/)
})
