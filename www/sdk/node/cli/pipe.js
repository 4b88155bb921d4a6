// `npx tabmq pipe`: pages reach a Kafka cluster. For each connection that a client in a page wants (remote/pipe.js),
// this process opens a TCP connection, and passes the bytes on.
import { connectKafka } from '../../index.js'
import { BrokerWatchHost, SaslLoginHost } from '../../tabmq.js'
import { PORT_MAX, addressOf, placeAt, printable } from '../../base/index.js'
import { openModule } from '../../platform/index.js'
import { AHEAD_BYTES, PIPE_VERSION, REFUSED_BY_PAGE, Tunnel } from '../../net/index.js'
import { credentialsOf, loggingIn } from '../../sasl/index.js'
import { helpOf, refuse, wrong } from '../../tools/index.js'
import { portOf, read } from './arguments.js'
import { endWhenAsked } from './exit.js'
import { PIPE } from './flags.js'
import { PageEndpoint } from '../ports/page/endpoint.js'
import { isLoopback } from '../ports/hosts.js'
import { saslOf } from './login-flags.js'
import { site } from '../ports/page/site.js'
import { portForSocket, socketTo } from '../ports/tcp.js'

/**
 * The most connections of all pages at the same time. Each may have a quarter of a megabyte waiting in each direction.
 */
const CONNECTIONS_MAX = 1000
/** The least time between two requests for the cluster's brokers, in ms, however many unknown addresses pages want. */
const DESCRIBE_INTERVAL_MS = 1000

/** @param {string[]} args */
export async function run(args) {
  const { values } = read({ args, options: PIPE.flags })
  if (values.help) return void process.stdout.write(helpOf(PIPE))
  const { to = '', tls = false, host = '127.0.0.1', origin: origins = [] } = values
  const servers = to.split(',').map((server) => server.trim())
  if (!servers.every(placeAt)) wrong('--to: must be the address of a broker, such as localhost:9092')
  const pagePort = portOf(values['page-port'] ?? '0', 'page-port')
  const sasl = saslOf(values.user, values.mechanism)
  endWhenAsked()

  const allowed = new AllowedAddresses(servers)
  await allowed.open(tls, sasl).catch((error) => {
    if (!error.mechanisms) refuse(`${error.message} (${isLoginRefusal(error) ? '--user' : '--to'})`, 1)
    const wants = `the cluster wants a login (${error.mechanisms.join(', ')})`
    if (values.ui) refuse(`--ui: ${wants}. Add --user`, 1)
    console.error(`tabmq: warning: ${wants}. Without --user, each page must pass sasl to connectKafka`)
  })
  // This bundle has its own copy of the wasm's glue code, which must be initialized before a login or a watch.
  if (sasl || !allowed.canAsk) await openModule()

  const pipes = new Pipes(allowed, { servers, tls }, sasl && credentialsOf(sasl))
  const endpoint = new PageEndpoint({
    command: 'pipe',
    host,
    origins,
    onRefused: (sentence) => console.error(`tabmq: a page was refused: ${sentence}`),
    onPage: (socket) => pipes.serve(socket),
    ...(values.ui && { answer: site }),
  })
  await endpoint.open(pagePort).catch((error) => refuse(`${error.message} (--page-port)`, 1))

  if (!isLoopback(host))
    console.error(
      `tabmq: warning: with --host ${host}, whoever gets the address below can read and change the Kafka cluster`,
    )
  if (values.ui) console.log(`the page is at ${endpoint.pageUrl('pipe')}`)
  if (allowed.canAsk) console.log(`the cluster has these brokers: ${allowed.named.join(', ')}`)
  console.log(`ready. Pages reach it with this address:

    ${endpoint.url}

In a page: const kafka = await connectKafka({ url: '${endpoint.url}' })
Ctrl-C ends the command.`)
}

/**
 * Compares the error's name, because this bundle has its own copy of the class.
 * @param {Error} error
 */
const isLoginRefusal = (error) => error.name === 'KafkaJSSASLAuthenticationError'

/** The addresses that pages may reach: the ones given with --to, and the brokers that the cluster names. */
class AllowedAddresses {
  #servers
  /** @type {import('../../index.js').Admin} */
  #admin
  /** @type {Promise<void> | null} */
  #asking = null

  /**
   * The brokers as the cluster has named them last.
   * @type {string[]}
   */
  named = []

  /** @param {string[]} servers */
  constructor(servers) {
    this.#servers = servers
  }

  /** False if the cluster wants a login that the command lacks. Then `named` comes from the responses to pages. */
  get canAsk() {
    return this.#admin !== undefined
  }

  /**
   * @param {boolean} tls
   * @param {import('../../index.js').SaslOptions | undefined} sasl
   */
  async open(tls, sasl) {
    this.#admin = (await connectKafka({ clientId: 'tabmq-pipe', brokers: this.#servers, ssl: tls, sasl })).admin()
    await this.#ask()
  }

  async #ask() {
    const { brokers } = await this.#admin.describeCluster()
    this.named = brokers.map(({ host, port }) => addressOf(host, port))
  }

  /**
   * Asks the cluster if the address is unknown: it may be that of a new broker.
   * @param {string} address
   */
  async has(address) {
    const isKnown = () => this.#servers.includes(address) || this.named.includes(address)
    if (isKnown() || !this.canAsk) return isKnown()
    this.#asking ??= this.#ask().finally(() => setTimeout(() => (this.#asking = null), DESCRIBE_INTERVAL_MS))
    await this.#asking
    return isKnown()
  }
}

/** The connections of all pages. */
class Pipes {
  #allowed
  #cluster
  #credentials
  #connectionCount = 0

  /**
   * Addresses that can't be reached, and were reported.
   * @type {Set<string>}
   */
  #unreachable = new Set()

  /**
   * @param {AllowedAddresses} allowed
   * @param {{ servers: string[], tls: boolean }} cluster
   * @param {import('../../sasl/credentials.js').Credentials | undefined} credentials the credentials of the command's
   *   login
   */
  constructor(allowed, cluster, credentials) {
    this.#credentials = credentials
    this.#allowed = allowed
    this.#cluster = cluster
  }

  /** @param {import('ws').WebSocket} socket the socket of a page */
  serve(socket) {
    let lastId = 0
    const tunnel = new Tunnel(/** @type {any} */ (socket), (message) => {
      const { type, id, host, port, hasLogin } = message
      const isAddress = typeof host === 'string' && Number.isInteger(port) && port > 0 && port <= PORT_MAX
      const isValid = type === 'connect' && Number.isInteger(id) && id > lastId && isAddress
      if (!isValid) throw new Error(type)
      lastId = id
      const line = tunnel.line(id)
      this.#connect(line, { host, port, hasLogin }, (reason, isLoginRefused) =>
        tunnel.say({ type: 'told', id, reason, isLoginRefused }),
      )
    })
    socket.on('close', (code, reason) => {
      if (code === REFUSED_BY_PAGE) console.error(`tabmq: a page has left: ${printable(String(reason))}`)
      tunnel.ended()
    })
    // The page also gets the brokers that the cluster has named, because the --to addresses may be down by now.
    tunnel.say({
      type: 'hello',
      version: PIPE_VERSION,
      brokers: [...new Set([...this.#cluster.servers, ...this.#allowed.named])],
    })
  }

  /**
   * Connects a page's client to a broker.
   * @param {import('../../net/tunnel.js').TunnelConnection} line
   * @param {{ host: string, port: number, hasLogin?: boolean }} wanted `hasLogin` is true if the page logs in by itself
   * @param {(reason: string | null, isLoginRefused?: true) => void} reportToPage a callback, as in `Route`
   */
  async #connect(line, { host, port, hasLogin }, reportToPage) {
    const address = addressOf(host, port)
    let isClosed = false
    line.onmessage = ({ data }) => (isClosed ||= data === null)
    this.#connectionCount++
    try {
      if (this.#connectionCount > CONNECTIONS_MAX)
        throw new Error(`npx tabmq pipe has ${CONNECTIONS_MAX} connections already`)
      if (!(await this.#allowed.has(address))) throw new Error('it is no broker of the cluster')
    } catch (error) {
      this.#connectionCount--
      this.#report(address, error.message)
      reportToPage(error.message)
      return line.close()
    }
    if (isClosed) return void this.#connectionCount--

    const socket = socketTo(host, port, this.#cluster, (reason) => {
      this.#report(address, reason)
      reportToPage(reason)
    })
    socket.on('close', () => this.#connectionCount--)
    let broker = portForSocket(socket, { reports: true })
    if (this.#credentials && !hasLogin)
      broker = loggingIn(SaslLoginHost, broker, this.#credentials, ({ message }) => {
        this.#report(address, message)
        reportToPage(message, true)
      })

    let watch = this.#allowed.canAsk ? null : new BrokerWatchHost()
    const endWatch = () => {
      watch?.free()
      watch = null
    }
    socket.on('close', endWatch)

    /** The page's bytes that the broker has not taken yet. */
    let unsentBytes = 0
    broker.onmessage = ({ data }) => {
      if (typeof data === 'number') unsentBytes -= data
      else if (data) {
        const named = watch?.received(new Uint8Array(data))
        if (named) this.#allowed.named = named.map((place) => addressOf(...place))
      }
      line.postMessage(data)
    }
    line.onmessage = ({ data }) => {
      if (data?.byteLength) {
        unsentBytes += data.byteLength
        // tabmq's own pages respect this window, so a page that exceeds it is disconnected.
        if (unsentBytes > AHEAD_BYTES) return void socket.destroy()
        if (watch && !watch.sent(new Uint8Array(data))) endWatch()
      }
      broker.postMessage(data)
    }
    line.postMessage(AHEAD_BYTES)
  }

  /**
   * @param {string} address
   * @param {string | null} reason
   */
  #report(address, reason) {
    if (reason === null) return this.#unreachable.delete(address)
    if (!this.#unreachable.has(address)) console.error(`tabmq: ${address} can't be reached: ${reason}`)
    this.#unreachable.add(address)
  }
}
