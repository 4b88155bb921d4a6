// The script of the thread that serves the brokers' TCP ports. It passes each connection to its broker through the
// broker's acceptor (acceptors.js).
import { workerData } from 'node:worker_threads'
import { CertificateNames } from './certificate-names.js'
import { BrokerPort } from './broker-port.js'
import { clientNames } from './client-names.js'
import { serveCalls } from '../ports-calls.js'
import { Security } from '../../security/index.js'

/**
 * What this thread knows of a listener. configuredHosts: as in `CertificateNames.hostFor`.
 * certificates: of each broker, where further brokers take the last. Empty without TLS.
 * @typedef {object} PortSettings
 * @property {string} host
 * @property {import('../../security/options.js').Tls[]} certificates
 * @property {boolean} mustLogIn
 * @property {boolean} [mayLogIn]
 * @property {boolean} namesClients the authorizer knows a client by its certificate
 * @property {string[]} configuredHosts
 */

/** @type {{ listeners: PortSettings[] }} */
const { listeners } = workerData
/**
 * The ports, by the listener's number and the broker's id.
 * @type {Map<number, BrokerPort>[]}
 */
const brokerPorts = listeners.map(() => new Map())
/**
 * The acceptors, by the broker's id.
 * @type {Map<number, MessagePort | null>}
 */
const acceptors = new Map()

/**
 * @param {number} listener
 * @param {number} id
 */
function newBrokerPort(listener, id) {
  const { host, certificates, mustLogIn, mayLogIn, namesClients, configuredHosts } = listeners[listener]
  const tls = certificates.at(id - 1) ?? certificates.at(-1)
  const names = tls && new CertificateNames(tls.cert)
  const userOf = namesClients && tls?.ca ? clientNames(tls.mappingRules) : undefined
  /** @type {ConstructorParameters<typeof BrokerPort>[1]} */
  function connect(client, address, socket) {
    const tlsSocket = /** @type {import('node:tls').TLSSocket} */ (socket)
    const acceptor = acceptors.get(id)
    if (!acceptor) throw new Error(`Broker ${id} is not running`)
    const reached = names ? names.hostFor(address, tlsSocket.servername || undefined, configuredHosts) : address
    const user = userOf?.(tlsSocket)
    const { port1, port2: end } = new MessageChannel()
    acceptor.postMessage({ end, host: client, reached, listener, mustLogIn, mayLogIn, user }, [end])
    return port1
  }
  return new BrokerPort(host, connect, { security: new Security({ tls }) })
}

const calls = {
  /**
   * Resolves with the port's number.
   * @param {number} listener
   * @param {number} id
   * @param {number} port
   * @param {number} [patience]
   */
  async open(listener, id, port, patience) {
    const brokerPort = brokerPorts[listener].get(id) ?? newBrokerPort(listener, id)
    brokerPorts[listener].set(id, brokerPort)
    await brokerPort.open(port, patience)
    return brokerPort.port
  },
  /**
   * @param {number} listener
   * @param {number} id
   */
  shut(listener, id) {
    brokerPorts[listener].get(id)?.shut()
  },
  /**
   * @param {number} id
   * @param {MessagePort | null} acceptor
   */
  useAcceptor(id, acceptor) {
    // The connections to a broker that was killed silently end when it is back.
    for (const byBroker of brokerPorts) byBroker.get(id)?.hangUp()
    acceptors.get(id)?.close()
    acceptors.set(id, acceptor)
  },
}
serveCalls(calls)

/** @typedef {typeof calls} BrokerPortCalls */
