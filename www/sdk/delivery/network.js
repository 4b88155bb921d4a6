// Follows the browser's belief about its network. In Node, it is always online.

/** Chromium sends workers no `online` and `offline` events, so a worker reads the state this often, in ms. */
const POLL_MS = 250

/**
 * True if the browser believes that it has no network. The server may be reachable all the same, behind a VPN or on
 * this machine.
 */
export const isOffline = () => globalThis.navigator?.onLine === false

/** Notices when the network goes or returns. */
export class Network {
  #changes = 0
  #listener
  #poll
  #wasOffline = isOffline()
  /** True if a caller has seen a change that no poll has. It may be over before the next one. */
  #hasSeenChange = false

  /** @param {() => void} changed */
  constructor(changed) {
    this.#listener = () => {
      this.#wasOffline = isOffline()
      this.#hasSeenChange = false
      this.#changes++
      changed()
    }
    for (const type of ['online', 'offline']) globalThis.addEventListener?.(type, this.#listener)
    if ('WorkerGlobalScope' in globalThis)
      this.#poll = setInterval(() => {
        if (this.#hasSeenChange || this.#wasOffline !== isOffline()) this.#listener()
      }, POLL_MS)
  }

  /** For a caller that waits for `changed` after it has read this, however short the outage is. */
  get isOffline() {
    const offline = isOffline()
    this.#hasSeenChange ||= offline !== this.#wasOffline
    return offline
  }

  /** Returns a function that tells whether the browser was offline at any time since this call. */
  track() {
    const changes = this.#changes
    const wasOffline = isOffline()
    return () => wasOffline || isOffline() || changes !== this.#changes
  }

  close() {
    for (const type of ['online', 'offline']) globalThis.removeEventListener?.(type, this.#listener)
    clearInterval(this.#poll)
  }
}
