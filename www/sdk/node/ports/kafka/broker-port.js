// A broker's TCP port, and the connections to it.
import { once } from 'node:events'
import { TabmqListenError } from '../../../base/index.js'
import { checkUnused, listenBeside, plain } from '../bind.js'
import { Security } from '../../security/index.js'
import { splice } from '../splice.js'

/** The pause before another attempt to open a port that is in use, in ms. */
const RETRY_MS = 50

/** Accepts the TCP connections of one broker, and joins each to a MessagePort. */
export class BrokerPort {
  #host
  #connect
  #accepts
  #security

  /**
   * Null while the port is closed.
   * @type {import('node:net').Server | null}
   */
  #server = null

  /**
   * The server for the other loopback address, which `listenBeside` may open.
   * @type {import('node:net').Server | null}
   */
  #secondServer = null

  /** @type {Set<import('node:net').Socket>} */
  #sockets = new Set()
  /** The port, also while it is closed. */
  port = 0

  /**
   * @param {string} host the address to listen on
   * @param {(client: string, reached: string, socket: import('node:net').Socket) => import('../splice.js').PortLike}
   *   connect connects a client to the broker. client: its address; reached: the address at which it has reached this
   *   port. Throws if the broker is not running, or if the client is refused
   * @param {{ accepts?: () => (chunk: Uint8Array) => boolean, security?: Security }} [options]
   *   accepts: makes the `accepts` of a connection (splice.js)
   */
  constructor(host, connect, { accepts, security = new Security() } = {}) {
    this.#security = security
    this.#host = host
    this.#connect = connect
    this.#accepts = accepts
  }

  get isOpen() {
    return this.#server !== null
  }

  /**
   * Opens a port; 0 for a free one. Rejects with TabmqListenError if another program still has it after `retryForMs`.
   * @param {number} port
   */
  async open(port, retryForMs = 0) {
    const server = this.#createServer()
    this.#server = server
    const deadline = performance.now() + retryForMs
    for (;;) {
      try {
        if (this.port === 0) await checkUnused(this.#host, port)
        server.listen(port, this.#host)
        await once(server, 'listening')
        if (this.#server !== server) return void server.close()
        this.port = /** @type {import('node:net').AddressInfo} */ (server.address()).port
        // Its clients are told 127.0.0.1, because other brokers may not have got their port on ::1.
        this.#secondServer = this.#createServer('127.0.0.1')
        return await listenBeside(server, this.#secondServer, this.#host, port)
      } catch (error) {
        if (this.#server !== server) return
        if (performance.now() >= deadline) {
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
    this.#secondServer?.close()
    this.#server = this.#secondServer = null
    this.hangUp()
  }

  /** Closes all connections. */
  hangUp() {
    for (const socket of this.#sockets) socket.destroy()
  }

  /** @param {string} [reached] the address to tell clients in place of the one that they have reached */
  #createServer(reached) {
    const server = this.#security.createServer({ noDelay: true }, (socket) => this.#accept(socket, reached))
    // Accepting fails when file descriptors run out. That is ignored, because the client tries again.
    return server.on('error', () => {})
  }

  /**
   * @param {import('node:net').Socket} socket
   * @param {string} [reached]
   */
  #accept(socket, reached = plain(socket.localAddress)) {
    let broker
    try {
      broker = this.#connect(`/${plain(socket.remoteAddress)}`, reached, socket)
    } catch {
      socket.destroy()
      return
    }
    this.#sockets.add(socket)
    socket.on('close', () => this.#sockets.delete(socket))
    splice(socket, broker, { reports: true, accepts: this.#accepts?.() })
  }
}
