// ActiveMQ on the page, as a user drives it: Play with its STOMP clients, and Inspect's destinations.
import assert from 'node:assert/strict'
import { becomes, picture, says, violations } from '../../support/page.mjs'
import { test, testMore } from '../../support/tiers.mjs'
import { MARKUP, SENTENCE, choose, holds, open, submit, texts, waitsIn } from './queue-tools.mjs'

/** @typedef {import('playwright-core').Page} Page */

const URGENT = 'subscription://manager/urgent-news'

const running = (/** @type {Page} */ page, /** @type {number} */ count) =>
  becomes(() => page.locator('.qp-consumer.running').count(), count)
const card = (/** @type {string} */ name) => `.qp-consumer:has([data-menu=${name}])`
/** The rows of a table of Inspect, without their buttons. @param {Page} page @param {string} panel */
const rows = (page, panel) =>
  page.$$eval(`[data-panel=${panel}] tbody tr`, (all) =>
    all.map((row) =>
      [...row.children]
        .flatMap((cell) => (cell.querySelector('button') ? [] : cell.textContent.trim() || []))
        .join(' | '),
    ),
  )

/** Opens the example by its button, without the demo of Kafka. @param {import('node:test').TestContext} t */
async function openExample(t) {
  const page = await open(t, { view: 'activemq', query: 'demo=off' })
  await says(page, SENTENCE, /There is no queue and no topic/)
  await page.click('[data-do=example]')
  await running(page, 4)
  return page
}

/** @param {Page} page @param {string} destination @param {Record<string, string>} fields @param {string[]} messages */
async function send(page, destination, fields, ...messages) {
  await page.selectOption('.play-form [name=destination]', destination)
  for (const [name, value] of Object.entries(fields)) await page.fill(`.play-form [name=${name}]`, value)
  for (const text of messages) {
    await page.fill('[name=message]', text)
    await page.keyboard.press('Enter')
  }
}

testMore(
  'a first visit: the switch, one press of Send, selectors, and a group that moves to another consumer',
  async (t) => {
    const page = await open(t, { view: 'play', reducedMotion: 'no-preference' })
    await page.waitForSelector('tabmq-play [data-arrived]')
    assert.deepEqual(await texts(page, '.product-tabs a'), ['Kafka', 'RabbitMQ', 'ActiveMQ'])
    await page.click('.product-tabs >> text=ActiveMQ')
    await running(page, 4)
    assert.equal(await page.locator('main .primary').count(), 1)
    await picture(page, 'activemq-first.png')
    assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), 'it fits the window')
    assert.doesNotMatch(await page.textContent('main'), /convert_string|subscription:|coffee-orders/)

    await Promise.all([page.waitForSelector('.pic-flight:text("tea")'), page.click('main .primary')])
    await says(page, SENTENCE, /“tea” went to the queue cafe\.orders\. barista-\d (has|acked) it/)
    const [owner] = /barista-\d/.exec(await page.textContent(SENTENCE))
    const other = owner === 'barista-1' ? 'barista-2' : 'barista-1'
    await says(page, `${card(owner)} [data-groups]`, /group Ann/)
    await choose(page, owner, 'settings')
    await submit(page, { acks: 'manual' })
    await send(page, '/queue/cafe.orders', {}, 'a', 'b')
    await send(page, '/queue/cafe.orders', { properties: 'kind=food', group: '' }, MARKUP)
    await holds(page, 'cook', [MARKUP])
    assert.equal(await page.locator('main img').count(), 0)
    // The other barista is free, but the group is not his.
    await says(page, '[data-node="queue:cafe.orders"] ol', /b\s*Ann/)
    await holds(page, other, [])
    await picture(page, 'activemq-groups.png')
    await page.click(`[data-do=kill-${owner}]`)
    await says(page, `${card(other)} [data-groups]`, /group Ann/)

    await page.click('[data-entry=inspect]')
    await page.waitForSelector('tabmq-destinations [data-panel=queues]')
    await page.click('[data-entry=play]')
    await page.waitForSelector('tabmq-activemq')
    await page.click('.product-tabs >> text=RabbitMQ')
    await page.waitForSelector('[data-node="queue:kitchen"]')
  },
)

testMore(
  'a durable subscription keeps what its selector takes, through a kill of the server and a reload',
  async (t) => {
    const page = await openExample(t)
    await says(page, `[data-node="queue:${URGENT}"]`, /urgent-news durable offline 0 ready/)
    await send(page, '/topic/cafe.news', { properties: 'level=3' }, 'no milk')
    await says(
      page,
      SENTENCE,
      /copied “no milk” to the subscriptions .*urgent-news keeps its copy for a subscriber who is offline/,
    )
    await page.click('[data-do=kill-screen]')
    await says(page, '.qp-ended', /No subscription/)
    assert.equal(await page.evaluate(() => document.activeElement.getAttribute('data-do')), 'start-screen')
    await send(page, '/topic/cafe.news', { properties: 'level=1' }, 'sunny')
    await says(page, SENTENCE, /No subscription of cafe\.news takes “sunny”, so it is gone/)
    await picture(page, 'activemq-offline.png')
    await page.click('[data-do=start-screen]')
    await running(page, 4)
    await holds(page, 'screen', [])

    await page.click('[data-do=kill-server]')
    await running(page, 0)
    await page.click('[data-do=start-server]')
    await running(page, 4)
    await waitsIn(page, URGENT, ['↻ no milk'])
    await page.reload()
    await running(page, 4)
    await choose(page, 'manager', 'remove')
    await choose(page, 'urgent-news', 'resume')
    await holds(page, 'manager', ['↻ no milk'])
    // A new prefetch connects again at once, under the same client id.
    await choose(page, 'manager', 'settings')
    await submit(page, { prefetch: '5' })
    await says(page, card('manager'), /1 of 5 unacked/)
    await page.click('[data-do=ack-manager]')
    await says(page, SENTENCE, /manager acked “no milk”, so urgent-news deletes it/)
    await holds(page, 'manager', [])
  },
)

test('the sentence says why a message waits, and an error ends with its reason', async (t) => {
  const page = await openExample(t)
  await send(page, '/queue/cafe.orders', { properties: 'kind=soup', group: '' }, 'soup')
  await says(page, SENTENCE, /no consumer’s selector matches kind=soup/)
  await send(page, '/queue/cafe.orders', { properties: 'kind=food', group: 'Ann' }, 'toast')
  await says(page, `${card('cook')} [data-groups]`, /group Ann/)
  await send(page, '/queue/cafe.orders', { properties: 'kind=drink' }, 'tea')
  await says(page, SENTENCE, /The group Ann belongs to cook/)
  await page.click('[data-do=kill-server]')
  await running(page, 0)
  await page.click('main .primary')
  await says(page, '[data-note=send]', /not running/)
  await page.click('[data-do=start-server]')
  await becomes(() => page.textContent('[data-note=send]'), '')
})

testMore('own destinations and consumers, a delay, and clear errors for bad input', async (t) => {
  const page = await open(t, { view: 'activemq', query: 'demo=off' })
  await page.click('[data-do=add-destination]')
  await page.fill('dialog [name=name]', 'a,b')
  await page.keyboard.press('Enter')
  await says(page, 'dialog .error', /A name can't contain a comma/)
  await submit(page, { name: 'prices', kind: 'topic' })
  await choose(page, 'prices', 'consume')
  await page.check('dialog [name=durable]')
  await page.fill('dialog [name=selector]', 'n == 1')
  await page.keyboard.press('Enter')
  await says(page, 'dialog .error', /Invalid selector/)
  assert.deepEqual(await violations(page), [])
  await submit(page, { selector: 'n > 1' })
  await running(page, 1)

  await send(page, '/topic/prices', { properties: 'oops' }, 'x')
  await says(page, '[data-note=send]', /Write “oops” as name=value/)
  await send(page, '/topic/prices', { properties: 'x-jms-body=map' }, 'x')
  await says(page, '[data-note=send]', /does not begin with x-jms-/)
  await send(page, '/topic/prices', { properties: 'n=2', delay: '2' }, '한글')
  await says(page, '.qp-scheduled', /1 scheduled/)
  await says(page, SENTENCE, /“한글” was scheduled for prices\. reader-1 has it/)

  await page.click('.qp-consumer [data-menu]')
  await page.click('[data-menu-do=settings]')
  await page.fill('dialog [name=selector]', 'n >')
  await page.keyboard.press('Enter')
  await says(page, 'dialog .error', /Invalid selector/)
  await page.keyboard.press('Escape')
  await holds(page, 'reader-1', ['↻ 한글'])
  await page.click('.qp-queue [data-menu]')
  await page.click('[data-menu-do=delete]')
  await submit(page)
  await running(page, 0)
  await choose(page, 'prices', 'delete')
  await submit(page)
  await says(page, '.qp-groups', /^$/)
})

testMore('Inspect: counts, browse, retry, send, purge, subscribers and schedules', async (t) => {
  const page = await openExample(t)
  await send(page, '/queue/cafe.orders', { properties: 'kind=food', group: '' }, MARKUP, 'pie')
  await holds(page, 'cook', [MARKUP])
  await page.click('[data-do=reject-cook]')
  await says(page, SENTENCE, /As a dead letter, it went to ActiveMQ\.DLQ/)
  await holds(page, 'cook', ['pie'])
  await page.click('[data-do=ack-cook]')
  await picture(page, 'activemq-dead-letter.png')
  await page.click('[data-do=kill-cook]')
  await page.click('[data-entry=inspect]')
  await becomes(() => rows(page, 'queues'), ['ActiveMQ.DLQ | 1 | 0 | 1 | 0', 'cafe.orders | 0 | 2 | 2 | 2'])

  await page.click('[data-panel=topics] [data-do=send]')
  await submit(page, { body: 'no milk', properties: 'level=5' })
  await becomes(() => rows(page, 'topics'), ['cafe.news | 2 | 1'])
  await says(page, '[data-panel=subscribers]', /screen\s*not durable/)
  assert.ok(
    (await rows(page, 'subscribers')).includes(
      'urgent-news | durable, offline | manager | cafe.news | level > 2 | 1 | 1 | 0',
    ),
  )

  await page.click('.head [data-do=send]')
  await page.fill('dialog [name=name]', 'reports')
  await page.click('dialog [data-more=schedule] summary')
  await page.fill('dialog [name=cron]', 'often')
  await page.keyboard.press('Enter')
  await says(page, 'dialog .note.bad', /no cron entry/)
  await page.click('dialog [data-more=headers] summary')
  assert.deepEqual(await violations(page), [])
  await picture(page, 'activemq-send.png')
  await submit(page, { body: 'daily', cron: '', delay: '3600000', period: '60000', repeat: '3' })
  await says(page, '[data-panel=schedules] tbody', /queue:\/\/reports\s*daily\s*3 more, every/)
  assert.deepEqual(await violations(page), [])
  await picture(page, 'activemq-destinations.png')
  await page.click('[data-panel=schedules] [data-do=delete]')
  await submit(page)
  await says(page, '[data-panel=schedules]', /None/)

  await page.click('a:text("ActiveMQ.DLQ")')
  await page.click('.queue-messages summary')
  await says(
    page,
    '.queue-messages',
    /<img src=x> from queue:\/\/cafe\.orders.*TextMessage.*kind food.*JMSDeliveryMode PERSISTENT/,
  )
  assert.equal(await page.locator('main img').count(), 0)
  assert.deepEqual(await violations(page), [])
  await page.click('[data-do=retry]')
  await says(page, '[data-panel=messages]', /No message is waiting/)

  await page.click('.inspect-tabs >> text=Destinations')
  await page.click('a:text("cafe.orders")')
  await page.click('.head [data-do=send]')
  await page.click('dialog [data-more=headers] summary')
  await submit(page, {
    body: 'soup',
    priority: '9',
    correlation: 'c-1',
    replyTo: '/queue/answers',
    mode: 'NON_PERSISTENT',
  })
  await becomes(() => texts(page, '.queue-messages summary bdi'), [MARKUP, 'soup'])
  await page.click('.queue-messages li:last-child summary')
  await says(
    page,
    '.queue-messages li:last-child',
    /NON_PERSISTENT.*JMSPriority 9.*JMSCorrelationID c-1.*JMSReplyTo queue:\/\/answers/,
  )
  assert.deepEqual(await texts(page, '.jms-counts dd'), ['2', '4', '2', '2'])
  await says(page, '[data-panel=consumers] tbody', /barista-1.*kind = 'drink'/)
  await picture(page, 'activemq-queue.png')
  await page.click('[data-do=purge]')
  await submit(page)
  await says(page, '[data-panel=messages]', /No message is waiting/)

  await page.click('.inspect-tabs >> text=Destinations')
  await page.click('a:text("screen")')
  await says(page, '[data-panel=messages]', /only its own connection can read it/)
  await page.goBack()
  await page.click('a:text("urgent-news")')
  await becomes(() => texts(page, '.queue-messages summary bdi'), ['no milk'])
  await page.click('.head [data-do=delete]')
  await submit(page)
  await becomes(async () => (await rows(page, 'subscribers')).length, 1)
})

testMore(
  "another program's wildcards, virtual topics and temporary queues are drawn, but not its advisories",
  async (t) => {
    const page = await open(t, { view: 'activemq', query: 'demo=off' })
    await says(page, SENTENCE, /There is no queue/)
    await page.evaluate(
      async ([library, sdk]) => {
        const [{ Client }, { webSocketFactory }] = await Promise.all([import(library), import(sdk)])
        const { cluster } = Reflect.get(globalThis, 'tabmq')
        const client = new Client({
          webSocketFactory: webSocketFactory(cluster),
          connectHeaders: { 'client-id': 'shop' },
        })
        await new Promise((onConnect) => Object.assign(client, { onConnect }).activate())
        for (const from of [
          '/topic/ActiveMQ.Advisory.Queue',
          '/topic/price.>',
          '/temp-queue/answers',
          '/queue/Consumer.A.VirtualTopic.Sales',
        ])
          client.subscribe(from, () => {})
        for (const to of ['price.tea', 'price.cake', 'VirtualTopic.Sales'])
          client.publish({ destination: `/topic/${to}`, body: '1' })
      },
      ['/vendor/stompjs.js', '/sdk/amqp.js'],
    )
    await becomes(
      async () => (await texts(page, '.qp-exchange b')).sort(),
      ['VirtualTopic.Sales', 'price.cake', 'price.tea'],
    )
    await running(page, 3)
    await says(page, '.qp-producer', /shop/)
    await picture(page, 'activemq-others.png')
    assert.doesNotMatch(await page.textContent('main'), /Advisory/)
    await choose(page, 'Consumer.A.VirtualTopic.Sales', 'delete')
    await says(page, '.toast', /has a consumer in another program/)
    await page.click('[data-entry=inspect]')
    await becomes(() => rows(page, 'subscribers'), ['shop | not durable | shop | price.> | 0 | 2 | 2'])
  },
)
