// The releases' own builds beside this one.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { seal } from '../../www/js/setups/scenario.js'
import { Peer } from '../support/amqp1/peer.mjs'
import { showMessage } from '../support/amqp1/values.mjs'
import { contentsOf, scratch } from '../support/folders.mjs'
import { fromRoot, openChromium, startSite, until } from '../support/browser.mjs'
import { defer } from '../support/defer.mjs'
import { open } from '../support/node.mjs'
import { picture, says } from '../support/page.mjs'
import { RELEASES, inTab, startRelease } from '../support/releases.mjs'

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
    await assert.rejects(inTab(today, 'shop', 'open'), /reload the other tab/)
    await old.close()
    assert.equal(await inTab(today, 'shop', 'open'), 'owner')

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
const REFUSED = /open in another tab, and that tab has another version of tabmq.*: reload .* \(takeOver: true\)/
const BLOCKED = /^(?![^]*salvage)[^]*an earlier version of tabmq .* Switch to that tab or close it, and try again/

const album = (page, name, ...args) => inTab(page, 'uploads', name, ...args)
const closes = (page) => until('the tab has closed the cluster', async () => (await album(page, 'role')) === 'closed')

/** Stops the thread of a page, and returns a function that lets it go on. */
async function freeze(page) {
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('Debugger.enable')
  const pausing = new Promise((resolve) => devtools.once('Debugger.paused', resolve))
  await page.evaluate('void setTimeout(() => { debugger })')
  await pausing
  return () => devtools.send('Debugger.resume')
}

test("the last release can't take this build's cluster over, and no record or job is lost", async (t) => {
  const tabOf = await tabsOf(t, 'uploads')
  const today = await tabOf(fromRoot('dist'))
  await album(today, 'open')
  await album(today, 'add', 1)

  const cached = await tabOf(buildOf(LAST))
  await assert.rejects(album(cached, 'open'), /(another|newer) version of tabmq/)
  await assert.rejects(album(cached, 'open', { takeOver: true }), /newer version of tabmq/)
  await today.close()

  const next = await tabOf(fromRoot('dist'))
  await album(next, 'open')
  await album(next, 'work')
  await until('no job is left', async () => Object.values(await album(next, 'counts')).every((count) => count === 0))
  assert.deepEqual([await album(next, 'uploads'), await album(next, 'captions')], [[1], [1]])
})

for (const [title, isFrozen] of [
  ['this build takes over from the last release', false],
  ['this build takes over from frozen tabs of the last release', true],
])
  test(`after a refusal, ${title}, and no record or job is lost`, { timeout: 180_000 }, async (t) => {
    const before = buildOf(LAST)
    const after = fromRoot('dist')
    const tabOf = await tabsOf(t, 'uploads')
    const earlier = []
    for (const number of [1, 2]) {
      const page = await tabOf(before)
      await album(page, 'open')
      await album(page, 'add', number)
      earlier.push(page)
    }
    await album(earlier[1], 'beginUpload')

    const tab = await tabOf(after)
    await assert.rejects(album(tab, 'open'), REFUSED)
    await album(earlier[1], 'add', 3)

    if (isFrozen) {
      // The browser can't upgrade a database that a frozen tab has open, so this build has to wait for that tab.
      const resumes = await Promise.all(earlier.map(freeze))
      const versions = () => tab.evaluate(() => indexedDB.databases())
      const before = await versions()
      await assert.rejects(album(tab, 'open', { takeOver: true }), BLOCKED)
      assert.deepEqual(await versions(), before)
      for (const resume of resumes) await resume()
    }
    await album(tab, 'open', { takeOver: true })
    await album(tab, 'add', 4)
    for (const page of earlier) {
      await closes(page)
      await assert.rejects(album(page, 'add', 5), /closed/)
    }

    // The tabs that were replaced are still open, and must not inherit the cluster.
    const next = await tabOf(after)
    await album(next, 'open')
    await tab.close()
    await album(next, 'work')
    await until('no job is left', async () => Object.values(await album(next, 'counts')).every((count) => count === 0))
    assert.deepEqual(await album(next, 'uploads'), [1, 2, 3, 4])
    assert.deepEqual(await album(next, 'captions'), [1, 2, 3, 4])
    assert.equal(await album(next, 'role'), 'owner')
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

test("the last release refuses this build's data folder, and leaves it as it is", async (t) => {
  const dataDir = scratch(t)
  await (await open(t, { dataDir, brokers: 1, config: {}, topics: ['orders'] })).close()
  const stored = contentsOf(dataDir)

  const { createCluster } = await import(pathToFileURL(`${buildOf(LAST)}/sdk/node.js`).href)
  await assert.rejects(createCluster({ dataDir }), /needs a newer version of tabmq/)
  assert.deepEqual(contentsOf(dataDir), stored)
})

test('the demo runs in the tab that takes the playground over', async (t) => {
  const site = await startRelease(t, buildOf(RELEASES.at(-1)))
  const browser = await openChromium(t)
  const runsDemo = (page) => page.waitForFunction(() => globalThis.tabmq?.demo.state === 'running')
  await runsDemo(await browser.open(`${site.url}/?lang=en#/play`))

  site.deploy(fromRoot('dist'))
  const page = await browser.open(`${site.url}/?lang=en#/play`)
  await page.click('.failure .primary')
  await runsDemo(page)
  // The old tab waits for the lock, and gets it during a reload.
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
