// The brokers' TCP ports, which a thread of their own serves (gates-worker.js).
import { followAcceptors } from '../acceptors.js'
import { PortsThread } from '../ports-thread.js'

export class Gates {
  /** @type {PortsThread<import('./gates-worker.js').GateCalls>} */ #thread
  #unfollow = () => {}

  /** @param {string} host to listen on @param {import('../../security/options.js').SecurityOptions} secured */
  constructor(host, secured) {
    this.#thread = new PortsThread('tabmq ports', { host, secured })
  }

  /** The port of a broker. @param {number} id @returns {import('../../../net/listeners.js').BrokerGate} */
  gateOf(id) {
    const gate = {
      port: 0,
      isOpen: false,
      open: async (/** @type {number} */ port, patience = 0) => {
        gate.isOpen = true
        try {
          gate.port = (await this.#thread.call('open', id, port, patience)) ?? gate.port
        } catch (error) {
          gate.isOpen = false
          throw error
        }
      },
      shut: () => {
        gate.isOpen = false
        // When `kill` or `close` returns, the port refuses connections and is free.
        this.#thread.callNow('shut', id)
      },
    }
    return gate
  }

  /** Resolves when the ports pass their connections to the brokers. @param {import('../../../net/listeners.js').Door} door */
  async serve(door) {
    /** @type {Promise<void> | undefined} */ let last
    this.#unfollow = followAcceptors(door, (id, acceptor) => (last = this.#thread.call('useAcceptor', id, acceptor)))
    await last
  }

  reset() {
    return this.#thread.call('reset')
  }

  end() {
    this.#unfollow()
    this.#thread.end()
  }
}
