// What happens on the first connections to a cluster. If it can't be used, that tells a slow link from a broker that
// wants TLS or a password, and from a server that is no broker.
import { SaslLoginHost } from '../tabmq.js'
import { clientPort } from '../net/index.js'
import { loggingIn } from '../sasl/index.js'

/** The first byte of a TLS alert. That of a response is the highest byte of its length: 0. */
const TLS_ALERT = 21
export const USE_TLS = 'set ssl: true, or start npx tabmq pipe with --tls'
export const USE_SASL = 'set sasl, or start npx tabmq pipe with --user'

/** Observes the first connections to a cluster, to explain why it can't be used. */
export class ConnectionProbe {
  /**
   * The first byte of the last connection that has got any.
   * @type {number | undefined}
   */
  #firstByte

  #wasClosed = false

  /** True if a broker has begun to answer, and has not hung up. */
  get isPromising() {
    return this.#firstByte === 0 && !this.#wasClosed
  }

  /**
   * Observes a connection. Returns a port to use in place of the given one.
   * @param {MessagePort} port
   * @param {() => void} onHangUp is called if a broker answers, and then closes the connection
   * @param {() => void} onTlsAlert is called if the server answers with a TLS alert
   */
  watch(port, onHangUp, onTlsAlert) {
    const watched = clientPort((data) => port.postMessage(data))
    watched.close = () => port.close()
    let isFirst = true
    port.onmessage = (event) => {
      if (event.data === null) this.#wasClosed = true
      else if (isFirst) this.#firstByte = new Uint8Array(event.data)[0]
      if (event.data === null && !isFirst && this.#firstByte === 0) onHangUp()
      if (event.data !== null && isFirst && this.#firstByte === TLS_ALERT) onTlsAlert()
      isFirst = false
      watched.onmessage?.(event)
    }
    return watched
  }

  /**
   * Why the servers were of no use.
   * @param {string} servers their addresses
   * @param {boolean} usesTls
   * @param {boolean} logsIn
   */
  reason(servers, usesTls, logsIn) {
    if (this.#firstByte === TLS_ALERT) return `${servers} wants TLS: ${USE_TLS}`
    if (this.#firstByte) return `what answers at ${servers} is no Kafka broker`
    if (!this.#wasClosed) return `no Kafka broker answers in time at ${servers}. For a slow link, raise requestTimeout`
    if (this.#firstByte === 0)
      return `${servers} hangs up after its first answer${logsIn ? '' : `. It may want a password: ${USE_SASL}`}`
    return `${servers} hangs up without an answer${usesTls ? '' : `. If it wants TLS, ${USE_TLS}`}`
  }
}

/**
 * Asks a broker for a mechanism that does not exist. A broker that wants a login then names its own mechanisms. Returns
 * a function that closes the connection.
 * @param {MessagePort} port
 * @param {(mechanisms: string[]) => void} onMechanisms
 */
export function askMechanisms(port, onMechanisms) {
  const asking = loggingIn(SaslLoginHost, port, null, (_, offered) => offered && onMechanisms(offered))
  return () => asking.postMessage(null)
}
