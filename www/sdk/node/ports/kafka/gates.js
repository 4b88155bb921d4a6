// The brokers' TCP ports, which a thread of their own serves (gates-worker.js).
import { followAcceptors } from '../acceptors.js'
import { PortsThread } from '../ports-thread.js'

export class Gates {
  /** @type {PortsThread<import('./gates-worker.js').GateCalls>} */
  #thread
  #unfollow = () => {}

  /** @param {import('./gates-worker.js').PortSettings[]} listeners */
  constructor(listeners) {
    this.#thread = new PortsThread('tabmq ports', { listeners })
  }

  /**
   * The port of a broker on a listener.
   * @param {number} listener its number
   * @param {number} id
   * @returns {import('../../../net/listeners.js').BrokerGate}
   */
  gateOf(listener, id) {
    const gate = {
      port: 0,
      isOpen: false,
      open: async (/** @type {number} */ port, patience = 0) => {
        gate.isOpen = true
        try {
          gate.port = (await this.#thread.call('open', listener, id, port, patience)) ?? gate.port
        } catch (error) {
          gate.isOpen = false
          throw error
        }
      },
      shut: () => {
        gate.isOpen = false
        // When `kill` or `close` returns, the port refuses connections and is free.
        this.#thread.callNow('shut', listener, id)
      },
    }
    return gate
  }

  /**
   * Resolves when the ports pass their connections to the brokers.
   * @param {import('../../../net/listeners.js').Door} door
   */
  async serve(door) {
    /** @type {Promise<void> | undefined} */
    let last
    this.#unfollow = followAcceptors(door, (id, acceptor) => (last = this.#thread.call('useAcceptor', id, acceptor)))
    await last
  }

  end() {
    this.#unfollow()
    this.#thread.end()
  }
}
