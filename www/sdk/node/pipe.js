// `npx tabmq pipe`: pages reach a Kafka cluster. For each connection that a client in a page wants (remote/pipe.js),
// this process opens a TCP connection, and passes the bytes on unread.
import { connectKafka } from '../index.js'
import { PORT_MAX, addressOf, placeAt } from '../base/index.js'
import { AHEAD_BYTES, Tunnel, VERSION } from '../net/index.js'
import { FOR_PAGES, endWhenAsked, portOf, read, refuse } from './arguments.js'
import { Entrance } from './entrance.js'
import { isLoopback } from './hosts.js'
import { site } from './site.js'
import { splice } from './splice.js'
import { socketTo } from './tcp.js'

const HELP = `Lets pages reach a Kafka cluster.

    npx tabmq pipe --to HOST:PORT[,HOST:PORT] [options]

    --to ADDRESSES     brokers of the cluster; one is enough, because it names the others
    --tls              connects to the brokers with TLS
    --ui               serves a page on the cluster: its topics, records, groups and brokers
    --host ADDRESS     the address at which pages find this command (default 127.0.0.1, which only this machine reaches)
    --page-port P      the port for that (default: a free one)
    --origin URL       a site whose pages may connect, such as https://example.com; can be repeated. Pages that come from
                       this machine (http://localhost:5173) always may
    --help             prints this
`

const OPTIONS = /** @type {const} */ ({
  to: { type: 'string' },
  tls: { type: 'boolean' },
  ui: { type: 'boolean' },
  ...FOR_PAGES,
})

/**
 * The most connections of all pages at the same time. Each may have a quarter of a megabyte waiting in each direction.
 */
const CONNECTIONS_MAX = 1000
/** The time between two questions about the cluster's brokers, in ms, however many unknown addresses pages want. */
const ANSWER_MS = 1000

/** @param {string[]} args */
export async function run(args) {
  const values = read(OPTIONS, 'npx tabmq pipe', args)
  if (values.help) return void process.stdout.write(HELP)
  const { to = '', tls = false, host = '127.0.0.1', origin: origins = [] } = values
  const servers = to.split(',').map((server) => server.trim())
  if (!servers.every(placeAt))
    refuse('--to: must be the address of a broker, such as localhost:9092. See npx tabmq pipe --help', 2)
  const pagePort = portOf(values['page-port'] ?? '0', 'page-port', 'npx tabmq pipe')
  endWhenAsked()
  const reach = new Reach(servers)
  await reach.open(tls).catch((error) => refuse(`${error.message} (--to)`, 1))
  const pipes = new Pipes(reach, { servers, tls })
  const entrance = new Entrance({
    command: 'pipe',
    host,
    origins,
    onRefused: (sentence) => console.error(`tabmq: a page was refused: ${sentence}`),
    onPage: (socket) => pipes.serve(socket),
    ...(values.ui && { answer: site }),
  })
  await entrance.open(pagePort).catch((error) => refuse(`${error.message} (--page-port)`, 1))
  if (!isLoopback(host))
    console.error(
      `tabmq: warning: with --host ${host}, whoever gets the address below can read and change the Kafka cluster`,
    )
  if (values.ui) console.log(`the page is at ${entrance.pageUrl('pipe')}`)
  console.log(`the cluster has these brokers: ${reach.named.join(', ')}
ready. Pages reach it with this address:

    ${entrance.url}

In a page: const kafka = await connectKafka({ url: '${entrance.url}' })
Ctrl-C ends the command.`)
}

/** Which addresses pages may reach: those of --to, and those of the brokers that the cluster names. */
class Reach {
  #servers
  /** @type {import('../index.js').Admin} */ #admin
  /** @type {Promise<void> | null} */ #asking = null
  /** The brokers as the cluster has named them last. @type {string[]} */ named = []

  /** @param {string[]} servers */
  constructor(servers) {
    this.#servers = servers
  }

  /** @param {boolean} tls */
  async open(tls) {
    this.#admin = (await connectKafka({ clientId: 'tabmq-pipe', brokers: this.#servers, ssl: tls })).admin()
    await this.#ask()
  }

  async #ask() {
    const { brokers } = await this.#admin.describeCluster()
    this.named = brokers.map(({ host, port }) => addressOf(host, port))
  }

  /** Asks the cluster if the address is unknown: it may be that of a new broker. @param {string} address */
  async has(address) {
    const isKnown = () => this.#servers.includes(address) || this.named.includes(address)
    if (isKnown()) return true
    this.#asking ??= this.#ask().finally(() => setTimeout(() => (this.#asking = null), ANSWER_MS))
    await this.#asking
    return isKnown()
  }
}

/** The connections of all pages. */
class Pipes {
  #reach
  #cluster
  #count = 0
  /** Addresses that can't be reached, and were reported. @type {Set<string>} */ #troubles = new Set()

  /** @param {Reach} reach @param {{ servers: string[], tls: boolean }} cluster */
  constructor(reach, cluster) {
    this.#reach = reach
    this.#cluster = cluster
  }

  /** @param {import('ws').WebSocket} socket of a page */
  serve(socket) {
    let last = 0
    const tunnel = new Tunnel(/** @type {any} */ (socket), (message) => {
      const { type, id, host, port } = message
      const isPlace = typeof host === 'string' && Number.isInteger(port) && port > 0 && port <= PORT_MAX
      const isRight = type === 'connect' && Number.isInteger(id) && id > last && isPlace
      if (!isRight) throw new Error(type)
      last = id
      const line = tunnel.line(id)
      this.#connect(line, host, port, (reason) => tunnel.say({ type: 'told', id, reason }))
    })
    socket.on('close', () => tunnel.ended())
    // The brokers of --to may be down by now.
    tunnel.say({
      type: 'hello',
      version: VERSION,
      brokers: [...new Set([...this.#cluster.servers, ...this.#reach.named])],
    })
  }

  /**
   * Connects a page's client to a broker.
   * @param {import('../net/tunnel.js').Line} line @param {string} host @param {number} port
   * @param {(reason: string | null) => void} tell the page, as in `Route`
   */
  async #connect(line, host, port, tell) {
    const address = addressOf(host, port)
    let isClosed = false
    line.onmessage = ({ data }) => (isClosed ||= data === null)
    this.#count++
    try {
      if (this.#count > CONNECTIONS_MAX) throw new Error(`npx tabmq pipe has ${CONNECTIONS_MAX} connections already`)
      if (!(await this.#reach.has(address))) throw new Error('it is no broker of the cluster')
    } catch (error) {
      this.#count--
      this.#report(address, error.message)
      tell(error.message)
      return line.close()
    }
    if (isClosed) return void this.#count--
    const socket = socketTo(host, port, this.#cluster, (reason) => {
      this.#report(address, reason)
      tell(reason)
    })
    socket.on('close', () => this.#count--)
    splice(socket, line, { reports: true })
    const { onmessage } = line
    line.onmessage = (event) => {
      onmessage?.(event)
      // Pages of tabmq never send so much before the broker has taken it.
      if (socket.writableLength > AHEAD_BYTES) socket.destroy()
    }
    line.postMessage(AHEAD_BYTES)
  }

  /** @param {string} address @param {string | null} reason */
  #report(address, reason) {
    if (reason === null) return this.#troubles.delete(address)
    if (!this.#troubles.has(address)) console.error(`tabmq: ${address} can't be reached: ${reason}`)
    this.#troubles.add(address)
  }
}
