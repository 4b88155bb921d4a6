// The queue server's state, for the parts of the page that must not load its code.
import { app } from '../app.js'
import { Notifier } from '../notifier.js'

/** @typedef {import('../../sdk/amqp.js').Queues['state']} State */

/** The queue server's state, with listeners for its changes. */
class QueueServerStatus extends Notifier {
  /**
   * Null until a view has asked for the server.
   * @type {State | null}
   */
  state = null

  #reason = ''

  /**
   * @param {State} state
   * @param {string} reason
   */
  report(state, reason) {
    this.state = state
    this.#reason = reason
    this.changed()
  }

  /** True while the Kafka brokers can't store its journal. The server itself takes some seconds to notice that. */
  get lacksBrokers() {
    const isBlocked = this.state === 'blocked' && this.#reason === 'unavailable'
    return isBlocked || app.store.sources.controller()?.why === 'majority'
  }
}

export const queueServerStatus = new QueueServerStatus()
