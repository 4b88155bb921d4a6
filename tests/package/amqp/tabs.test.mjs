// One queue server for all tabs of a browser.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openWholeChromium, until } from '../../support/browser.mjs'
import { rendererOf } from '../../support/system/processes.mjs'
import { openTab, startShopSite } from '../../support/queues/amqp.mjs'

const LIMIT = { timeout: 180_000 }

/**
 * Tabs with the cluster. The first is its owner.
 * @param {import('node:test').TestContext} t
 * @param {number} count
 */
async function openTabs(t, count) {
  const site = await startShopSite(t)
  const browser = await openWholeChromium(t)
  const tabs = []
  while (tabs.length < count) {
    tabs.push(await openTab(browser, site))
    await tabs.at(-1).openCluster()
  }
  return tabs
}

const isHost = (tab) => tab.page.workers().length > 0
const disconnected = (tab) =>
  until('the connection is closed', async () => (await tab.status()).isClosed, { timeoutMs: 60_000 })

test('tabs share one server while the owner uses only Kafka, and take over from each other', LIMIT, async (t) => {
  const [owner, host, second, third] = await openTabs(t, 4)
  for (const tab of [host, second, third]) {
    await tab.openQueues()
    await tab.connect()
  }
  await second.trace()
  await third.publish(['a', 'b'])
  assert.equal(await third.hold(), 'a')
  await third.page.close()
  await until("the closed tab's message is ready again", async () => (await host.ready()) === 2)
  await until('each step is traced', async () => (await second.status()).trace.length === 4)
  assert.deepEqual((await second.status()).trace, ['routed', 'routed', 'delivered', 'requeued'])

  await second.onQueues('kill')
  await disconnected(host)
  await second.onQueues('start')
  await owner.saveResetRestore()
  assert.equal(await second.ready(), 2)
  assert.deepEqual((await host.status()).states.slice(0, 3), ['killed', 'loading', 'running'])
  assert.deepEqual([isHost(host), isHost(second)], [true, false])
  assert.deepEqual(
    (await owner.files()).filter((name) => /amqp|queues/.test(name)),
    [],
  )

  await second.connect()
  await host.page.close()
  await disconnected(second)
  await second.connect()
  await second.publish(['c'])
  await owner.page.close()
  await disconnected(second)
  await second.connect()
  await second.publish(['d'])

  await second.page.reload()
  await second.openAll()
  assert.deepEqual(await second.drain(), ['a', 'b', 'c', 'd'])
})

test('a frozen tab loses the server, and uses the new one when it wakes', LIMIT, async (t) => {
  const [owner, host] = await openTabs(t, 2)
  for (const tab of [host, owner]) {
    await tab.openQueues()
    await tab.connect()
  }
  await host.publish(['a'])
  const pid = await rendererOf(host.page)
  process.kill(pid, 'SIGSTOP')
  try {
    await disconnected(owner)
    await owner.connect()
    await owner.publish(['b'])
  } finally {
    process.kill(pid, 'SIGCONT')
  }
  await disconnected(host)
  await host.connect()
  await host.publish(['c'])
  await owner.publish(['d'])
  assert.deepEqual((await owner.status()).states, ['loading', 'running'])

  await host.onCluster('takeOver')
  await disconnected(owner)
  await owner.connect()
  assert.deepEqual(await owner.drain(), ['a', 'b', 'c', 'd'])
})
