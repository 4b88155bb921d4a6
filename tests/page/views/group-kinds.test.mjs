// The three kinds of groups in the view Groups: each with its own facts.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'
import { becomes, goTo, openPage, picture, says, violations } from '../../support/page.mjs'
import { withOneBroker } from '../one-broker.mjs'
import { add } from './queues/queue-tools.mjs'

/** @typedef {import('playwright-core').Page} Page */

/**
 * Creates a topic with two partitions and records.
 * @param {Page} page
 * @param {number} records
 */
const fill = (page, records) =>
  page.evaluate(async (records) => {
    const { admin, kafka } = /** @type {any} */ (globalThis).tabmq
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] })
    const messages = Array.from({ length: records }, (_, n) => ({ key: String(n), value: `order ${n}` }))
    if (records) await kafka.producer().send({ topic: 'orders', messages })
  }, records)

/**
 * @param {Page} page
 * @param {'classic' | 'consumer' | 'share'} kind
 * @param {number} members
 * @param {string} [workMs]
 */
async function startMembers(page, kind, members, workMs = '0') {
  await goTo(page, 'groups')
  const values = { name: `${kind}s-1`, input: 'orders', instances: String(members), workMs, group: `${kind}s`, kind }
  await add(page, 'consumer', { ...values, ...(kind === 'consumer' && { assignor: 'uniform' }) })
  await page.waitForSelector('tabmq-group')
  await says(page, '[data-group]', new RegExp(`${members} members?`), { timeoutMs: 60_000 })
}

test(
  'members of the three kinds of groups are started side by side, and each group shows its own facts',
  { timeout: 240_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { view: 'groups' })
    await fill(page, 60)
    await startMembers(page, 'classic', 2)
    await says(page, '[data-group]', /^classic Stable generation \d+, 2 members · assignor: range/)

    await startMembers(page, 'consumer', 2)
    await says(
      page,
      '[data-group]',
      /^consumer Stable epoch \d+, 2 members · assigned in epoch \d+ · assignor: uniform/,
    )
    await says(
      page,
      '[data-consumer=consumers-1]',
      /Has partition \d of orders.*Target: partition \d of orders\. .*epoch \d+/,
    )

    // More members than partitions, all with records.
    await startMembers(page, 'share', 3, '4000')
    await says(page, '[data-group]', /^share Stable epoch \d+, 3 members · assignor: simple/)
    await says(page, '[data-consumer=shares-3]', /Shares partitions? \d.* of orders/)
    assert.equal(await page.locator('tabmq-reset').count(), 0, 'a share group has no offsets to reset')
    await until('each member has a record', async () => {
      const holders = await page.locator('[data-holder]').allTextContents()
      return new Set(holders).size === 3
    })
    await says(page, '[data-in-flight]', /orders-\d @\d+\s*shares-\d\s*\d+ sec\s*1/)
    assert.deepEqual(await violations(page), [])
    await picture(page, 'share-group.png')
    // A task that has just begun can't end before the crash.
    const taskOfFirst = async () => /orders-\d @\d+(?=\s*shares-1)/.exec(await page.textContent('tabmq-in-flight'))?.[0]
    const earlier = await taskOfFirst()
    const task = await until('the member begins a task', () => taskOfFirst().then((one) => one !== earlier && one))
    await page.click('[data-consumer=shares-1] [data-do=crash]')
    await says(page, 'tabmq-in-flight', new RegExp(`${task}\\s*shares-[23]\\s*\\d+ sec\\s*1`))

    await goTo(page, 'groups')
    await says(page, '[data-key=classics]', /classic\s*Stable.*generation \d+/)
    await says(page, '[data-key=consumers]', /consumer\s*Stable.*epoch \d+/)
    await says(page, '[data-key=shares]', /share\s*Stable.*epoch \d+, \d+ records? in flight/)
    assert.deepEqual(await violations(page), [])
    await picture(page, 'groups.png')
  },
)

test(
  'a share group whose members stop has finished what they handled, and is deleted',
  { timeout: 180_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(withOneBroker(browser), site, { view: 'groups' })
    await fill(page, 40)
    await startMembers(page, 'share', 2)
    await becomes(async () => (await page.locator('[data-lag]').allTextContents()).join(' '), '0 0')
    for (const name of ['shares-1', 'shares-2']) await page.click(`[data-consumer=${name}] [data-do=stop]`)
    await says(page, '[data-group]', /^share Empty epoch \d+, 0 members/)
    await says(page, 'tabmq-in-flight', /No member has a record at the moment/)
    await page.click('[data-do=delete]')
    await page.click('dialog .danger')
    await says(page, 'tabmq-toasts', /Deleted group shares/)
  },
)

test(
  'a record that a member rejects is dropped, or is kept as a dead letter, one click away',
  { timeout: 180_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(withOneBroker(browser), site, { view: 'groups' })
    await fill(page, 40)
    await startMembers(page, 'share', 1, '500')
    await says(page, '[data-dead-letters]', /or that were delivered too many times, are dropped/)
    await page.click('[data-do=keep-dead-letters]')
    await says(page, '[data-dead-letters]', /0 dead letters in dlq\.shares/)
    await page.click('[data-consumer=shares-1] [data-do=reject]')
    await says(page, '[data-dead-letters]', /1 dead letter in dlq\.shares/)
    await page.click('[data-dead-letters] a')
    await says(page, '.record-list', /order \d+/)

    await page.goBack()
    await page.evaluate(async () => {
      const { admin, kafka } = /** @type {any} */ (globalThis).tabmq
      await admin.deleteTopics({ topics: ['dlq.shares'] })
      await kafka.producer().send({ topic: 'orders', messages: Array(100).fill({ value: 'more' }) })
    })
    await page.click('[data-consumer=shares-1] [data-do=reject]')
    await says(page, '[data-dead-letters]', /Dead letters were lost, .*the topic dlq\.shares does not exist/)
  },
)

test(
  'after a reload, groups of all kinds have lost their members and show their offsets',
  { timeout: 240_000 },
  async (t) => {
    const site = await startSite(t)
    const page = await openPage(await openChromium(t), site, { view: 'groups' })
    await fill(page, 6)
    await page.evaluate(async () => {
      const { admin, kafka } = /** @type {any} */ (globalThis).tabmq
      // The sessions last longer than the test waits.
      const sessionTimeout = 600_000
      const patient = (/** @type {string} */ name, /** @type {string} */ kind) => ({
        type: 32,
        name,
        configEntries: [{ name: `${kind}.session.timeout.ms`, value: '60000' }],
      })
      await admin.alterConfigs({ resources: [patient('consumers', 'consumer'), patient('shares', 'share')] })
      for (const groupId of ['classics', 'consumers'])
        await admin.setOffsets({ groupId, topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })
      for (const member of [
        kafka.consumer({ groupId: 'classics', sessionTimeout }),
        kafka.consumer({ groupId: 'consumers', groupProtocol: 'consumer' }),
        kafka.shareConsumer({ groupId: 'shares' }),
      ]) {
        await member.subscribe({ topics: ['orders'] })
        await member.run({ eachMessage: () => new Promise(() => {}) })
      }
    })
    await page.reload()
    for (const group of ['classics', 'consumers', 'shares']) {
      await page.evaluate((group) => (location.hash = `#/groups/${group}`), group)
      await says(page, 'h1', new RegExp(group))
      await says(page, '[data-group]', /Empty/, { timeoutMs: 30_000 })
      if (group !== 'shares') await says(page, 'tabmq-lag tbody', /orders-0\s*1\s*\d\s*\d\s*nobody/)
    }
  },
)
