// `npx tabmq attach`: Kafka clients outside the browser use the cluster in a tab.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { WebSocketServer } from 'ws'
import { PACKAGE_VERSION } from '../../../www/sdk/base/versions.js'
import { PATIENT, freePorts, gateway, kafkajs } from '../../support/node.mjs'
import { defer, fromRoot, openChromium, startSite, until } from '../../support/browser.mjs'
import { goTo, openPage, ready, says, violations } from '../../support/page.mjs'

/**
 * Opens the page, and the cluster's menu.
 * @type {typeof openPage}
 */
async function openMenu(browser, site, options) {
  const page = await openPage(browser, site, options)
  await goTo(page, 'cluster')
  return page
}

/**
 * Enters the address as a person would. Resolves with the addresses that the page shows.
 * @param {import('playwright-core').Page} page
 * @param {string} url
 */
async function attach(page, url) {
  await page.fill('[data-form="attach"] input[name="url"]', url)
  await page.click('[data-form="attach"] > button')
  await says(page, '[data-note="attached"]', /^Kafka clients reach the brokers at:$/)
  return page.locator('tabmq-clients li').allTextContents()
}

test(
  'kafkajs and kafka-python use the cluster in a tab; a reload disconnects them, and they go on after the next address',
  { tags: ['tools'] },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const { url, printed } = await gateway(t, 'attach', '--port', String(await freePorts(3)))
    const page = await openMenu(browser, site)
    await page.fill('[data-form="attach"] input[name="url"]', 'ws://127.0.0.1')
    await page.click('[data-form="attach"] > button')
    await says(page, '[data-field="url"] .error', /^Enter the whole address/)
    const brokers = await attach(page, url())
    assert.equal(brokers.length, 3)
    assert.deepEqual(await violations(page), [])

    const kafka = kafkajs(brokers)
    // The member from before the reload blocks the group until its session has ended.
    const producer = kafka.producer()
    const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100, sessionTimeout: 6000, retry: PATIENT })
    defer(t, () => Promise.all([producer.disconnect(), consumer.disconnect()]))
    await Promise.all([producer.connect(), consumer.connect()])
    await producer.send({ topic: 'greetings', messages: [{ key: 'ann', value: 'from outside' }] })
    await consumer.subscribe({ topics: ['greetings'], fromBeginning: true })
    /** @type {string[]} */
    const seen = []
    await consumer.run({ eachMessage: async ({ message }) => void seen.push(message.value.toString()) })
    // The page's own client writes into the same topic.
    await page.evaluate(async () => {
      const { kafka } = /** @type {any} */ (globalThis).tabmq
      await kafka.producer().send({ topic: 'greetings', messages: [{ value: 'from the page' }] })
    })
    await until('both records are read outside', () => seen.length === 2)

    const python = [fromRoot('tests/clients/kafka/python/clients.py'), brokers.join()]
    const { stdout, stderr } = await promisify(execFile)(fromRoot('scripts/unix/kafka-python.sh'), python)
    const hasPython = stdout !== 'SKIPPED\n'
    if (hasPython) assert.match(stdout, /produced 2000\nconsumed 2000 the same\ncommitted 2000 of 2000\n/)

    const socket = connect(Number(brokers[0].split(':')[1]), '127.0.0.1')
    await once(socket, 'connect')
    const closed = once(socket, 'close')
    const first = url()
    await page.reload()
    await closed
    await ready(page)
    await goTo(page, 'cluster')
    await until('the reason is printed', () => /the page is gone: it was closed or reloaded\./.test(printed.out))
    await until('there is another address', () => url() !== first)
    assert.deepEqual(await attach(page, url()), brokers)
    await producer.send({ topic: 'greetings', messages: [{ value: 'after the reload' }] })
    await until('the consumer goes on', () => seen.includes('after the reload'))
    if (!hasPython) t.skip(stderr.trim())
  },
)

test('a tab that has joined can attach the cluster, all tabs show it, and a refused address is explained', async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const { url } = await gateway(t, 'attach', '--port', '0')
  const owner = await openMenu(browser, site)
  const joined = await openMenu(browser, site, { query: 'demo=off&lang=ko' })
  const first = url()
  await joined.fill(
    '[data-form="attach"] input[name="url"]',
    first.replace(/.$/, (digit) => (digit === '0' ? '1' : '0')),
  )
  await joined.click('[data-form="attach"] > button')
  await says(joined, '[data-note="attach"]', /마지막으로 출력된 주소를 썼는지.*has been used or is too old/)
  await joined.fill('[data-form="attach"] input[name="url"]', first)
  await joined.click('[data-form="attach"] > button')
  await says(joined, '[data-note="attached"]', /브로커 주소/)
  await says(owner, '[data-note="attached"]', /^Kafka clients reach/)
  const admin = kafkajs(await owner.locator('tabmq-clients li').allTextContents()).admin()
  await admin.connect()
  assert.equal((await admin.describeCluster()).brokers.length, 3)
  await admin.disconnect()
  await owner.click('[data-do="detach"]')
  await joined.waitForSelector('[data-form="attach"]')
})

/**
 * The errors of `attach` in a page.
 * @param {import('node:test').TestContext} t
 * @param {string[]} urls
 */
async function refusals(t, urls) {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  return page.evaluate(async (urls) => {
    const { createCluster } = await import('/sdk/index.js')
    const cluster = await createCluster({ brokers: 2, storage: 'memory' })
    const errors = []
    for (const url of urls) errors.push(await cluster.attach(url).catch(({ name, message }) => `${name}: ${message}`))
    return errors
  }, urls)
}

test("a page learns that a broker's port is in use, and the command prints a new address", async (t) => {
  const port = await freePorts(2)
  const taken = createServer().listen(port + 1, '127.0.0.1')
  defer(t, () => taken.close())
  const { url, printed } = await gateway(t, 'attach', '--port', String(port))
  const first = url()
  const [error] = await refusals(t, [first])
  assert.match(error, new RegExp(`^TabmqListenError: 127.0.0.1:${port + 1} is in use`))
  await until('there is another address', () => url() !== first)
  assert.match(printed.out, /the page is gone: .* is in use/)
})

test('a page closes its WebSocket as a browser allows it, whatever the reason is', async (t) => {
  /** @type {Record<string, string>} */
  const hellos = {
    newer: '{"version":"99.0.0"}',
    garbage: 'null',
    long: JSON.stringify({ version: PACKAGE_VERSION, host: '127.0.0.1', port: 1 }),
  }
  /** @type {Promise<[number, Buffer]>[]} */
  const closes = []
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket, { url }) => {
    closes.push(/** @type {Promise<[number, Buffer]>} */ (once(socket, 'close')))
    socket.on('message', (text) => {
      const { call } = JSON.parse(String(text))
      socket.send(JSON.stringify({ type: 'refused', call, error: { message: '포트🙂'.repeat(100) } }))
    })
    socket.send(hellos[url.split('/')[2]])
  })
  defer(t, () => server.close())
  await once(server, 'listening')
  const at = `ws://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}/attach/`
  const [newer, garbage, long, fragment] = await refusals(
    t,
    [...Object.keys(hellos), 'x#y'].map((path) => at + path),
  )
  assert.match(newer, /^KafkaJSConnectionError: this page has tabmq \S+, and the command 99\.0\.0: reload/)
  assert.match(garbage, /^KafkaJSConnectionError: it sends what no tabmq sends/)
  assert.match(long, /^TabmqListenError: .*포트/)
  assert.match(fragment, /^KafkaJSConnectionError: .*fragment/)
  const closed = await Promise.all(closes)
  assert.deepEqual(
    closed.map(([code]) => code),
    [4008, 4008, 4008],
  )
  assert.match(String(closed[2][1]), /^127[^\ufffd]*…$/)
})
