// `cluster.ui()` and `joinCluster`: two programs, or a program and a page, use one cluster. tests/page/ui.test.mjs
// opens the page.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { serialize } from '@ungap/structured-clone'
import { WebSocket, WebSocketServer } from 'ws'
import { joinCluster } from '../../../dist/sdk/node.js'
import { PACKAGE_VERSION } from '../../../www/sdk/base/versions.js'
import { defer, open, until } from '../../support/node.mjs'

test('a program that has joined a cluster produces, consumes, kills brokers, and learns when the cluster ends', async (t) => {
  const cluster = await open(t)
  const url = await cluster.ui()
  const joined = await joinCluster(url)
  assert.deepEqual(
    joined.brokers().map(({ id, state }) => [id, state]),
    [1, 2, 3].map((id) => [id, 'running']),
  )
  await joined
    .kafka()
    .producer()
    .send({ topic: 'orders', messages: [{ value: 'x'.repeat(900_000) }, { value: 'two apples' }] })
  /** @type {number[]} */
  const seen = []
  const consumer = joined.kafka().consumer({ groupId: 'billing' })
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void seen.push(message.value?.length ?? 0) })
  await until('both records are read', () => seen.length === 2)
  await joined.kill(3)
  assert.equal(cluster.brokers()[2].state, 'crashed')
  await joined.start(3)
  const admin = cluster.kafka().admin()
  const members = async () => (await admin.describeGroups(['billing'])).groups[0].members.length
  assert.equal(await members(), 1)
  await joined.close()
  await until('the group is empty', async () => (await members()) === 0)

  const last = await joinCluster(new URL(url))
  await cluster.close()
  await until('the other side hears of it', () => last.role === 'closed')
  await assert.rejects(last.kafka().admin().listTopics(), /The cluster is gone: npx tabmq has ended/)
  await assert.rejects(joinCluster(url), { name: 'KafkaJSConnectionError', message: /nothing answers at/ })
})

test('a cluster stays joined while its Node process stands at a breakpoint', { tags: ['more'] }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const url = await cluster.ui()
  t.mock.timers.enable({ apis: ['setInterval'] })
  const joined = await joinCluster(url)
  // Nothing answers while these seconds pass.
  for (let second = 0; second < 15; second++) t.mock.timers.tick(1000)
  assert.equal(joined.role, 'joined')
  await joined.close()
})

test('joinCluster closes its connection when the process does not answer', { tags: ['more'] }, async (t) => {
  const server = new WebSocketServer({ port: 0 })
  defer(t, () => server.close())
  await once(server, 'listening')
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const joining = joinCluster(`http://127.0.0.1:${/** @type {any} */ (server.address()).port}/?join=x`)
  const [socket] = await once(server, 'connection')
  socket.send(JSON.stringify({ version: PACKAGE_VERSION, tab: 'x' }))
  await once(socket, 'message')
  t.mock.timers.tick(10_000)
  await assert.rejects(joining, /does not answer/)
  await once(socket, 'close')
})

test('a wrong address is named, and a port in use is refused', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const url = await cluster.ui()
  await assert.rejects(cluster.ui({ port: Number(new URL(url).port) }), { name: 'TabmqListenError' })
  for (const wrong of ['', 'http://127.0.0.1:1', /** @type {any} */ (null)])
    await assert.rejects(joinCluster(wrong), { name: 'TabmqOptionError', option: 'url' })
  await assert.rejects(joinCluster(url.replace(/.$/, (digit) => (digit === '0' ? '1' : '0'))), /used or is too old/)
  const joined = await joinCluster(url)
  await assert.rejects(joined.ui(), /where the brokers run/)
  await assert.rejects(joined.takeOver(), /cannot take them over/)
  await joined.close()
})

test('no request and no message ends the process that runs the cluster', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, tabs: 'exclusive' })
  const url = new URL(await cluster.ui())
  const { status } = await fetch(url, { headers: { range: 'bytes=5-1' } })
  assert.equal(status, 200)
  for (const path of [
    'sdk/%2e%2e/%2e%2e/package.json',
    '..%2fpackage.json',
    'sdk/..%5cpackage.json',
    '%',
    'sdk/none.js',
  ])
    assert.equal((await fetch(new URL(path, url))).status, 404, path)

  const socket = new WebSocket(`ws://${url.host}/ui/${url.searchParams.get('join')}`)
  await once(socket, 'open')
  const foreign = new WebSocket(socket.url, { origin: 'https://example.com' })
  const [, refusal] = await once(foreign, 'close')
  assert.match(String(refusal), /^only a page that comes from this machine/)
  socket.send('{}')
  socket.send(JSON.stringify({ message: serialize({ type: 'departed' }) }))
  const [code, reason] = await once(socket, 'close')
  assert.deepEqual([code, /^it sends what no tabmq sends/.test(String(reason))], [1008, true])
  await (await joinCluster(url)).close()
})

test('the process ends once the cluster is closed, whatever pages and other programs leave open', () => {
  const program = `
    import { once } from 'node:events'
    import { connect } from 'node:net'
    import { createCluster } from '${new URL('../../../dist/sdk/node.js', import.meta.url)}'
    const cluster = await createCluster()
    const { host, port, searchParams } = new URL(await cluster.ui())
    const say = (...lines) => {
      const socket = connect(port, '127.0.0.1').on('error', () => {}).unref()
      socket.write(lines.join('\\r\\n'))
      return socket
    }
    say('GET / HTTP/1.1', 'Ho')
    const frozen = say('GET /ui/' + searchParams.get('join') + ' HTTP/1.1', 'Host: ' + host, 'Connection: Upgrade',
      'Upgrade: websocket', 'Sec-WebSocket-Version: 13', 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==', '', '')
    await once(frozen, 'data')
    const late = cluster.ui().catch(({ message }) => console.log(message))
    await cluster.close()
    await late`
  const { signal, stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
    timeout: 15_000,
  })
  assert.deepEqual([signal, stdout, stderr], [null, "The cluster 'default' is closed in this process\n", ''])
})
