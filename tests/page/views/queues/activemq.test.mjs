// Play for ActiveMQ's clients, as a user drives it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shareRenderer } from '../../../support/browser.mjs'
import { becomes, goTo, picture, says, violations } from '../../../support/page.mjs'
import { savedBy } from '../../../support/playground/exported-programs.mjs'
import {
  MARKUP,
  SENTENCE,
  add,
  card,
  choose,
  drag,
  focused,
  hasDone,
  holds,
  open,
  openCafe,
  running,
  send,
  table,
  texts,
  waitsIn,
} from './queue-tools.mjs'
import { submit } from '../../../support/playground/forms.mjs'

shareRenderer('kafka', 'queues')

const URGENT = 'subscription://manager/urgent-news'

test(
  'a first visit has one field and one consumer, which a user can make answer requests',
  { tags: ['quick'] },
  async (t) => {
    const page = await open(t, { view: 'activemq' })
    await running(page, 1)
    assert.equal(await page.locator('.play-form :is(input, select):visible').count(), 1)
    assert.equal(await page.locator('main .primary').count(), 1)
    await picture(page, 'activemq-first.png')
    assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), 'it fits the window')
    assert.doesNotMatch(await page.textContent('main'), /subscription:\/\/|coffee-orders|__queues/)
    await choose(page, 'worker-1', 'settings')
    await submit(page, { ack: 'auto', workMs: '0', reply: 're: {body}' })
    await send(page, { awaitsReply: true }, 'a', 'b')
    await says(page, '.queue-calls', /^#1 a → re: a #2 b → re: b$/)

    await add(page, 'destination', { name: 'unread', kind: 'topic' })
    await page.reload()
    await page.waitForSelector('[data-node="exchange:unread"]')
    await running(page, 1)
    await add(page, 'producer', { output: 'hello', outputKind: 'queue', text: 'n{n}', rate: '10' })
    await page.waitForSelector(`${card('worker-1')} li.done + li.done`)
  },
)

test('selectors decide, a group moves to another consumer, and a durable subscription keeps its messages', async (t) => {
  const page = await openCafe(t, 'activemq')
  assert.doesNotMatch(await page.textContent('main'), /convert_string|subscription:\/\//)
  for (const name of ['barista-1', 'barista-2']) {
    await choose(page, name, 'settings')
    await submit(page, { ack: 'manual' })
  }
  await send(page, { properties: 'kind=food' }, MARKUP)
  await holds(page, 'cook', [MARKUP])
  assert.equal(await page.locator('main img').count(), 0)
  await send(page, { properties: 'kind=drink', group: 'Ann' }, 'a', 'b')
  await says(page, '.queue-options summary', /group Ann/)
  await says(page, '[data-groups]', /group Ann/)
  const [owner] = await texts(page, '.qp-consumer:has([data-groups]) b')
  const other = owner === 'barista-1' ? 'barista-2' : 'barista-1'
  // The other barista is free, but does not own the group.
  await says(page, '[data-node="queue:cafe.orders"] ol', /b\s*Ann/)
  await holds(page, other, [])
  await picture(page, 'activemq-groups.png')
  await choose(page, owner, 'kill')
  await says(page, `${card(other)} [data-groups]`, /group Ann/)

  await says(page, `[data-node="queue:${URGENT}"]`, /urgent-news durable offline/)
  await send(page, { destination: '/topic/cafe.news', properties: 'level=3' }, 'no milk')
  await waitsIn(page, URGENT, ['no milk'])
  await choose(page, 'screen', 'kill')
  await says(page, '.qp-ended', /No subscription/)
  assert.equal(await focused(page), 'screen')
  await send(page, { properties: 'level=1' }, 'sunny')
  await says(page, SENTENCE, /sunny/)
  await choose(page, 'screen', 'start')
  await running(page, 3)
  await holds(page, 'screen', [])

  await page.click('[data-do=kill-server]')
  await running(page, 0)
  await page.click('main .primary')
  await says(page, '[data-note=send]', /not running/)
  await page.click('[data-do=start-server]')
  await running(page, 3)
  await becomes(() => page.textContent('[data-note=send]'), '')
  await page.reload()
  await running(page, 3)
  await waitsIn(page, URGENT, ['no milk'])
  await choose(page, 'manager', 'remove')
  await choose(page, 'urgent-news', 'resume')
  await holds(page, 'manager', ['no milk'])
  // A new prefetch connects again at once, under the same client id.
  await choose(page, 'manager', 'settings')
  await submit(page, { prefetch: '5' })
  await says(page, card('manager'), /prefetch 5/)
  await holds(page, 'manager', ['↻ no milk'])
  await page.click('[data-do=ack-manager]')
  await hasDone(page, 'manager', ['no milk'])
  await waitsIn(page, URGENT, [])
})

test('a preset replaces the untouched first setup without a question', async (t) => {
  const page = await open(t, { view: 'activemq', query: 'storage=memory', oneBroker: true })
  await running(page, 1)
  await page.click('[data-do=presets]')
  await page.click('[data-preset=cafe]')
  await running(page, 4)
  await page.waitForSelector('[data-node="queue:hello"]', { state: 'detached' })

  await page.waitForSelector('dialog', { state: 'detached' })
  await add(page, 'destination', { name: 'mine' })
  await page.click('[data-do=presets]')
  await page.click('[data-preset=cafe]')
  await page.click('[data-answer=add]')
  await page.waitForSelector('dialog', { state: 'detached' })
  await page.waitForSelector('[data-node="queue:mine"]')
})

test('own destinations and consumers, a delay, and clear errors for bad input', async (t) => {
  const page = await open(t, { view: 'activemq', query: 'demo=off', oneBroker: true })
  await says(page, SENTENCE, /There is no queue and no topic/)
  await page.click('[data-do=add-destination]')
  await page.fill('dialog [name=name]', 'a,b')
  await page.keyboard.press('Enter')
  await says(page, 'dialog .error', /comma/)
  await submit(page, { name: 'prices', kind: 'topic' })
  await drag(page, 'exchange:prices', '.qp-of-consumer')
  await page.click('dialog details:has([name=durable]) > summary')
  await page.check('dialog [name=durable]')
  await page.fill('dialog [name=selector]', 'n == 1')
  await page.keyboard.press('Enter')
  await says(page, 'dialog .note.bad', /Invalid selector/)
  assert.deepEqual(await violations(page), [])
  await submit(page, { selector: 'n > 1', ack: 'manual' })
  await running(page, 1)

  await send(page, { properties: 'oops' }, 'x')
  await says(page, '.play-form .error', /Write “oops” as name=value/)
  await send(page, { properties: 'x-jms-body=map' }, 'x')
  await says(page, '[data-note=send]', /does not begin with x-jms-/)
  await send(page, { properties: 'n=2', delay: '3600' }, 'later')
  await says(page, '.qp-scheduled', /1 scheduled/)
  await send(page, { delay: '0.1' }, '한글')
  await holds(page, 'reader-1', ['한글'])

  await page.click('.qp-consumer [data-menu]')
  await page.click('[data-menu-do=settings]')
  await page.click('dialog details:has([name=selector]) > summary')
  await page.fill('dialog [name=selector]', 'n >')
  await page.keyboard.press('Enter')
  await says(page, 'dialog .note.bad', /Invalid selector/)
  await page.keyboard.press('Escape')
  await holds(page, 'reader-1', ['↻ 한글'])
  await page.click('.qp-queue [data-menu]')
  await page.click('[data-menu-do=delete]')
  await submit(page)
  await running(page, 0)
  await page.waitForSelector('.qp-queue', { state: 'detached' })
  await choose(page, 'prices', 'delete')
  await submit(page)
  await says(page, '.qp-groups', /^$/)

  await add(page, 'destination', { name: 'ActiveMQ.mine' })
  await goTo(page, 'share')
  assert.deepEqual(JSON.parse(await savedBy(page, 'save-setup')).activemq[0].queues, ['ActiveMQ.mine'])
})

test("another program's wildcards, virtual topics and temporary queues are drawn, but not its advisories", async (t) => {
  const page = await open(t, { view: 'activemq', query: 'demo=off', oneBroker: true })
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
  await goTo(page, 'subscriptions')
  await becomes(() => table(page, 'subscribers'), ['shop | not durable | shop | price.> | 0 | 2 | 2'])
})
