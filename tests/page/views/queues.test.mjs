// Queues on the page, as a user drives them: Play, a dropped definitions.json, Inspect and Code.
import assert from 'node:assert/strict'
import { until } from '../../support/browser.mjs'
import { becomes, goTo, says, violations } from '../../support/page.mjs'
import { test, testMore } from '../../support/tiers.mjs'
import { MARKUP, SENTENCE, choose, holds, open, submit, texts, waitsIn } from './queue-tools.mjs'

/** @typedef {import('playwright-core').Page} Page */

/** Opens the example by its button, without the demo of Kafka. @param {import('node:test').TestContext} t */
async function openExample(t) {
  const page = await open(t, { query: 'demo=off' })
  await page.click('[data-do=example]')
  await becomes(() => page.locator('.qp-consumer.running').count(), 3)
  return page
}

/** @param {Page} page @param {string} key @param {string[]} texts */
async function send(page, key, ...texts) {
  await page.fill('[name=key]', key)
  for (const text of texts) {
    await page.fill('[name=message]', text)
    await page.keyboard.press('Enter')
  }
}

/** @param {Page} page @param {unknown} content @param {string} [selector] */
const drop = (page, content, selector = 'main') =>
  page.$eval(
    selector,
    (target, text) => {
      const dataTransfer = new DataTransfer()
      dataTransfer.items.add(new File([text], 'definitions.json'))
      target.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }))
    },
    typeof content === 'string' ? content : JSON.stringify(content),
  )

testMore(
  'a first visit: the switch, one press of Send, the flight along the binding, and a key without a route',
  async (t) => {
    const page = await open(t, { view: 'play', reducedMotion: 'no-preference' })
    await page.waitForSelector('tabmq-play [data-arrived]')
    await page.click('.product-tabs >> text=RabbitMQ')
    await becomes(() => page.locator('.qp-consumer.running').count(), 3)
    assert.equal(await page.locator('main .primary').count(), 1)
    assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), 'it fits the window')
    await says(page, '[data-journal]', /__queues, on brokers 1, 2, 3/)
    await page.evaluate(() => {
      const flights = /** @type {any} */ (globalThis.flights = [])
      const { animate } = Element.prototype
      Element.prototype.animate = function (frames, options) {
        flights.push(frames)
        return animate.call(this, frames, options)
      }
    })
    await page.click('main .primary')
    await says(page, SENTENCE, /orders routed “tea” to the queue bar\. barista-\d (has|acked) it/)
    /** The keys at whose left end a chip has been. */
    const passed = () =>
      page.$$eval('.qp-key', (keys) => {
        const origin = document.querySelector('.pic-flights').getBoundingClientRect()
        const points = /** @type {any} */ (globalThis).flights.flat().map(({ transform }) => transform.match(/[\d.]+/g))
        const isPassed = ({ x, y, height }) =>
          points.some(([a, b]) => Math.hypot(x - origin.x - a, y + height / 2 - origin.y - b) < 3)
        return keys
          .filter((key) => isPassed(key.getBoundingClientRect()))
          .map((key) => key.querySelector('bdi').textContent)
      })
    await becomes(passed, ['drink.*'])
    await says(page, SENTENCE, /barista-\d acked it, so bar deleted it/)
    await send(page, 'book', MARKUP)
    await says(page, SENTENCE, /No binding of orders matches “book”, so “<img src=x>” is in no queue/)
    await says(page, '[data-node="exchange:orders"] .qp-note', /no route for “book”/)
    assert.equal(await page.locator('main img').count(), 0)

    await goTo(page, 'topics')
    await says(page, 'tabmq-table', /coffee-orders/)
    assert.doesNotMatch(await page.textContent('tabmq-table'), /__queues/)
    await page.click('[data-entry=play]')
    await page.waitForSelector('tabmq-rabbitmq')
  },
)

testMore('acks by hand, a prefetch, a killed consumer and a killed queue server lose no message', async (t) => {
  const page = await openExample(t)
  await send(page, 'food.x', 'a', 'b', 'c', 'd', 'e')
  await holds(page, 'cook', ['a'])
  await waitsIn(page, 'kitchen', ['b', 'c', 'd', 'e'])
  await page.focus('[data-do=ack-cook]')
  await page.keyboard.press('Enter')
  await holds(page, 'cook', ['b'])
  await page.click('[data-do=requeue-cook]')
  await holds(page, 'cook', ['↻ b'])
  await page.click('[data-do=reject-cook]')
  await says(
    page,
    SENTENCE,
    /cook rejected “b”\. As a dead letter, it went through the exchange “failed” to “rejected”/,
  )
  await waitsIn(page, 'rejected', ['b'])

  await choose(page, 'cook', 'settings')
  assert.deepEqual(await violations(page), [])
  await submit(page, { prefetch: '2' })
  await becomes(async () => (await texts(page, '.qp-consumer:has([data-menu=cook]) li:not(.done)')).length, 2)
  await holds(page, 'cook', ['↻ c', 'd'])
  await choose(page, 'kitchen', 'consume')
  await submit(page, { prefetch: '5' })
  await holds(page, 'worker-1', ['e'])
  await page.click('[data-do=kill-cook]')
  await says(page, SENTENCE, /cook was killed before it acked “c”\. It was delivered again, to worker-1/)
  await holds(page, 'worker-1', ['e', '↻ c', '↻ d'])

  await page.click('[data-do=kill-server]')
  await says(page, '.qp-head', /killed/)
  await says(page, '.qp-foot', /last known/)
  await send(page, 'food.x', 'late')
  await says(page, '[data-note=send]', /not running/)
  assert.equal(await page.inputValue('[name=message]'), 'late')
  assert.deepEqual(await violations(page), [])
  await page.click('[data-do=start-server]')
  await holds(page, 'worker-1', ['↻ c', '↻ d', '↻ e'])
  await page.waitForSelector('.qp-consumer.crashed [data-do=start-cook]')
  await page.waitForSelector('.last-known', { state: 'detached' })
  await page.click('main .primary')
  await holds(page, 'worker-1', ['↻ c', '↻ d', '↻ e', 'late'])
  await page.reload()
  await holds(page, 'cook', ['↻ c'])
})

testMore(
  'exchanges, queues and bindings are added and removed, and Play asks nothing while it is not seen',
  async (t) => {
    const page = await open(t, { query: 'demo=off&storage=memory' })
    await says(page, SENTENCE, /has no queue/)
    await page.click('[data-do=add-exchange]')
    await submit(page, { name: 'a/b #1', type: 'headers' })
    await page.click('[data-do=add-queue]')
    await page.fill('dialog [name=name]', 'amq.mine')
    await page.keyboard.press('Enter')
    await says(page, 'dialog .error', /belong to the queue server/)
    await submit(page, { name: MARKUP, source: 'a/b #1', key: 'size=big' })
    await choose(page, 'a/b #1', 'send')
    await page.fill('[name=headers]', 'size=big')
    await send(page, '', 'one')
    await waitsIn(page, MARKUP, ['one'])
    await choose(page, MARKUP, 'bind')
    await submit(page, { source: 'amq.direct', key: 'k~%' })
    await becomes(async () => (await texts(page, '.qp-key bdi')).sort(), ['k~%', 'size=big'])
    for (const key of ['size=big', 'k~%']) {
      await page.click(`.qp-key:has-text("${key}")`)
      await submit(page)
    }
    await becomes(() => texts(page, '.qp-key bdi'), [MARKUP])
    await page.click('[data-do=add-consumer]')
    await submit(page)
    await holds(page, 'worker-1', ['one'])
    await choose(page, MARKUP, 'delete')
    await submit(page)
    await becomes(() => page.locator('.qp-queue, .qp-consumer').count(), 0)

    // That nothing happens can only be seen over time: longer than the second between two requests.
    const askedMeanwhile = () =>
      page.evaluate(async () => {
        const { server } = await import(/** @type {any} */ ('/js/queues/server.js'))
        await new Promise((resolve) => setTimeout(resolve, 200))
        let count = 0
        const { api } = server
        server.api = (...given) => (count++, api.apply(server, given))
        await new Promise((resolve) => setTimeout(resolve, 1100))
        delete server.api
        return count
      })
    await until('Play asks while it is seen', askedMeanwhile)
    await goTo(page, 'share')
    assert.equal(await askedMeanwhile(), 0)
  },
)

test('a dropped definitions.json is drawn and played, whatever its users; a wrong one changes nothing', async (t) => {
  const page = await open(t, { view: 'topics', query: 'demo=off&storage=memory' })
  const queue = (vhost, name, given = {}) => ({ vhost, name, durable: true, auto_delete: false, arguments: given })
  for (const [content, reason] of /** @type {[unknown, RegExp][]} */ ([
    ['a,b\n1,2', /It is not JSON/],
    [[1], /It has no queues/],
    [null, /It has no queues/],
    [{ queues: [7] }, /“queues” must be a list of objects/],
    [{ queues: [queue('/', 'good'), queue('/', 'bad', { 'x-message-ttl': -1 })] }, /x-message-ttl/],
  ])) {
    await drop(page, content)
    await says(page, '.toast.bad', new RegExp(`definitions.json was not imported.*${reason.source}`))
    await page.click('.toast.bad button')
  }
  await says(page, SENTENCE, /has no queue/)

  const names = Array.from({ length: 1000 }, (_, n) => `job-${n}`)
  const definitions = {
    vhosts: [{ name: 'shop' }, { name: 'a/b' }],
    users: ['guest', 'tabmq-page', 'admin'].map((name) => ({ name, password: 'secret', tags: [] })),
    permissions: [{ user: 'tabmq-page', vhost: 'shop', configure: '^$', write: '^$', read: '^$' }],
    exchanges: [{ vhost: 'shop', name: 'jobs', type: 'direct', durable: true }],
    queues: [queue('a/b', 'only'), ...names.map((name) => queue('shop', name))],
    bindings: names.map((name) => ({
      vhost: 'shop',
      source: 'jobs',
      destination: name,
      destination_type: 'queue',
      routing_key: name,
    })),
  }
  await page.setInputFiles('[name=definitions]', {
    name: 'shop.json',
    mimeType: 'application/json',
    buffer: Buffer.from(JSON.stringify(definitions)),
  })
  await says(page, '[data-drawn]', /Queues: 1,000\. At most 60 queues/)
  assert.equal(await page.locator('.qp-queue').count(), 60)
  await page.fill('[name=filter]', 'job-999')
  await send(page, 'job-999', 'found')
  await waitsIn(page, 'job-999', ['found'])
  await page.selectOption('[name=vhost]', 'a/b')
  await page.waitForSelector('[data-node="queue:only"]')
  await page.click('main .primary')
  await waitsIn(page, 'only', ['only'])
  assert.equal(new URL(page.url()).hash, '#/rabbitmq/a%2Fb')

  // A drop zone keeps its files.
  await page.evaluate(() => void (location.hash = '#/produce'))
  await page.waitForSelector('.drop', { state: 'attached' })
  await drop(page, [{ a: 1 }], '.drop')
  await goTo(page, 'queues')
  await says(page, 'main h2', /1,001 queues/)
  assert.equal(await page.locator('.toast.bad').count(), 0)
})

testMore('Inspect counts, browses, retries dead letters, purges, unbinds and deletes', async (t) => {
  const page = await openExample(t)
  await send(page, 'food.x', MARKUP, ...Array.from({ length: 23 }, (_, n) => `m${n}`))
  await holds(page, 'cook', [MARKUP])
  await page.click('[data-do=reject-cook]')
  await says(page, '[data-node="queue:kitchen"]', /22 ready/)
  await goTo(page, 'queues')
  await says(page, 'tr[data-key="cafe/kitchen"]', /kitchen ?cafe ?classic ?22 ?1 ?1 ?durable x-dead-letter-exchange/)
  await page.click('a:text-is("rejected")')
  await page.click('.queue-messages summary')
  await says(page, '[data-deaths]', /kitchen rejected × 1/)
  await says(page, '.queue-messages details', /<img src=x>.*delivery_mode ?2.*x-first-death-reason/)
  assert.deepEqual(await violations(page), [])
  await page.click('[data-do=retry]')
  await says(page, '.toast.good', /One dead letter is back/)
  await says(page, '[data-counts]', /^0 ready/)

  await page.evaluate(() => void (location.hash = '#/queues/kitchen?vhost=cafe'))
  await says(page, '[data-counts]', /23 ready · 1 unacked/)
  await says(page, '[data-panel=consumers]', /cook/)
  await page.click('[data-do=later]')
  await becomes(() => texts(page, '.queue-messages summary bdi'), ['m21', 'm22', MARKUP])
  await page.click('[data-do=purge]')
  await submit(page)
  await says(page, '[data-counts]', /^0 ready · 1 unacked/)
  await page.click('[data-panel=source] a:text-is("orders")')
  await page.click('tr:has-text("food.*") [data-do=unbind]')
  await submit(page)
  await becomes(() => texts(page, '[data-panel=destination] code'), ['drink.*'])
  await page.click('[data-do=delete]')
  await submit(page)
  await says(page, 'tabmq-table', /failed/)
  assert.doesNotMatch(await page.textContent('tabmq-table'), /orders/)
  await page.click('a:text-is("(default)")')
  await says(page, '.lead', /whose name is its routing key/)
  await page.evaluate(() => void (location.hash = '#/queues/none'))
  await says(page, '.empty', /There is no “none”/)
})

testMore("Code: each snippet for RabbitMQ's clients runs, and Stop closes the code's connections", async (t) => {
  const page = await open(t, { view: 'code', query: 'demo=off&storage=memory' })
  await page.click('.product-tabs >> text=RabbitMQ')
  const outputs = {
    amqpWork: /(?=.*8 tasks are confirmed).*task 8/,
    amqpTopics: /no route for login.ok.*errors <- payment.error.*errors <- login.error.*payments <- payment.card.ok/,
    amqpRetry: /attempt 2 fails.*attempt 3 succeeds/,
    amqpRpc: /12 squared is 144/,
    amqpStream: /offset 0 one.*offset 2 three/,
  }
  await becomes(
    () => page.$$eval('[name=snippet] option', (all) => all.map((one) => one.getAttribute('value'))),
    Object.keys(outputs),
  )
  for (const [id, words] of Object.entries(outputs)) {
    await page.selectOption('[name=snippet]', id)
    await page.click('[data-do=run]')
    await says(page, '.output', new RegExp(`${words.source}.*Done\\.`))
    assert.deepEqual(await texts(page, '.output .error'), [])
  }
  await page.click('[data-editor=code]')
  await page.keyboard.press('Control+a')
  await page.keyboard.insertText(
    "import { connect } from 'amqplib'\nconst channel = await (await connect()).createChannel()\nawait channel.consume('tasks', console.log)",
  )
  await page.click('[data-do=run]')
  await says(page, '[data-state=waiting]', /Open: AMQP/)
  await goTo(page, 'queues')
  const consumers = () => texts(page, 'tr[data-key="%2F/tasks"] td:nth-child(6)')
  await becomes(consumers, ['1'])
  await goTo(page, 'code')
  await page.click('[data-do=stop]')
  await goTo(page, 'queues')
  await becomes(consumers, ['0'])
})

testMore('on a run of the Lab, the views of queues say that there is no queue server', async (t) => {
  const page = await open(t, { query: 'source=lab' })
  for (const view of ['rabbitmq', 'queues', 'exchanges', 'code/rabbitmq']) {
    await page.evaluate((view) => void (location.hash = `#/${view}`), view)
    await says(page, `tabmq-${view.split('/')[0]}`, /has no queue server/)
  }
})
