// Opens the port of a server.
/** @import { AddressInfo, Server } from 'node:net' */
import { once } from 'node:events'
import { connect } from 'node:net'
import { TabmqListenError } from '../../base/index.js'
import { isLoopback } from './hosts.js'

/**
 * Connections that may wait to be accepted. With Node's 511, a burst of clients would wait a second for TCP's retry.
 */
const BACKLOG = 4096
/**
 * How long `checkUnused` waits for a connection, in ms. Windows takes seconds to refuse a connection, while a local
 * server accepts one at once.
 */
const PROBE_MS = 200

/**
 * Rejects as `listen` does on Linux if another program has this port on all addresses, as Docker does. macOS and
 * Windows would bind it, and that program would lose its local clients.
 * @param {string} host
 * @param {number} port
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
 * Opens the port of `first` at the other address of localhost too, because some clients try only one. It does nothing
 * if the machine lacks that address, and warns if another program has the port there.
 * @param {Server} first listens already
 * @param {Server} second
 * @param {string} host that `first` was given
 * @param {number} requestedPort the port that `first` was given
 */
export async function listenBeside(first, second, host, requestedPort) {
  const { address, port } = /** @type {AddressInfo} */ (first.address())
  if (host !== 'localhost' && address !== '127.0.0.1' && address !== '0.0.0.0') return
  const other = address === '::1' ? '127.0.0.1' : '::1'
  /** @type {NodeJS.ErrnoException | undefined} */
  let error = await checkUnused(other, requestedPort).catch((error) => error)
  if (!first.listening) return
  // `once` would not do, because a server that is closed first emits neither `listening` nor `error`.
  error ??= await new Promise((resolve) => {
    second.on('error', resolve).on('close', resolve).on('listening', resolve)
    second.listen({ host: other, port, backlog: BACKLOG })
  })
  if (!first.listening) second.close()
  else if (requestedPort !== 0 && error?.code === 'EADDRINUSE') {
    const workingAddress = other === '::1' ? '127.0.0.1' : '[::1]'
    console.warn(`tabmq: another program has port ${port} at ${other}, so use ${workingAddress} in place of localhost`)
  }
}

/** The servers of one port: one for its host, and one for `listenBeside`. */
export class Servers {
  #all

  /** @param {() => Server & { closeAllConnections?: () => void }} create */
  constructor(create) {
    this.#all = [create(), create()]
  }

  /**
   * Resolves with the port's number, or rejects with TabmqListenError.
   * @param {string} host
   * @param {number} port 0 for a free one
   */
  async open(host, port) {
    const [first, second] = this.#all
    // Accepting fails when file descriptors run out. That is ignored, because the client tries again.
    first.on('error', () => {})
    try {
      await checkUnused(host, port)
      await once(first.listen({ host, port, backlog: BACKLOG }), 'listening')
    } catch (error) {
      throw new TabmqListenError(host, port, error)
    }
    const bound = /** @type {AddressInfo} */ (first.address()).port
    await listenBeside(first, second, host, port)
    return bound
  }

  /** Closes the port and its connections of HTTP. Resolves when the other connections have ended too. */
  async close() {
    const closed = this.#all.map((server) => new Promise((resolve) => server.close(resolve)))
    for (const server of this.#all) server.closeAllConnections?.()
    await Promise.all(closed)
  }
}

/** Removes the prefix with which a dual-stack socket reports an IPv4 address, as in `::ffff:127.0.0.1`. */
export const plain = (address = '') => address.replace(/^::ffff:/, '')
