// `npx tabmq attach`: Kafka clients outside the browser reach a cluster that runs in a page. This process has the TCP
// ports, and a page has the brokers. The page says which ports to open (cluster/attach.js), and gets the bytes of their
// connections. So this process knows nothing of Kafka but the lengths of frames.
//
// The ports for queues are open from the start, and lead to the queue server of whichever page is attached.
import { PACKAGE_VERSION, addressOf } from '../../base/index.js'
import { Tunnel, queuesOver } from '../../net/index.js'
import { helpOf, refuse } from '../../tools/index.js'
import { flagOf, portOf, queuePortsOf, read } from './arguments.js'
import { endWhenAsked } from './exit.js'
import { ATTACH } from './flags.js'
import { printQueueUrls, queueHint, roundTripHint } from './hints.js'
import { PageEndpoint, whyClosed } from '../ports/page/endpoint.js'
import { frames } from './frames.js'
import { BrokerPort } from '../ports/kafka/broker-port.js'
import { isLoopback } from '../ports/hosts.js'
import { openQueuePorts } from '../ports/queues/queue-ports.js'

/** The most connections of clients at the same time. Each may have a quarter of a megabyte waiting. */
const CONNECTIONS_MAX = 1000
/** The most brokers of one page: a full cluster, and as many brokers again that were replaced. */
const PORTS_MAX = 18

/**
 * The ports for queues. `urls`: null without such ports; `server`: null while no page offers its queues.
 * @typedef {object} Queues
 * @property {import('../ports/queues/queue-ports.js').QueuePorts['urls'] | null} urls
 * @property {import('../../net/queue-tunnel.js').QueueServer | null} server
 */

/** @param {string[]} args */
export async function run(args) {
  if (args.some((arg) => arg.startsWith('--registry-port')))
    refuse("--registry-port: can't be used with attach. Run npx tabmq --registry-port 8081 --ui instead", 2)
  const { values } = read({ args, options: ATTACH.flags })
  if (values.help) return void process.stdout.write(helpOf(ATTACH))

  const { host = '127.0.0.1', origin: origins = [] } = values
  const port = portOf(values.port ?? '9092', 'port')
  const pagePort = portOf(values['page-port'] ?? '0', 'page-port')
  const queuePorts = queuePortsOf(values)
  endWhenAsked()

  /** @type {Queues} */
  const queues = { urls: null, server: null }
  /**
   * The page that is attached.
   * @type {import('ws').WebSocket | null}
   */
  let attached = null
  const endpoint = new PageEndpoint({
    command: 'attach',
    host,
    origins,
    onRefused: (sentence) => console.error(`tabmq: a page was refused: ${sentence}`),
    onPage(socket) {
      // The address works only once, so that no second page can use it.
      endpoint.renew()
      attached = socket
      serve(socket, host, port, queues)
      socket.on('close', (code, reason) => {
        if (attached !== socket) return
        attached = null
        console.log(`the page is gone: ${whyClosed(code, String(reason))}. Its clients are disconnected.`)
        printInvitation(endpoint.url)
      })
    },
  })
  try {
    // The port opens only when a page joins, but a port in use should fail the command at once.
    const probe = new BrokerPort(host, () => {
      throw new Error('no page yet')
    })
    await probe.open(port)
    probe.shut()
    if (Object.values(queuePorts).some((given) => given !== undefined))
      queues.urls = (await openQueuePorts(whileAttached(queues), { host, origins, ...queuePorts })).urls
  } catch (error) {
    refuse(`${error.message} (${flagOf(error.option)})`, 1)
  }

  await endpoint.open(pagePort).catch((error) => refuse(`${error.message} (--page-port)`, 1))
  if (!isLoopback(host))
    console.error(
      `tabmq: warning: with --host ${host}, whoever reaches this machine can read and change the cluster in the page`,
    )
  printInvitation(endpoint.url)
}

/**
 * @param {Queues} queues
 * @returns {import('../../net/queue-tunnel.js').QueueServer}
 */
function whileAttached(queues) {
  function server() {
    if (!queues.server) throw new Error('No page with a queue server is attached.')
    return queues.server
  }
  return { connect: (...client) => server().connect(...client), request: (request) => server().request(request) }
}

/** @param {string} url */
function printInvitation(url) {
  console.log(`
waiting for a page. In the page with the cluster, choose "Connect Kafka clients" and enter this address:

    ${url}

In a program of your own: await cluster.attach('${url}')
The address works once. Ctrl-C ends the command.`)
}

/**
 * Opens the ports that the page wants, and passes their connections to it.
 * @param {import('ws').WebSocket} socket
 * @param {string} host
 * @param {number} firstPort the port of broker 1; 0 for free ports
 * @param {Queues} queues
 */
function serve(socket, host, firstPort, queues) {
  /**
   * The ports by broker id.
   * @type {Map<number, BrokerPort>}
   */
  const brokerPorts = new Map()
  let isFull = false
  /**
   * Set when the page offers its queues.
   * @type {Queues['server']}
   */
  let server = null

  const tunnel = new Tunnel(/** @type {any} */ (socket), (message) => {
    if (message.type === 'open') open(message)
    else if (message.type === 'shut') brokerPorts.get(message.broker)?.shut()
    else if (message.type === 'queues') onQueuesOffered(message.call)
    else if (message.type === 'ready') onReady()
  })

  /** Throws if no further connection may be opened. */
  function admit() {
    const wasFull = isFull
    isFull = tunnel.size >= CONNECTIONS_MAX
    if (isFull && !wasFull) console.error(`tabmq: clients are refused: ${CONNECTIONS_MAX} connections are open`)
    if (isFull) throw new Error('too many connections')
  }

  /**
   * Routes the queue ports to the page, whose queue server is running.
   * @param {number} call
   */
  function onQueuesOffered(call) {
    const { connect, request } = queuesOver(tunnel)
    queues.server = server = {
      connect(...client) {
        admit()
        return connect(...client)
      },
      request,
    }
    tunnel.say({ type: 'opened', call })
  }

  /** @param {{ call: number, broker: number, port: number, patience: number }} message */
  async function open({ call, broker, port, patience }) {
    try {
      const brokerPort = brokerPorts.get(broker) ?? newBrokerPort(broker)
      if (brokerPort.isOpen) throw new Error(`the port of broker ${broker} is open already`)
      await brokerPort.open(port, patience)
      tunnel.say({ type: 'opened', call, port: brokerPort.port })
    } catch (error) {
      tunnel.say({ type: 'refused', call, error: { code: error.code, message: error.cause?.message ?? error.message } })
    }
  }

  /** @param {number} broker */
  function newBrokerPort(broker) {
    // Brokers that were removed leave closed ports behind.
    if (brokerPorts.size >= PORTS_MAX) for (const [id, { isOpen }] of brokerPorts) if (!isOpen) brokerPorts.delete(id)
    if (brokerPorts.size >= PORTS_MAX) throw new Error(`a page can have ${PORTS_MAX} ports at most`)
    const brokerPort = new BrokerPort(
      host,
      (client, reached) => {
        admit()
        const { id, line } = tunnel.open()
        tunnel.say({ type: 'connect', id, broker, client, reached })
        return line
      },
      { accepts: frames },
    )
    brokerPorts.set(broker, brokerPort)
    return brokerPort
  }

  function onReady() {
    console.log('\na page has joined')
    const addresses = [...brokerPorts].map(([broker, { port }]) => ({ broker, address: addressOf(host, port) }))
    for (const { broker, address } of addresses) console.log(`broker ${broker} is at ${address}`)
    if (queues.urls) printQueueUrls(queues.urls)
    console.log(`ready

${queues.urls ? queueHint(queues.urls) : ''}${roundTripHint(addresses[0]?.address, 'greetings')}`)
  }

  socket.on('close', () => {
    if (queues.server === server) queues.server = null
    tunnel.ended()
    for (const brokerPort of brokerPorts.values()) brokerPort.shut()
  })
  tunnel.say({
    type: 'hello',
    version: PACKAGE_VERSION,
    host,
    port: firstPort,
    ...(queues.urls && { queues: queues.urls }),
  })
}
