// `cluster.listen({ users, tls })` on the ports of the queue server.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get } from 'node:https'
import { json } from 'node:stream/consumers'
import { test } from 'node:test'
import { connect } from 'node:tls'
import amqplib from 'amqplib'
import rhea from 'rhea'
import { WebSocket } from 'ws'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { defer, open, socketTo } from '../../../support/node.mjs'
import { Stomp, frameOf } from '../../../support/queues/stomp.mjs'
import { DEFINITIONS, client, take } from '../../../support/queues/queue-ports.mjs'

const users = { app: 'app-secret' }
const PORTS = { amqpPort: 0, managementPort: 0, stompPort: 0, stompWsPort: 0, openwirePort: 0, activemqAmqpPort: 0 }
const APP = { login: 'app', passcode: 'app-secret' }
const definitions = {
  ...DEFINITIONS,
  users: [{ name: 'reader', password: 'reader-secret', tags: ['management'] }],
  permissions: [{ user: 'reader', vhost: '/', configure: '^$', write: '^$', read: '.*' }],
}

/**
 * @param {import('node:test').TestContext} t
 * @param {object} [options]
 */
async function listening(t, options) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const urls = await cluster.listen({ ...PORTS, users, definitions, ...options })
  return { cluster, urls: /** @type {Record<string, string>} */ (/** @type {unknown} */ (urls)) }
}

/**
 * @param {string} url
 * @param {string} login
 */
const as = (url, login) => url.replace('//', `//${login}@`)

test(
  'AMQP and the management API take the users and those of the definitions, but not guest',
  { tags: ['quick'] },
  async (t) => {
    const { cluster, urls } = await listening(t)
    const whoami = (/** @type {string} */ login) =>
      fetch(`${urls.managementUrl}/api/whoami`, { headers: { authorization: `Basic ${btoa(login)}` } })
    const { channel } = await client(t, as(urls.amqpUrl, 'app:app-secret'))
    channel.sendToQueue('orders', Buffer.from('hello'))
    await channel.waitForConfirms()
    const reader = await client(t, as(urls.amqpUrl, 'reader:reader-secret'))
    assert.equal(String(await take(reader.channel)), 'hello')
    await assert.rejects(reader.channel.assertQueue('mine'), /ACCESS_REFUSED/)
    assert.deepEqual((await (await whoami('reader:reader-secret')).json()).tags, ['management'])

    await assert.rejects(client(t, urls.amqpUrl), /refuses the default login guest. Connect to amqp:..USER:PASSWORD@/)
    await assert.rejects(client(t, as(urls.amqpUrl, 'app:wrong')), /The user or the password is wrong/)

    async function check() {
      for (const login of ['guest:guest', 'app:wrong', 'nobody:app-secret']) {
        await assert.rejects(client(t, as(urls.amqpUrl, login)), /403 \(ACCESS-REFUSED\)/)
        assert.equal((await whoami(login)).status, 401)
      }
      await client(t, as(urls.amqpUrl, 'app:app-secret'))
      const { name, tags } = await (await whoami('app:app-secret')).json()
      assert.deepEqual([name, tags], ['app', ['administrator']])
    }
    await check()
    await cluster.reset()
    await check()
    const queues = await openQueues(cluster)
    await queues.kill()
    await queues.start()
    await check()
    // In the process nothing has changed.
    assert.equal((await queues.api('GET', '/api/whoami', undefined, { user: 'guest', password: 'guest' })).status, 200)
    const port = queues.connect(undefined, 'stomp')
    port.postMessage(new Uint8Array(frameOf('CONNECT')).buffer)
    const [{ data }] = await new Promise((resolve) => (port.onmessage = (...event) => resolve(event)))
    assert.match(Buffer.from(data).toString(), /^CONNECTED/)
    port.close()
  },
)

test('STOMP takes only the users, and serves nothing that follows a refused login', async (t) => {
  const { urls } = await listening(t)
  /** @type {[Record<string, string>, string][]} */
  const logins = [
    [{}, 'null'],
    [{ ...APP, passcode: 'wrong' }, 'app'],
    [{ login: 'guest', passcode: 'guest' }, 'guest'],
    [{ login: 'reader', passcode: 'reader-secret' }, 'reader'],
  ]
  for (const [login, name] of logins) {
    const stomp = new Stomp(urls.stompUrl)
    stomp.socket.write(Buffer.concat([frameOf('CONNECT', login), frameOf('SEND', { destination: '/queue/q' }, 'no')]))
    await stomp.closed()
    const answers = stomp.frames.map(({ command, headers }) => `${command} ${headers.message}`)
    assert.deepEqual(answers, [`ERROR User name [${name}] or password is invalid.`])
  }
  const stomp = await Stomp.open(urls.stompUrl, APP)
  await stomp.call('SEND', { destination: '/queue/q' }, 'yes')
  await stomp.call('SUBSCRIBE', { destination: '/queue/q', id: 1 })
  assert.equal(String((await stomp.take(1))[0].body), 'yes')
})

test('OpenWire serves no command before the login', async (t) => {
  const { urls } = await listening(t)
  const framed = (/** @type {string} */ hex) => (hex.length / 2).toString(16).padStart(8, '0') + hex
  // WireFormatInfo of version 12 without options; then DestinationInfo, which asks for a response and adds the queue q.
  const format = `01${Buffer.from('ActiveMQ').toString('hex')}0000000c010000000400000000`
  const destination = ['08', '0000000101', '00', '016401000171', '00', '0000000000000000', '00'].join('')
  const socket = socketTo(new URL(urls.openwireUrl).host)
  socket.write(Buffer.from(framed(format) + framed(destination), 'hex'))
  assert.match(Buffer.concat(await socket.toArray()).toString(), /SecurityException.*User is not authenticated/s)
})

test('all ports of the queue server have TLS with the certificate', async (t) => {
  const { cert: ca, key } = await certificate(t)
  const { urls } = await listening(t, { tls: { cert: ca, key } })
  const schemes = ['amqp', 'management', 'stomp', 'stompWs', 'openwire'].map((name) => urls[`${name}Url`].split(':')[0])
  assert.deepEqual(schemes, ['amqps', 'https', 'stomp+ssl', 'wss', 'ssl'])
  await (await amqplib.connect(as(urls.amqpUrl, 'app:app-secret'), { ca })).close()
  const [response] = await once(get(`${urls.managementUrl}/api/queues`, { ca, auth: 'app:app-secret' }), 'response')
  assert.equal(Object(await json(response))[0].name, 'orders')

  const secure = {
    host: '127.0.0.1',
    servername: 'localhost',
    port: Number(new URL(urls.amqpUrl).port),
    ca,
    reconnect: false,
  }
  /** Over AMQP 1.0. Without a password, rhea logs in as ANONYMOUS, which is guest. */
  const logIn = (/** @type {string} */ username, /** @type {string} */ password = undefined) =>
    rhea
      .create_container()
      .connect({ ...secure, transport: 'tls', username, password, container_id: 'shop' })
      .on('disconnected', () => {})
  for (const refused of [logIn('app', 'wrong'), logIn('guest', 'guest'), logIn('anonymous')].map((it) =>
    once(it, 'connection_error'),
  ))
    assert.equal((await refused)[0].error.condition, 'amqp:unauthorized-access')
  const connection = logIn('app', 'app-secret')
  await once(connection.open_receiver('/queues/orders'), 'receiver_open')
  const api = async (/** @type {string} */ path) =>
    Object(
      await json((await once(get(`${urls.managementUrl}/api/${path}`, { ca, auth: 'app:app-secret' }), 'response'))[0]),
    )
  const listed = (await api('connections')).find(({ protocol }) => protocol === 'AMQP 1-0')
  assert.deepEqual([listed.ssl, listed.user, listed.container_id, await api('channels')], [true, 'app', 'shop', []])
  assert.equal((await api('consumers'))[0].channel_details.connection_name, listed.name)
  connection.close()

  const dial = (/** @type {string} */ url) => connect({ host: '127.0.0.1', port: Number(new URL(url).port), ca })
  const [stomp, openwire, qpid] = [urls.stompUrl, urls.openwireUrl, urls.activemqAmqpUrl].map(dial)
  defer(t, () => [stomp, openwire, qpid].forEach((socket) => socket.destroy()))
  stomp.write(frameOf('CONNECT', APP))
  const [[answer]] = await Promise.all([once(stomp, 'data'), once(openwire, 'secureConnect')])
  assert.match(String(answer), /^CONNECTED/)
  qpid.write('AMQP\x03\x01\0\0')
  assert.match(`${urls.activemqAmqpUrl} ${await once(qpid, 'data')}`, /^amqps:.* AMQP.*PLAIN/s)
  for (const [passcode, command] of Object.entries({ 'app-secret': 'CONNECTED', wrong: 'ERROR' })) {
    const socket = new WebSocket(urls.stompWsUrl, 'v12.stomp', { ca })
    await once(socket, 'open')
    socket.send(frameOf('CONNECT', { ...APP, passcode }))
    assert.equal(String(await once(socket, 'message')).split('\n')[0], command)
    socket.terminate()
  }
})
