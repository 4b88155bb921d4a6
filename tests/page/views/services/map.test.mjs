// The map: of a system that the user builds, and of a running app.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import amqplib from 'amqplib'
import { Rates } from '../../../../www/js/queues/traffic-rates.js'
import { encode, read } from '../../../../www/js/setups/scenario.js'
import { Graph } from '../../../../www/js/views/map/graph.js'
import { Layouts } from '../../../../www/js/views/map/layout.js'
import { mermaidOf } from '../../../../www/js/views/map/mermaid.js'
import { openChromium, startSite, temporaryProfile, until } from '../../../support/browser.mjs'
import { defer, open } from '../../../support/node.mjs'
import { becomes, goTo, openPage, picture, ready, says, switchTo, violations } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { services } from '../../../support/playground/services.mjs'
import { linkIsOpen, linkMadeIn } from '../../../support/playground/exported-programs.mjs'

/** @typedef {import('playwright-core').Page} Page */

/** @param {string} id */
const card = (id) => `.map-card[data-node="${id}"]`
/**
 * Waits for these cards, in the order of the Tab key.
 * @param {Page} page
 * @param {string[]} ids
 */
const draws = (page, ...ids) =>
  becomes(() => page.$$eval('.map-drawing .map-card', (all) => all.map(({ dataset }) => dataset.node)), ids)

/**
 * Fills in the form of a service, and submits it.
 * @param {Page} page
 * @param {Record<string, string>} values
 */
async function submit(page, values) {
  for (const [name, value] of Object.entries(values)) await page.fill(`dialog [name=${name}]`, value)
  await page.press('dialog [name=name]', 'Enter')
  await page.waitForSelector('dialog', { state: 'detached' })
}

/** @param {Page} page */
const ships = (page) => says(page, `${card('service:shipping')} [data-rate]`, /[1-9].*\/s/)

test(
  'a shop is built on an empty map, runs on each broker, and opens from its link',
  { timeout: 240_000 },
  async (t) => {
    const site = await startSite(t)
    const page = await openPage(withOneBroker(await openChromium(t)), site, { view: 'map' })
    await page.click('.map-canvas .empty button')
    await submit(page, { name: 'shop', output: 'orders', rate: '10' })
    await page.dragAndDrop(card('topic:orders'), '.map-scroll', { targetPosition: { x: 30, y: 30 } })
    await submit(page, { name: 'payment' })
    await page.press(`${card('service:payment')} .map-handle`, 'Enter')
    await page.waitForSelector('.map-dock select:focus')
    for (const key of ['Tab', 'Enter']) await page.keyboard.press(key)
    await submit(page, { name: 'shipping', input: 'paid' })
    /** @param {string} kind */
    const shop = (kind) => ['service:shop', `${kind}:orders`, 'service:payment', `${kind}:paid`, 'service:shipping']
    await draws(page, ...shop('topic'))
    await ships(page)

    await page.click(`${card('service:payment')} .map-face`)
    await page.click('.map-dock [data-do=stop]')
    await says(page, '[data-sentence]', /payment is down, and its messages wait in orders/)
    assert.deepEqual(await violations(page), [])
    await page.click('.map-dock [data-do=start]')
    await page.click('.map-dock [data-do=more]')
    await page.waitForSelector('[aria-label="Instances running: 2 of 2"]')
    await page.waitForSelector('.map-card.behind', { state: 'detached' })
    await page.keyboard.press('Escape')
    await page.waitForSelector(`${card('service:payment')} .map-face:focus`)

    for (const broker of ['rabbitmq', 'activemq']) {
      await switchTo(page, broker)
      await draws(page, ...shop('queue'))
      await ships(page)
      await says(page, `[data-run=${broker}] [data-count=completed]`, /[1-9]/)
    }
    await says(page, '[data-notes]', /What changed for ActiveMQ/)
    const link = await linkMadeIn(page)
    await page.close()

    const guest = await (await openChromium(t, { profile: await temporaryProfile(t) })).open(link)
    await linkIsOpen(guest)
    await draws(guest, ...shop('queue'))
    await ships(guest)
    await guest.dragAndDrop(card('queue:orders'), card('service:shipping'))
    await says(guest, card('queue:orders'), /Leads to payment, shipping/)
    await guest.dragAndDrop(card('queue:paid'), card('service:shop'))
    await says(guest, 'dialog', /Give shop an input\?.*It is a source/)
    await guest.click('dialog button:text-is("Cancel")')
    await guest.click(`${card('service:payment')} .map-face`)
    await guest.click('.map-dock [data-do=crash]')
    await says(guest, card('service:payment'), /killed/)
    await guest.click('[data-do=clear]')
    await guest.click('dialog button.danger')
    await draws(guest)

    await switchTo(guest, 'rabbitmq')
    await guest.click('tabmq-map [data-do=presets]')
    await guest.click('[data-preset=cafe]')
    await says(guest, 'tabmq-rabbitmq [data-sentence]', /cake/)
  },
)

/**
 * Waits for the cards of the followed message's route.
 * @param {Page} page
 * @param {string[]} ids
 */
const lights = (page, ...ids) =>
  becomes(
    () => page.$$eval('.map-card[data-route]', (all) => all.map(({ dataset }) => dataset.node).sort()),
    ids.sort(),
  )

/**
 * @param {Page} page
 * @param {string} id
 * @param {string} text
 */
async function sendTo(page, id, text) {
  await page.click(`${card(id)} .map-face`)
  await page.fill('.map-dock [name=message]', text)
  await page.keyboard.press('Enter')
}

/**
 * Walks to the end with the keyboard, once there are as many steps as sentences.
 * @param {Page} page
 * @param {string[]} sentences
 */
async function walks(page, ...sentences) {
  await says(page, '.map-walk output', new RegExp(`^1 / ${sentences.length}$`))
  const said = []
  for (const [index] of sentences.entries()) {
    await says(page, '.map-walk output', new RegExp(`^${index + 1} /`))
    said.push((await page.innerText('[data-step]')).replace(/\s+/g, ' ').trim())
    assert.ok((await page.locator('.map-line[data-lit]').count()) <= 1)
    assert.deepEqual(await page.locator('[data-current]').allTextContents(), [String(index + 1)])
    await page.keyboard.press('ArrowRight')
  }
  // Branches run side by side, so only each one's own order is certain.
  assert.deepEqual(said.toSorted(), sentences.toSorted())
  return said
}

/**
 * @param {import('node:test').TestContext} t
 * @param {object[]} services
 * @param {{ width: number, height: number }} [viewport]
 */
async function openSystem(t, services, viewport) {
  const link = `/?lang=en#/share?view=map&scenario=${encode(read({ brokers: 1, services }).scenario)}`
  const page = await (await openChromium(t)).open(`${(await startSite(t)).url}${link}`)
  if (viewport) await page.setViewportSize(viewport)
  if (services.some((service) => 'handler' in service)) await page.click('dialog [data-do=apply]')
  await linkIsOpen(page)
  return page
}

/** @param {string[]} names */
const topic = (...names) => names.map((name) => ({ kind: 'topic', name }))

test('a typed message walks its route on each broker, with branches and retries', { timeout: 240_000 }, async (t) => {
  const services = [
    { name: 'payment', inputs: topic('orders'), outputs: topic('payment.completed') },
    { name: 'shipping', inputs: topic('payment.completed') },
    { name: 'email', inputs: topic('payment.completed'), failureRate: 1, retry: { retries: 2, delayMs: 50 } },
    { name: 'audit', instances: 4, inputs: topic('logins') },
  ]
  const page = await openSystem(t, services)
  const readers = ['service:payment', 'service:shipping', 'service:email']
  const paid = ['A message arrived in orders.', 'payment got it from orders.']
  const retries = [2, 3].map((attempt) => `email tried it again, in attempt ${attempt}. The attempt failed.`)
  await says(page, card('service:audit'), /idle ?1/)
  assert.doesNotMatch(await page.innerText('.map-drawing'), /dead letters|\b0\/s/)
  await sendTo(page, 'topic:orders', 'mine')
  const said = await walks(
    page,
    ...paid,
    'payment sent a message to payment.completed.',
    'shipping got it from payment.completed.',
    'email got it from payment.completed. The attempt failed.',
    ...retries,
    'email gave up, so it went to email.dlq.',
  )
  assert.deepEqual(said.slice(0, 2), paid)
  assert.deepEqual(said.slice(-3, -1), retries)
  await lights(page, 'topic:orders', 'topic:payment.completed', ...readers)
  await page.waitForSelector('[data-side=dead][data-lit]')
  await picture(page, 'map-route-kafka.png')
  assert.deepEqual(await violations(page), [])
  await page.click('[data-do=details]')
  await says(page, '[data-trace]', /mine.*payment → payment.completed.*email → email.dlq/)
  assert.equal(await page.locator('.map-drawing.downwards').count(), 0)
  await page.keyboard.press('Escape')
  await page.press('.map-walk [data-do=back]', 'Escape')
  await lights(page)

  await switchTo(page, 'rabbitmq')
  await sendTo(page, 'queue:orders', 'mine')
  const waits = [
    'email failed, and put it into payment.completed.email.retry for a retry.',
    'It expired in payment.completed.email.retry, and went on to payment.completed.email.',
  ]
  await walks(
    page,
    ...paid,
    'payment sent a message to payment.completed.',
    ...['email', 'shipping'].map((name) => `payment.completed routed it to payment.completed.${name}.`),
    'shipping got it from payment.completed.shipping.',
    'email got it from payment.completed.email. The attempt failed.',
    ...retries.flatMap((retry) => [...waits, retry]),
    'email gave up, so it went to email.dlq.',
  )
  await lights(page, 'queue:orders', 'exchange:payment.completed', ...readers)
  for (const side of ['queue', 'retry', 'dead'])
    await page.waitForSelector(`${card('service:email')} [data-side=${side}][data-route]`)
  await picture(page, 'map-route-rabbitmq.png')

  await switchTo(page, 'activemq')
  const virtual = 'VirtualTopic.payment.completed'
  await sendTo(page, `topic:${virtual}`, 'mine')
  await walks(
    page,
    `A message arrived in ${virtual}.`,
    ...['email', 'shipping'].map((name) => `${virtual} routed it to Consumer.${name}.${virtual}.`),
    `shipping got it from Consumer.shipping.${virtual}.`,
    `email got it from Consumer.email.${virtual}. The attempt failed.`,
    ...retries,
    'email gave up, so it went to ActiveMQ.DLQ.',
  )
  await page.waitForSelector('[data-side=dead][data-lit]')
  await picture(page, 'map-route-activemq.png')

  // The detailed picture's form begins a trace too.
  for (const [broker, place] of [
    ['activemq', 'queue:orders'],
    ['kafka', 'topic:orders'],
  ]) {
    await page.keyboard.press('Escape')
    await switchTo(page, broker)
    await page.click(`${card(place)} .map-face`)
    await page.click('.map-dock [data-do=messages]')
    if (broker === 'activemq') await page.selectOption('.play-form select', { label: 'orders (queue)' })
    await page.fill('.play-form [name=message]', 'typed')
    await page.keyboard.press('Enter')
    // Until then, it moves through the picture.
    await says(page, '[data-sentence]', /payment (acked|received) it/)
    await page.locator('button', { hasText: 'typed' }).first().click()
    await says(page, '[data-trace]', /orders.*payment → /)
    await page.click('[data-do=map]')
    await page.waitForSelector('.map-drawing')
  }

  await switchTo(page, 'activemq')
  await page.waitForSelector(card(`topic:${virtual}`))
  await page.click('[data-do=clear]')
  await page.click('dialog button.danger')
  await becomes(() => page.locator('.map-card:visible', { hasText: virtual }).count(), 0)
})

test(
  'on a phone, the steps show what a handler decided, and how each broker delays',
  { timeout: 240_000 },
  async (t) => {
    const handler = `
    if (input === 'check') return void delete state[message.text]
    state[message.text] = 'open'
    send('check', message.text, { delay: 2000, headers: { tries: 1 } })`
    const services = [{ name: 'shop', inputs: topic('orders', 'check'), outputs: topic('check'), handler }]
    const page = await openSystem(t, services, { width: 390, height: 700 })
    const delayed = 'shop sent a message to delay.2s.to.check, to wait for 2 sec.'
    for (const [broker, kind, how, ...waiting] of [
      ['kafka', 'topic', 'delay topic', delayed, 'It was due, so a consumer inside shop sent it on to check.'],
      ['rabbitmq', 'queue', 'waiting queue', delayed, 'Its TTL of 2 sec ran out, so it was dead-lettered to check.'],
      [
        'activemq',
        'queue',
        'Scheduled on the whole broker: 0',
        'A message for check went to ActiveMQ’s scheduler.',
        'It was due, so the scheduler sent it on to check.',
      ],
    ]) {
      await switchTo(page, broker)
      await page.waitForSelector(`tabmq-map ${card(`${kind}:orders`)}`)
      await page.waitForSelector(`${card('service:shop')}[data-state=running] [aria-label="It has a handler."]`)
      await sendTo(page, `${kind}:orders`, '<b>tea</b>')
      const steps = [
        'A message arrived in orders.',
        'shop got it from orders.',
        ...waiting,
        'shop got it from check, and sent nothing.',
      ]
      assert.deepEqual(await walks(page, ...steps), steps)
      await says(
        page,
        '.map-step',
        /^Got <b>tea<.b> with headers tries: 1 Sent nothing state <b>tea<.b> "open" → \(none\)$/,
      )
      await says(page, broker === 'activemq' ? '[data-scheduled]' : '.map-drawing', new RegExp(how))
      for (let step = steps.length; step > 2; step--) await page.click('.map-walk [data-do=back]')
      await says(
        page,
        '.map-step',
        /Sent → check after 2 sec <b>tea<.b> with headers tries: 1 state <b>tea<.b> \(none\) → "open"$/,
      )
      const [lit, bar] = await Promise.all(
        ['.map-card[data-lit]', '.map-walk'].map((one) => page.locator(one).boundingBox()),
      )
      assert.ok(lit && bar && lit.y > 0 && lit.y + lit.height < bar.y, 'the step is in sight')
      const from = await page.locator('.map-card[data-from]').boundingBox()
      assert.ok(from && from.y > 0 && from.x > 0 && from.x + from.width < 390, 'so is its beginning')
      assert.deepEqual(await violations(page), [])
      await picture(page, `map-delay-${broker}.png`)
      await page.click('.map-walk .quiet')
    }
  },
)

test('the arrows of delays flow, and a waiting place leaves with its delay', { timeout: 120_000 }, async (t) => {
  const handler = "send('replies', 'now'); send('replies', 'later', { delay: 1000 })"
  const page = await openSystem(t, [
    { name: 'shop', rate: 5, outputs: topic('orders') },
    { name: 'desk', inputs: topic('orders'), outputs: topic('replies'), handler },
  ])
  for (const { broker, kind, arrows, label } of [
    { broker: 'kafka', kind: 'topic', arrows: 5, label: /^after 1 sec$/ },
    { broker: 'activemq', kind: 'queue', arrows: 3, label: /^some in 1 sec$/ },
    { broker: 'rabbitmq', kind: 'queue', arrows: 5, label: /^TTL 1 sec$/ },
  ]) {
    await switchTo(page, broker)
    await page.waitForSelector(card(`${kind}:orders`))
    await says(page, '.map-key', label)
    await becomes(() => page.locator('.map-line.flows').count(), arrows)
    await until('some have arrived twice', async () => (await services(page, broker).counts()).completed > 2)
    await picture(page, `map-flows-${broker}.png`)
    if (broker !== 'kafka') continue
    await page.click(`${card('service:desk')} .map-face`)
    for (const button of ['.map-dock [data-do=remove]', '[data-do=clear]']) {
      await page.click(button)
      await says(page, 'dialog', /can deliver the \d+ delayed message/)
      await page.keyboard.press('Escape')
      await page.waitForSelector('dialog', { state: 'detached' })
    }
  }
  await page.click(`${card('service:desk')} .map-face`)
  await page.click('.map-dock [data-do=edit]')
  await submit(page, { handler: handler.replace('1000', '300') })
  const waiting = () => page.locator('.map-drawing [data-node*=":delay."] .map-name').allTextContents()
  await becomes(async () => (await waiting()).map((name) => name.trim()), ['delay.300ms.to.replies'])
})

test("an app's service with two groups is one card, through which its messages walk", async (t) => {
  const cluster = await open(t, { brokers: 1 })
  await cluster.listen({ port: 0 })
  const url = await cluster.ui()
  const shop = cluster.kafka({ clientId: 'shop' })
  await shop.admin().createTopics({
    topics: ['orders', 'refunds', 'paid'].map((topic) => ({ topic, numPartitions: 1, replicationFactor: 1 })),
  })
  const payment = cluster.kafka({ clientId: 'payment' })
  const producer = payment.producer()
  for (const topic of ['orders', 'refunds']) {
    const consumer = payment.consumer({ groupId: `payment-${topic}` })
    await consumer.subscribe({ topic, fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ message: { value, headers } }) =>
        void (await producer.send({ topic: 'paid', messages: [{ value, headers }] })),
    })
  }
  await shop.producer().send({ topic: 'orders', messages: [{ value: 'tea', headers: { correlation_id: 'order-1' } }] })

  const page = await (await openChromium(t)).open(`${url}&lang=en#/map`)
  await ready(page)
  for (const input of ['orders', 'refunds']) await says(page, card(`topic:${input}`), /Leads to payment\./)
  await says(page, card('service:payment'), /groups ?2.*Leads to paid\./)
  await page.click(`${card('topic:paid')} .map-face`)
  await page.click('.map-dock [data-do=latest]')
  const steps = ['shop sent a message to orders.', 'payment committed it in orders.', 'payment sent a message to paid.']
  assert.deepEqual(await walks(page, ...steps), steps)
})

test('the map of an app shows its backlogs, and takes none of its messages', async (t) => {
  const cluster = await open(t, { brokers: 1 })
  const addresses = await cluster.listen({ port: 0, amqpPort: 0 })
  const url = await cluster.ui()
  /** @param {string} name */
  async function amqp(name) {
    const connection = await amqplib.connect(String(addresses.amqpUrl), { clientProperties: { connection_name: name } })
    connection.on('error', () => {})
    defer(t, () => connection.close().catch(() => {}))
    return Object.assign(await connection.createConfirmChannel(), { end: () => connection.close() })
  }
  const [shop, billing] = await Promise.all(['<b>shop</b>', 'billing'].map(amqp))
  await shop.assertExchange('failed', 'fanout')
  await shop.assertQueue('invoices', { deadLetterExchange: 'failed' })
  await shop.assertQueue('parked')
  await shop.bindQueue('invoices', 'amq.topic', 'order.*')
  await shop.bindQueue('parked', 'failed', '')
  await billing.consume('invoices', (message) => String(message.content) === '0' && billing.reject(message, false))
  for (let n = 0; n <= 30; n++) shop.publish('amq.topic', 'order.new', Buffer.from(String(n)))

  const kafka = cluster.kafka({ clientId: 'checkout' })
  const producer = kafka.producer()
  const admin = kafka.admin()
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2, replicationFactor: 1 }] })
  /** @param {number[]} partitions */
  const send = (...partitions) =>
    producer.send({ topic: 'orders', messages: partitions.map((partition) => ({ partition, value: 'tea' })) })
  await send(0, 1)
  await admin.setOffsets({ groupId: 'stuck', topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })

  const page = await (await openChromium(t)).open(`${url}&lang=en#/map`)
  await ready(page)
  await draws(page, 'service:checkout', 'topic:orders', 'service:stuck')
  await says(page, '[data-backlog]', /^\?$/)
  await says(page, '[data-sentence]', /stuck in orders is not fully known/)
  await send(0, 0)
  await says(page, '[data-backlog]', /^≥2$/)

  await switchTo(page, 'rabbitmq')
  await draws(page, 'service:<b>shop</b>', 'exchange:amq.topic', 'queue:invoices', 'service:billing')
  await says(page, card('queue:invoices'), /waiting ?30 dead letters ?1/)
  await says(page, '[data-sentence]', /billing is the bottleneck/)
  await picture(page, 'map-app.png')
  assert.deepEqual(await violations(page), [])
  await billing.end()
  await says(page, '[data-sentence]', /billing is down/)
  await page.click(`${card('queue:invoices')} .map-face`)
  await page.click('.map-dock [data-do=latest]')
  await lights(page, 'service:<b>shop</b>', 'exchange:amq.topic', 'queue:invoices', 'service:billing')
  await page.click(`${card('queue:invoices')} .map-face`)
  await page.click('.map-dock [data-do=messages]')
  await page.waitForSelector('tabmq-queue-picture [data-node="queue:invoices"]')
  assert.deepEqual(await shop.checkQueue('invoices'), { queue: 'invoices', messageCount: 30, consumerCount: 0 })
  assert.deepEqual(
    (await admin.listGroups()).groups.map(({ groupId }) => groupId),
    ['stuck'],
  )
})

test('the map of an app shows what is lost, and keeps a stopped service in one piece', async (t) => {
  const cluster = await open(t, { brokers: 1 })
  const addresses = await cluster.listen({ port: 0, amqpPort: 0 })
  const url = await cluster.ui()
  const admin = cluster.kafka().admin()
  await admin.createTopics({
    topics: ['orders', 'paid', 'old'].map((topic) => ({ topic, numPartitions: 1, replicationFactor: 1 })),
  })
  const shop = cluster.kafka({ clientId: 'shop' })
  const transaction = await shop.producer({ transactionalId: 'shop' }).transaction()
  await transaction.send({ topic: 'orders', messages: [{ value: 'tea' }] })
  await transaction.commit()
  const payment = cluster.kafka({ clientId: 'payment-service' })
  const consumer = payment.consumer({ groupId: 'payment' })
  const producer = payment.producer()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message: { value } }) => void (await producer.send({ topic: 'paid', messages: [{ value }] })),
  })

  const page = await (await openChromium(t)).open(`${url}&lang=en#/map`)
  await ready(page)
  const chain = ['service:shop', 'topic:orders', 'service:payment', 'topic:paid']
  await draws(page, ...chain)
  await consumer.disconnect()
  await says(page, card('service:payment'), /disconnected/)
  await draws(page, ...chain)
  // A client such as kafkajs commits the offset of the transaction's marker.
  await admin.setOffsets({ groupId: 'payment', topic: 'orders', partitions: [{ partition: 0, offset: '0' }] })
  await says(page, '[data-sentence]', /payment is down/)
  await admin.setOffsets({ groupId: 'payment', topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })
  await says(page, `${card('topic:orders')} [data-backlog]`, /^0$/)

  await shop.producer().send({ topic: 'old', messages: Array.from({ length: 100 }, () => ({ value: 'tea' })) })
  for (const groupId of ['billing', 'stock']) {
    const member = shop.consumer({ groupId })
    await member.subscribe({ topic: 'paid', fromBeginning: true })
    await member.run({ eachMessage: async () => {} })
  }
  await says(page, '[data-sentence]', /Give each service its own client id/)
  await admin.setOffsets({ groupId: 'late', topic: 'old', partitions: [{ partition: 0, offset: '5' }] })
  await admin.deleteTopicRecords({ topic: 'old', partitions: [{ partition: 0, offset: '100' }] })
  await says(page, '[data-sentence]', /^95 messages are lost.*before late had finished/)
  await says(page, `${card('topic:old')} [data-backlog]`, /^0$/)

  const connection = await amqplib.connect(String(addresses.amqpUrl), { clientProperties: { connection_name: 'web' } })
  connection.on('error', () => {})
  defer(t, () => connection.close().catch(() => {}))
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('quotes', { messageTtl: 1 })
  await channel.assertQueue('latest', { maxLength: 1 })
  for (const queue of ['quotes', 'latest']) await channel.bindQueue(queue, 'amq.topic', 'order.created')
  for (const [key, count] of Object.entries({ 'order.created': 3, 'orders.created': 7 }))
    for (let n = 0; n < count; n++) channel.publish('amq.topic', key, Buffer.from('tea'))
  await switchTo(page, 'rabbitmq')
  await says(page, card('exchange:amq.topic'), /unroutable ?7/)
  await says(page, card('queue:quotes'), /expired ?3/)
  await says(page, card('queue:latest'), /overflowed ?2/)
  await says(page, '[data-sentence]', /^7 messages are lost. From amq.topic, no route/)
  await picture(page, 'map-losses.png')
  await page.click(`${card('exchange:amq.topic')} .map-face`)
  await page.click('.map-dock [data-do=latest]')
  await says(page, '[data-sentence]', /was lost at amq.topic/)
  assert.deepEqual(await violations(page), [])

  await goTo(page, 'share')
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'], { origin: new URL(url).origin })
  await page.click('[data-do=copy-mermaid]')
  await becomes(
    async () =>
      /^flowchart LR.*"web".*"order.created"/s.test(await page.evaluate(() => navigator.clipboard.readText())),
    true,
  )
  await picture(page, 'map-share.png')
})

test("a subscriber's own queue is a part of its card, and Mermaid has it again", () => {
  const graph = new Graph()
  const exchange = graph.node({ kind: 'exchange', name: 'paid' })
  for (const [queue, reader] of [
    ['paid.email', 'email'],
    ['invoices', 'say "hi"'],
  ]) {
    const node = graph.node({ kind: 'queue', name: queue })
    graph.edge(exchange, node, 'order.#')
    graph.edge(node, graph.node({ kind: 'service', name: reader }))
  }
  graph.fold()
  assert.deepEqual([...graph.nodes.keys()], ['exchange:paid', 'service:email', 'queue:invoices', 'service:say "hi"'])
  assert.deepEqual(mermaidOf(graph).trim().split('\n  '), [
    'flowchart LR',
    ...['n1{{"paid"}}', 'n2["invoices"]', 'n3(["say #34;hi#34;"])', 'n4["paid.email"]', 'n5(["email"])'],
    ...['n1 -->|"order.#35;"| n2', 'n2 --> n3', 'n1 -->|"order.#35;"| n4', 'n4 --> n5'],
  ])
})

test('each loss is drawn once, with the cause that the broker has reported', () => {
  const place = /** @type {const} */ ({ kind: 'queue', name: 'orders' })
  /** What the queue's and the service's cards show. */
  function drawn(reported, losses) {
    const graph = new Graph()
    graph.edge(graph.node(place), graph.node({ kind: 'service', name: 'payment' }))
    for (const [reason, count] of reported) graph.lose(graph.node(place), { reason, count, isPartial: false })
    graph.addLosses(Object({ losses: () => losses }))
    return [...graph.nodes.values()].map((node) => node.losses.map(({ reason, count }) => `${reason} ${count}`).join())
  }
  const rejected = { service: 'payment', place, cause: 'discarded', count: 2 }
  const gone = (cause, count) => ({ place, cause, count })
  // The queue has a TTL, but five were purged.
  assert.deepEqual(drawn([['expired', 4]], [gone('expired', 9)]), ['expired 4,removed 5', ''])
  assert.deepEqual(drawn([['discarded', 3]], [gone('removed', 3)]), ['discarded 3', ''])
  assert.deepEqual(drawn([['discarded', 2]], [gone('removed', 3), rejected]), ['discarded 2,removed 3', ''])
  assert.deepEqual(drawn([['discarded', 1]], [rejected]), ['discarded 2', ''])
  assert.deepEqual(drawn([], [{ service: 'payment', cause: 'runaway', count: 3 }]), ['', 'runaway 3'])
})

test('a map is whole however many topics are not on it, and has room for its arrows', () => {
  const graph = new Graph()
  const [desk, out, ...topics] = Array.from({ length: 20 }, (_, n) => graph.node({ kind: 'topic', name: `t${n}` }))
  for (const topic of topics.slice(0, 3))
    for (const [from, to] of [
      [desk, topic],
      [topic, out],
    ])
      graph.edge(from, to)
  graph.edge(desk, out)
  graph.edge(out, desk)
  const { nodes, edges, spare, loose, isCut } = graph.select('', new Set())
  assert.deepEqual([nodes.length, spare.length, loose, isCut], [5, 12, 15, false])
  const { height, lines } = new Layouts().fit(nodes, edges, 80)
  for (const { middle } of lines.values()) assert.ok(middle.y > 0 && middle.y < height, `${middle.y} of ${height}`)
})

test('of 1,000 topics, the map draws the bottleneck, and the filter finds any other', () => {
  const graph = new Graph()
  for (let n = 0; n < 1000; n++) {
    const topic = graph.node({ kind: 'topic', name: `topic-${n}` })
    const [writer, reader] = [n % 7, n % 11].map((id) => graph.node({ kind: 'service', name: `app-${id}` }))
    graph.wrote(writer, topic, '', 500)
    graph.edge(topic, reader).backlog = { count: n === 876 ? 500 : 0, isPartial: false }
  }
  graph.measure(new Rates({ startsAtZero: false }), 0)
  const { nodes, edges, isCut } = graph.select('', new Set())
  assert.ok(isCut && nodes.length < 30)
  const { boxes, lines } = new Layouts().fit(nodes, edges, 80)
  assert.ok(boxes.has('topic:topic-876'))
  for (const { path } of lines.values()) assert.doesNotMatch(path, /NaN/)
  assert.deepEqual(
    [...lines.keys()],
    graph.select('', lines).edges.map(({ id }) => id),
    'the choice is stable',
  )
  assert.deepEqual(
    graph.select('TOPIC-999', lines).nodes.map(({ name }) => name),
    ['app-5', 'app-9', 'topic-999'],
  )
})
