// The certificate and the users of one cluster's ports. The brokers check the logins of Kafka clients themselves.
import { withUsers } from './management.js'
import { httpServer, socketServer } from './servers.js'

/** The scheme of a URL with TLS, by that without. */
const TLS_SCHEMES = { amqp: 'amqps', stomp: 'stomp+ssl', ws: 'wss', tcp: 'ssl', http: 'https' }

/** @typedef {import('../ports/splice.js').PortLike} PortLike */

/** The TLS and login settings that the ports of one cluster share. */
export class Security {
  #tls
  #passwords

  /** @param {import('./options.js').SecurityOptions} [options] */
  constructor({ tls, users } = {}) {
    this.#tls = tls
    this.#passwords = users
  }

  /**
   * @param {Parameters<typeof socketServer>[1]} options
   * @param {Parameters<typeof socketServer>[2]} accept
   */
  createServer(options, accept) {
    return socketServer(this.#tls, options, accept)
  }

  /**
   * @param {Parameters<typeof httpServer>[1]} options
   * @param {Parameters<typeof httpServer>[2]} serve
   */
  createHttpServer(options, serve) {
    return httpServer(this.#tls, options, serve)
  }

  /**
   * The scheme of a port's URL.
   * @param {string} plain the scheme without TLS
   */
  scheme(plain) {
    return this.#tls ? TLS_SCHEMES[/** @type {keyof typeof TLS_SCHEMES} */ (plain)] : plain
  }

  /**
   * Tells the queue server who may log in on a new connection.
   * @template {PortLike} T
   * @param {T} port
   */
  announceUsers(port) {
    if (this.#passwords) port.postMessage(this.#passwords)
    return port
  }

  /** @param {import('./management.js').Serve} serve serves a request of the management API */
  guardApi(serve) {
    return this.#passwords ? withUsers(serve, new Map(this.#passwords)) : serve
  }
}
