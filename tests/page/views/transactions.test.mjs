// The view Transactions, and what open transactions hide on a topic's page.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'
import { becomes, goTo, openPage, picture, says, violations } from '../../support/page.mjs'

/** @typedef {import('playwright-core').Page} Page */

/**
 * @param {Page} page
 * @param {string} hash
 */
const go = (page, hash) =>
  page.evaluate((hash) => {
    location.hash = hash
  }, hash)

/**
 * Creates a topic of one partition with records.
 * @param {Page} page
 * @param {number} records
 */
const fill = (page, records) =>
  page.evaluate(async (records) => {
    const { admin, kafka } = /** @type {any} */ (globalThis).tabmq
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1, replicationFactor: 3 }] })
    const messages = Array.from({ length: records }, (_, n) => ({ value: `before ${n}` }))
    await kafka.producer().send({ topic: 'orders', messages })
  }, records)

/**
 * Opens a transaction of another program, which writes two records and then nothing.
 * @param {Page} page
 */
const leaveOpen = (page) =>
  page.evaluate(async () => {
    const tab = /** @type {any} */ (globalThis)
    tab.producer = tab.tabmq.source.kafka({ clientId: 'shop' }).producer({ transactionalId: 'checkout' })
    tab.transaction = await tab.producer.transaction()
    await tab.transaction.send({ topic: 'orders', messages: [{ value: 'a' }, { value: 'b' }] })
  })

/**
 * The values that a consumer gets up to now, by isolation level.
 * @param {Page} page
 */
const follow = (page) =>
  page.evaluate(async () => {
    const tab = /** @type {any} */ (globalThis)
    tab.read = { committed: [], uncommitted: [] }
    for (const [name, readUncommitted] of [
      ['committed', false],
      ['uncommitted', true],
    ]) {
      const consumer = tab.tabmq.source.kafka().consumer({ topic: 'orders', from: 'beginning', readUncommitted })
      await consumer.run({ eachMessage: async ({ message }) => tab.read[String(name)].push(String(message.value)) })
    }
  })
/** @param {Page} page */
const read = (page) =>
  page.evaluate(() => {
    const { committed, uncommitted } = /** @type {any} */ (globalThis).read
    return [committed.length, uncommitted.length]
  })

test(
  "an open transaction shows what it hides; after the commit it is visible, and the marker is among the topic's records",
  { timeout: 180_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { view: 'transactions' })
    await says(page, 'tabmq-transactions', /No producer has used a transaction yet/)
    await fill(page, 4)
    await follow(page)
    await page.fill('[name=records]', '3')
    await page.click('[data-form=begin] button.primary')
    await says(page, '[data-note=begin]', /Transaction page-1 is open, with 3 records in orders/)
    await says(page, 'tabmq-table tbody', /page-1\s*Ongoing\s*for \d+ sec.*0.* of orders.*Broker \d/)
    assert.deepEqual(await violations(page), [])
    await picture(page, 'transactions.png')

    await page.click('tabmq-table a[href="#/topics/orders?partition=0"]')
    await becomes(() => page.textContent('[data-last-stable]'), '4')
    await becomes(() => page.textContent('[data-high-watermark]'), '7')
    await says(page, '[data-hidden]', /do not see offsets 4 to 6 yet.* page-1 \(for \d+ sec\)/)
    // So a consumer waits as the page says.
    await becomes(() => read(page), [4, 7])
    await page.evaluate(() => {
      const partitions = [{ partition: 0, offset: '4' }]
      return /** @type {any} */ (globalThis).tabmq.admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions })
    })
    await go(page, '#/groups/billing')
    await says(page, 'tabmq-lag [data-hidden]', /do not see offsets 4 to 6 yet.* page-1/)
    await go(page, '#/records?topic=orders')
    await says(page, '.record-list', /tx open page-1, record 3/)

    await goTo(page, 'transactions')
    await page.click('[data-do=commit]')
    await says(page, 'tabmq-toasts', /Transaction page-1 is committed/)
    await says(page, 'tabmq-table tbody', /page-1\s*CompleteCommit/)
    await becomes(() => read(page), [7, 7])
    await go(page, '#/topics/orders')
    await becomes(() => page.textContent('[data-last-stable]'), '8')
    assert.equal(await page.locator('[data-hidden]').count(), 0)

    await go(page, '#/records?topic=orders&partition=0&offset=7')
    await says(page, '.record-list', /control commit marker/i)
    await says(page, '.record-list', /tx committed page-1, record 3/)
    await page.setViewportSize({ width: 1366, height: 800 })
    await says(page, '[data-control]', /^Commit marker: .* producer \d+ \(epoch \d+\)/)
    await page.click('summary:has-text("The batch\'s bytes")')
    await says(page, '[data-hex-field]', /version 0, type 1 \(COMMIT\)/)
    await until('the bytes are in sight', async () => {
      const { y, height } = await page.locator('.hex').boundingBox()
      return y + height <= 800
    })
    await page.click('.hex-outline summary')
    await says(page, '.hex-outline', /version 0, coordinator epoch \d+/)

    await goTo(page, 'transactions')
    await page.click('[data-form=begin] button.primary')
    await says(page, '[data-note=begin]', /Transaction page-2 is open/)
    await page.click('[data-do=abort]')
    await says(page, '[data-note=begin]', /^$/)
    await go(page, '#/records?topic=orders')
    await says(page, '.record-list', /tx aborted page-2, record 1/)

    // A transaction that its coordinator has ended has nothing left to commit.
    await goTo(page, 'transactions')
    await page.click('[data-form=begin] button.primary')
    await page.waitForSelector('[data-do=commit]')
    await page.evaluate(() => /** @type {any} */ (globalThis).tabmq.admin.forceTerminateTransaction('page-3'))
    await page.waitForSelector('[data-do=commit]', { state: 'detached' })
  },
)

test(
  "another program's transaction is aborted from the page, its producer is fenced, and consumers read on",
  { timeout: 180_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { view: 'transactions' })
    await fill(page, 1)
    await leaveOpen(page)
    await says(page, 'tabmq-table tbody', /checkout\s*Ongoing/)
    await page.click('[data-do=terminate]')
    await says(page, 'dialog', /Abort transaction checkout\?.*fenced/)
    await page.click('dialog .danger')
    await says(page, 'tabmq-toasts', /Transaction checkout is aborted/)
    await says(page, 'tabmq-table tbody', /checkout\s*(CompleteAbort|Empty)/)
    const error = await page.evaluate(() =>
      /** @type {any} */ (globalThis).transaction.commit().catch((/** @type {any} */ error) => error.type),
    )
    assert.match(error, /PRODUCER_FENCED|INVALID_PRODUCER_EPOCH/)
    await follow(page)
    await page.evaluate(() =>
      /** @type {any} */ (globalThis).tabmq.kafka.producer().send({ topic: 'orders', messages: [{ value: 'after' }] }),
    )
    await becomes(() => page.evaluate(() => /** @type {any} */ (globalThis).read.committed), ['before 0', 'after'])
  },
)

test(
  'a transaction whose coordinator has forgotten it hangs, is found, and is aborted in its partition',
  { timeout: 180_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { view: 'transactions' })
    await fill(page, 1)
    await leaveOpen(page)
    await says(page, 'tabmq-table tbody', /checkout\s*Ongoing/)
    // Without this topic, the coordinator knows no transaction.
    await page.evaluate(() =>
      /** @type {any} */ (globalThis).tabmq.admin.deleteTopics({ topics: ['__transaction_state'] }),
    )
    await says(page, '[data-hanging]', /1 hanging transaction.*orders-0.*from offset 1, by producer \d+/)
    await picture(page, 'hanging.png')
    await go(page, '#/topics/orders')
    await says(page, '[data-hidden]', /no coordinator has it open/)
    await follow(page)
    await becomes(() => read(page), [1, 3])
    await goTo(page, 'transactions')
    await page.click('[data-do=abort-hanging]')
    await says(page, 'tabmq-toasts', /The transaction in orders-0 is aborted/)
    await page.waitForSelector('[data-hanging]', { state: 'detached' })
    await go(page, '#/topics/orders')
    await becomes(() => page.textContent('[data-last-stable]'), '4')
  },
)

test('a transaction that stays open', { timeout: 240_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'transactions' })
  await fill(page, 1)
  await leaveOpen(page)

  await t.test("the package's admin describes transactions and producers, and refuses what is not there", async () => {
    const found = await page.evaluate(async () => {
      const { admin } = /** @type {any} */ (globalThis).tabmq
      const nameOf = (/** @type {Promise<unknown>} */ call) =>
        call.then(
          () => '',
          (error) => error.type ?? error.name,
        )
      const { transactions } = await admin.describeTransactions(['checkout'])
      const { partitions } = await admin.describeProducers({ topic: 'orders' })
      return {
        all: (await admin.listTransactions()).transactions.length,
        ongoing: (await admin.listTransactions({ states: ['Ongoing'], transactionalIdPattern: 'check.*' }))
          .transactions,
        none: (await admin.listTransactions({ duration: 3_600_000 })).transactions,
        transactions,
        open: partitions[0].activeProducers.map((/** @type {any} */ one) => one.currentTransactionStartOffset),
        unknown: await nameOf(admin.describeTransactions(['nobody'])),
        wrongOffset: await nameOf(admin.abortTransaction({ topic: 'orders', partition: 0, startOffset: '0' })),
        noTopic: await nameOf(admin.abortTransaction({ topic: 'nowhere', partition: 0, startOffset: '0' })),
        noId: await nameOf(admin.forceTerminateTransaction('')),
      }
    })
    const [{ producerId, coordinatorId, producerEpoch, transactionStartTimeMs, ...described }] = found.transactions
    assert.ok(producerId >= 0 && producerEpoch >= 0 && [1, 2, 3].includes(coordinatorId))
    assert.ok(Math.abs(Date.now() - transactionStartTimeMs) < 60_000)
    assert.deepEqual(described, {
      transactionalId: 'checkout',
      state: 'Ongoing',
      transactionTimeoutMs: 60_000,
      topics: [{ topic: 'orders', partitions: [0] }],
    })
    const { transactions: _, ...rest } = found
    assert.deepEqual(rest, {
      all: 1,
      ongoing: [{ transactionalId: 'checkout', producerId, state: 'Ongoing' }],
      none: [],
      // The first producer has no transaction.
      open: [null, '1'],
      unknown: 'TRANSACTIONAL_ID_NOT_FOUND',
      wrongOffset: 'TabmqOptionError',
      noTopic: 'UNKNOWN_TOPIC_OR_PARTITION',
      noId: 'TabmqOptionError',
    })
  })

  await t.test('a transaction whose coordinator is down is marked as last known', async () => {
    await says(page, 'tabmq-table tbody', /checkout\s*Ongoing/)
    await page.evaluate(async () => {
      const { cluster } = /** @type {any} */ (globalThis).tabmq
      for (const { id } of cluster.brokers()) await cluster.kill(id)
    })
    await says(page, 'tabmq-table tbody', /checkout\s*Ongoing\s*last known, \d+ sec ago/)
    await until('a new coordinator has it', async () => {
      await page.evaluate(async () => {
        const { cluster } = /** @type {any} */ (globalThis).tabmq
        const down = cluster.brokers().filter(({ state }) => state === 'crashed')
        await Promise.all(down.map(({ id }) => cluster.start(id)))
      })
      return /checkout\s*(Ongoing|PrepareAbort|CompleteAbort)\s*(for|–)/.test(
        await page.textContent('tabmq-table tbody'),
      )
    })
  })
})
