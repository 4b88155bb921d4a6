// The listeners of a cluster in Node. Each has a port for every broker, and its own protocol and advertised addresses.
import { addressOf } from '../../../base/index.js'
import { ListenerPorts } from '../../../net/index.js'
import { EVERYWHERE, isLoopback } from '../hosts.js'
import { CertificateNames } from './certificate-names.js'
import { BrokerPorts } from './broker-ports.js'
import { hasLogin, hasTls } from './protocols.js'

/**
 * `configuredOf`: the address in a broker's `advertised.listeners`, which it may not use.
 * @typedef {import('../../../net/listeners.js').Plan & { name: string, protocol: import('./protocols.js').Protocol,
 *   configuredOf?: (id: number) => { host?: string, port: number } | undefined }
 *   & Partial<ReturnType<typeof import('./listener-access.js').listenerAccess>>} Listener
 */

/**
 * What holds for all listeners. ids: of the brokers.
 * @typedef {import('../../security/options.js').SecurityOptions & { host: string, ids: number[],
 *   hasAuthorizer?: boolean }} ListenContext
 */

/** All Kafka listeners of one cluster, with their ports. */
export class Listeners {
  #backend
  #context
  #brokerPorts
  /** @type {{ listener: Listener, ports: ListenerPorts }[]} */
  #all

  /**
   * The URLs of the ports that are not Kafka's.
   * @type {ListenerPorts['urls'] & { registryUrl?: string }}
   */
  urls = {}

  /**
   * Starts the thread of the ports, which `end` ends.
   * @param {import('../../../net/listeners.js').ListenerBackend} backend
   * @param {Listener[]} listeners
   * @param {ListenContext} context
   */
  constructor(backend, listeners, context) {
    this.#backend = backend
    this.#context = context
    const served = listeners.map((listener) => ({
      host: listener.host,
      certificates: certificatesOf(listener, context),
      mayLogIn: listener.mayLogIn,
      mustLogIn: hasLogin(listener.protocol),
      namesClients: Boolean(context.hasAuthorizer) && !hasLogin(listener.protocol),
      configuredHosts: context.ids.flatMap((id) => listener.configuredOf?.(id)?.host?.toLowerCase() ?? []),
    }))
    this.#brokerPorts = new BrokerPorts(served)
    const isTaken = (/** @type {number} */ port) => this.#all.some(({ ports }) => ports.has(port))
    this.#all = listeners.map((listener, number) => ({
      listener,
      ports: new ListenerPorts(backend, { ...listener, number, isTaken }, (id) =>
        this.#brokerPorts.portOfBroker(number, id),
      ),
    }))
  }

  /**
   * Opens all ports. If it rejects, call `end`.
   * @param {Listener['users']} users
   */
  async open(users) {
    // The listeners open in their order, because a listener that can move gives way to those before it.
    for (const { ports } of this.#all) await ports.open()
    if (users) this.#backend.setUsers(users)
    await this.#brokerPorts.serve(this.#backend)
  }

  end() {
    for (const { ports } of this.#all) ports.end()
    this.#brokerPorts.end()
  }

  /** @returns {import('../../../index.js').Addresses} */
  addresses() {
    const byName = (/** @type {(one: { listener: Listener, ports: ListenerPorts }) => unknown} */ of) => ({
      value: Object.fromEntries(this.#all.map((one) => [one.listener.name, of(one)])),
    })
    const first = Object.assign(this.#all[0]?.ports.addresses() ?? [], this.urls)
    // These properties are not enumerable, so the result equals a plain list of addresses.
    const more = {
      listeners: byName(({ ports }) => ports.addresses()),
      protocols: byName(({ listener }) => listener.protocol),
    }
    return /** @type {import('../../../index.js').Addresses} */ (Object.defineProperties(first, more))
  }

  /** Resolves when the ports of all running brokers are open. Rejects if one can't be opened. */
  async settled() {
    await Promise.all(this.#all.map(({ ports }) => ports.settled()))
  }

  /**
   * Returns a listener's ports, or [] if it is not open.
   * @param {Listener} listener
   */
  portsOf(listener) {
    return this.#all.flatMap((one) => (one.listener === listener ? one.ports.byBroker().map(([, port]) => port) : []))
  }

  /** Returns a warning for each way in which the open listeners differ from what their users may expect. */
  warnings() {
    const all = this.#all.flatMap(({ listener, ports }) => [
      ...portWarnings(listener, ports.byBroker()),
      ...addressWarnings(listener, ports.byBroker()),
      ...certificateWarnings(listener, ports.byBroker(), this.#context),
    ])
    // Listeners mostly share their certificate, so its warning is given for the first one only.
    const causeOf = (/** @type {string} */ warning) => warning.replace(/, where listener \S+/, '')
    return all.filter((one, at) => all.findIndex((other) => causeOf(other) === causeOf(one)) === at)
  }
}

/**
 * @param {Listener} listener
 * @param {ListenContext} setting
 */
const certificatesOf = ({ certificates, protocol }, { tls }) => certificates ?? (tls && hasTls(protocol) ? [tls] : [])

/**
 * Describes a listener as a row of the command's table of ports.
 * @param {Listener} listener
 * @param {number[]} ports
 */
export const rowOf = ({ name, isOpen = true, host, protocol, certificates = [] }, ports) => ({
  name,
  isOpen,
  host,
  ports,
  login: hasLogin(protocol),
  tls: hasTls(protocol),
  clientCertificate: certificates.some(({ ca, isCertificateOptional }) => ca && !isCertificateOptional),
})

/** @typedef {[id: number, port: number][]} Ports */

/**
 * @param {Listener} listener
 * @param {Ports} ports
 */
function portWarnings({ name, portOf }, ports) {
  const moved = ports.filter(([id, port]) => portOf(id) !== 0 && portOf(id) !== port)
  return moved.map(
    ([id, port]) => `listener ${name} of broker ${id} has port ${port}, because ${portOf(id)} is not free`,
  )
}

/**
 * One warning is enough, since the brokers' addresses are alike.
 * @param {Listener} listener
 * @param {Ports} ports
 */
function addressWarnings({ name, host: boundHost, advertisedOf, configuredOf }, ports) {
  const warnings = ports.flatMap(([id, port]) => {
    const configured = configuredOf?.(id)
    if (!configured) return []
    const { host, port: advertisedPort = port } = advertisedOf(id, port)
    const address = addressOf(host ?? boundHost, advertisedPort)
    if (advertisedPort !== port || (host && !isLoopback(host)))
      return `advertised.listeners sends clients to ${address}. If clients can't reach tabmq at that address, set advertise (--advertise 127.0.0.1)`
    if (host || !configured.host || isLoopback(configured.host)) return []
    const instead = EVERYWHERE.includes(boundHost) ? `port ${port} of the address that they have used` : address
    return `listener ${name} tells clients to connect to ${instead} instead of ${addressOf(configured.host, configured.port)}. To keep that address, set advertise or listeners (--advertise, --listener)`
  })
  return warnings.slice(0, 1)
}

/**
 * @param {Listener} listener
 * @param {Ports} ports
 * @param {ListenContext} context
 */
function certificateWarnings(listener, ports, context) {
  const { name, host: boundHost, advertisedOf } = listener
  const certificates = certificatesOf(listener, context)
  return ports.flatMap(([id, port]) => {
    const tls = certificates.at(id - 1) ?? certificates.at(-1)
    if (!tls) return []
    const names = new CertificateNames(tls.cert)
    const { host } = advertisedOf(id, port)
    if (host) return names.has(host) ? [] : `the certificate does not name ${host}, which listener ${name} advertises`
    if (EVERYWHERE.includes(boundHost) || names.has(boundHost)) return []
    const other = names.hostFor(boundHost)
    const advice = other === boundHost ? 'Set advertise to a name that it has' : `Connect clients to ${other}`
    return `the certificate does not name ${boundHost}, where listener ${name} listens. ${advice}`
  })
}
