// What RabbitMQ and ActiveMQ services have in common: their ports and logins.
import { isLoopback } from '../../ports/hosts.js'

/** @typedef {import('../../ports/queues/queue-ports.js').PortName} PortName */
/**
 * Ports of different kinds with the same TLS. addresses: as in access.js.
 * @typedef {import('../../ports/queues/queue-ports.js').PortNumbers & Tls & { stompDialect?: 'activemq' | 'rabbitmq',
 *   addresses?: { [Kind in PortName]?: string[] } }} FilePorts
 * @typedef {object} Tls
 * @property {{ cert?: string, key?: string, ca?: string }} [tls]
 * @property {import('../../access.js').UnmetRequirement[]} [unmet]
 *
 * @typedef {{ kind: PortName, address?: string, secure?: Tls }} ServicePort A port of a service. `address` is where it
 *   listens in the container.
 * @typedef {object} FileUser
 * @property {string} name
 * @property {string} password
 * @property {string} [vhost]
 */
/**
 * `ignore` is set for definitions that come from a command. A command that fails doesn't stop a broker, so they are
 * ignored with a warning if they are refused.
 * @typedef {object} Definitions
 * @property {string} path
 * @property {string} text
 * @property {(why: string) => void} [ignore]
 */
/**
 * @typedef {Object} QueueService
 * @property {string} name
 * @property {boolean} [isJms] it is ActiveMQ or Artemis
 * @property {FilePorts[]} ports the first has the service's main ports. Others have a second port of a kind, or TLS
 * @property {Definitions[]} definitions to load in this order
 * @property {string} [login] set if it keeps strangers out, and equal for services with the same users
 * @property {import('./image-versions.js').NamedVersion} [namedVersion] the version of a RabbitMQ service that has an
 *   image
 * @property {Record<string, number>} [limits] the limits of a RabbitMQ service, by the keys of rabbitmq.conf
 * @property {string[]} doubts why tabmq can't check its logins
 * @property {string} [unenforced] why tabmq can't limit its users as the service would
 * @property {Record<string, string>} [users] the users of an ActiveMQ service. RabbitMQ's are in the definitions
 * @property {FileUser[]} [created] the users that RabbitMQ would create once, and not at each start
 * @property {boolean} [admitsGuest] whether a RabbitMQ service has the user guest with the password guest
 * @property {[port: number, why: string][]} skippedPorts
 * @property {string[]} warnings
 */

/**
 * The `login` of a service with these users.
 * @param {unknown[][]} users each with its password
 */
export const loginWith = (users) => JSON.stringify(users.map((user) => JSON.stringify(user)).sort())

/**
 * @param {string} cause
 * @returns {import('../../access.js').UnmetRequirement}
 */
export const noCertificate = (cause) => ({ need: 'tls', cause, flag: '--tls-cert with --tls-key' })

/**
 * The ports on this machine for the published ports of a service. One that publishes none gets its main port for this
 * machine, or nothing could reach it.
 * @param {import('../compose/service.js').Service} service
 * @param {Map<number, ServicePort>} served by the container's port; the main one first
 * @param {Record<number, string>} unsupported why, by the container's port
 * @param {number[]} onHostNetwork the ports that open there
 */
export function portsOf(service, served, unsupported, onHostNetwork) {
  const published = service.published() ?? new Map(onHostNetwork.map((port) => [port, [port]]))
  /** @type {FilePorts[]} */
  const plain = []
  /** @type {FilePorts[]} */
  const secured = []
  /** @type {Pick<QueueService, 'skippedPorts' | 'warnings'>} */
  const result = { skippedPorts: [], warnings: [] }

  /**
   * @param {ServicePort} one
   * @param {number} port
   * @param {string[]} addresses
   */
  function add({ kind, address = '', secure }, port, addresses) {
    const reusable = secure ? undefined : plain.find((ports) => ports[`${kind}Port`] === undefined)
    /** @type {FilePorts} */
    const ports = reusable ?? { ...secure }
    if (!reusable) (secure ? secured : plain).push(ports)
    ports[`${kind}Port`] = port
    ports.addresses = {
      ...ports.addresses,
      [kind]: isLoopback(address) || !service.published() ? [address] : addresses,
    }
  }

  for (const [inside, outside] of published) {
    const one = served.get(inside)
    if (!one) result.skippedPorts.push([outside[0] || inside, unsupported[inside] ?? 'tabmq has no such port'])
    else for (const port of new Set(outside)) add(one, port, service.addressesOf(inside, port))
  }

  // ActiveMQ's AMQP 1.0 does not count, because its port opens only if it is free.
  const forClients = [...served].filter(([, { kind }]) => kind !== 'management' && kind !== 'activemqAmqp')
  if (forClients.length > 0 && !forClients.some(([port]) => published.has(port))) {
    const [[port, main]] = forClients
    add(main, port, [])
    const publishedText = [...published.keys()].some((inside) => served.get(inside)?.kind === 'activemqAmqp')
      ? 'only a port for AMQP 1.0'
      : 'no port for clients that tabmq serves'
    result.warnings.push(`${service.name} publishes ${publishedText}, so it gets its own port ${port}`)
  }

  const isOptional = (/** @type {FilePorts} */ { addresses = {} }) => Object.keys(addresses).join() === 'activemqAmqp'
  const ports = [...plain, ...secured].sort((one, other) => Number(isOptional(one)) - Number(isOptional(other)))
  return { ...result, ports }
}
