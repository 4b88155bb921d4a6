// Opens the port of a server.
import { once } from 'node:events'
import { TabmqListenError } from '../../base/index.js'

/** Connections that may wait to be accepted. With Node's 511, a burst of clients would wait a second for TCP's retry. */
const BACKLOG = 4096

/**
 * Resolves with the port's number, or rejects with TabmqListenError.
 * @param {import('node:net').Server} server @param {string} host @param {number} port 0 for a free one
 */
export async function bind(server, host, port) {
  // Failures to accept a connection, for want of file handles. The client tries again.
  server.on('error', () => {})
  await once(server.listen({ host, port, backlog: BACKLOG }), 'listening').catch((error) => {
    throw new TabmqListenError(host, port, error)
  })
  return /** @type {import('node:net').AddressInfo} */ (server.address()).port
}

/** A port for both kinds of addresses reports those of IPv4 as `::ffff:127.0.0.1`. */
export const plain = (address = '') => address.replace(/^::ffff:/, '')
