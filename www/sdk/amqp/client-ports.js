// The connections of clients, in the queue server's worker. Each is a MessagePort that carries, both ways: an
// ArrayBuffer of bytes; a number, for so many more bytes that were read; and `null`, which closes it. A port with
// users first posts them, as a list of [name, password].
import { countGarbage, postBytes } from '../base/index.js'

/** The server reports after it has read so many bytes. */
const REPORT_BYTES = 64 << 10
/** A client is cut off when it is so far ahead: it ignores the window of 1 MiB, and its bytes would fill the memory. */
const AHEAD_BYTES_MAX = 64 << 20

/**
 * `ahead`: bytes of the client that the server has not read. `read`: those that it has read, and not reported.
 * `unconfirmed`: bytes of the server that the client has not reported.
 * @typedef {object} Client
 * @property {MessagePort} port
 * @property {string} tab
 * @property {number} ahead
 * @property {number} read
 * @property {number} unconfirmed
 */

export class ClientPorts {
  /**
   * By socket.
   * @type {Map<number, Client>}
   */
  #clients = new Map()

  #last = 0
  #take

  /** @param {(input: import('./driver.js').Input) => void} take */
  constructor(take) {
    this.#take = take
  }

  /**
   * @param {MessagePort} port
   * @param {Extract<import('./messages.js').ToWorker, { type: 'accept' }>} client
   */
  accept(port, { tab, name, protocol, isInProcess = false }) {
    const socket = (this.#last = (this.#last + 1) >>> 0)
    const client = { port, tab, ahead: 0, read: 0, unconfirmed: 0 }
    this.#clients.set(socket, client)
    this.#take((server, now) => server.accepted(now, socket, name, protocol, isInProcess))
    port.onmessage = ({ data }) => this.#heard(socket, client, data)
    // Node reports a port whose other end was closed without a `null`.
    port.addEventListener('close', () => this.#drop(socket))
  }

  /**
   * @param {number} socket
   * @param {Client} client
   * @param {unknown} data
   */
  #heard(socket, client, data) {
    if (typeof data === 'number') {
      const bytes = Math.min(Math.floor(data), client.unconfirmed)
      if (!(bytes > 0)) return
      client.unconfirmed -= bytes
      this.#take((server, now) => server.written(now, socket, bytes))
    } else if (data instanceof ArrayBuffer && (client.ahead += data.byteLength) <= AHEAD_BYTES_MAX)
      this.#take((server, now) => server.bytes(now, socket, new Uint8Array(data)))
    else if (Array.isArray(data)) {
      const [names, passwords] = [0, 1].map((at) => data.map((user) => String(user?.[at])))
      this.#take((server) => server.setPortUsers(socket, names, passwords))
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
    if (this.close(socket)) this.#take((server, now) => server.closed(now, socket))
  }

  /**
   * Closes the connections of a tab, or all.
   * @param {string} [tab]
   */
  hangUp(tab) {
    for (const [socket, client] of this.#clients) if (tab === undefined || client.tab === tab) this.#drop(socket)
  }
}
