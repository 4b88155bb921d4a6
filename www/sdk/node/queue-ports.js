// The two ports of a queue server: AMQP, and the management API.
import { addressOf } from '../base/index.js'
import { AmqpPort } from './amqp-port.js'
import { EVERYWHERE } from './hosts.js'
import { MANAGEMENT_HOST, ManagementPort } from './management-port.js'

/**
 * @typedef {Object} QueuePorts
 * @property {{ amqpUrl?: string, managementUrl?: string }} urls of the ports that were asked for
 * @property {() => Promise<unknown>} close resolves when all connections are closed
 */

/**
 * Opens the ports that have a number, or none. The TabmqListenError of one that can't be opened has its `option`.
 * @param {import('../net/queue-tunnel.js').QueueServer} server
 * @param {{ host: string, amqpPort?: number, managementPort?: number }} options host: that of the AMQP port
 * @returns {Promise<QueuePorts>}
 */
export async function openQueuePorts(server, { host, amqpPort, managementPort }) {
  const amqp = new AmqpPort((name) => server.connect(name))
  const management = new ManagementPort((request) => server.request(request))
  /** @type {QueuePorts} */
  const ports = { urls: {}, close: () => Promise.all([amqp.close(), management.close()]) }
  /** @param {string} option @returns {(error: Error) => Promise<never>} */
  const failed = (option) => async (error) => {
    await ports.close()
    throw Object.assign(error, { option })
  }
  if (amqpPort !== undefined) {
    const port = await amqp.open(host, amqpPort).catch(failed('amqpPort'))
    ports.urls.amqpUrl = `amqp://${addressOf(EVERYWHERE.includes(host) ? '127.0.0.1' : host, port)}`
  }
  if (managementPort !== undefined) {
    const port = await management.open(managementPort).catch(failed('managementPort'))
    ports.urls.managementUrl = `http://${MANAGEMENT_HOST}:${port}`
  }
  return ports
}
