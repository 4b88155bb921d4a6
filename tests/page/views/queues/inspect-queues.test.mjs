// Inspect for RabbitMQ: a queue's messages in the list and the viewer, beside an amqplib app that checks what is sent.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '../../../support/browser.mjs'
import { becomes, goTo, picture, says, violations } from '../../../support/page.mjs'
import {
  MARKUP,
  lists,
  pick,
  rows,
  saved,
  search,
  startApp,
  submit,
  tells,
  toasts,
  visit,
} from '../messages/message-tools.mjs'

const BINARY = Buffer.from([0, 1, 254, 255])
const TYPED = {
  ...{ id: { '!': 'long', value: 9007199254740993n }, small: { '!': 'short', value: -3 } },
  ...{ price: { '!': 'decimal', value: { places: 2, digits: 1250 } }, raw: BINARY, none: null },
  nested: { list: ['a\r\nb', true] },
}

/**
 * The café's kitchen, with a cook who acks by hand.
 * @param {import('node:test').TestContext} t
 */
async function startKitchen(t) {
  const app = await startApp(t, 'queues')
  const shop = await app.client('shop')
  const cook = await app.client('cook')
  await shop.assertExchange('orders', 'topic')
  await shop.assertExchange('failed', 'fanout')
  await shop.assertQueue('kitchen', { deadLetterExchange: 'failed' })
  for (const name of ['rejected', 'copy']) await shop.assertQueue(name)
  await shop.bindQueue('kitchen', 'orders', 'food.*')
  await shop.bindQueue('rejected', 'failed', '')
  await says(app.page, 'main h2', /3 queues/)
  /**
   * @param {string | Buffer} body
   * @param {import('amqplib').Options.Publish} [options]
   */
  const send = (body, options) =>
    new Promise((resolve) => shop.publish('orders', 'food.x', Buffer.from(body), options, resolve))
  /**
   * Takes a queue's next message.
   * @param {string} queue
   */
  const take = (queue) => until(`a message in ${queue}`, () => shop.get(queue, { noAck: true }))
  /** The cook takes one message at a time. Resolves with a function that gives the next one. */
  async function startCook() {
    const held = []
    await cook.prefetch(1)
    await cook.consume('kitchen', (message) => held.push(message))
    return () => until('the cook has a message', () => held.shift())
  }
  return { ...app, shop, cook, send, take, startCook }
}

test(
  "a queue's page follows a message from its sender to its dead letter, and acts on it",
  { tags: ['quick'] },
  async (t) => {
    const { page, cook, send, take, startCook } = await startKitchen(t)
    await page.click('a:text-is("kitchen")')
    await says(page, '[data-list=queue]', /The queue is empty/)
    const next = await startCook()
    for (const body of ['tea', MARKUP, '{"city": "\\uc11c\\uc6b8", "\\uace0\\uac1d": 7}']) await send(body)
    await send(BINARY, { headers: TYPED })
    cook.ack(await next())
    const cake = await next()
    await becomes(
      () => rows(page, 'queue'),
      [
        `Unacked · cook | food.x | ${MARKUP}`,
        'Ready | food.x | {"city": "서울", "고객": 7}',
        'Ready | food.x | +6 0x 00 01 fe ff',
      ],
    )
    await says(page, '[data-list=recent] .virtual-row', /shop\s*orders · food\.x\s*acked\s*tea/)
    await says(page, '[data-figure=publish]', /^Published 4 [\d.]+\/s$/)
    await says(page, '[data-panel=consumers] tbody', /^cook\s*1$/)
    await picture(page, 'queue.png')
    assert.deepEqual(await violations(page), [])

    await pick(page, 'queue', '00 01 fe ff')
    await says(
      page,
      '[data-part=headers]',
      /id 9007199254740993 long small -3 short price 12\.50 decimal raw 00 01 fe ff bytes/,
    )
    await search(page, 'text', '서울')
    await says(page, '[data-list=queue] h2', /1 found among 3/)
    await search(page, 'filter', 'value.고객 = 7 or header.id = 9007199254740993')
    await says(page, '[data-list=queue] h2', /2 found among 3/)
    await search(page, 'filter', 'header.id = 9007199254740992')
    await says(page, '[data-list=queue]', /No message matches/)
    await page.click('[data-do=browse]')

    await pick(page, 'queue', MARKUP)
    await says(page, '[data-lead]', /has not acked it/)
    assert.equal(await page.locator('[data-do=delete-message], main img').count(), 0)
    cook.reject(cake, true)
    cook.reject(await next(), false)
    const history = [
      'shop published it to the exchange orders with the routing key “food.x”.',
      'orders routed it to the queue kitchen.',
      'It was delivered from kitchen to cook.',
      'cook rejected it and asked for it to be requeued.',
      'It was ready again in kitchen.',
      'It was redelivered from kitchen to cook.',
      'cook rejected it.',
      'It was dead-lettered from kitchen, because it was rejected.',
      'failed routed it to the queue rejected.',
    ]
    await tells(page, history)
    await says(page, '[data-lead]', /It has left the queue/)
    assert.doesNotMatch(await page.textContent('[data-history]'), /incomplete/)
    await picture(page, 'message.png')
    assert.deepEqual(await violations(page), [])

    await visit(page, '#/queues/rejected')
    await says(page, '[data-list=queue] .virtual-row', /dead letter/)
    await pick(page, 'queue', MARKUP)
    await tells(page, history)
    await says(page, '[data-part=headers]', /x-death queue kitchen reason rejected.*x-first-death-reason/)
    await page.click('[data-do=resend]')
    await submit(page, { value: 'fixed' })
    for (const _ of ['the JSON', 'the bytes']) cook.ack(await next())
    const { content, fields, properties } = await next()
    assert.deepEqual(
      [String(content), fields.exchange, fields.routingKey, properties.headers],
      ['fixed', 'orders', 'food.x', {}],
      'a dead letter is resent as it was published',
    )
    await page.click('[data-do=move-message]')
    await submit(page, { queue: 'copy' })
    await tells(page, [...history, 'It was moved out of its queue.', 'It went to the queue copy.'])
    assert.equal(String((await take('copy')).content), MARKUP)
  },
)

test('resent, saved and loaded messages keep every byte and type, and a cut body is never sent', async (t) => {
  const { page, shop, send, take } = await startKitchen(t)
  await page.click('a:text-is("kitchen")')
  await says(page, '[data-list=queue]', /The queue is empty/)
  const options = { headers: TYPED, persistent: true, priority: 3, correlationId: 'c-1', timestamp: 1_700_000_000 }
  await send(BINARY, options)
  await send('\ufeff=a\r\nb', { contentType: 'text/csv' })
  await lists(page, 'queue', ['0x 00 01 fe ff', '=a b'])
  const files = [await saved(page, '[data-list=queue]', 'jsonl'), await saved(page, '[data-list=queue]', 'csv')]
  /** What a consumer can tell of a message. */
  const seen = ({ content, properties, fields }) => ({ content, properties, key: fields.routingKey })
  const originals = [seen(await take('kitchen')), seen(await take('kitchen'))]

  // They are acked, so the recording is all that is left of them.
  for (const [at, text] of ['00 01 fe ff', '=a b'].entries()) {
    await pick(page, 'recent', text)
    await page.click('[data-do=resend]')
    await submit(page)
    await lists(page, 'queue', [at ? text : `0x ${text}`])
    await pick(page, 'queue', text)
    if (!at) await says(page, '[data-part=headers]', /id 9007199254740993 long small -3 short/)
    assert.deepEqual(seen(await take('kitchen')), originals[at])
  }
  await page.click('[data-do=resend]')
  await page.click('[data-do=add-header]')
  await page.keyboard.type('size')
  await page.selectOption('[name=header0Type]', 'byte')
  await page.fill('[name=header0Value]', '128')
  await page.click('dialog .primary')
  await says(page, '[data-field=header0Value] .error', /from -128 to 127/)
  await picture(page, 'resend.png')
  assert.deepEqual(await violations(page), [])
  await submit(page, { header0Value: '127', value: 'c\nd', key: 'food.y' })
  const edited = seen(await take('kitchen'))
  assert.deepEqual(
    [String(edited.content), edited.key, edited.properties.headers, edited.properties.contentType],
    ['c\r\nd', 'food.y', { size: 127 }, 'text/csv'],
  )
  await page.click('[data-do=resend]')
  await submit(page, { key: 'nowhere' })
  await toasts(page, /unroutable, so it is in no queue/)

  const large = Buffer.from(`large ${'é'.repeat(200_000)}`)
  await send(large)
  await pick(page, 'queue', 'large')
  await page.click('[data-do=resend]')
  await says(page, 'dialog', /too large to edit here/)
  await submit(page)
  for (let copies = 0; copies < 2; copies++) assert.ok(large.equals((await take('kitchen')).content))
  await lists(page, 'queue', [])
  await pick(page, 'recent', 'large')
  await says(page, '[data-note=content]', /Only the beginning of the body was recorded/)
  await page.click('[data-do=resend]')
  await page.click('dialog .primary')
  await says(page, 'dialog [data-field=value] .error', /Enter a new body/)
  await page.keyboard.press('Escape')
  assert.equal((await shop.checkQueue('kitchen')).messageCount, 0)

  await visit(page, '#/queues/copy')
  await says(page, 'h1', /copy/)
  for (const file of files) {
    await page.setInputFiles('[name=messages]', file)
    await says(page, '[data-note=load]', new RegExp(`Loaded 2 messages from ${file.name}`))
    const loaded = [seen(await take('copy')), seen(await take('copy'))]
    for (const [at, { content, properties, key }] of loaded.entries()) {
      assert.deepEqual([content, key], [originals[at].content, originals[at].key])
      assert.deepEqual({ ...properties, headers: properties.headers ?? {} }, originals[at].properties)
    }
  }
  await page.setInputFiles('[name=messages]', {
    name: 'a.csv',
    mimeType: 'text/plain',
    buffer: Buffer.from('a,b\n1,2'),
  })
  await says(page, '[data-note=load].bad', /a\.csv.*not a record in the format that Save writes/)
})

test('Inspect counts, retries, purges, unbinds and deletes, and scrolls through 100,000 messages', async (t) => {
  const { page, shop, cook, send, startCook } = await startKitchen(t)
  const next = await startCook()
  for (const body of ['a', 'b', 'c', 'd', 'e']) await send(body)
  for (let count = 0; count < 3; count++) cook.reject(await next(), false)
  await says(page, 'tr[data-key="%2F/kitchen"]', /kitchen ?\/ ?classic ?1 ?1 ?1 ?durable x-dead-letter-exchange/)
  await page.click('a:text-is("rejected")')
  await lists(page, 'queue', ['a', 'b', 'c'])
  await page.click('[data-list=queue] .virtual-row >> nth=1')
  await page.click('[data-do=retry-message]')
  await toasts(page, /moved to kitchen/)
  await lists(page, 'queue', ['a', 'c'])
  await page.click('[data-list=queue] .virtual-row >> nth=1')
  await page.click('[data-do=delete-message]')
  await submit(page)
  await lists(page, 'queue', ['a'])
  await page.click('[data-do=retry]')
  await toasts(page, /One dead letter is back/)
  await says(page, '[data-figure=ready]', /^Ready 0$/)

  await visit(page, '#/queues/kitchen')
  await lists(page, 'queue', ['d', 'e', 'b', 'a'])
  await page.selectOption('[name=state]', 'unacked')
  await lists(page, 'queue', ['d'])
  await page.click('[data-do=purge]')
  await submit(page)
  await says(page, '[data-panel=counts]', /^Ready 0 Unacked 1 /)
  await page.click('[data-panel=source] a:text-is("orders")')
  await page.click('tr:has-text("food.*") [data-do=unbind]')
  await submit(page)
  await says(page, '[data-panel=destination]', /None/)
  await page.click('[data-do=delete]')
  await submit(page)
  await says(page, 'tabmq-table', /failed/)
  assert.doesNotMatch(await page.textContent('tabmq-table'), /orders/)
  await page.click('a:text-is("(default)")')
  await says(page, '.lead', /whose name is its routing key/)
  await visit(page, '#/queues/none')
  await says(page, '.empty', /There is no “none”/)

  await shop.assertQueue('log', { arguments: { 'x-queue-type': 'stream' } })
  await cook.consume('log', (message) => cook.ack(message), { arguments: { 'x-stream-offset': 'first' } })
  shop.sendToQueue('log', Buffer.from('entry'))
  shop.sendToQueue('nowhere', Buffer.from('astray'))
  await shop.waitForConfirms()
  await visit(page, '#/queues/log')
  await pick(page, 'recent', 'entry')
  await says(page, '[data-step=acked]', /The stream log keeps it/)
  await goTo(page, 'traffic/rabbitmq')
  await pick(page, 'recent', 'astray')
  await says(page, '[data-step=unroutable]', /no queue named “nowhere”/)

  shop.sendToQueue('copy', Buffer.from('m0'))
  // These exceed the recording's 8 MiB. Of the small ones, only a sample is recorded, whose size depends on the
  // machine.
  for (let n = 0; n < 200; n++) shop.sendToQueue('nowhere', Buffer.alloc(60_000))
  for (let n = 1; n < 100_000; n++) {
    shop.sendToQueue('copy', Buffer.from(`m${n}`))
    if (n % 5000 === 4999) await shop.waitForConfirms()
  }
  await goTo(page, 'queues')
  await page.click('a:text-is("copy")')
  await says(page, '[data-list=queue] h2', /100,000/)
  await pick(page, 'queue', 'm0')
  await says(page, '[data-history]', /This history is incomplete/)
  await page.$eval('[data-list=queue] .virtual', (box) => box.scrollTo(0, box.scrollHeight / 2))
  const middle = page.locator('[data-list=queue] .virtual-row:has(bdi:text-matches("^m50003$"))')
  const place = await middle.boundingBox()
  assert.ok((await page.locator('main *').count()) < 900)
  // The rows stay in their places while the queue's head is consumed.
  for (let count = 0; count < 7; count++) await shop.get('copy', { noAck: true })
  await says(page, '[data-list=queue] h2', /99,993/)
  await becomes(() => middle.boundingBox(), place)
  await page.focus('[data-list=queue] .virtual')
  await page.keyboard.press('End')
  await says(page, '[data-list=queue] .virtual-row:last-child', /m99999$/)
  await search(page, 'text', 'm7654')
  await says(page, '[data-list=queue] h2', /11 found among 99,993/, { timeoutMs: 120_000 })
})
