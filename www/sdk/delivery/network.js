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

  /** @param {() => void} changed */
  constructor(changed) {
    let wasOffline = isOffline()
    this.#listener = () => {
      wasOffline = isOffline()
      this.#changes++
      changed()
    }
    for (const type of ['online', 'offline']) globalThis.addEventListener?.(type, this.#listener)
    if ('WorkerGlobalScope' in globalThis)
      this.#poll = setInterval(() => wasOffline !== isOffline() && this.#listener(), POLL_MS)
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
