// The brokers' TCP ports, which a thread of their own serves (broker-ports-worker.js).
import { followAcceptors } from '../acceptors.js'
import { PortsThread } from '../ports-thread.js'

/** Opens and closes the brokers' TCP ports, by calls to the thread that serves them. */
export class BrokerPorts {
  /** @type {PortsThread<import('./broker-ports-worker.js').BrokerPortCalls>} */
  #thread
  #unfollow = () => {}

  /** @param {import('./broker-ports-worker.js').PortSettings[]} listeners */
  constructor(listeners) {
    this.#thread = new PortsThread('tabmq ports', { listeners })
  }

  /**
   * The port of a broker on a listener.
   * @param {number} listener its number
   * @param {number} id
   * @returns {import('../../../net/listeners.js').BrokerPortHandle}
   */
  portOfBroker(listener, id) {
    const brokerPort = {
      port: 0,
      isOpen: false,
      open: async (/** @type {number} */ port, patience = 0) => {
        brokerPort.isOpen = true
        try {
          brokerPort.port = (await this.#thread.call('open', listener, id, port, patience)) ?? brokerPort.port
        } catch (error) {
          brokerPort.isOpen = false
          throw error
        }
      },
      shut: () => {
        brokerPort.isOpen = false
        // When `kill` or `close` returns, the port refuses connections and is free.
        this.#thread.callNow('shut', listener, id)
      },
    }
    return brokerPort
  }

  /**
   * Resolves when the ports pass their connections to the brokers.
   * @param {import('../../../net/listeners.js').ListenerBackend} backend
   */
  async serve(backend) {
    /** @type {Promise<void> | undefined} */
    let last
    this.#unfollow = followAcceptors(backend, (id, acceptor) => (last = this.#thread.call('useAcceptor', id, acceptor)))
    await last
  }

  end() {
    this.#unfollow()
    this.#thread.end()
  }
}
