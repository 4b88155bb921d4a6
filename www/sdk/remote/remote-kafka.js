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
 * A way to the brokers. `connect` returns a client's port, and calls `report` with null when the broker is connected,
 * and with the reason when it can't be.
 * @typedef {object} Route
 * @property {(host: string, port: number, report: (reason: string | null) => void) => MessagePort} connect
 * @property {() => void} close
 *
 * @typedef {import('../kafka/kafka.js').ClusterEnd} ClusterEnd
 */

/**
 * @param {import('../index.js').ConnectOptions & { route?: Route }} given route: not public; the page's way to the
 *   brokers of its Lab. They may all be down, so none has to answer.
 */
export async function connectKafka(given) {
  const { brokers, url, ssl = false, sasl, wasmUrl, signal, route: givenRoute, ...options } = given ?? {}
  signal?.throwIfAborted()
  if (url !== undefined) {
    if (brokers !== undefined) throw new TabmqOptionError('brokers', 'is of no use with url: npx tabmq pipe knows them')
    if (ssl) throw new TabmqOptionError('ssl', 'is of no use with url: start npx tabmq pipe with --tls')
  } else if (brokers !== undefined) checkBrokers(brokers)
  const credentials = sasl ? credentialsOf(sasl) : undefined

  const closing = closingForMany()
  /**
   * Handles a refusal. Another attempt would be refused too, so all clients end with this error.
   * @param {Error} error
   */
  const onRefused = (error) => {
    closing.abort(error)
    route.close()
  }
  /** @type {Route} */
  const route =
    givenRoute ??
    (url === undefined ? tcp(brokers, ssl) : new Pipe(String(url), { isOwn: Boolean(sasl), refused: onRefused }))
  const close = () =>
    Handlers.close(closing.signal, () => {
      closing.abort(new KafkaJSNonRetriableError('The connection to the cluster was closed'))
      route.close()
    })
  try {
    return await asking(async () => {
      const servers = brokers ? [...brokers] : await /** @type {Pipe} */ (route).servers()
      const module = await openModule(wasmUrl)
      const { kafka, end } = await reachCluster(route, servers, closing.signal, options, {
        mustAnswer: !givenRoute,
        usesTls: Boolean(ssl),
        logIn: credentials && ((port) => loggingIn(SaslLoginHost, port, credentials, onRefused)),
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
  const invalid = Array.isArray(brokers) ? brokers.find((broker) => !placeAt(broker)) : brokers
  if (invalid === undefined && brokers.length > 0) return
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
async function reachCluster(route, servers, closed, options, { mustAnswer, usesTls, logIn }) {
  /**
   * Why addresses can't be reached, as logged.
   * @type {Map<string, string>}
   */
  const failures = new Map()
  let isReached = false
  const givingUp = new AbortController()
  const describeFailures = () => [...failures].map(([address, reason]) => `${address}: ${reason}`).join('; ')
  /** @type {ClusterEnd['connect']} */
  const connect = (host, port) =>
    route.connect(host, port, (reason) => {
      const address = addressOf(host, port)
      if (reason === null) return void failures.delete(address)
      if (isReached && !failures.has(address)) kafka.logger().warn(`${address} can't be reached: ${reason}`)
      failures.set(address, reason)
      if (servers.every((server) => failures.has(server)))
        givingUp.abort(new KafkaJSConnectionError(describeFailures()))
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

  const probe = new ConnectionProbe()
  /** @type {(() => void) | undefined} */
  let stopAsking
  /** @type {string[] | undefined} */
  let mechanisms
  /**
   * Asks a broker that has hung up for its SASL mechanisms, because that is how it treats a client without a login.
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
   * Gives up once all bootstrap servers want TLS, because another attempt would get the same answer.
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
        probe.watch(
          connect(...place),
          () => askForLogin(...place),
          () => wantsTls(...place),
        ),
      ),
  }

  const firstWait = Math.max(ANSWER_WAIT_MS, options.requestTimeout ?? 0)
  const admin = new Kafka(watched, options).admin({ timeout: Math.min(3 * firstWait, DAY_MS), signal: givingUp.signal })
  const timeoutError = new KafkaJSRequestTimeoutError(
    coded('unanswered', 'No answer within {ms} ms', { ms: firstWait }),
  )
  const timer = setTimeout(() => probe.isPromising || givingUp.abort(timeoutError), firstWait)
  try {
    await admin.describeCluster()
  } catch (error) {
    if (!(error instanceof KafkaJSRequestTimeoutError || error instanceof KafkaJSConnectionError)) throw error
    const why = mechanisms
      ? `${error.message}: ${USE_SASL}`
      : describeFailures() || probe.reason(servers.join(', '), usesTls, Boolean(logIn))
    const message = coded('clusterAway', "The cluster can't be reached: {cause}", { cause: why })
    throw Object.assign(
      new KafkaJSConnectionError(message, { cause: error, retriable: !mechanisms }),
      mechanisms && { mechanisms },
    )
  } finally {
    stopAsking?.()
    // A broker may still hang up on the admin's connections. This keeps `askForLogin` from asking then.
    stopAsking = () => {}
    clearTimeout(timer)
    admin.disconnect().catch(() => {})
  }

  failures.clear()
  isReached = true
  return { kafka, end }
}

/**
 * The calls of a cluster that need only Kafka's protocol.
 * @param {ClusterEnd} end
 * @param {WebAssembly.Module} module
 * @param {object} options the options of the clients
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
