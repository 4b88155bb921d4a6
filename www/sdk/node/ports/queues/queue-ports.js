// The ports of a queue server: one for each protocol, and the management API. Several services, such as the RabbitMQ
// and the ActiveMQ of a compose file, can share the server, each with its own ports, users and STOMP dialect.
import { X509Certificate } from 'node:crypto'
import { addressOf } from '../../../base/index.js'
import { ClientPort } from './client-port.js'
import { EVERYWHERE, MANAGEMENT_HOST, isLocalName } from '../hosts.js'
import { hostInUrl } from '../kafka/index.js'
import { ManagementPort } from './management-port.js'
import { Security, checkSecurity } from '../../security/index.js'
import { StompWsPort } from './stomp-ws-port.js'

/**
 * The ports, each with the scheme of its URL and RabbitMQ's names for such a listener, without and with TLS. A port's
 * option ends with `Port`, and its URL's name with `Url`.
 */
const KINDS = /** @type {const} */ ({
  amqp: { scheme: 'amqp', listener: ['amqp', 'amqp/ssl'] },
  stomp: { scheme: 'stomp', listener: ['stomp', 'stomp/ssl'] },
  stompWs: { scheme: 'ws', listener: ['http/web-stomp', 'https/web-stomp'] },
  openwire: { scheme: 'tcp', listener: ['openwire', 'openwire/ssl'] },
  activemqAmqp: { scheme: 'amqp', listener: ['activemq-amqp', 'activemq-amqp/ssl'] },
  management: { scheme: 'http', listener: ['http', 'https'] },
})

/**
 * @typedef {keyof typeof KINDS} PortName
 * @typedef {{ [Name in PortName as `${Name}Port`]?: number }} PortNumbers
 * @typedef {{ [Name in PortName as `${Name}Url`]?: string }} Urls
 * @typedef {PortNumbers & { stompDialect?: 'activemq' | 'rabbitmq', host?: string, refusesGuest?: boolean,
 *   hasLocalGuest?: boolean } & Parameters<typeof checkSecurity>[0]} Service
 *   - `refusesGuest`: the service admits only the stored users, as with `users`
 *   - `hasLocalGuest`: like `refusesGuest`, but only for clients that don't come through loopback
 * @typedef {{ protocol: string, host: string, port: number, expires?: number }} Listener an open port
 *   - `protocol`: RabbitMQ's name for the protocol
 *   - `expires`: when the port's certificate expires, in ms since the Unix epoch
 * @typedef {Object} QueuePorts
 * @property {Urls} urls the URLs of the first port of each kind
 * @property {Urls[]} services the URLs of each of the option `services`
 * @property {() => Promise<unknown>} close resolves when all connections are closed
 */

/** Matches the name of a connection, which ends with the address that the client has reached. */
const AT_LOOPBACK = / -> (127\.0\.0\.1|\[::1]):\d+$/

export const PORT_NAMES = /** @type {PortName[]} */ (Object.keys(KINDS))

/**
 * Opens all ports that have a number. If one fails, the others are closed. Its TabmqListenError has the port's
 * `option`, and, if the port belongs to one of `services`, that index as `service`.
 * @param {import('../../../net/queue-tunnel.js').QueueServer} server
 * @param {Service & { host: string, origins?: string[], services?: Service[] }} options
 *   - `host`: where all ports listen, except the management API's
 *   - `services`: further ports, which inherit only `origins`, and `host` if they have none
 * @param {import('../page/inspector.js').InspectorLink} [inspector] if the brokers run in this process
 * @returns {Promise<QueuePorts>}
 */
export async function openQueuePorts(server, { host, origins = [], services = [], ...mainService }, inspector) {
  /** @type {{ close(): Promise<unknown> }[]} */
  const openPorts = []
  /** @type {Listener[]} */
  const listeners = []
  const close = () => Promise.all(openPorts.map((port) => port.close()))

  /**
   * @param {PortName} name
   * @param {Service} service
   * @param {Security} security
   */
  function create(name, { stompDialect, hasLocalGuest }, security) {
    if (name === 'management')
      return new ManagementPort(
        security.guardApi((request) => server.request(request)),
        security,
        { listeners, inspector },
      )

    const stomp = stompDialect === 'rabbitmq' ? 'rabbitmq-stomp' : 'stomp'
    const protocol = name === 'stomp' || name === 'stompWs' ? stomp : name === 'activemqAmqp' ? 'activemq-amqp' : name
    const connect = (/** @type {string} */ client) =>
      (hasLocalGuest && !AT_LOOPBACK.test(client) ? new Security({ users: [] }) : security).announceUsers(
        server.connect(client, protocol),
      )
    return name === 'stompWs'
      ? new StompWsPort(connect, origins, security, stompDialect)
      : new ClientPort(connect, security)
  }

  /**
   * Resolves with the port's URL.
   * @param {PortName} name
   * @param {number} number
   * @param {Service} service
   * @param {Security} security
   */
  async function openPort(name, number, service, security) {
    const port = create(name, service, security)
    openPorts.push(port)
    const [boundHost, boundPort] =
      port instanceof ManagementPort
        ? [MANAGEMENT_HOST, await port.open(number)]
        : [service.host ?? host, await port.open(service.host ?? host, number)]

    const { tls } = checkSecurity(service)
    const expires = tls && Date.parse(new X509Certificate(tls.cert).validTo)
    listeners.push({ protocol: KINDS[name].listener[service.tls ? 1 : 0], host: boundHost, port: boundPort, expires })

    const admits = name === 'management' || name === 'stompWs' ? isLocalName : undefined
    const address = addressOf(
      hostInUrl(EVERYWHERE.includes(boundHost) ? '127.0.0.1' : boundHost, tls, admits),
      boundPort,
    )
    const path = name === 'stompWs' && service.stompDialect === 'rabbitmq' ? '/ws' : ''
    return `${security.scheme(KINDS[name].scheme)}://${address}${path}`
  }

  const securedServices = [mainService, ...services].map((service) => {
    const { users = service.refusesGuest ? [] : undefined, tls } = checkSecurity(service)
    return { service, security: new Security({ users, tls }) }
  })
  /** @type {Urls[]} */
  const urlsByService = []
  for (const { service, security } of securedServices) {
    /** @type {Urls} */
    const urls = {}
    for (const name of PORT_NAMES) {
      const number = service[`${name}Port`]
      try {
        if (number !== undefined) urls[`${name}Url`] = await openPort(name, number, service, security)
      } catch (error) {
        await close()
        throw Object.assign(
          error,
          { option: `${name}Port` },
          urlsByService.length > 0 && { service: urlsByService.length - 1 },
        )
      }
    }
    urlsByService.push(urls)
  }
  return { urls: Object.assign({}, ...[...urlsByService].reverse()), services: urlsByService.slice(1), close }
}
