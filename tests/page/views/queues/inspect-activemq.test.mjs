// Inspect for ActiveMQ: its queues, topics, subscriptions and schedules, beside STOMP clients.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { folderWith } from '../../../support/storage/folders.mjs'
import { client as amqpClient } from '../../../support/queues/queue-ports.mjs'
import { defer } from '../../../support/node.mjs'
import { becomes, goTo, picture, says, violations } from '../../../support/page.mjs'
import { Stomp } from '../../../support/queues/stomp.mjs'
import { MARKUP, lists, pick, startApp, submit, tells, toasts, visit } from '../messages/message-tools.mjs'
import { table } from './queue-tools.mjs'

test('Queues and Topics count, browse, resend, retry, send, purge, and list subscribers and schedules', async (t) => {
  const { page, client, stompUrl } = await startApp(t, 'destinations')
  const [shop, cook, manager] = await Promise.all(
    ['shop', 'cook', 'manager'].map((name) => Stomp.open(stompUrl, { 'client-id': name })),
  )
  defer(t, () => [shop, cook, manager].forEach(({ socket }) => socket.destroy()))
  const urgent = { 'activemq.subscriptionName': 'urgent', selector: 'level > 2' }
  await manager.call('SUBSCRIBE', { id: 1, destination: '/topic/news', ...urgent })
  manager.socket.destroy()
  await shop.call('SUBSCRIBE', { id: 1, destination: '/topic/news' })
  await cook.call('SUBSCRIBE', {
    id: 1,
    destination: '/queue/orders',
    ack: 'client-individual',
    selector: "kind = 'food'",
  })
  await (await client('amqp-app')).assertQueue('', { exclusive: true })
  // The page is recording once it lists anything.
  await becomes(() => table(page, 'queues'), ['orders | 0 | 1 | 0 | 0'])
  await says(page, 'label:has([name=foreign])', /Show 1 more that belongs to another broker/)
  await shop.call('SEND', { destination: '/queue/orders', persistent: true, kind: 'food', JMSXGroupID: 'Ann' }, MARKUP)
  const [cake] = await cook.take(1)
  await cook.call('NACK', { id: cake.headers.ack })
  await becomes(() => table(page, 'queues'), ['ActiveMQ.DLQ | 1 | 0 | 1 | 0', 'orders | 0 | 1 | 1 | 1'])

  await page.click('.head [data-do=send]')
  await page.fill('dialog [name=name]', 'reports')
  await page.click('dialog [data-more=schedule] summary')
  await page.fill('dialog [name=cron]', 'often')
  await page.keyboard.press('Enter')
  await says(page, 'dialog .note.bad', /no cron entry/)
  await page.click('dialog [data-more=headers] summary')
  assert.deepEqual(await violations(page), [])
  await submit(page, { body: 'daily', cron: '', delay: '3600000', period: '60000', repeat: '3' })
  await says(page, '[data-panel=schedules] tbody', /queue:\/\/reports\s*daily\s*3 more.*every/)
  assert.deepEqual(await violations(page), [])
  await picture(page, 'activemq-queues.png')
  await page.click('[data-panel=schedules] button:has-text("daily")')
  // Until the page has fetched the recording, the viewer shows what the row knows.
  await says(page, 'dialog :is([data-part=value], [data-part=part-0]) pre', /^daily$/)
  await page.keyboard.press('Escape')
  await page.click('[data-panel=schedules] [data-do=delete]')
  await submit(page)
  await says(page, '[data-panel=schedules]', /None/)

  await page.click('a:text("ActiveMQ.DLQ")')
  await pick(page, 'queue', MARKUP)
  await says(page, 'tabmq-message', /TextMessage.*<img src=x>.*kind food.*JMSDeliveryMode PERSISTENT/)
  await tells(page, [
    'shop sent it to queue://orders.',
    'It went to the queue orders.',
    'It was delivered from orders to cook.',
    'cook rejected it.',
    'It was dead-lettered from orders, because it was rejected.',
    'It went to the queue ActiveMQ.DLQ.',
  ])
  assert.equal(await page.locator('main img').count(), 0)
  assert.deepEqual(await violations(page), [])
  await picture(page, 'activemq-message.png')
  await page.click('[data-do=resend]')
  await submit(page, { value: 'pie' })
  await toasts(page, /sent to queue:\/\/orders/)
  const [{ headers, body }] = await cook.take(1)
  assert.deepEqual(
    [String(body), headers.kind, headers.JMSXGroupID, headers.persistent, headers['content-length']],
    ['pie', 'food', 'Ann', 'true', cake.headers['content-length']],
  )
  assert.notEqual(headers['message-id'], cake.headers['message-id'])
  await page.click('[data-do=retry]')
  await says(page, '[data-list=queue]', /The queue is empty/)

  await goTo(page, 'destinations')
  await page.click('a:text("orders")')
  await page.click('.head [data-do=send]')
  await page.click('dialog [data-more=headers] summary')
  const soup = { body: 'soup', priority: '9', correlation: 'c-1', replyTo: '/queue/answers', mode: 'NON_PERSISTENT' }
  await submit(page, soup)
  await lists(page, 'queue', ['pie', MARKUP, 'soup'])
  await becomes(() => page.locator('[data-figure] b').allTextContents(), ['3', '4', '3', '1'])
  await says(page, '[data-panel=consumers] tbody', /cook.*kind = 'food'/)
  await picture(page, 'activemq-queue.png')
  await pick(page, 'queue', 'soup')
  await says(
    page,
    '[data-part=headers]',
    /NON_PERSISTENT JMSPriority 9.*JMSCorrelationID c-1 JMSReplyTo queue:\/\/answers/,
  )
  await page.click('[data-do=purge]')
  await submit(page)
  await lists(page, 'queue', ['pie', MARKUP])

  await goTo(page, 'subscriptions')
  await page.click('[data-panel=topics] [data-do=send]')
  await submit(page, { body: 'no milk', properties: 'level=5' })
  await becomes(() => table(page, 'topics'), ['news | 2 | 1'])
  await becomes(
    async () => (await table(page, 'subscribers')).sort(),
    [
      'shop | not durable | shop | news | 0 | 1 | 1',
      'urgent | durable, offline | manager | news | level > 2 | 1 | 1 | 0',
    ],
  )
  await picture(page, 'activemq-topics.png')
  await page.click('a:text("shop")')
  await lists(page, 'recent', ['no milk'])

  // RabbitMQ's list leaves out ActiveMQ's own queues.
  await goTo(page, 'queues')
  await says(page, 'tabmq-table', /orders/)
  assert.doesNotMatch(await page.textContent('tabmq-table'), /ActiveMQ|subscription/)
  await page.check('[name=foreign]')
  await says(page, 'tabmq-table', /ActiveMQ\.DLQ.*subscription:/)

  await visit(page, `#/destinations/${encodeURIComponent('subscription://manager/urgent')}`)
  await page.waitForSelector('tabmq-jms-topics')
  await lists(page, 'queue', ['no milk'])
  await page.click('.head [data-do=delete]')
  await submit(page)
  await becomes(async () => (await table(page, 'subscribers')).length, 1)
})

test("beside a RabbitMQ with a login, Queues purges ActiveMQ's queue, and not RabbitMQ's of the same name", async (t) => {
  const services = {
    mq: { image: 'rabbitmq', environment: { RABBITMQ_DEFAULT_USER: 'rob', RABBITMQ_DEFAULT_PASS: 'secret' } },
    jms: { image: 'apache/activemq-classic', ports: ['61613'] },
  }
  const folder = folderWith(t, { 'compose.yml': { services } })
  const { page, amqpUrl, stompUrl } = await startApp(t, 'destinations', '--config-file', folder)
  const { channel } = await amqpClient(t, amqpUrl.replace('//', '//rob:secret@'))
  await channel.assertQueue('orders')
  channel.sendToQueue('orders', Buffer.from('of RabbitMQ'))
  await channel.waitForConfirms()
  const shop = await Stomp.open(stompUrl)
  defer(t, () => shop.socket.destroy())
  for (const body of ['a', 'b']) await shop.call('SEND', { destination: '/queue/orders' }, body)
  await becomes(() => table(page, 'queues'), ['orders | 2 | 0 | 2 | 0'])
  await page.click('[data-panel=queues] [data-do=purge]')
  await submit(page)
  await becomes(() => table(page, 'queues'), ['orders | 0 | 0 | 2 | 2'])
  assert.equal((await channel.checkQueue('orders')).messageCount, 1)
})
