// `npx tabmq` and `npx tabmq attach` for ActiveMQ's clients.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Peer } from '../../support/queues/amqp1/peer.mjs'
import { openChromium, startSite } from '../../support/browser.mjs'
import { defer, gateway, open, socketTo, tabmq, until } from '../../support/node.mjs'
import { EXCHANGED, bodiesOf, exchange } from '../../support/pages/queues/stompjs.js'
import { Stomp } from '../../support/queues/stomp.mjs'
import { takenPort } from '../../support/queues/queue-ports.mjs'
import { ONE_BROKER, statusOf, stompjs } from '../../support/queues/stompjs.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const FLAGS = ['--stomp-port', '--stomp-ws-port', '--openwire-port', '--activemq-amqp-port']
const ALL = [...FLAGS.flatMap((flag) => [flag, '0']), '--origin', 'https://shop.example']
const ORDER = { destination: '/queue/orders', persistent: true }

/**
 * The URLs that a command has printed, once it is ready.
 * @param {ReturnType<typeof tabmq>} command
 */
async function urlsOf({ printed }) {
  await until(
    () => `the command is ready: ${printed.err}`,
    () => /^ready$/m.test(printed.out),
  )
  const names = ['STOMP', 'STOMP over WebSocket', 'OpenWire', "ActiveMQ's AMQP 1.0"]
  const [stompUrl, stompWsUrl, openwireUrl, activemqAmqpUrl] = names.map(
    (name) => new RegExp(`^${name} is at (\\S+)$`, 'm').exec(printed.out)?.[1],
  )
  return { stompUrl, stompWsUrl, openwireUrl, activemqAmqpUrl }
}

/**
 * @param {TestContext} t
 * @param {string} url
 */
async function connected(t, url) {
  const client = await Stomp.open(url)
  defer(t, () => client.socket.destroy())
  return client
}

/**
 * Each port speaks its protocol, and they lead to the same queues.
 * @param {TestContext} t
 */
async function checkPorts(t, { stompUrl, stompWsUrl, openwireUrl, activemqAmqpUrl }) {
  const tcp = await connected(t, stompUrl)
  const ws = await stompjs(t, { brokerURL: stompWsUrl })
  await tcp.call('SEND', { destination: '/queue/both' }, 'over TCP')
  assert.deepEqual(bodiesOf(await (await ws.subscribe('/queue/both'))()), ['over TCP'])
  assert.deepEqual(await exchange(ws), EXCHANGED)
  await ws.client.deactivate()
  const origins = ['https://shop.example', 'https://other.example']
  assert.deepEqual(await Promise.all(origins.map((origin) => statusOf(stompWsUrl, { origin }))), [101, 403])

  // A WireFormatInfo of version 12 without options, which the server answers with its own.
  const openwire = socketTo(new URL(openwireUrl).host)
  defer(t, () => openwire.destroy())
  openwire.write('\0\0\0\x0e\x01ActiveMQ\0\0\0\x0c\0')
  assert.equal((await once(openwire, 'data'))[0].toString('latin1', 4, 13), '\x01ActiveMQ')

  const peer = new Peer(activemqAmqpUrl)
  await peer.logIn()
  await peer.open({ container: 'qpid' })
  await tcp.call('SEND', { destination: '/queue/qpid' }, 'from STOMP')
  assert.match(String((await (await peer.receiver('queue://qpid', { sendMode: 1 })).take())[0].bytes), /from STOMP$/)
  await peer.close()
  return tcp
}

test("the command opens ActiveMQ's ports, and closes their clients when it ends", { tags: ['ci'] }, async (t) => {
  const command = tabmq(t, '--port', '0', ...ALL)
  const urls = await urlsOf(command)
  const client = await checkPorts(t, urls)
  assert.ok(command.printed.out.includes(`stomp -H 127.0.0.1 -P ${new URL(urls.stompUrl).port}\n`))
  assert.ok(command.printed.out.includes(`ActiveMQConnectionFactory("${urls.openwireUrl}")`))
  assert.ok(command.printed.out.includes(`JmsConnectionFactory("${urls.activemqAmqpUrl}")`))
  assert.doesNotMatch(command.printed.out, /the queue server is at|amqp-tools/)
  command.child.kill('SIGINT')
  await client.closed()
  assert.deepEqual(await command.closed, [0, null])
  assert.match(command.printed.err, /^tabmq: a WebSocket for STOMP was refused: .*--origin.*\n$/)
})

test('--stomp-dialect holds for the command, for --journal and for attach', async (t) => {
  const flags = ['--stomp-port', '0', '--stomp-ws-port', '0', '--stomp-dialect', 'rabbitmq']
  /** @param {{ stompUrl?: string, stompWsUrl?: string }} urls */
  async function check({ stompUrl, stompWsUrl }) {
    const tcp = await connected(t, stompUrl)
    const ws = await stompjs(t, { brokerURL: stompWsUrl })
    const take = await ws.subscribe('/exchange/amq.topic/room.#')
    await tcp.call('SEND', { destination: '/topic/room.2' }, 'hello')
    assert.deepEqual(bodiesOf(await take()), ['hello'])
    assert.deepEqual(await exchange(ws), EXCHANGED)
    await ws.client.deactivate()
  }
  await check(await urlsOf(tabmq(t, '--port', '0', ...flags)))
  const [journal] = await (await open(t, ONE_BROKER)).listen()
  await check(await urlsOf(tabmq(t, '--journal', journal, '--amqp-port', '0', ...flags)))
  const command = await gateway(t, 'attach', '--port', '0', ...flags)
  await check(await (await open(t, ONE_BROKER)).attach(command.url()))
})

test('wrong and occupied ports get one sentence, and so does a journal without a password', async (t) => {
  const taken = String(await takenPort(t))
  const journal = ['--journal', `127.0.0.1:${taken}`, '--amqp-port', '0']
  const [stomp, ws, openwire] = FLAGS
  const range = 'must be a whole number from 0 to 65535'
  for (const [options, code, sentence] of /** @type {[string[], number, string][]} */ ([
    [[stomp, 'stomp'], 2, `${stomp}: ${range}. See npx tabmq --help`],
    [[ws, 'stomp'], 2, `${ws}: ${range}. See npx tabmq --help`],
    [['attach', openwire, '65536'], 2, `${openwire}: ${range}. See npx tabmq attach --help`],
    [['--port', '0', openwire, taken], 1, `is in use. Choose another port, or 0 for free ones. (${openwire})`],
    [['attach', '--port', '0', ws, taken], 1, `(${ws})`],
    [[...journal, stomp, taken], 1, `(${stomp})`],
    ...FLAGS.map((flag) => [[...journal, '--host', '0.0.0.0', flag, '0'], 2, `${flag}: asks for no password`]),
  ])) {
    const { printed, closed } = tabmq(t, ...options)
    assert.deepEqual([(await closed)[0], printed.out], [code, ''], `${options.join(' ')}: ${printed.err}`)
    assert.ok(/^tabmq: .*\n$/.test(printed.err) && printed.err.includes(sentence), printed.err)
  }
})

test('with --journal, a message with a receipt outlives the command', { tags: ['ci'] }, async (t) => {
  const [journal] = await (await open(t, ONE_BROKER)).listen()
  const start = () => tabmq(t, '--journal', journal, '--amqp-port', '0', ...ALL)
  const killed = start()
  await (await checkPorts(t, await urlsOf(killed))).call('SEND', ORDER, 'a lamp')
  killed.child.kill('SIGKILL')
  const client = await connected(t, (await urlsOf(start())).stompUrl)
  await client.call('SUBSCRIBE', { id: 1, destination: ORDER.destination })
  assert.equal(String((await client.take(1))[0].body), 'a lamp')
})

test('attach leads the ports to the queues of a tab, which keeps them over a reload', async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const command = await gateway(t, 'attach', '--port', '0', ...ALL)
  const page = await browser.open(`${site.url}/pages/blank.html`)
  const attach = (/** @type {string} */ url) =>
    page.evaluate(async (url) => {
      const cluster = await (await import('/sdk/index.js')).createCluster({ name: 'shop', brokers: 1 })
      const { stompUrl, stompWsUrl, openwireUrl, activemqAmqpUrl } = await cluster.attach(url)
      return { stompUrl, stompWsUrl, openwireUrl, activemqAmqpUrl }
    }, url)
  const used = command.url()
  const urls = await attach(used)
  assert.deepEqual(await urlsOf(command), urls)
  const tcp = await checkPorts(t, urls)
  const ws = await stompjs(t, { brokerURL: urls.stompWsUrl })
  await tcp.call('SEND', ORDER, 'a lamp')

  await page.reload()
  await tcp.closed()
  await until('stompjs has tried in vain', () => ws.seen.closes >= 2)
  await until('the command has a new address', () => command.url() !== used)
  await attach(command.url())
  await ws.connected(2)
  assert.deepEqual(bodiesOf(await (await ws.subscribe(ORDER.destination))()), ['a lamp'])
})
