// Polls the queue server for as long as anybody watches. It pauses while the page is hidden or paused.
import { app } from '../app.js'
import { Notifier } from '../notifier.js'
import { TAB, server } from './server.js'

/** After a slow answer, the rest is this many times as long as the answer took, up to a limit in ms. */
const REST_FACTOR = 4
const REST_MAX_MS = 2500

/** The base class for data that is polled from the queue server while it has watchers. */
export class Poller extends Notifier {
  #watchers = 0
  #timer = 0
  #isPolling = false
  /** True once the server has answered. */
  isLoaded = false

  /**
   * The error of the last request.
   * @type {Error | null}
   */
  error = null

  /** @abstract Asks once, and resolves with the time until the next request, in ms. */
  async ask() {
    return REST_MAX_MS
  }

  /**
   * @param {() => void} listener
   * @returns {() => void} ends the watch
   */
  watch(listener) {
    const unsubscribers = [this.onChange(listener), server.onChange(listener)]
    if (++this.#watchers === 1 && !this.#isPolling) this.#pollAfter(0)
    return () => {
      if (unsubscribers.length && --this.#watchers === 0) clearTimeout(this.#timer)
      for (const end of unsubscribers.splice(0)) end()
    }
  }

  /** @param {number} ms */
  #pollAfter(ms) {
    clearTimeout(this.#timer)
    if (this.#watchers) this.#timer = window.setTimeout(() => this.#poll(), ms)
  }

  async #poll() {
    // The server's state shows a failure to open it.
    if (server.state === 'loading' && !server.absence) server.open().catch(() => {})
    if (!server.isUp || document.hidden || (app.store.paused && this.isLoaded)) return this.#pollAfter(250)

    const began = performance.now()
    let restMs = REST_MAX_MS / 2
    this.#isPolling = true
    try {
      restMs = await this.ask()
      this.isLoaded = true
      this.error = null
    } catch (error) {
      this.error = error
      this.changed()
    }
    this.#isPolling = false
    this.#pollAfter(Math.max(restMs, Math.min(REST_MAX_MS, (performance.now() - began) * REST_FACTOR)))
  }
}

const OWN_SUFFIX = new RegExp(`-${TAB}(\\.\\d+)?$`)

/**
 * Shortens a client's name: an address to the client's end, and a name of this tab's clients to what the user has
 * typed.
 * @param {import('./traffic-types.js').Client | null | undefined} client
 */
export function shortenName(client) {
  if (client) client.name = client.named ? client.name.replace(OWN_SUFFIX, '') : client.name.split(' -> ')[0]
}
