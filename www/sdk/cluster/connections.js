// This tab's ends of its clients' connections to brokers. Each is a MessagePort that carries raw Kafka bytes.
import { KafkaJSConnectionError } from '../base/index.js'
import { hangUp, prepared } from '../platform/index.js'

export const PORT = 9092
export const HOST_PREFIX = 'broker-'

/**
 * The error for a connection to an address where no broker listens.
 * @param {string} host @param {number} port @param {Error} [cause]
 */
export function refused(host, port, cause) {
  const why = cause ? `: ${cause.message}` : ''
  const error = new KafkaJSConnectionError(`connect ECONNREFUSED ${host}:${port}${why}`)
  return Object.assign(error, { code: 'ECONNREFUSED' })
}

/** The id of the broker at an address; NaN if there is none. @param {string} host @param {number} port */
function brokerAt(host, port) {
  return port === PORT && host.startsWith(HOST_PREFIX) ? Number(host.slice(HOST_PREFIX.length)) : NaN
}

export class Connections {
  /** @type {Map<number, Set<MessagePort>>} By broker. */
  #ports = new Map()

  /**
   * Connects to the broker at an address. Throws ECONNREFUSED unless the broker is up or silent.
   * @param {string} host @param {number} port
   * @param {(broker: number) => boolean} isUp
   * @param {(broker: number) => boolean} isSilent true for a broker that was killed silently: connections to it stay
   *   open, without an answer
   * @param {(broker: number, end: MessagePort) => void} deliver passes the broker's end to the broker
   * @param {MessagePort | null} [given] the broker's end, if another worker has the other end. The returned port then
   *   only reports the end of the connection
   */
  open(host, port, isUp, isSilent, deliver, given = null) {
    const id = brokerAt(host, port)
    const up = isUp(id)
    if (!up && !isSilent(id)) throw refused(host, port)
    const { port1, port2 } = new MessageChannel()
    if (up) deliver(id, given ?? port2)
    const ports = this.#ports.get(id) ?? new Set()
    this.#ports.set(id, ports.add(port1))
    const close = port1.close.bind(port1)
    port1.close = () => {
      ports.delete(port1)
      close()
    }
    return prepared(port1)
  }

  /**
   * Closes all connections to a broker that has ended, as its worker would have done. For a silent broker this is
   * called only when it is back.
   * @param {number} id
   */
  hangUp(id) {
    for (const port of this.#ports.get(id) ?? []) hangUp(port)
    this.#ports.delete(id)
  }

  hangUpAll() {
    for (const id of [...this.#ports.keys()]) this.hangUp(id)
  }
}
