// The connections of clients, in the queue server's worker. Each is a MessagePort that carries three kinds of message
// in both directions: an ArrayBuffer has data, a number says how many more bytes the sender has read, and `null` closes
// the connection. If a TCP port has its own users, its connections first post them, as a list of [name, password].
import { countGarbage, postBytes } from '../base/index.js'

/** The server reports after it has read so many bytes. */
const REPORT_BYTES = 64 << 10
/**
 * A client that is this far ahead of the server is cut off. It ignores the window of 1 MiB, and its bytes would fill
 * the memory.
 */
const AHEAD_BYTES_MAX = 64 << 20

/**
 * A client's connection, with the counts for its flow control.
 * @typedef {object} Client
 * @property {MessagePort} port
 * @property {string} tab
 * @property {number} ahead the client's bytes that the server has not read
 * @property {number} read those that the server has read, but not yet reported
 * @property {number} unconfirmed the server's bytes that the client has not reported as read
 */

/** Turns the messages on the clients' ports into inputs of the server, and writes its outputs to them. */
export class ClientPorts {
  /**
   * By socket.
   * @type {Map<number, Client>}
   */
  #clients = new Map()

  #lastSocket = 0
  #enqueue

  /** @param {(input: import('./driver.js').Input) => void} enqueue */
  constructor(enqueue) {
    this.#enqueue = enqueue
  }

  /**
   * @param {MessagePort} port
   * @param {Extract<import('./messages.js').ToWorker, { type: 'accept' }>} client
   */
  accept(port, { tab, name, protocol, isInProcess = false }) {
    const socket = (this.#lastSocket = (this.#lastSocket + 1) >>> 0)
    const client = { port, tab, ahead: 0, read: 0, unconfirmed: 0 }
    this.#clients.set(socket, client)
    this.#enqueue((server, now) => server.accepted(now, socket, name, protocol, isInProcess))

    port.onmessage = ({ data }) => this.#handleMessage(socket, client, data)
    // Node reports a port whose other end was closed without a `null`.
    port.addEventListener('close', () => this.#drop(socket))
  }

  /**
   * @param {number} socket
   * @param {Client} client
   * @param {unknown} data
   */
  #handleMessage(socket, client, data) {
    if (typeof data === 'number') {
      const bytes = Math.min(Math.floor(data), client.unconfirmed)
      if (!(bytes > 0)) return
      client.unconfirmed -= bytes
      this.#enqueue((server, now) => server.written(now, socket, bytes))
    } else if (data instanceof ArrayBuffer && (client.ahead += data.byteLength) <= AHEAD_BYTES_MAX)
      this.#enqueue((server, now) => server.bytes(now, socket, new Uint8Array(data)))
    else if (Array.isArray(data)) {
      const [names, passwords] = [0, 1].map((at) => data.map((user) => String(user?.[at])))
      this.#enqueue((server) => server.setPortUsers(socket, names, passwords))
    } else this.#drop(socket)
  }

  /**
   * @param {number} socket
   * @param {Uint8Array} bytes a view of the wasm's memory
   */
  send(socket, bytes) {
    const client = this.#clients.get(socket)
    if (!client) return
    client.unconfirmed += bytes.length
    postBytes(client.port, bytes.slice().buffer)
  }

  /**
   * Notes that the server has read bytes of a client, and reports them once there are enough.
   * @param {number} socket
   * @param {number} bytes
   */
  read(socket, bytes) {
    const client = this.#clients.get(socket)
    if (!client) return
    countGarbage(bytes)
    client.ahead -= bytes
    client.read += bytes

    if (client.read < REPORT_BYTES) return
    client.port.postMessage(client.read)
    client.read = 0
  }

  /**
   * Closes a connection for the server. Returns false if it was closed already.
   * @param {number} socket
   */
  close(socket) {
    const port = this.#clients.get(socket)?.port
    if (!port) return false
    this.#clients.delete(socket)
    port.onmessage = null
    port.postMessage(null)
    port.close()
    return true
  }

  /**
   * Closes a connection, and tells the server.
   * @param {number} socket
   */
  #drop(socket) {
    if (this.close(socket)) this.#enqueue((server, now) => server.closed(now, socket))
  }

  /**
   * Closes the connections of a tab, or all.
   * @param {string} [tab]
   */
  hangUp(tab) {
    for (const [socket, client] of this.#clients) if (tab === undefined || client.tab === tab) this.#drop(socket)
  }
}
