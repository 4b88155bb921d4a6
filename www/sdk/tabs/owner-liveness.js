// Tells a frozen owner from a busy one. Both leave pings unanswered, but the brokers of a busy page go on in their
// workers, and answer on a BroadcastChannel. So a frozen owner is replaced soon, and a busy one gets more time.
import { Heartbeat } from './heartbeat.js'

const FROZEN_AFTER = { beatMs: 250, beats: 5 }

/** In a joined tab. It asks the brokers only if the owner's page has not answered. */
export class OwnerHeartbeat extends Heartbeat {
  #channel

  /**
   * @param {string} name
   * @param {() => void} askPage
   * @param {() => void} frozen
   */
  constructor(name, askPage, frozen) {
    const channel = new BroadcastChannel(name)
    super((unanswered) => (unanswered === 0 ? askPage() : channel.postMessage('ping')), frozen, FROZEN_AFTER)
    channel.onmessage = ({ data }) => data === 'pong' && this.answered()
    this.#channel = channel
  }

  stop() {
    super.stop()
    this.#channel.close()
  }
}
