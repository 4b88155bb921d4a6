// Damaged storage: the damage is found and reported with its offsets, and no wrong record is ever read.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '../../support/browser.mjs'
import { openPage } from '../../support/page.mjs'
import { openBlank } from './tools.mjs'

/** A page with the tools. @param {import('node:test').TestContext} t */
async function start(t) {
  const { site, browser, page } = await openBlank(t)
  await page.evaluate(async () => {
    Object.assign(globalThis, { tools: await import('/pages/cluster/recovery.js') })
  })
  return { site, browser, page }
}

/** @param {number} from @param {number} to */
const numbers = (from, to) => Array.from({ length: to - from }, (_, at) => [from + at, from + at])

for (const [what, how] of /** @type {const} */ ([
  ['cut short', 'cut'],
  ['with a flipped bit', 'flip'],
  ['gone', 'remove'],
])) {
  test(
    `a chunk of the log's end that is ${what}: the hole is reported, and the records after it are served`,
    { timeout: 120_000 },
    async (t) => {
      const { page } = await start(t)
      const outcome = await page.evaluate(async (how) => {
        const { tools } = /** @type {any} */ (globalThis)
        const options = await tools.storeOrders()
        let at = 0
        await tools.damage(1, (store, rows) => {
          const row = rows[rows.length - 3]
          at = row.key[1]
          tools[how](store, row)
        })
        const { cluster: again, events } = await tools.watched(options)
        const [told] = await tools.toldOf(events, 'logDamaged')
        const before = await tools.readFrom(again, 'orders', 0)
        await tools.fill(again, 'orders', 300, 310)
        const after = await tools.readFrom(again, 'orders', told.to)
        await again.close()
        return { at, told, before, after }
      }, how)
      const { topic, partition, from, to } = outcome.told
      assert.deepEqual([topic, partition], ['orders', 0])
      // Some batches of the chunk may be intact.
      assert.ok(from >= outcome.at && from < to && to <= outcome.at + 30, `${from} to ${to} of chunk ${outcome.at}`)
      assert.deepEqual([outcome.before.error, outcome.before.found], [null, [...numbers(0, from), ...numbers(to, 300)]])
      assert.deepEqual([outcome.after.error, outcome.after.found], [null, numbers(to, 310)])
    },
  )
}

test(
  'an only voter with a damaged metadata log does not start, and deletes no topic',
  { timeout: 120_000 },
  async (t) => {
    const { page } = await start(t)
    const outcome = await page.evaluate(async () => {
      const { tools } = /** @type {any} */ (globalThis)
      const options = await tools.storeOrders()
      const flip = () => tools.damage(1, (store, rows) => tools.flip(store, rows[1]), /orders/)
      await flip()
      const refusal = await tools.watched(options).catch(String)
      await flip()
      const { cluster: again } = await tools.watched(options)
      const { found } = await tools.readFrom(again, 'orders', 0)
      await again.close()
      return { refusal, found }
    })
    assert.match(outcome.refusal, /^TabmqStartError: .*metadata log is damaged/)
    assert.deepEqual(outcome.found, numbers(0, 300))
  },
)

test(
  'a closed segment that lost a chunk, on the only replica: consumers read on, and the loss is shown until it is accepted',
  { timeout: 120_000, tags: ['quick'] },
  async (t) => {
    const { site, browser, page } = await start(t)
    const outcome = await page.evaluate(async () => {
      const { tools } = /** @type {any} */ (globalThis)
      const options = await tools.storeOrders([{ name: 'segment.bytes', value: '50000' }])
      await tools.damage(1, (store, rows) =>
        tools.remove(
          store,
          rows.find(({ key }) => key[1] >= 100),
        ),
      )
      const { cluster: again, events } = await tools.watched(options)
      const before = await tools.readFrom(again, 'orders', 0)
      const told = await tools.toldOf(events, 'logDamaged')
      const after = await tools.readFrom(again, 'orders', told[0]?.to ?? 0)
      await again
        .kafka()
        .admin()
        .deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '250' }] })
      await again.close()
      const { missing } = await tools.salvage({ name: again.name })
      return { told, before, after, missing, name: again.name }
    })
    const [{ topic, partition, from, to }, ...more] = outcome.told
    assert.deepEqual([topic, partition, more], ['orders', 0, []])
    assert.ok(from >= 100 && to > from && to < 200, `from ${from} to ${to}`)
    assert.deepEqual([outcome.before.error, outcome.before.found], [null, [...numbers(0, from), ...numbers(to, 300)]])
    assert.deepEqual([outcome.after.error, outcome.after.found], [null, numbers(to, 300)])
    assert.deepEqual(outcome.missing, [{ topic, partition, from: String(from), to: String(to) }])

    const owner = await openPage(browser, site, { query: `lang=en&name=${outcome.name}` })
    const guest = await openPage(browser, site, { query: `lang=ko&name=${outcome.name}` })
    assert.match(await owner.locator('[data-lost]').innerText(), new RegExp(`offsets ${from} to ${to - 1} are missing`))
    await guest.getByRole('button', { name: '유실 수락' }).click()
    for (const tab of [owner, guest]) await tab.locator('[data-lost]').waitFor({ state: 'detached' })
  },
)

test(
  'a leader whose closed segment has a flipped bit steps aside, consumers read on, and it fetches what it lost',
  { timeout: 180_000 },
  async (t) => {
    const { page } = await start(t)
    const outcome = await page.evaluate(async () => {
      const { tools } = /** @type {any} */ (globalThis)
      const { leaderOf } = await import('/pages/scenario.js')
      const { cluster, events } = await tools.watched({})
      const configEntries = [{ name: 'segment.bytes', value: '1000000' }]
      await cluster
        .kafka()
        .admin()
        .createTopics({ topics: [{ topic: 'orders', numPartitions: 1, replicationFactor: 3, configEntries }] })
      await tools.fill(cluster, 'orders', 0, 400, 20_000)
      // More data than a broker keeps in memory.
      const [producer, messages] = [cluster.kafka().producer(), [{ value: new Uint8Array(1_000_000) }]]
      await cluster
        .kafka()
        .admin()
        .createTopics({ topics: [{ topic: 'later', numPartitions: 1, replicationFactor: 3 }] })
      for (let sent = 0; sent < 50; sent++) await producer.send({ topic: 'later', acks: -1, messages })
      const leader = await leaderOf(cluster, 'orders', 0)
      await tools.damage(leader, (store, rows) =>
        tools.flip(
          store,
          rows.find(({ key }) => key[1] >= 50),
        ),
      )
      const read = await tools.readFrom(cluster, 'orders', 0)
      const told = await tools.toldOf(events, 'logDamaged')
      const next = await leaderOf(cluster, 'orders', 0)
      Object.assign(globalThis, { cluster, leader })
      return { leader, next, told, read }
    })
    assert.deepEqual([outcome.read.error, outcome.read.found], [null, numbers(0, 400)])
    const [{ broker, topic, from, to }, ...more] = outcome.told
    assert.deepEqual([broker, topic, more], [outcome.leader, 'orders', []])
    assert.ok(from >= 50 && from < 110 && to > from, `from ${from} to ${to}`)
    assert.notEqual(outcome.next, outcome.leader)
    await until(
      'the damaged replica is in sync again',
      () =>
        page.evaluate(() => {
          const { cluster, leader } = /** @type {any} */ (globalThis)
          return cluster.model.topics.get('orders')[0].isr.includes(leader)
        }),
      { timeoutMs: 60_000 },
    )
    // No other replica is left.
    const again = await page.evaluate(async () => {
      const { cluster, leader, tools } = /** @type {any} */ (globalThis)
      const { leaderOf } = await import('/pages/scenario.js')
      let led = await leaderOf(cluster, 'orders', 0)
      for (let round = 0; led !== leader && round < 4; round++) {
        await cluster.stop(led)
        const stopped = led
        led = await leaderOf(cluster, 'orders', 0)
        const read = led === leader ? await tools.readFrom(cluster, 'orders', 0) : null
        await cluster.start(stopped)
        if (read) return read
        while (!cluster.model.topics.get('orders')[0].isr.includes(stopped))
          await new Promise((resolve) => setTimeout(resolve, 20))
        led = await leaderOf(cluster, 'orders', 0)
      }
      return led === leader ? tools.readFrom(cluster, 'orders', 0) : `broker ${leader} never led again`
    })
    assert.deepEqual([again.error, again.found], [null, numbers(0, 400)])
  },
)

test('the page says on its timeline what was damaged', { tags: ['more'], timeout: 120_000 }, async (t) => {
  const { site, page } = await start(t)
  await page.evaluate(async () => {
    const { tools } = /** @type {any} */ (globalThis)
    const { cluster } = await tools.watched({
      name: 'test',
      config: { 'default.replication.factor': 3, 'min.insync.replicas': 2, 'num.partitions': 6 },
    })
    await cluster
      .kafka()
      .admin()
      .createTopics({ topics: [{ topic: 'orders', numPartitions: 1, replicationFactor: 3 }] })
    await tools.fill(cluster, 'orders', 0, 100)
    await cluster.close()
    await tools.damage(2, (store, rows) => tools.cut(store, rows.at(-1)))
  })
  await page.goto(`${site.url}/?name=test#/network`)
  // It is a torn write unless the high watermark was stored in time.
  await until('the damage is on the timeline', async () =>
    /[Bb]roker 2\s*(recovered orders-0: truncated at offset \d+ \([\d.]+ kB lost\), a batch is corrupt|cannot read orders-0 from offset \d+ to 99)/.test(
      await page.textContent('tabmq-timeline'),
    ),
  )
})
