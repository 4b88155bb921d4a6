// Opens the port of a server.
import { once } from 'node:events'
import { connect } from 'node:net'
import { TabmqListenError } from '../../base/index.js'
import { isLoopback } from './hosts.js'

/** Connections that may wait to be accepted. With Node's 511, a burst of clients would wait a second for TCP's retry. */
const BACKLOG = 4096
/** In ms. Windows takes seconds to refuse a connection, while a local server accepts one at once. */
const PROBE_MS = 200

/**
 * Rejects as `listen` does on Linux if another program has this port on all addresses, as Docker does. macOS and Windows
 * would bind it, and that program would lose its local clients.
 * @param {string} host @param {number} port
 */
export async function checkUnused(host, port, platform = process.platform) {
  if (platform === 'linux' || port === 0 || !isLoopback(host)) return
  const socket = connect({ host, port, signal: AbortSignal.timeout(PROBE_MS) }).on('error', () => {})
  const isUsed = await once(socket, 'connect').then(
    () => true,
    () => false,
  )
  socket.destroy()
  if (isUsed) throw Object.assign(new Error('address already in use'), { code: 'EADDRINUSE' })
}

/**
 * Resolves with the port's number, or rejects with TabmqListenError.
 * @param {import('node:net').Server} server @param {string} host @param {number} port 0 for a free one
 */
export async function bind(server, host, port) {
  // Failures to accept a connection, for want of file handles. The client tries again.
  server.on('error', () => {})
  try {
    await checkUnused(host, port)
    await once(server.listen({ host, port, backlog: BACKLOG }), 'listening')
  } catch (error) {
    throw new TabmqListenError(host, port, error)
  }
  return /** @type {import('node:net').AddressInfo} */ (server.address()).port
}

/** A port for both kinds of addresses reports those of IPv4 as `::ffff:127.0.0.1`. */
export const plain = (address = '') => address.replace(/^::ffff:/, '')
