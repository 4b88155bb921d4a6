// Services go on where they were after a new name, a reload and a move to another tab.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../../support/browser.mjs'
import { fill, submit } from '../../../support/playground/forms.mjs'
import { becomes, closeDialogs, openPage, picture, ready, says } from '../../../support/page.mjs'
import { edit, services, stateOf, storedRows } from '../../../support/playground/services.mjs'
import { withOneBroker } from '../../one-broker.mjs'

const BROKERS = ['kafka', 'rabbitmq', 'activemq']
/** Counts how often each text has come. */
const COUNTER = 'state[message.text] = (state[message.text] ?? 0) + 1'

const placesOn = (broker, name) => [{ kind: broker === 'kafka' ? 'topic' : 'queue', name }]

/** Returns a function that opens a tab with the broker's map. */
async function tabsOf(t, broker) {
  const browser = withOneBroker(await openChromium(t))
  const site = await startSite(t)
  return async () => {
    const page = await openPage(browser, site, { view: broker === 'kafka' ? 'map' : `map/${broker}` })
    await page.waitForSelector('.map-canvas')
    return page
  }
}

async function rename(page, broker, oldName, name) {
  await edit(page, broker, await services(page, broker).get(oldName))
  await submit(page, { name })
}

for (const broker of BROKERS) {
  test(`on ${broker}, new names and moves repeat and skip nothing`, { timeout: 200_000 }, async (t) => {
    const openTab = await tabsOf(t, broker)
    let page = await openTab()
    const system = () => services(page, broker)
    const [orders, paid] = ['orders', 'paid'].map((name) => placesOn(broker, name))
    await system().put({ name: 'ship', inputs: paid, handler: COUNTER })
    await system().allow('ship')
    await system().put({ name: 'pay', inputs: orders, outputs: paid })
    await system().put({ name: 'shop', outputs: orders, text: '{n}', rate: 10 })
    const shipped = async () => Object.keys(await stateOf(system(), 'ship')).map(Number)
    async function goesOn() {
      const { length } = await shipped()
      await until('more is shipped', async () => (await shipped()).length > length + 3)
    }

    await goesOn()
    await rename(page, broker, 'pay', 'charge')
    await rename(page, broker, 'shop', 'store')
    await goesOn()
    const second = await openTab()
    for (const next of [second, page]) {
      await next.bringToFront()
      await next.click('[data-do=run-here]')
      await next.waitForSelector('[data-do=run-here]', { state: 'detached' })
      page = next
      await goesOn()
    }

    await second.close()

    /** Stops the source, and resolves with the numbers that did not arrive once. */
    async function faults() {
      await system().stop('store')
      const stored = (await system().status('store')).counts.sent
      // The balance also has the messages from before a move, so it may look settled before it has entered the last.
      const { value } = (await storedRows(page)).find(({ key }) => key.join() === `${broker},data,numbers`)
      const { lastNumber } = value.find(({ name }) => name === 'store')
      await until('the last is shipped', async () => (await shipped()).includes(lastNumber))
      await becomes(
        async () => {
          const { sent, completed, lost } = await system().counts()
          return { isCounted: sent >= stored, unfinished: sent - completed, lost }
        },
        { isCounted: true, unfinished: 0, lost: 0 },
      )
      const state = await stateOf(system(), 'ship')
      const all = Array.from({ length: lastNumber }, (_, at) => at + 1)
      return all.filter((n) => state[n] !== 1)
    }
    assert.deepEqual(await faults(), [])

    // A reload is a crash, so the other services must not be at work.
    for (const name of ['charge', 'ship']) await system().stop(name)
    await system().start('store')
    const sends = () => until('it sends', async () => (await system().status('store')).counts.sent > 3)
    for (let reloads = 0; reloads < 2; reloads++) {
      await sends()
      await page.reload()
      await ready(page)
    }
    await sends()
    for (const name of ['charge', 'ship']) await system().start(name)
    await goesOn()
    const skipped = await faults()
    const state = await stateOf(system(), 'ship')
    assert.deepEqual([...new Set(Object.values(state))], [1], 'no number is used twice')
    t.diagnostic(`skipped: ${skipped}`)
    // Only Kafka can tell whether a message without a confirm has reached it.
    if (broker === 'kafka') assert.deepEqual(skipped, [])
  })

  test(`on ${broker}, another tab counts what waits at the broker`, { timeout: 140_000 }, async (t) => {
    const openTab = await tabsOf(t, broker)
    const first = await openTab()
    const system = services(first, broker)
    const [orders, plans, later, unread] = ['orders', 'plans', 'later', 'unread'].map((name) => placesOn(broker, name))
    const handler = "state.last = message.text\nsend('later', message.text, { delay: 600_000 })"
    await system.put({ name: 'timer', inputs: plans, outputs: later, handler })
    await system.allow('timer')
    await system.put({ name: 'pay', inputs: orders, running: false })
    for (const [outputs, count] of [
      [orders, 45],
      [plans, 3],
      [unread, 2],
    ])
      await system.put({ name: `to-${outputs[0].name}`, outputs, count, rate: 500, key: 'Ann' })
    await becomes(async () => (await system.status('timer')).counts.completed, 3)
    await says(first, '[data-balance] [data-count=waiting]', /^50$/)

    const second = await openTab()
    await second.click('[data-node="service:timer"] .map-face')
    await says(second, '.map-handler', /1 key.*last ?"message 3"/)
    await second.click('[data-do=run-here]')
    await says(second, '[data-balance] [data-count=waiting]', /^50$/)
    await services(second, broker).start('pay')
    await says(second, '[data-balance] [data-count=completed]', /^45$/)
    const { sent, waiting, lost, repeated } = await services(second, broker).counts()
    assert.deepEqual([sent, waiting, lost, repeated], [50, 5, 0, 0])
  })
}

test('a new service does not take the group or subscription of a renamed one', { timeout: 140_000 }, async (t) => {
  const page = await (await tabsOf(t, 'activemq'))()
  const kafka = services(page)
  const inputs = [{ kind: 'topic', name: 'news' }]
  await kafka.put({ name: 'boss', inputs })
  await rename(page, 'kafka', 'boss', 'chief')
  await edit(page, 'kafka', { name: 'boss', inputs })
  await page.click('dialog .row.end > :last-child')
  await says(page, 'dialog', /chief reads in the group of this name/)
  await closeDialogs(page)

  const active = services(page, 'activemq')
  await edit(page, 'activemq', { name: 'boss', inputs })
  await submit(page, { durable: true })
  await rename(page, 'activemq', 'boss', 'chief')
  await active.stop('chief')
  await active.put({ name: 'paper', outputs: inputs, count: 3, rate: 100 })
  await says(page, '[data-balance] [data-count=waiting]', /^3$/)
  await page.reload()
  await ready(page)
  await says(page, '[data-balance] [data-count=waiting]', /^3$/)

  await edit(page, 'activemq', { name: 'boss', inputs: [{ kind: 'topic', name: 'gossip' }] })
  await submit(page, { durable: true })
  await active.start('chief')
  await becomes(async () => (await active.status('chief')).counts.completed, 3)

  await t.test('a new name asks before it ends a temporary subscription that has messages', async () => {
    await active.put({ name: 'guest', inputs, workMs: 600_000 })
    await active.start('paper')
    await becomes(async () => (await active.status('chief')).counts.completed, 6)
    await edit(page, 'activemq', await active.get('guest'))
    await fill(page, 'dialog', { name: 'visitor' })
    await page.click('dialog .row.end > :last-child')
    await says(page, 'dialog:last-of-type', /deletes the messages that wait for it/)
    await closeDialogs(page)
    assert.equal((await active.status('guest')).state, 'running')
  })
})

test('the map says why an instance gets nothing from ActiveMQ', { timeout: 140_000 }, async (t) => {
  const page = await (await tabsOf(t, 'activemq'))()
  const system = services(page, 'activemq')
  const orders = placesOn('activemq', 'orders')
  await system.put({ name: 'pay', inputs: orders, workMs: 200 })
  await system.put({ name: 'shop', outputs: orders, rate: 10, key: '{Ann|Bob|Emil}' })
  await until('it has had each key', async () => (await system.status('pay')).counts.completed > 3)
  await system.scale('pay', 3)
  await says(page, '[data-node="service:pay"] [data-line=idle]', /idle ?2/)
  await says(page, '[data-sentence]', /one key to the instance that got the first\. Stop and start/)
  await picture(page, 'map-idle-groups.png')
  await system.stop('pay')
  await system.start('pay')
  await page.waitForSelector('[data-line=idle]', { state: 'detached' })
})
