// The releases' own builds beside this one.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { seal } from '../../www/js/setups/scenario.js'
import {
  LIMIT,
  adding,
  album,
  closes,
  freeze,
  hasAll,
  testFrozenTabsOf,
  testUpdateFrom,
} from '../support/apps/updates.mjs'
import { Peer } from '../support/queues/amqp1/peer.mjs'
import { showMessage } from '../support/queues/amqp1/values.mjs'
import { contentsOf, scratch } from '../support/storage/folders.mjs'
import { fromRoot, openChromium, startSite, until } from '../support/browser.mjs'
import { defer } from '../support/defer.mjs'
import { open } from '../support/node.mjs'
import { picture, says } from '../support/page.mjs'
import { RELEASES, inTab, startRelease } from '../support/storage/releases.mjs'

const buildOf = (commit) =>
  execFileSync(process.execPath, [fromRoot('scripts/build-release.mjs'), commit], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim()

/** Those with older links and databases than this build. */
const OLDER = RELEASES.slice(0, 4)

for (const commit of OLDER)
  test(`${commit} says that a link of this build is too new`, async (t) => {
    const site = await startRelease(t, buildOf(commit))
    // The page of an older release has an inline import map.
    const browser = await openChromium(t, { options: { bypassCSP: true } })
    const page = await browser.open(`${site.url}/?lang=en#/share?scenario=${seal('{"brokers":3}')}`)
    await says(page, '[data-scenario=bad]', /(version|format) 7/)
  })

/** Returns a function that opens a tab of a build, which is deployed from then on. All tabs have one origin. */
async function tabsOf(t, script = 'shop') {
  const site = await startRelease(t)
  const browser = await openChromium(t)
  return async (dist) => {
    site.deploy(dist)
    const page = await browser.open(site.blank)
    await page.evaluate(async (script) => void (await import(`/releases/${script}.js`)), script)
    return page
  }
}

for (const commit of OLDER)
  test(`${commit} and this build take turns on a site, and nothing is lost`, async (t) => {
    const released = buildOf(commit)
    const tabOf = await tabsOf(t)
    const old = await tabOf(released)
    const contents = await inTab(old, 'shop', 'fill')
    await inTab(old, 'shop', 'open')

    const today = await tabOf(fromRoot('dist'))
    assert.equal(await inTab(today, 'shop', 'open'), 'owner')
    await old.close()

    const cached = await tabOf(released)
    await assert.rejects(inTab(cached, 'shop', 'open'), /reload this tab/)
    await today.close()
    const stored = await inTab(cached, 'dump', 'dump')
    await assert.rejects(inTab(cached, 'shop', 'open'), /newer version of tabmq/)
    assert.deepEqual(await inTab(cached, 'dump', 'dump'), stored)

    const again = await tabOf(fromRoot('dist'))
    await inTab(again, 'shop', 'open', { name: 'shop' })
    assert.deepEqual(await inTab(again, 'shop', 'contents'), contents)
  })

const LAST = RELEASES[RELEASES.length - 1]
const BLOCKED = /^(?![^]*salvage)[^]*an earlier version of tabmq .* Switch to that tab or close it, and try again/

/** Opens tabs of a release and of this build. */
const updateFrom = (commit) => async (t) => {
  const released = buildOf(commit)
  const tabOf = await tabsOf(t, 'uploads')
  return { older: () => tabOf(released), newer: () => tabOf(fromRoot('dist')) }
}

// 0.8.0 gives the reason only in its event.
const SAID_BY_0_8 = {
  closedFor: { code: 'closedHere', change: 'otherVersion' },
  unsharedCode: 'closedHere',
  refusal: /reload this tab/,
}
const SAID_BY_0_9 = { ...SAID_BY_0_8, closedFor: { code: 'inUse', change: 'otherVersion' } }
testUpdateFrom('0.8.0', updateFrom('778bca7c'), SAID_BY_0_8)
testUpdateFrom('0.9.0', updateFrom('9ff9baa2'), SAID_BY_0_9)
testFrozenTabsOf('0.9.0', updateFrom('9ff9baa2'), SAID_BY_0_9)

test('frozen tabs of 0.8.0 block the upgrade of the data with a clear error, until they wake up', LIMIT, async (t) => {
  const { older, newer } = await updateFrom('778bca7c')(t)
  const earlier = [await adding(await older(), 1), await adding(await older(), 2)]
  const resumes = await Promise.all(earlier.map(freeze))

  const tab = await newer()
  const versions = () => tab.evaluate(() => indexedDB.databases())
  const before = await versions()
  await assert.rejects(album(tab, 'open'), BLOCKED)
  assert.deepEqual(await versions(), before)

  for (const resume of resumes) await resume()
  await adding(tab, 3)
  for (const page of earlier) await closes(page)
  await hasAll(tab, [1, 2, 3])
})

test('this build and the last release refuse to join a cluster of the other in Node', async (t) => {
  const [today, released] = await Promise.all(
    [fromRoot('dist'), buildOf(LAST)].map((dist) => import(pathToFileURL(`${dist}/sdk/node.js`).href)),
  )
  for (const [owner, page] of [
    [today, released],
    [released, today],
  ]) {
    const cluster = await owner.createCluster({ brokers: 1 })
    defer(t, () => cluster.close())
    await assert.rejects(page.joinCluster(await cluster.ui()), /this page has .*tabmq.* the command.*: reload the page/)
  }
})

test('the devtools and the queues refuse a cluster of the last release', async (t) => {
  const site = await startSite(t, { '/released/': buildOf(LAST) })
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  const messages = await page.evaluate(async () => {
    const [{ createCluster }, { mountDevtools }, { openQueues }] = await Promise.all(
      ['/released/sdk/index.js', '/sdk/devtools.js', '/sdk/amqp.js'].map((path) => import(path)),
    )
    const cluster = await createCluster({ brokers: 1, storage: 'memory' })
    const results = await Promise.allSettled([mountDevtools, openQueues].map(async (call) => call(cluster)))
    return results.map((result) => ('reason' in result ? result.reason.message : 'accepted'))
  })
  assert.match(messages[0], /devtools\.js has another version of tabmq/)
  assert.match(messages[1], /amqp\.js has another version of tabmq/)
})

const queuesOf = async (dist, ...given) =>
  (await import(pathToFileURL(`${dist}/sdk/amqp.node.js`).href)).openQueues(...given)

test('0.5.0 refuses a journal with a message that AMQP 1.0 has modified, and leaves it as it is', async (t) => {
  const released = buildOf('75605cbf')
  const cluster = await open(t, { brokers: 1, config: {} })
  const definitions = { queues: [{ name: 'q', vhost: '/', durable: true, arguments: { 'x-queue-type': 'quorum' } }] }
  const queues = await queuesOf(fromRoot('dist'), cluster, { definitions })
  const addresses = await cluster.listen({ port: 0, amqpPort: 0 })
  async function withLink(work) {
    const peer = new Peer(addresses.amqpUrl)
    defer(t, () => peer.socket.destroy())
    await peer.logIn()
    await peer.open({ container: 'test' })
    await work(peer, await peer.receiver('/queues/q'))
    await peer.close()
  }

  await withLink(async (peer, link) => {
    const sender = await peer.sender('/queues/q')
    const send = async (data) => assert.equal(await sender.send({ header: { durable: true }, data }), 'accepted')
    await send('x')
    link.settle(await link.take(), 'modified', { failed: true, annotations: { 'x-opt-why': 'busy' } })
    // Once this one is stored, so is the change before it.
    await send('y')
  })
  await assert.rejects(queuesOf(released, { journal: String(addresses) }), /this tabmq does not know; use a newer one/)

  await queues.kill()
  await queues.start()
  await withLink(async (_, link) =>
    assert.match(showMessage((await link.take())[0].bytes), /deliveryCount=1.*:x-opt-why="busy".*data:b"x"/),
  )
})

test('0.8.0 refuses a journal in Kafka once it has a topic permission, and leaves it as it is', async (t) => {
  const journal = String(await (await open(t, { brokers: 1, config: {} })).listen({ port: 0 }))
  async function withBuild(dist, method, path, body = undefined) {
    const queues = await queuesOf(dist, { journal })
    return queues.api(method, `/api/${path}`, body).finally(() => queues.close())
  }
  const released = buildOf('778bca7c')
  await withBuild(fromRoot('dist'), 'PUT', 'queues/%2F/q', { durable: true })
  assert.equal((await withBuild(released, 'GET', 'queues/%2F/q')).status, 200)

  const rule = { user: 'guest', vhost: '/', exchange: 'amq.topic', write: '^guest', read: '' }
  await withBuild(fromRoot('dist'), 'PUT', 'topic-permissions/%2F/guest', rule)
  await assert.rejects(withBuild(released, 'GET', 'queues'), /format version 4/)
  assert.deepEqual((await withBuild(fromRoot('dist'), 'GET', 'topic-permissions')).body, [rule])
})

test("0.8.0 refuses this build's data folder, and leaves it as it is", async (t) => {
  const dataDir = scratch(t)
  await (await open(t, { dataDir, brokers: 1, config: {}, topics: ['orders'] })).close()
  const stored = contentsOf(dataDir)

  const { createCluster } = await import(pathToFileURL(`${buildOf('778bca7c')}/sdk/node.js`).href)
  await assert.rejects(createCluster({ dataDir }), /needs a newer version of tabmq/)
  assert.deepEqual(contentsOf(dataDir), stored)
})

test('0.9.0 refuses a snapshot of a cluster with an authorizer and no ACLs, and changes nothing', async (t) => {
  const config = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
  const file = await (await open(t, { brokers: 1, config, topics: ['pay'] })).snapshot()

  const { createCluster } = await import(pathToFileURL(`${buildOf('9ff9baa2')}/sdk/node.js`).href)
  const cluster = await createCluster({ brokers: 1, topics: ['mine'] })
  defer(t, () => cluster.close())
  await assert.rejects(cluster.restore(file, { reset: true }), /made by a newer version of tabmq/)
  assert.deepEqual(await cluster.kafka().admin().listTopics(), ['mine'])
})

test('0.9.0 refuses the snapshot and the commits of a synced table', async (t) => {
  const dataDir = scratch(t)
  const current = await open(t, { dataDir, brokers: 1, config: {} })
  const outbox = await current.upstream({ topics: ['notes'], send: () => true })
  await current.kafka().table({ topic: 'notes' }).put('7', 'Tea')
  await outbox.flush()
  await outbox.stop()
  const file = await current.snapshot()
  await current.close()

  const { createCluster } = await import(pathToFileURL(`${buildOf('9ff9baa2')}/sdk/node.js`).href)
  const cluster = await createCluster({ dataDir })
  defer(t, () => cluster.close())
  await assert.rejects(cluster.restore(file, { reset: true }), /made by a newer version of tabmq/)
  await assert.rejects(cluster.upstream({ topic: 'notes', send: assert.fail }), /has version 3, and this tabmq reads/)
})

test('the demo runs in the tab that takes the playground over', async (t) => {
  const site = await startRelease(t, buildOf(RELEASES.at(-1)))
  const browser = await openChromium(t)
  const runsDemo = (page) => page.waitForFunction(() => globalThis.tabmq?.demo.state === 'running')
  const old = await browser.open(`${site.url}/?lang=en#/play`)
  await runsDemo(old)

  site.deploy(fromRoot('dist'))
  const page = await browser.open(`${site.url}/?lang=en#/play`)
  await runsDemo(page)
  await old.waitForFunction(() => globalThis.tabmq.cluster.closed.aborted)
  await picture(old, 'replaced.png')
  await page.reload()
  await runsDemo(page)
  await says(page, 'tabmq-play', /[1-9]\d* sent/)
  await says(page, 'tabmq-play', /^(?![^]*(no consumer|starting))[^]*barista-2/)
  await picture(page, 'taken-over.png')

  const clientsOf = () => page.evaluate(async () => (await navigator.locks.query()).held.map((one) => one.clientId))
  await page.evaluate(() => globalThis.tabmq.cluster.close())
  const own = await page.evaluate(() =>
    navigator.locks.request('own', async () => (await navigator.locks.query()).held.find(({ name }) => name === 'own')),
  )
  await until('the closed tab holds no lock', async () => !(await clientsOf()).includes(own.clientId))
})
