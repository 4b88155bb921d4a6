// Play for RabbitMQ's clients, as a user drives it. The six patterns are in patterns.test.mjs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MOTION, openChromium, shareRenderer, startSite, until } from '../../../support/browser.mjs'
import { becomes, closeDialogs, goTo, openPage, ready, says, switchTo, violations } from '../../../support/page.mjs'
import { savedBy } from '../../../support/playground/exported-programs.mjs'
import {
  MARKUP,
  SENTENCE,
  add,
  addInApp,
  api,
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
  texts,
  waitsIn,
} from './queue-tools.mjs'
import { fill, submit } from '../../../support/playground/forms.mjs'

shareRenderer('kafka', 'queues')

/** @typedef {import('playwright-core').Page} Page */

/** The page's client would round or wrap each of these. */
const NUMBERS = 'id=3000000000, part=0.1, sum=1234567.89, huge=1e+21, long=9007199254740993'

/**
 * The queue of each consumer that the server has.
 * @param {Page} page
 * @param {string} vhost
 */
const consumersOf = async (page, vhost) =>
  (await api(page, 'GET', `consumers/${encodeURIComponent(vhost)}`)).map(({ queue }) => queue.name)

/**
 * @param {Page} page
 * @param {unknown} content
 * @param {string} [selector]
 */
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

test('a first visit has one field, one queue and one consumer, and nothing of the other brokers', async (t) => {
  const page = await open(t, { view: 'play', options: MOTION })
  await page.waitForSelector('tabmq-play [data-arrived]')
  await switchTo(page, 'rabbitmq')
  await running(page, 1)
  assert.equal(await page.locator('.play-form :is(input, select):visible').count(), 1)
  assert.deepEqual(await texts(page, '.qp-queue b'), ['hello'])
  assert.equal(await page.locator('main .primary').count(), 1)
  assert.doesNotMatch(await page.textContent('main'), /__queues/)
  assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), 'it fits the window')
  await page.evaluate(() => {
    const flights = /** @type {any} */ (globalThis.flights = [])
    const { animate } = Element.prototype
    Element.prototype.animate = function (frames, options) {
      flights.push(frames)
      return animate.call(this, frames, options)
    }
  })
  await page.click('main .primary')
  /** The keys at whose left end a chip has been. */
  const passed = () =>
    page.$$eval('.qp-key', (keys) => {
      const origin = document.querySelector('.pic-flights').getBoundingClientRect()
      const points = /** @type {any} */ (globalThis).flights
        .flat()
        .flatMap(({ transform }) => (transform ? [transform.match(/[\d.]+/g)] : []))
      const isPassed = ({ x, y, height }) =>
        points.some(([a, b]) => Math.hypot(x - origin.x - a, y + height / 2 - origin.y - b) < 3)
      return keys
        .filter((key) => isPassed(key.getBoundingClientRect()))
        .map((key) => key.querySelector('bdi').textContent)
    })
  await becomes(passed, ['hello'])
  await hasDone(page, 'worker-1', ['hello'])
  await page.click(`${card('worker-1')} [data-message]`)
  await says(page, 'dialog [data-history]', /worker-1/)
  await page.keyboard.press('Escape')
  await send(page, { key: 'book' }, MARKUP)
  await says(page, '[data-node="exchange:"] .qp-note', /book/)
  assert.equal(await page.locator('main img').count(), 0)

  // ActiveMQ's destinations and Kafka's topics are in the virtual host /.
  await switchTo(page, 'activemq')
  await page.waitForSelector('tabmq-activemq .qp-consumer.running')
  await add(page, 'destination', { name: 'news', kind: 'topic' })
  await add(page, 'consumer', { input: 'news', inputKind: 'topic' })
  await switchTo(page, 'rabbitmq')
  await page.selectOption('[name=vhost]', '/')
  await says(page, SENTENCE, /has no queue/)
  await add(page, 'consumer', { input: 'coffee-orders', workMs: '0' })
  await becomes(() => texts(page, '.qp-queue b'), ['coffee-orders'])
  await page.waitForSelector(`${card('worker-1')} li.done`)

  await goTo(page, 'topics')
  await says(page, 'tabmq-table', /coffee-orders/)
  assert.doesNotMatch(await page.textContent('tabmq-table'), /__queues/)
})

test('what was built survives a reload, and only one of two tabs runs it', async (t) => {
  const browser = await openChromium(t)
  const site = await startSite(t)
  const first = await openPage(browser, site, { view: 'rabbitmq' })
  await choose(first, 'Virtual host', 'add-vhost')
  await submit(first, { name: 'shop' })
  await becomes(() => first.inputValue('[name=vhost]'), 'shop')
  await add(first, 'queue', { name: 'jobs' })
  await add(first, 'consumer', { name: 'cook', ack: 'manual', prefetch: '2' })
  await add(first, 'consumer', { name: 'idle' })
  await choose(first, 'idle', 'kill')
  await add(first, 'producer', { name: 'clock', text: 'tick {n}', rate: '0.001', persistent: false })
  await holds(first, 'cook', ['tick 1'])
  await fill(first, '.play-form', { headers: 'version=2' })
  await first.evaluate(() => history.replaceState(null, '', '#/rabbitmq'))
  await first.evaluate(() => {
    localStorage.removeItem('tabmq.clients/playground/kafka')
    localStorage.setItem('tabmq.clients/playground/kafka/1-1', '{"version":1,"clients":{}}')
    localStorage.setItem(
      'tabmq.clients/playground/kafka/1-2',
      '{"version":1,"clients":{"members":[{"spec":{"topics":7}}]}}',
    )
    for (const key of ['clients/playground/activemq', 'visits', 'clusters'])
      localStorage.setItem(`tabmq.${key}`, 'null')
  })
  await first.reload()
  await holds(first, 'cook', ['tick 2'])
  await says(first, '.toast.bad', /damaged and were left out/)
  assert.equal(await first.locator('.toast.bad').count(), 1)
  await first.click('.toast.bad button')
  await first.evaluate(() => localStorage.removeItem('tabmq.clients/playground/activemq'))
  await says(first, card('cook'), /prefetch 2/)
  await first.waitForSelector(`${card('idle')}.stopped`)
  assert.equal(await first.inputValue('[name=headers]'), 'version=2')
  await first.click('[data-do=ack-cook]')
  await choose(first, 'clock', 'remove')

  const second = await openPage(browser, site, { view: 'rabbitmq' })
  await second.waitForSelector('[data-do=run-here]')
  await running(second, 1)
  await send(second, {}, 'cake')
  await holds(second, 'cook', ['cake'])
  assert.deepEqual(await consumersOf(second, 'shop'), ['jobs'])
  assert.equal(await second.locator('[data-do=ack-cook]').count(), 0)
  await second.click('[data-do=run-here]')
  await second.click('[data-do=ack-cook][aria-disabled=false]')
  await hasDone(second, 'cook', ['cake'])
  await first.bringToFront()
  await first.waitForSelector('[data-do=run-here]')
  assert.deepEqual(await consumersOf(first, 'shop'), ['jobs'])

  // A change in the waiting tab moves the clients there, and the other tab takes over when that one closes.
  await choose(first, 'idle', 'remove')
  await second.waitForSelector(card('idle'), { state: 'detached' })
  await first.close()
  await second.waitForSelector(`${card('cook')}.running [data-do=ack-cook]`)
  await until(
    'the server runs in the second tab',
    async () => (await consumersOf(second, 'shop').catch(() => [])).length === 1,
  )
  assert.equal(await second.locator('[data-do=run-here], .toast.bad').count(), 0)
})

test('acks by hand, a prefetch, a killed consumer and a killed queue server lose no message', async (t) => {
  const page = await openCafe(t)
  await send(page, { key: 'food.x' }, 'a', 'b', 'c', 'd', 'e')
  await holds(page, 'cook', ['a'])
  await waitsIn(page, 'kitchen', ['b', 'c', 'd', 'e'])
  for (const key of ['Tab', 'Tab']) await page.keyboard.press(key)
  await says(page, ':focus', /^Ack “a” at cook$/)
  await page.keyboard.press('Enter')
  await holds(page, 'cook', ['b'])
  await page.click('[data-do=requeue-cook]')
  await holds(page, 'cook', ['↻ b'])
  await page.click('[data-do=reject-cook]')
  await waitsIn(page, 'rejected', ['b'])
  await holds(page, 'cook', ['c'])

  await choose(page, 'cook', 'settings')
  assert.deepEqual(await violations(page), [])
  await submit(page, { prefetch: '2' })
  await holds(page, 'cook', ['↻ c', 'd'])
  await choose(page, 'kitchen', 'consume')
  await submit(page, { ack: 'manual', prefetch: '5' })
  await holds(page, 'worker-1', ['e'])
  await choose(page, 'cook', 'kill')
  await holds(page, 'worker-1', ['e', '↻ c', '↻ d'])
  assert.equal(await focused(page), 'cook')
  await choose(page, 'barista-2', 'remove')
  await running(page, 2)
  assert.equal(await focused(page), 'add-consumer')

  await page.click('[data-do=kill-server]')
  await says(page, '.qp-head', /killed/)
  await says(page, '.qp-foot', /last known/)
  await send(page, {}, 'late')
  await says(page, '[data-note=send]', /not running/)
  assert.equal(await page.inputValue('[name=message]'), 'late')
  assert.deepEqual(await violations(page), [])
  await page.click('[data-do=start-server]')
  await page.hover('[data-do=kill-server]')
  // The second click of a double click.
  await page.mouse.down({ clickCount: 2 })
  await page.mouse.up({ clickCount: 2 })
  await holds(page, 'worker-1', ['↻ c', '↻ d', '↻ e'])
  await page.waitForSelector(`${card('cook')}.crashed`)
  await page.waitForSelector('.last-known', { state: 'detached' })
  await page.click('main .primary')
  await holds(page, 'worker-1', ['↻ c', '↻ d', '↻ e', 'late'])
})

test('after a reload, only the message that a consumer held is drawn as redelivered', async (t) => {
  const page = await openCafe(t)
  await send(page, { key: 'food.x' }, 'held', 'waiting')
  await holds(page, 'cook', ['held'])
  await waitsIn(page, 'kitchen', ['waiting'])
  await says(page, SENTENCE, /It waits, because cook/)
  await page.reload()
  await holds(page, 'cook', ['↻ held'])
  await page.click('[data-do=ack-cook]')
  await holds(page, 'cook', ['waiting'])
})

test('a double click sends a typed text once, and quick clicks each send the sample', async (t) => {
  const page = await open(t, { query: 'demo=off&storage=memory', oneBroker: true })
  await add(page, 'queue', { name: 'jobs' })
  await page.fill('[name=message]', 'typed')
  await page.dblclick('.play-form .primary')
  await send(page, {}, 'next')
  await waitsIn(page, 'jobs', ['typed', 'next'])
  const sample = await page.getAttribute('[name=message]', 'placeholder')
  await page.dblclick('.play-form .primary')
  await waitsIn(page, 'jobs', ['typed', 'next', sample, sample])
})

test("a form that grows pushes the producers' caption down", async (t) => {
  const options = { viewport: { width: 1280, height: 720 } }
  const page = await open(t, { query: 'demo=off&storage=memory', oneBroker: true, options })
  await add(page, 'exchange', { name: 'ex', type: 'direct' })
  await add(page, 'queue', { name: 'jobs', source: 'ex', key: 'k' })
  await page.waitForSelector('.play-form [name=key]')
  const caption = page.getByText('A producer sends messages')
  await caption.waitFor()
  const above = await page.locator('[data-do=add-producer]').boundingBox()
  assert.ok((await caption.boundingBox()).y >= above.y + above.height, 'it is below the form and its button')
})

test('a user builds on the picture', async (t) => {
  const page = await open(t, { query: 'demo=off&storage=memory', oneBroker: true })
  await says(page, SENTENCE, /has no queue/)
  const keys = async () => (await texts(page, '.qp-key bdi')).sort()

  await t.test('headers have types, and bindings are removed by a click', async () => {
    await add(page, 'exchange', { name: 'a/b #1', type: 'headers' })
    await page.click('[data-do=add-queue]')
    assert.equal(await page.inputValue('dialog [name=source]'), '')
    await page.fill('dialog [name=name]', 'amq.mine')
    await page.keyboard.press('Enter')
    await says(page, 'dialog .error', /belong to the queue server/)
    await submit(page, { name: MARKUP, source: 'a/b #1', key: `version=2, ${NUMBERS}` })
    await page.waitForSelector('.qp-queue')
    await choose(page, 'a/b #1', 'send')
    await send(page, { headers: 'version' }, 'wrong')
    await says(page, '.play-form .error', /Write “version” as name=value/)
    await send(page, { headers: 'CC=a' }, 'wrong')
    await says(page, '.play-form .error', /CC and BCC must be arrays/)
    await send(page, { headers: `version="2", ${NUMBERS}` }, 'text')
    await send(page, { headers: `version=2, ${NUMBERS.replace('993', '992')}` }, 'rounded')
    await send(page, { headers: `version=2, ${NUMBERS}` }, 'number')
    await waitsIn(page, MARKUP, ['number'])
    await says(page, '.qp-key:has-text("version=2")', /long=9007199254740993/)
    await goTo(page, 'share')
    assert.match(await savedBy(page, 'save-definitions'), /"long": 9007199254740993\b/)
    assert.match(await savedBy(page, 'save-program'), /long: \{ '!': 'long', value: '9007199254740993' \}/)
    await closeDialogs(page)
    await choose(page, MARKUP, 'bind')
    await submit(page, { source: 'amq.direct', key: 'k~%' })
    for (const key of ['version=2', 'k~%']) {
      await page.click(`.qp-key:has-text("${key}")`)
      await submit(page)
    }
    await becomes(keys, [MARKUP])
    await add(page, 'consumer', { ack: 'manual' })
    await holds(page, 'worker-1', ['number'])
    for (const name of [MARKUP, 'a/b #1']) {
      await choose(page, name, 'delete')
      await submit(page)
    }
    await becomes(() => page.locator('.qp-queue, .qp-consumer').count(), 0)
  })

  await t.test('bindings are made with a mouse, a finger or the keyboard', async () => {
    await add(page, 'exchange', { name: 'front', type: 'fanout' })
    await add(page, 'exchange', { name: 'back', type: 'direct' })
    await add(page, 'queue', { name: 'jobs', source: '' })
    await page.waitForSelector('[data-node="queue:jobs"]')
    await drag(page, 'exchange:front', '[data-node="exchange:back"]')
    await page.waitForSelector('.qp-source .qp-key')

    const touch = await page.context().newCDPSession(page)
    const middleOf = async (/** @type {string} */ selector) => {
      const { x, y, width, height } = await page.locator(selector).boundingBox()
      return [{ x: x + width / 2, y: y + height / 2 }]
    }
    const from = await middleOf('[data-node="exchange:back"] [data-handle]')
    await touch.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: from })
    await touch.send('Input.dispatchTouchEvent', {
      type: 'touchMove',
      touchPoints: await middleOf('[data-node="queue:jobs"]'),
    })
    await says(page, '.queue-drag', /Bind jobs to back/)
    await touch.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] })
    await submit(page, { key: 'finger' })

    await page.focus('[data-node="exchange:back"] [data-handle]')
    await page.keyboard.press('Enter')
    await page.waitForSelector('dialog [name=key]:focus')
    assert.deepEqual(await violations(page), [])
    await page.keyboard.type('keyboard\n')
    await page.waitForSelector('.qp-key:has-text("keyboard")')
    await choose(page, 'front', 'send')
    for (const key of ['finger', 'none', 'keyboard']) await send(page, { key }, key)
    await waitsIn(page, 'jobs', ['finger', 'keyboard'])
  })

  await t.test('a consumer without acks loses what it holds, and a reply goes to reply_to', async () => {
    await add(page, 'consumer', { ack: 'auto', workMs: '60000' })
    await holds(page, 'worker-1', ['finger', 'keyboard'])
    await choose(page, 'worker-1', 'kill')
    await choose(page, 'worker-1', 'settings')
    await submit(page, { ack: 'work', workMs: '0', reply: '$& {body}' })
    await choose(page, 'worker-1', 'start')
    await add(page, 'queue', { name: 'answers', source: '', isSingle: true })
    await says(page, '[data-node="queue:answers"]', /single active consumer/)
    await send(page, { replyTo: 'answers', correlationId: 'c-1' }, '$1')
    await hasDone(page, 'worker-1', ['$1'])
    await waitsIn(page, 'answers', ['$& $1'])
    await page.click('[data-node="queue:answers"] [data-message]')
    await says(page, 'dialog', /correlation.id ?c-1/i)
    await closeDialogs(page)
  })

  await t.test('an empty queue is edited, and keeps its bindings and its consumer', async () => {
    const before = await keys()
    await choose(page, 'jobs', 'edit')
    await submit(page, { type: 'quorum', limit: '3', deadLetters: 'amq.default', deadKey: 'answers' })
    assert.deepEqual((await api(page, 'GET', 'queues/%2F/jobs')).arguments, {
      ...{ 'x-queue-type': 'quorum', 'x-delivery-limit': 3 },
      ...{ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'answers' },
    })
    await becomes(keys, before)
    await page.waitForSelector(`${card('worker-1')}.running`)
  })

  await t.test('a repeating producer gets its replies, and goes with its exchange', async () => {
    await add(page, 'producer', { text: 'n{n}', rate: '10', awaitsReply: true, correlationId: '' })
    await says(page, '.qp-replies', /n(\d+) → \$& n\1.*n(\d+) → \$& n\2/)
    await choose(page, 'producer-1', 'kill')
    await page.waitForSelector('.qp-producer.crashed')
    await choose(page, 'front', 'delete')
    await says(page, 'dialog', /removed too: producer-1/)
    await submit(page)
    await page.waitForSelector('.qp-producer', { state: 'detached' })
  })

  await t.test('an address with an unknown virtual host says so', async () => {
    await page.evaluate(() => void (location.hash = '#/rabbitmq/nope'))
    await says(page, SENTENCE, /nope/)
  })

  await t.test('Play asks nothing while it is not seen', async () => {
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
    await goTo(page, 'learn')
    assert.equal(await askedMeanwhile(), 0)
  })
})

test('the café of an earlier release gets its consumers, whose saved settings survive damage and go with the cluster', async (t) => {
  const page = await open(t, { view: 'topics', query: 'demo=off&name=mine' })
  const KEY = 'tabmq.clients/mine/rabbitmq'
  const stored = () => page.evaluate((key) => localStorage.getItem(key), KEY)
  /**
   * Reloads with this text in place of what was saved.
   * @param {string} text
   */
  const reloadWith = async (text) => {
    await page.evaluate(([key, text]) => localStorage.setItem(key, text), [KEY, text])
    await page.reload()
  }
  const queues = ['bar', 'kitchen'].map((name) => ({ vhost: 'cafe', name, durable: true }))
  await api(page, 'POST', 'definitions', { vhosts: [{ name: 'cafe' }], queues })
  await api(page, 'PUT', 'tabmq/jms/queues/cafe.orders')
  await switchTo(page, 'activemq')
  await goTo(page, 'activemq')
  await running(page, 4)
  await goTo(page, 'rabbitmq')
  await becomes(() => texts(page, 'tabmq-rabbitmq .qp-consumer.running b'), ['barista-1', 'barista-2', 'cook'])

  const saved = JSON.parse(await stored())
  saved.services[0].service.options.prefetch = -1
  await reloadWith(JSON.stringify({ ...saved, services: [...saved.services, null], destinations: 7 }))
  await says(page, '.toast.bad', /damaged/)
  await becomes(() => texts(page, '.qp-consumer.running b'), ['barista-2', 'cook'])

  const newer = '{"version":99,"other":true}'
  await reloadWith(newer)
  await says(page, '.toast.bad', /newer/)
  await add(page, 'consumer')
  assert.equal(await stored(), newer)

  await goTo(page, 'cluster')
  await page.click('[data-cluster=mine] [data-do=destroy]')
  await Promise.all([page.waitForEvent('load'), page.click('dialog:last-of-type button.danger')])
  assert.deepEqual(await page.evaluate(() => Object.keys(localStorage).filter((key) => key.includes('/mine/'))), [])
})

test("an address starts no client in an app's cluster", async (t) => {
  const browser = await openChromium(t)
  const site = await startSite(t)
  const owner = await openPage(browser, site, { view: 'topics' })
  await owner.evaluate(
    async ([sdk, amqp]) => {
      const [{ createCluster }, { openQueues }] = await Promise.all([import(sdk), import(amqp)])
      const definitions = {
        queues: [
          { vhost: '/', name: 'cafe.orders' },
          { vhost: '/', name: 'jobs' },
        ],
      }
      await openQueues(await createCluster({ name: 'shop', brokers: 1 }), { definitions })
    },
    ['/sdk/index.js', '/sdk/amqp.js'],
  )
  const page = await openPage(browser, site, { view: 'activemq', query: 'lang=en&name=shop' })
  await page.waitForSelector('[data-node="queue:jobs"]')
  await addInApp(page, { input: 'jobs' })
  await page.waitForSelector('.running [data-do=ack-worker-1]')
  await page.reload()
  await ready(page)
  await page.waitForSelector(`${card('worker-1')}.stopped`)
  await becomes(() => consumersOf(page, '/'), [])
  assert.equal(await page.locator('.qp-consumer').count(), 1)
  await choose(page, 'worker-1', 'start')
  await says(page, 'dialog', /would consume from jobs/)
  await submit(page)
  await becomes(() => consumersOf(page, '/'), ['jobs'])
})

test('a dropped definitions.json is drawn and played, whatever its users; a wrong one changes nothing', async (t) => {
  const page = await open(t, { view: 'topics', query: 'demo=off&storage=memory', oneBroker: true })
  const queue = (vhost, name, given = {}) => ({ vhost, name, durable: true, auto_delete: false, arguments: given })
  for (const [content, reason] of /** @type {[unknown, RegExp][]} */ ([
    ['a,b\n1,2', /It is not JSON/],
    [[1], /It has no queues/],
    [null, /It has no queues/],
    [{ format: 'tabmq setup', note: 'x'.repeat(7e6) }, /the limit is 2 MB/],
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
  await send(page, { key: 'job-999' }, 'found')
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

test('on a run of the Lab, the views of queues say that there is no queue server', async (t) => {
  const page = await open(t, { query: 'source=lab' })
  for (const view of ['rabbitmq', 'queues', 'exchanges', 'code/rabbitmq']) {
    await page.evaluate((view) => void (location.hash = `#/${view}`), view)
    await says(page, `tabmq-${view.split('/')[0]}`, /has no queue server/)
  }
})
