// The view Code: code runs, its output and errors are shown, and it can always be stopped.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandsOf } from '../../../www/js/commands/index.js'
import { openChromium, startSite, until } from '../../support/browser.mjs'
import { becomes, closeDialogs, goTo, openPage, picture, says, switchTo } from '../../support/page.mjs'
import { withOneBroker } from '../one-broker.mjs'
import { linkMadeIn } from '../../support/playground/exported-programs.mjs'
import { api } from './queues/queue-tools.mjs'

const EDITOR = '[data-editor=code]'
/** @param {import('playwright-core').Page} page */
const output = (page) => page.textContent('.output')
/** @param {import('playwright-core').Page} page */
const idle = (page) => until('nothing runs', async () => await page.$('[data-state=idle]'), { timeoutMs: 60_000 })

/** Replaces the code in the editor by typing, and runs it. @param {import('playwright-core').Page} page @param {string} code */
async function run(page, code) {
  await page.waitForSelector(EDITOR)
  await page.click(EDITOR)
  await page.keyboard.press('Control+a')
  await page.keyboard.press('Delete')
  await page.keyboard.insertText(code)
  await page.keyboard.press('Control+Enter')
}

/** A cluster of one broker in memory, which is enough to test the page. @param {any} browser @param {any} site */
const openSmall = (browser, site) =>
  openPage(withOneBroker(browser), site, { view: 'code', query: 'demo=off&lang=en&storage=memory' })

/** @param {import('playwright-core').Page} page */
const evictions = (page) =>
  page.evaluate(() =>
    [.../** @type {any} */ (globalThis).tabmq.store.model.groups.values()].map(({ members }) => members.length),
  )

test('each snippet runs on a new cluster and does what its name says', { timeout: 300_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site, { view: 'code' })
  await page.waitForSelector(EDITOR)
  /** @param {string} id */
  const start = async (id) => {
    await page.selectOption('[name=snippet]', id)
    await page.click('[data-do=run]')
  }
  await start('produce')
  await says(page, '.output', /ann -> partition \d offset \d[^]*Done\./, { timeoutMs: 60_000 })
  await idle(page)
  assert.equal(await page.locator('.output .error').count(), 0, await output(page))

  await start('group')
  for (const words of [/reader-a has/, /reader-b has/, /reader-a partition/, /reader-b partition/])
    await says(page, '.output', words, { timeoutMs: 60_000 })
  await picture(page, 'code-group.png')
  // It keeps running while another view is shown, and appears there.
  await goTo(page, 'charts')
  await says(page, '[data-chart=lag]', /shop-readers/)
  await goTo(page, 'code')
  await page.click('[data-do=stop]')
  await idle(page)
  await says(page, '.output', /its clients are disconnected/)
  await until('its members have left', async () => (await evictions(page)).every((count) => count === 0))

  await start('replay')
  await says(page, '.output', /first @ 9[^]*again @ 7[^]*again @ 9[^]*done/, { timeoutMs: 60_000 })
  await idle(page)

  await start('acks')
  await says(
    page,
    '.output',
    /acks -1 acked[^]*is killed[^]*acks 1 acked[^]*acks -1 refused[^]*is back[^]*acks -1 acked/,
    { timeoutMs: 60_000 },
  )
  await idle(page)

  await start('idempotent')
  await says(page, '.output', /leads and is killed now[^]*200 sent, 200 in the log/, { timeoutMs: 60_000 })
  await idle(page)

  await start('admin')
  await says(page, '.output', /shop - leaders[^]*shop-readers shop-\d lag/, { timeoutMs: 60_000 })
  await idle(page)
  assert.equal(await page.locator('.output .error').count(), 0, await output(page))
})

test('code that a user types', { timeout: 720_000 }, async (t) => {
  const page = await openSmall(await openChromium(t), await startSite(t))

  await t.test('what was typed is kept for each snippet, over a reload too, and can be as it was again', async () => {
    await run(page, 'console.log("mine")')
    await says(page, '.output', /mine/)
    await page.selectOption('[name=snippet]', 'admin')
    await says(page, EDITOR, /describeCluster/)
    await page.selectOption('[name=snippet]', 'produce')
    await page.reload()
    await says(page, EDITOR, /mine/)
    await page.click('[data-do=reset]')
    await says(page, EDITOR, /Records of one key/)
  })

  await t.test(
    'what fails is told with its line: a throw, a rejection, an error in a callback, and what is no JavaScript',
    async () => {
      const failsAt = async (code, line, message) => {
        await run(page, code)
        await until(
          `it fails at line ${line}`,
          async () => (await page.locator(`.output .error [data-line="${line}"]`).count()) === 1,
        )
        await says(page, '.output .error', message)
        await idle(page)
      }
      await failsAt('console.log(1)\n\nthrow new Error("on three")', 3, /Error: on three/)
      await failsAt('const f = () => {\n  nothing()\n}\nf()', 2, /ReferenceError: nothing is not defined/)
      await failsAt('setTimeout(() => {\n  throw new TypeError("late")\n}, 10)', 2, /TypeError: late/)
      await failsAt('const ok = 1\nconst = 2\n', 2, /Syntax error at column \d/)
      await page.click('.output [data-line="2"]')
      await until(
        'the editor has the focus',
        async () =>
          (await page.evaluate(() => document.activeElement.shadowRoot?.activeElement?.getAttribute('data-editor'))) ===
          'code',
      )
      await run(
        page,
        'const admin = new Kafka({ brokers: ["localhost:9092"] }).admin()\nawait admin.listTopics()\nawait admin.disconnect()',
      )
      await says(
        page,
        '.output',
        /localhost:9092 is not used\. Code on this page always talks to the cluster that is open/,
      )
      await idle(page)
      await run(page, 'console.log("two")\nawait kafka.producer({ idempotentt: true })')
      await says(page, '.output', /idempotentt: is not an option here/)
      await idle(page)
    },
  )

  await t.test('an endless loop holds nothing up, and is ended; what it printed is there', async () => {
    await run(
      page,
      'const consumer = kafka.consumer({ groupId: "stuck", sessionTimeout: 6000 })\nawait kafka.admin().createTopics({ topics: [{ topic: "one" }] })\nawait consumer.subscribe({ topics: ["one"] })\nawait consumer.run({ eachMessage: async () => {} })\nfor (let n = 0; ; n++) console.log("turn", n)',
    )
    await says(page, '.output', /turn \d/)
    // In the editor single keys type and don't switch views. The page responds.
    await page.click(EDITOR)
    await page.keyboard.type('1')
    assert.equal(new URL(page.url()).hash, '#/code')
    await goTo(page, 'network')
    await page.waitForSelector('.broker.running')
    await goTo(page, 'code')
    await page.click('[data-do=stop]')
    await idle(page)
    await says(page, '.output', /its worker was terminated/)
    assert.ok((await page.locator('.output li').count()) <= 510)
    await until('the group finds out', async () => (await evictions(page)).every((count) => count === 0), {
      timeoutMs: 60_000,
    })
  })
})

test('the code that "Copy as" shows runs here as it is', { timeout: 120_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'code' })
  const value = '`${a}` \'"\\\n하나 שלום'
  const deedsOf = (topic) => [
    { what: 'createTopics', given: [{ topics: [{ topic, numPartitions: 1, replicationFactor: 3 }] }] },
    {
      what: 'alterConfigs',
      given: [{ resources: [{ type: 2, name: topic, configEntries: [{ name: 'retention.ms', value: '99999999' }] }] }],
    },
    { what: 'send', given: [{ topic, compression: 1, messages: [{ key: value, value }] }] },
  ]
  await run(page, commandsOf(deedsOf('copied')).find(({ name }) => name === 'kafkajs').text)
  await says(page, '.output', /Done\./)
  assert.equal((await page.evaluate(() => globalThis.tabmq.admin.fetchTopicOffsets('copied')))[0].high, '1')
  assert.equal(await page.locator('.output .error').count(), 0, await output(page))
})

test("a shared program waits for Run, and leaves the visitor's code alone", { tags: ['ci'] }, async (t) => {
  const page = await openSmall(await openChromium(t), await startSite(t))
  await run(page, "console.log('<b>주문</b>')")
  await says(page, '.output', /Done/)
  const link = await linkMadeIn(page)
  await closeDialogs(page)
  const own = "import amqp from 'amqplib'\nimport { randomUUID } from 'node:crypto'"
  await run(page, own)
  await says(page, '.output', /can’t import node:crypto\. .* node program\.mjs/)

  const open = (link) => page.evaluate((link) => void (location.hash = new URL(link).hash), link)
  await open(link.slice(0, -5))
  await says(page, '.toast.bad', /damaged or cut off/)
  await open(link)
  await says(page, '[data-note=shared-code]', /came from a link/)
  await says(page, EDITOR, /<b>주문/)
  assert.match(await output(page), /node:crypto/, 'nothing has run')
  await page.click('[data-do=run]')
  await says(page, '.output', /<b>주문/)
  await page.press(EDITOR, 'x')
  await page.selectOption('[name=snippet]', 'produce')
  await page.press(EDITOR, 'Control+z')
  assert.equal(await page.evaluate(() => localStorage.getItem('tabmq.code.produce')), own)
})

/** Runs each snippet of the chosen broker. @param {import('playwright-core').Page} page @param {Record<string, RegExp>} outputs */
async function runAll(page, outputs) {
  const offered = () => page.$$eval('[name=snippet] option', (all) => all.map((one) => one.getAttribute('value')))
  await becomes(async () => (await offered()).sort(), Object.keys(outputs).sort())
  for (const [id, words] of Object.entries(outputs)) {
    await page.selectOption('[name=snippet]', id)
    await page.click('[data-do=run]')
    await says(page, '.output', new RegExp(`${words.source}.*Done\\.`))
    assert.equal(await page.locator('.output .error').count(), 0, await output(page))
  }
}

test('each snippet for RabbitMQ and for ActiveMQ runs, and does what its name says', async (t) => {
  const [browser, site] = [await openChromium(t), await startSite(t)]
  // The snippets mostly sleep, so two pages run them at the same time.
  const pages = [await openSmall(browser, site), await openSmall(browser, site)]
  await switchTo(pages[0], 'rabbitmq')
  await switchTo(pages[1], 'activemq')
  const amqp = runAll(pages[0], {
    // First, so that its connection has to create the virtual host.
    amqpRhea: /accepted a chair.*received a lamp.*received a chair/,
    amqpWork: /(?=.*8 tasks are confirmed).*task 8/,
    amqpTopics: /no route for login.ok.*errors <- payment.error.*errors <- login.error.*payments <- payment.card.ok/,
    amqpRetry: /attempt 2 fails.*attempt 3 succeeds/,
    amqpRpc: /12 squared is 144/,
    amqpStream: /offset 0 one.*offset 2 three/,
  })
  const stomp = runAll(pages[1], {
    stompWork: /(?=.*fast finished)(?=.*slow finished).*job 8/,
    stompSelectors: /^(?!.*manager got a (pen|mug))(?=.*audit got a mug).*manager got a desk.*manager got a lamp/,
    stompDurable: /reader is offline.*reader is back.*first edition.*second edition/,
    stompGroups: /(\w{3}) serves soup at table-1.*\1 serves pasta at table-1.*\1 serves cake at table-1/,
    stompRpc: /10 cubed is 1000/,
  })
  await Promise.all([amqp, stomp])
  await switchTo(pages[0], 'activemq')
  await says(pages[0], '.code-picture', /^(?!.*tasks).*its queues and messages will appear here/)
})

test("the picture beside the code shows the program's messages, and Stop closes its connections", async (t) => {
  const page = await openSmall(await openChromium(t), await startSite(t))
  await page.evaluate(() => Object(globalThis).tabmq.admin.createTopics({ topics: [{ topic: 'another' }] }))
  await run(page, "await kafka.producer().send({ topic: 'mine', messages: [{ value: 'plums' }] })")
  await says(page, '.code-picture tabmq-picture', /plums/)
  assert.equal(new URL(page.url()).hash, '#/code')
  await page.click('[data-do=stop]')
  await idle(page)

  await api(page, 'PUT', 'vhosts/shop')
  await api(page, 'PUT', 'permissions/shop/guest', { configure: '.*', write: '.*', read: '.*' })
  await api(page, 'PUT', 'queues/%2F/unrelated', { durable: true })
  const programs = {
    rabbitmq: `import { connect } from 'amqplib'
const channel = await (await connect('amqp://localhost/shop')).createChannel()
await channel.assertQueue('fruit')
await channel.consume('fruit', () => {})
channel.sendToQueue('fruit', Buffer.from('pears'))`,
    activemq: `import { Client } from '@stomp/stompjs'
const client = new Client({ brokerURL: 'ws://anywhere' })
client.onConnect = () => {
  client.subscribe('/queue/fruit', () => {}, { ack: 'client' })
  client.publish({ destination: '/queue/fruit', body: 'figs' })
}
client.activate()`,
  }
  for (const [broker, protocol, text] of [
    ['rabbitmq', 'AMQP', 'pears'],
    ['activemq', 'STOMP', 'figs'],
  ]) {
    await switchTo(page, broker)
    await says(page, '.code-picture', /unrelated/)
    await run(page, programs[broker])
    await says(page, '[data-state=waiting]', new RegExp(`Open: ${protocol}`))
    await says(page, '.code-picture .qp-consumer', new RegExp(text))
    if (broker === 'activemq') await page.waitForSelector('.code-picture .pic-lines .writes', { state: 'attached' })
    await page.click(`.code-picture .qp-consumer button:has-text("${text}")`)
    await says(page, 'dialog', new RegExp(text))
    await closeDialogs(page)
    await says(page, '.code-picture', /^(?!.*(unrelated|another)).*fruit/)
    await page.click('[data-do=stop]')
    await idle(page)
    await becomes(() => api(page, 'GET', 'connections'), [])
    await page.waitForSelector('.code-picture .qp-consumer', { state: 'detached' })
  }
})
