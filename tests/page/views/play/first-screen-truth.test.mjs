// The first screen off the tour's path: what it says of lag, of a group's start and of a reload stays true.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, shareRenderer, startSite, until } from '../../../support/browser.mjs'
import { becomes, openPage, ready, says } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { services, stateOf } from '../../../support/playground/services.mjs'
import { SENTENCE, api, choose, open, openCafe, running, send, texts, waitsIn } from '../queues/queue-tools.mjs'
import { submit } from '../../../support/playground/forms.mjs'

/** @typedef {import('playwright-core').Page} Page */

shareRenderer('kafka', 'queues')

const TOPIC = 'orders'
const PLACES = [{ kind: 'topic', name: TOPIC }]
/** A broker refuses a record that is more than an hour ahead. */
const AHEAD_MS = 1_800_000

/**
 * @param {import('node:test').TestContext} t
 * @param {string} [query]
 */
async function openTopic(t, query = '') {
  const page = await open(t, { view: 'play', query: `demo=off&${query}`, oneBroker: true })
  await page.evaluate((topic) => globalThis.tabmq.admin.createTopics({ topics: [{ topic, numPartitions: 3 }] }), TOPIC)
  await page.waitForSelector('.pic-lane.leader[data-partition="2"]')
  return page
}

/**
 * @param {Page} page
 * @param {object[]} messages
 */
const produce = (page, messages) =>
  page.evaluate((request) => globalThis.tabmq.cluster.kafka().producer().send(request), { topic: TOPIC, messages })

const ONE_EACH = [0, 1, 2].map((partition) => ({ partition, value: 'tea' }))

/**
 * Leaves a message and a marker in each partition.
 * @param {Page} page
 */
const transact = (page) =>
  page.evaluate(
    async (request) => {
      const transaction = await globalThis.tabmq.cluster.kafka().producer({ transactionalId: 'shop' }).transaction()
      await transaction.send(request)
      await transaction.commit()
    },
    { topic: TOPIC, messages: ONE_EACH },
  )

/**
 * @param {Page} page
 * @param {string} group
 * @param {object} options
 */
async function addGroup(page, group, options) {
  await services(page).put({ name: group, inputs: PLACES, options })
  await becomes(() => page.locator(`[data-group=${group}] .pic-chip`).count(), 3)
}

/**
 * @param {Page} page
 * @param {string} group
 * @param {'stop' | 'start'} action
 * @param {string} sentence
 */
async function control(page, group, action, sentence) {
  await page.click(`[data-group=${group}] [data-do=${action}-group]`)
  await becomes(() => page.innerText(SENTENCE), sentence)
}

/**
 * @param {Page} page
 * @param {string[]} steps of the tour
 */
const haveDone = (page, ...steps) =>
  page.evaluate((steps) => void (localStorage['tabmq.tour'] = [localStorage['tabmq.tour'], ...steps].join()), steps)

test('a group goes on where it stopped only with a commit, and one that keeps up has no warning', async (t) => {
  const page = await openTopic(t)

  await t.test('a group that never commits', async () => {
    await addGroup(page, 'forgetful', { commit: 'none' })
    await produce(page, ONE_EACH)
    await becomes(() => page.locator('.pic-cell.read').count(), 3)
    assert.deepEqual(await texts(page, '.pic-lag'), [])

    const start = 'The group has no commit, so it starts at the first message.'
    await control(page, 'forgetful', 'stop', `Group forgetful is stopped. ${start}`)
    await control(page, 'forgetful', 'start', `Group forgetful is running again. ${start}`)
    await services(page).remove('forgetful')
  })

  await t.test('a group that starts at the end', async () => {
    await addGroup(page, 'late', { commit: 'none', fromBeginning: false })
    const start = 'Where the group has no commit, it skips the messages that were sent before it starts.'
    await control(page, 'late', 'stop', `Group late is stopped. ${start}`)
    await control(page, 'late', 'start', `Group late is running again. ${start}`)
    await services(page).remove('late')
  })

  await t.test('markers are no waiting messages', async () => {
    await addGroup(page, 'careful', { commit: 'manual' })
    await transact(page)
    await becomes(() => page.locator('.pic-lane .marker').count(), 3)
    await becomes(() => page.locator('.pic-cell.read').count(), 6)
    // Kafka counts them as lag, so the card has the figure of Groups, and says why.
    await says(page, '[data-group=careful]', /lag 3.*counts a transaction’s records and markers/)
    const waiting = () => texts(page, '.pic-lane .pic-lag, .pic-cell.waits')
    await becomes(waiting, [])

    await page.click('[data-do=stop-group]')
    await says(page, SENTENCE, /^Group careful is stopped\. New messages/)
    assert.deepEqual(await waiting(), [])
    await control(page, 'careful', 'start', 'Group careful goes on where it stopped.')
  })

  await t.test('groups without consumers count beside a running one, up to three', async () => {
    await page.evaluate(async (topic) => {
      for (const groupId of ['a', 'b', 'c', 'd'])
        await globalThis.tabmq.admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '1' }] })
    }, TOPIC)
    await becomes(() => texts(page, '.pic-lane .pic-lag bdi'), ['a', 'b', 'c'])
    assert.equal(await page.getAttribute('.pic-cell.waits', 'title'), 'Offset 1: not committed yet by a, b, c')
    assert.equal(
      await page.getAttribute('.pic-lane .pic-lag', 'title'),
      'Group a is 2 records behind in this partition.',
    )
  })

  await t.test('the count after a reload is an upper bound', async () => {
    await page.reload()
    await says(page, SENTENCE, /^Up to 9 messages are still stored on disk\./)
  })
})

test("a reload counts records behind one from the future, and a second tab's reload claims nothing", async (t) => {
  const page = await openTopic(t)
  await send(page, {}, 'mine')
  await says(page, SENTENCE, /“mine”.*received it\.$/)
  await produce(page, [{ partition: 0, value: 'early', timestamp: String(Date.now() + AHEAD_MS) }, ...ONE_EACH])
  await page.reload()
  await says(page, SENTENCE, /^Up to 5 messages are still stored on disk, including your “mine”\./)

  const second = await page.context().newPage()
  await second.goto(page.url())
  await ready(second)
  await second.reload()
  await second.waitForSelector('.pic-cell.own')
  await says(second, SENTENCE, /^Type a message/)
})

test('a lone tab claims no other tab while it waits for the lock of its services', async (t) => {
  const page = await open(t, { view: 'play', oneBroker: true })
  await page.waitForFunction(() => Object.keys(globalThis.tabmq.store.model.groups.get('baristas')?.committed ?? {})[0])
  await page.addInitScript(() => {
    const request = navigator.locks.request.bind(navigator.locks)
    const answered = new Promise((resolve) => (globalThis.answerLock = resolve))
    navigator.locks.request = (...given) => {
      const pass = () => Reflect.apply(request, null, given)
      return given[0].endsWith('kafka') ? answered.then(pass) : pass()
    }
  })
  await page.reload()
  await page.waitForSelector('[data-group=baristas]')
  assert.doesNotMatch(await page.innerText('main'), /another tab|another client|elsewhere|Delete group/)
  assert.equal(await page.locator('.pic-client.running [data-menu="/demo"]').count(), 0, 'the lock is held back')

  await page.evaluate(() => globalThis.answerLock())
  await page.waitForSelector('.pic-client.running [data-menu="/demo"]')
})

test('a cluster in memory offers no reload, the forms name their client, and a broker has a way to its details', async (t) => {
  const page = await openTopic(t, 'storage=memory')
  await haveDone(page, 'send', 'stop', 'add', 'kill')
  await produce(page, ONE_EACH)
  await page.waitForSelector('[data-next=learn]')

  await page.click('[data-do=add-producer]')
  await says(page, 'dialog', /^New producer/)
  assert.equal(await page.inputValue('dialog [name=name]'), 'producer-1')
  await page.keyboard.press('Escape')

  assert.equal(await page.locator('button.pic-head').count(), 0)
  await page.click('.play-layers summary')
  await page.click('[data-layer=offsets]')
  await page.click('.play-layers summary')
  await page.click('button[data-node="1"]')
  await until('the broker is shown', () => page.url().endsWith('#/network/broker-1'))
})

test("an app's cluster has no tour", async (t) => {
  const browser = await openChromium(t)
  const page = await browser.open(`${(await startSite(t)).url}/pages/shop.html`)
  const frame = page.frameLocator('iframe')
  await frame.locator('[data-entry=play]').click()
  await frame.locator('.pic-cell').first().waitFor()
  assert.equal(await frame.locator('[data-next]').count(), 0)
})

test('after a reload, the queues are counted before the clients start, and a loss is not denied', async (t) => {
  const browser = withOneBroker(await openChromium(t))
  const page = await openPage(browser, await startSite(t), { view: 'rabbitmq', query: 'lang=en' })
  const system = services(page, 'rabbitmq')
  await running(page, 1)

  await t.test('a consumer that is started elsewhere is not stopping', async () => {
    await choose(page, 'worker-1', 'stop')
    await says(page, SENTENCE, /^worker-1 is stopped/)
    await system.start('worker-1')
    await running(page, 1)
    assert.doesNotMatch(await page.innerText(SENTENCE), /stopp/)
  })

  await t.test('transient messages are gone', async () => {
    await choose(page, 'worker-1', 'stop')
    await says(page, SENTENCE, /^worker-1 is stopped/)
    await send(page, { persistent: false }, 'lost')
    await waitsIn(page, 'hello', ['lost'])
    await page.reload()
    await says(page, SENTENCE, /^The durable queues are back, and are empty\. They keep only persistent messages/)
  })

  await t.test('a fast consumer does not change the count', async () => {
    await system.put({ ...(await system.get('worker-1')), workMs: 0, running: false })
    await send(page, { persistent: true }, 'one', 'two', 'three')
    await becomes(() => texts(page, '.qp-queue li:not(.pending)'), ['one', 'two', 'three'])

    // It is saved as running, and can take nothing before the reload.
    await page.click('[data-do=kill-server]')
    await page.waitForSelector('[data-next=start]')
    await system.start('worker-1').catch(() => {})
    await page.reload()
    await says(page, SENTENCE, /^3 waiting messages were kept on disk, in the queue hello\. The consumers go on/)
    await waitsIn(page, 'hello', [])
  })
})

test("the queues' tour never sticks, and leaves the dead letters alone", async (t) => {
  const page = await openCafe(t)
  const [vhost] = (await api(page, 'GET', 'queues')).map((queue) => queue.vhost)
  await send(page, { key: 'food.cake' }, 'burnt')
  await page.click('[data-do=reject-cook][aria-disabled=false]')
  await waitsIn(page, 'rejected', ['burnt'])

  await haveDone(page, 'learn')
  await page.click('[data-next=stop]')
  await running(page, 0)
  await page.click('[data-next=kill]')
  await page.click('[data-next=start]')
  await haveDone(page, 'reload')
  await page.click('[data-next=add]')
  await running(page, 1)
  const system = services(page, 'rabbitmq', vhost)
  assert.deepEqual((await system.get('worker-1')).inputs, [{ kind: 'queue', name: 'bar' }])
  await waitsIn(page, 'rejected', ['burnt'])

  await page.click('[data-do=add-consumer]')
  await says(page, 'dialog', /^New consumer/)
})

test('a second message is offered once, also if it waits nowhere', async (t) => {
  const page = await openTopic(t)
  await addGroup(page, 'late', { commit: 'none', fromBeginning: false })
  await haveDone(page, 'send')
  await page.click('[data-do=stop-group]')
  await page.click('[data-next=more]')
  await page.waitForSelector('[data-next=add]')
})

test("a consumer that is renamed keeps its handler's state, also through a reload", async (t) => {
  const page = await openTopic(t)
  const system = services(page)
  const handler = 'state.count = (state.count ?? 0) + 1'
  await system.put({ name: 'old', inputs: PLACES, handler, options: { commit: 'manual' } })
  await system.allow('old')
  await produce(page, ONE_EACH)
  await becomes(() => stateOf(system, 'old'), { count: 3 })
  await page.click('[data-do=stop-group]')
  await says(page, SENTENCE, /is stopped/)

  await page.click('[data-menu="old/old"]')
  await page.click('[data-client-do=settings]')
  await submit(page, { name: 'new' })
  await page.reload()
  await ready(page)
  await becomes(() => stateOf(system, 'new'), { count: 3 })
  assert.equal((await system.get('new')).options.group, 'old')

  await system.put({ name: 'other', inputs: PLACES, running: false, options: { group: 'worker-1' } })
  assert.equal(await system.freeName('worker'), 'worker-2')
})
