// A TCP port for the clients of queues. Their bytes pass through this thread unread, to and from the queue server.
//
// Flow control, both ways: a socket is paused while more than WINDOW_BYTES from it wait for the server, and the server
// learns how many bytes have been written to the socket. So a connection costs a bounded amount of memory, whatever its
// client does.
//
// Three kinds of message pass to and from the server: a buffer is data, a number is a credit for that many bytes, and
// null ends the connection.
import { addressOf, postBytes } from '../../../base/index.js'
import { Servers, plain } from '../bind.js'

/** The most bytes from one socket that may wait for the queue server before the socket is paused. */
const WINDOW_BYTES = 1024 * 1024
/** The time in which a client must take the last bytes of a connection that the server has closed, in ms. */
const LINGER_MS = 5000
/** The time that clients get for their last bytes when the whole port closes, in ms. */
export const LAST_LINGER_MS = 500
/** Each report wakes the server's thread, so written bytes are reported in steps of this size. */
const REPORT_BYTES = 64 << 10
/** After this silence TCP asks whether the client's machine is still there, in ms. A client may have no heartbeats. */
const KEEP_ALIVE_MS = 60000
/** The most connections at the same time. Further ones are closed at once. */
export const CONNECTIONS_MAX = 10000
/** The options of a port's server. */
export const TCP = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS }

/**
 * Opens a connection to the queue server. Throws if no server accepts connections.
 * @typedef {(name: string) => import('../splice.js').PortLike} Connect
 */

/** Accepts the TCP connections of one queue protocol, and joins each to the queue server. */
export class ClientPort {
  #connect
  #servers
  /** @type {Set<import('node:net').Socket>} */
  #sockets = new Set()

  /**
   * @param {Connect} connect
   * @param {import('../../security/index.js').Security} security
   */
  constructor(connect, security) {
    this.#servers = new Servers(() => {
      const server = security.createServer(TCP, (socket) => this.#accept(socket))
      server.maxConnections = CONNECTIONS_MAX
      return server
    })
    this.#connect = connect
  }

  /**
   * Resolves with the port's number.
   * @param {string} host
   * @param {number} port 0 for a free one
   */
  open(host, port) {
    return this.#servers.open(host, port)
  }

  /** Closes the port and its connections. The clients first get a moment for the server's last bytes. */
  async close() {
    const closed = this.#servers.close()
    const timer = setTimeout(() => this.#sockets.forEach((socket) => socket.destroy()), LAST_LINGER_MS)
    await closed
    clearTimeout(timer)
  }

  /** @param {import('node:net').Socket} socket */
  #accept(socket) {
    // An error needs no handling, because a `close` event follows it.
    socket.on('error', () => {})
    try {
      join(socket, this.#connect(nameOf(socket)))
    } catch {
      socket.destroy()
      return
    }
    this.#sockets.add(socket)
    socket.on('close', () => this.#sockets.delete(socket))
  }
}

/**
 * The name of a connection, which consists of the addresses of both ends.
 * @param {import('node:net').Socket} socket
 */
export const nameOf = ({ remoteAddress, remotePort = 0, localAddress, localPort = 0 }) =>
  `${addressOf(plain(remoteAddress), remotePort)} -> ${addressOf(plain(localAddress), localPort)}`

/**
 * Joins a client's socket and its connection to the queue server. What arrives from one side in one turn of the event
 * loop goes to the other in one piece: a system call or a message between threads costs more than copying a small
 * chunk.
 * @param {import('node:stream').Duplex} socket
 * @param {import('../splice.js').PortLike} port the channel to the queue server
 */
export function join(socket, port) {
  /** @type {Buffer[]} */
  let incoming = []
  /** @type {Uint8Array[]} */
  let outgoing = []
  /** The client's bytes that the server has not used yet. */
  let unconsumedBytes = 0
  let unreported = 0
  let isEnded = false
  /** @type {NodeJS.Timeout | undefined} */
  let linger

  function flushToServer() {
    if (incoming.length === 0) return
    // The bytes are copied into a buffer of their own, because a chunk can be a part of a larger one.
    const bytes = Buffer.allocUnsafeSlow(lengthOf(incoming))
    let at = 0
    for (const chunk of incoming) at += chunk.copy(bytes, at)
    incoming = []
    postBytes(port, bytes.buffer)
  }

  /** @param {number} length */
  function reportWritten(length) {
    unreported += length
    if (unreported < REPORT_BYTES) return
    port.postMessage(unreported)
    unreported = 0
  }

  function flushToClient() {
    const last = outgoing.pop()
    if (!last) return
    const length = lengthOf(outgoing) + last.length
    socket.cork()
    for (const chunk of outgoing) socket.write(chunk)
    socket.write(last, (error) => error || isEnded || reportWritten(length))
    socket.uncork()
    outgoing = []
  }

  function end() {
    flushToClient()
    isEnded = true
    incoming = []
    // Unread bytes would turn the close into a reset, and the client might lose the server's reason.
    socket.resume().end()
    linger = setTimeout(() => socket.destroy(), LINGER_MS).unref()
  }

  port.onmessage = ({ data }) => {
    if (isEnded) return
    if (data === null) end()
    else if (typeof data === 'number') {
      unconsumedBytes -= data
      if (unconsumedBytes <= WINDOW_BYTES) socket.resume()
    } else if (outgoing.push(new Uint8Array(data)) === 1) setImmediate(flushToClient)
  }
  // The first number tells the server that this client reports how many bytes it has written to the socket.
  port.postMessage(0)
  socket.on('data', (/** @type {Buffer} */ chunk) => {
    if (isEnded) return
    unconsumedBytes += chunk.length
    if (unconsumedBytes > WINDOW_BYTES) socket.pause()
    if (incoming.push(chunk) === 1) setImmediate(flushToServer)
  })
  // Treat a half-close as a close. Otherwise a client that no longer reads would keep its consumers and
  // their messages.
  socket.on('end', () => {
    if (isEnded) return
    flushToServer()
    port.postMessage(null)
    end()
  })
  socket.on('close', () => {
    clearTimeout(linger)
    flushToServer()
    if (!isEnded) port.postMessage(null)
    isEnded = true
    outgoing = []
    port.close()
  })
}

/** @param {Uint8Array[]} chunks */
const lengthOf = (chunks) => chunks.reduce((sum, { length }) => sum + length, 0)
