// A tab that opens a running cluster gets the settings that it asks for, and older tabs don't turn them back.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inTab, startRelease } from '../../support/storage/releases.mjs'
import { openChromium } from '../../support/browser.mjs'

const LONG = { timeout: 120_000 }
const WEEK = { 'log.retention.ms': '604800000' }
const FOR_EVER = { 'log.retention.ms': '-1' }

/** Returns a function that opens a blank tab, with the calls that the tests make in it. */
async function start(t) {
  const site = await startRelease(t)
  const browser = await openChromium(t)
  return async () => {
    const page = await browser.open(site.blank)
    return {
      page,
      open: (options) => inTab(page, 'shop', 'open', { name: 'shop', ...options }),
      becomes: (role) => page.waitForFunction((role) => globalThis.cluster.role === role, role),
      /** The value with which the broker runs. */
      config: (name) =>
        page.evaluate(async (name) => {
          const resources = [{ type: 4, name: '1', configNames: [name] }]
          const described = await globalThis.cluster.kafka().admin().describeConfigs({ resources })
          return described.resources[0].configEntries[0].configValue
        }, name),
    }
  }
}

test("a second tab's settings take effect, and stay when the first tab inherits the cluster", LONG, async (t) => {
  const newTab = await start(t)
  const old = await newTab()
  await old.open({ config: { ...WEEK, 'num.partitions': 2 } })
  const updated = await newTab()
  assert.equal(await updated.open({ config: FOR_EVER }), 'owner')
  assert.equal(await updated.config('log.retention.ms'), '-1')

  await old.becomes('joined')
  await updated.page.close()
  await old.becomes('owner')
  assert.deepEqual([await old.config('log.retention.ms'), await old.config('num.partitions')], ['-1', '2'])
})

test('so do the settings that are not stored', LONG, async (t) => {
  const newTab = await start(t)
  const observe = async (tab) => ({
    kafka: await tab.config('log.message.timestamp.after.max.ms'),
    profile: await tab.config('group.consumer.heartbeat.interval.ms'),
    rabbitmq: await tab.page.evaluate(async () => {
      const queues = await (await import('/sdk/amqp.js')).openQueues(globalThis.cluster)
      return (await queues.api('GET', '/api/overview')).body.rabbitmq_version
    }),
  })
  const old = await newTab()
  await old.open({ profile: 'kafka', kafkaVersion: 4, rabbitmqVersion: 4 })
  let before = await observe(old)

  const asked = { kafka: { kafkaVersion: 3 }, profile: { profile: 'test' }, rabbitmq: { rabbitmqVersion: 3 } }
  for (const [aspect, options] of Object.entries(asked)) {
    const updated = await newTab()
    assert.equal(await updated.open({ profile: undefined, ...options }), 'owner')
    const after = await observe(updated)
    assert.notEqual(after[aspect], before[aspect])
    assert.deepEqual(after, { ...before, [aspect]: after[aspect] })

    await old.becomes('joined')
    await updated.page.close()
    await old.becomes('owner')
    assert.deepEqual(await observe(old), after)
    before = after
  }
})

test('a tab that asks for nothing new, or for something invalid, leaves the owner alone', LONG, async (t) => {
  const newTab = await start(t)
  const owner = await newTab()
  await owner.open({ config: WEEK, clusterId: 'shop', topics: ['items:1'] })
  await owner.page.evaluate(() =>
    globalThis.cluster.on('event', ({ type }) => (globalThis.hasLeft ||= type === 'ownerGone')),
  )

  const tab = await newTab()
  await assert.rejects(tab.open({ config: { 'log.retention.ms': 'soon' } }), /Invalid value.*log\.retention\.ms/)
  await assert.rejects(tab.open({ config: { 'log.retension.ms': -1 }, takeOver: true }), /Unknown config/)
  await assert.rejects(tab.open({ config: FOR_EVER, clusterId: 'other' }), /has the id shop/)
  await assert.rejects(tab.open({ config: FOR_EVER, brokers: 2 }), /has 1/)
  const same = { config: { ...WEEK, 'num.partitions': null }, clusterId: 'shop', kafkaVersion: '4.1' }
  assert.equal(await tab.open({ ...same, topics: ['items:2:compact'] }), 'joined')

  const partitions = await owner.page.evaluate(() => globalThis.cluster.kafka().admin().fetchTopicOffsets('items'))
  assert.equal(partitions.length, 2)
  assert.equal(await owner.page.evaluate(() => Boolean(globalThis.hasLeft)), false)
})

test('tabs that bring different settings at the same time all get them', LONG, async (t) => {
  const newTab = await start(t)
  const old = await newTab()
  await old.open({ config: WEEK })
  const configs = [FOR_EVER, FOR_EVER, { 'num.partitions': 5 }]
  const tabs = [await newTab(), await newTab(), await newTab()]
  await Promise.all(tabs.map((tab, at) => tab.open({ config: configs[at] })))
  assert.deepEqual([await old.config('log.retention.ms'), await old.config('num.partitions')], ['-1', '5'])
})
