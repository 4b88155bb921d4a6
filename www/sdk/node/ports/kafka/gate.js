// A broker's TCP port, and the connections to it.
import { once } from 'node:events'
import { TabmqListenError } from '../../../base/index.js'
import { plain } from '../bind.js'
import { Security } from '../../security/index.js'
import { splice } from '../splice.js'

/** The pause before another attempt to open a port that is in use, in ms. */
const RETRY_MS = 50

export class Gate {
  #host
  #connect
  #accepts
  #security
  /** Null while the port is closed. @type {import('node:net').Server | null} */ #server = null
  /** @type {Set<import('node:net').Socket>} */ #sockets = new Set()
  /** The port, also while it is closed. */
  port = 0

  /**
   * @param {string} host the address to listen on
   * @param {(client: string, reached: string) => import('../splice.js').PortLike} connect connects a client to the
   *   broker. client: its address; reached: the address at which it has reached this port. Throws if the broker is not
   *   running
   * @param {() => (chunk: Uint8Array) => boolean} [accepts] makes the `accepts` of a connection: see splice.js
   * @param {Security} [security] one for all gates of a cluster
   */
  constructor(host, connect, accepts, security = new Security()) {
    this.#security = security
    this.#host = host
    this.#connect = connect
    this.#accepts = accepts
  }

  get isOpen() {
    return this.#server !== null
  }

  /**
   * Opens a port; 0 for a free one. Rejects with TabmqListenError if another program still has it after `patience` ms.
   * @param {number} port
   */
  async open(port, patience = 0) {
    const server = this.#security.createServer({ noDelay: true }, (socket) => this.#accept(socket))
    this.#server = server
    // Failures to accept a connection, for want of file handles. The client tries again.
    server.on('error', () => {})
    const until = performance.now() + patience
    for (;;) {
      try {
        server.listen(port, this.#host)
        await once(server, 'listening')
        if (this.#server !== server) return void server.close()
        this.port = /** @type {import('node:net').AddressInfo} */ (server.address()).port
        return
      } catch (error) {
        if (this.#server !== server) return
        if (performance.now() >= until) {
          this.#server = null
          throw new TabmqListenError(this.#host, port, error)
        }
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
        if (this.#server !== server) return
      }
    }
  }

  /** Closes the port and all its connections. */
  shut() {
    this.#server?.close()
    this.#server = null
    this.hangUp()
  }

  /** Closes all connections. */
  hangUp() {
    for (const socket of this.#sockets) socket.destroy()
  }

  /** @param {import('node:net').Socket} socket */
  #accept(socket) {
    let broker
    try {
      broker = this.#connect(`/${plain(socket.remoteAddress)}`, plain(socket.localAddress))
    } catch {
      socket.destroy()
      return
    }
    this.#sockets.add(socket)
    socket.on('close', () => this.#sockets.delete(socket))
    splice(socket, this.#security.admit(broker), { reports: true, accepts: this.#accepts?.() })
  }
}
