// Clients of a Kafka cluster that tabmq does not run. Node connects to it over TCP (node/ports/tcp.js). A page can't,
// so it needs `npx tabmq pipe` (pipe.js).
import { SaslLoginHost } from '../tabmq.js'
import {
  DAY_MS,
  KafkaJSConnectionError,
  KafkaJSNonRetriableError,
  KafkaJSRequestTimeoutError,
  TabmqOptionError,
  addressOf,
  coded,
  placeAt,
} from '../base/index.js'
import { asking, closingForMany, openModule, tcp } from '../platform/index.js'
import { credentialsOf, loggingIn } from '../sasl/index.js'
import { BatchReader, Handlers, Kafka, lend } from '../kafka/index.js'
import { exportTopic, importTopic } from '../files/index.js'
import { ConnectionProbe, USE_SASL, askMechanisms } from './connection-probe.js'
import { Pipe } from './pipe.js'

/** The time in which a broker must answer for the first time, in ms, unless `requestTimeout` is set higher. */
const ANSWER_WAIT_MS = 10000

/**
 * A way to the brokers. `connect` returns a client's port, and calls `told` with null when the broker is connected, and
 * with the reason when it can't be.
 * @typedef {object} Route
 * @property {(host: string, port: number, told: (reason: string | null) => void) => MessagePort} connect
 * @property {() => void} close
 *
 * @typedef {import('../kafka/kafka.js').ClusterEnd} ClusterEnd
 */

/**
 * @param {import('../index.js').ConnectOptions & { route?: Route }} given route: not public; the page's way to the
 *   brokers of its Lab. They may all be down, so none has to answer.
 */
export async function connectKafka(given) {
  const { brokers, url, ssl = false, sasl, wasmUrl, signal, route: own, ...options } = given ?? {}
  signal?.throwIfAborted()
  if (url !== undefined) {
    if (brokers !== undefined) throw new TabmqOptionError('brokers', 'is of no use with url: npx tabmq pipe knows them')
    if (ssl) throw new TabmqOptionError('ssl', 'is of no use with url: start npx tabmq pipe with --tls')
  } else if (brokers !== undefined) checkBrokers(brokers)
  const credentials = sasl ? credentialsOf(sasl) : undefined
  const closing = closingForMany()
  /**
   * Another attempt would be refused, too, so all clients end with this error.
   * @param {Error} error
   */
  const refused = (error) => {
    closing.abort(error)
    route.close()
  }
  /** @type {Route} */
  const route =
    own ?? (url === undefined ? tcp(brokers, ssl) : new Pipe(String(url), { isOwn: Boolean(sasl), refused }))
  const close = () =>
    Handlers.close(closing.signal, () => {
      closing.abort(new KafkaJSNonRetriableError('The connection to the cluster was closed'))
      route.close()
    })
  try {
    return await asking(async () => {
      const servers = brokers ? [...brokers] : await /** @type {Pipe} */ (route).servers()
      const module = await openModule(wasmUrl)
      const { kafka, end } = await reach(route, servers, closing.signal, options, {
        mustAnswer: !own,
        usesTls: Boolean(ssl),
        logIn: credentials && ((port) => loggingIn(SaslLoginHost, port, credentials, refused)),
      })
      return Object.assign(kafka, clusterCalls(end, module, options), {
        close,
        [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]: close,
      })
    }, signal)
  } catch (error) {
    await close()
    throw error
  }
}

/** @param {any} brokers */
function checkBrokers(brokers) {
  const wrong = Array.isArray(brokers) ? brokers.find((broker) => !placeAt(broker)) : brokers
  if (wrong === undefined && brokers.length > 0) return
  throw new TabmqOptionError('brokers', "must be a list of addresses with ports, such as ['localhost:9092']")
}

/**
 * Resolves with the clients' factory when a broker has answered.
 * @param {Route} route
 * @param {string[]} servers
 * @param {AbortSignal} closed
 * @param {any} options
 * @param {{ mustAnswer: boolean, usesTls: boolean, logIn?: (port: MessagePort) => MessagePort }} how
 */
async function reach(route, servers, closed, options, { mustAnswer, usesTls, logIn }) {
  /**
   * Why addresses can't be reached, as logged.
   * @type {Map<string, string>}
   */
  const troubles = new Map()
  let isReached = false
  const givingUp = new AbortController()
  const trouble = () => [...troubles].map(([address, reason]) => `${address}: ${reason}`).join('; ')
  /** @type {ClusterEnd['connect']} */
  const connect = (host, port) =>
    route.connect(host, port, (reason) => {
      const address = addressOf(host, port)
      if (reason === null) return void troubles.delete(address)
      if (isReached && !troubles.has(address)) kafka.logger().warn(`${address} can't be reached: ${reason}`)
      troubles.set(address, reason)
      if (servers.every((server) => troubles.has(server))) givingUp.abort(new KafkaJSConnectionError(trouble()))
    })
  const loggedIn = logIn ?? ((port) => port)
  /** @type {ClusterEnd} */
  const end = {
    connect: (host, port) => loggedIn(connect(host, port)),
    bootstrapServers: () => servers,
    closed,
    onRebalance: () => () => {},
    brokersStay: () => true,
  }
  const kafka = new Kafka(end, options)
  if (!mustAnswer) return { kafka, end }
  const contact = new ConnectionProbe()
  /** @type {(() => void) | undefined} */
  let stopAsking
  /** @type {string[] | undefined} */
  let mechanisms
  /**
   * A broker that wants a login hangs up on a client without one.
   * @param {[string, number]} place
   */
  const askForLogin = (...place) => {
    if (logIn) return
    stopAsking ??= askMechanisms(connect(...place), (offered) => {
      mechanisms = offered
      givingUp.abort(new KafkaJSConnectionError(`${addressOf(...place)} wants a login (${offered.join(', ')})`))
    })
  }
  /** @type {Set<string>} */
  const withTls = new Set()
  /**
   * Another attempt would get the same answer.
   * @param {[string, number]} place
   */
  const wantsTls = (...place) => {
    withTls.add(addressOf(...place))
    if (servers.every((server) => withTls.has(server))) givingUp.abort(new KafkaJSConnectionError('TLS is required'))
  }
  /** @type {ClusterEnd} */
  const watched = {
    ...end,
    connect: (...place) =>
      loggedIn(
        contact.watch(
          connect(...place),
          () => askForLogin(...place),
          () => wantsTls(...place),
        ),
      ),
  }
  const firstWait = Math.max(ANSWER_WAIT_MS, options.requestTimeout ?? 0)
  const admin = new Kafka(watched, options).admin({ timeout: Math.min(3 * firstWait, DAY_MS), signal: givingUp.signal })
  const late = new KafkaJSRequestTimeoutError(coded('unanswered', 'No answer within {ms} ms', { ms: firstWait }))
  const timer = setTimeout(() => contact.isPromising || givingUp.abort(late), firstWait)
  try {
    await admin.describeCluster()
  } catch (error) {
    if (!(error instanceof KafkaJSRequestTimeoutError || error instanceof KafkaJSConnectionError)) throw error
    const why = mechanisms
      ? `${error.message}: ${USE_SASL}`
      : trouble() || contact.reason(servers.join(', '), usesTls, Boolean(logIn))
    const said = coded('clusterAway', "The cluster can't be reached: {cause}", { cause: why })
    throw Object.assign(
      new KafkaJSConnectionError(said, { cause: error, retriable: !mechanisms }),
      mechanisms && { mechanisms },
    )
  } finally {
    stopAsking?.()
    // The admin's connections may still be hung up on.
    stopAsking = () => {}
    clearTimeout(timer)
    admin.disconnect().catch(() => {})
  }
  troubles.clear()
  isReached = true
  return { kafka, end }
}

/**
 * The calls of a cluster that need only Kafka's protocol.
 * @param {ClusterEnd} end
 * @param {WebAssembly.Module} module
 * @param {object} options of the clients
 */
function clusterCalls(end, module, options) {
  const kafka = (others = {}) => new Kafka(end, { ...options, ...others })
  /** @type {BatchReader | undefined} */
  let reader
  return {
    withOptions: kafka,
    lend: () => lendThrough(end, module),
    fetchBatches: async (given = {}) => (reader ??= new BatchReader(kafka())).fetch(given),
    /** @param {string} topic */
    exportTopic: (topic, given = {}) => exportTopic({ kafka }, topic, given),
    /**
     * @param {string} topic
     * @param {Record<string, Uint8Array>} files
     */
    importTopic: (topic, files, given = {}) => importTopic({ kafka }, topic, files, given),
  }
}

/**
 * Lends a client to a worker. This thread has the sockets, so it passes the worker's bytes on.
 * @param {ClusterEnd} end
 * @param {WebAssembly.Module} module
 */
function lendThrough(end, module) {
  /** @type {Set<() => void>} */
  const closers = new Set()
  return lend({
    end,
    module,
    connect(host, port, worker) {
      const broker = end.connect(host, port)
      const close = () => {
        closers.delete(close)
        broker.postMessage(null)
        worker.close()
      }
      closers.add(close)
      broker.onmessage = ({ data }) => worker.postMessage(data)
      worker.onmessage = ({ data }) => (data === null ? close() : broker.postMessage(data))
      return null
    },
    ended: () => closers.forEach((close) => close()),
  })
}
