// The ports of a queue server: one for each protocol, and the management API.
import { addressOf } from '../../../base/index.js'
import { ClientPort } from './client-port.js'
import { EVERYWHERE } from '../hosts.js'
import { MANAGEMENT_HOST, ManagementPort } from './management-port.js'
import { Security, checkSecurity } from '../../security/index.js'
import { StompWsPort } from './stomp-ws-port.js'

/** The ports, each with the scheme of its URL. Its option ends with `Port`, and its URL's name with `Url`. */
const SCHEMES = /** @type {const} */ ({
  amqp: 'amqp',
  stomp: 'stomp',
  stompWs: 'ws',
  openwire: 'tcp',
  management: 'http',
})

/**
 * @typedef {keyof typeof SCHEMES} PortName
 * @typedef {{ [Name in PortName as `${Name}Port`]?: number }} PortNumbers
 * @typedef {Object} QueuePorts
 * @property {{ [Name in PortName as `${Name}Url`]?: string }} urls of the ports that were asked for
 * @property {() => Promise<unknown>} close resolves when all connections are closed
 */

export const PORT_NAMES = /** @type {PortName[]} */ (Object.keys(SCHEMES))

/**
 * Opens the ports that have a number, or none. The TabmqListenError of one that can't be opened has its `option`.
 * @param {import('../../../net/queue-tunnel.js').QueueServer} server
 * @param {PortNumbers & { host: string, origins?: string[] } & Parameters<typeof checkSecurity>[0]} options host: that of
 *   all but the management API
 * @returns {Promise<QueuePorts>}
 */
export async function openQueuePorts(server, { host, origins = [], users, tls, ...numbers }) {
  const security = new Security(checkSecurity({ users, tls }))
  /** @type {{ close(): Promise<unknown> }[]} */ const open = []
  /** @type {QueuePorts} */ const ports = { urls: {}, close: () => Promise.all(open.map((port) => port.close())) }

  /** Resolves with the port's address. @param {PortName} name @param {number} number */
  async function openPort(name, number) {
    if (name === 'management') {
      const port = new ManagementPort(
        security.guardApi((request) => server.request(request)),
        security,
      )
      open.push(port)
      return `${MANAGEMENT_HOST}:${await port.open(number)}`
    }
    const connect = (/** @type {string} */ client) =>
      security.announceUsers(server.connect(client, name === 'stompWs' ? 'stomp' : name))
    const port = name === 'stompWs' ? new StompWsPort(connect, origins, security) : new ClientPort(connect, security)
    open.push(port)
    return addressOf(EVERYWHERE.includes(host) ? '127.0.0.1' : host, await port.open(host, number))
  }

  for (const name of PORT_NAMES) {
    const number = numbers[`${name}Port`]
    try {
      if (number !== undefined)
        ports.urls[`${name}Url`] = `${security.scheme(SCHEMES[name])}://${await openPort(name, number)}`
    } catch (error) {
      await ports.close()
      throw Object.assign(error, { option: `${name}Port` })
    }
  }
  return ports
}
