import { after } from '../timer.js'

/** A pause that can be ended early. */
export class Pause {
  #ended
  /** @type {(() => void) | undefined} */
  #cancel

  /**
   * @param {() => void} ended
   * @param {AbortSignal} signal stops its timer
   */
  constructor(ended, signal) {
    this.#ended = ended
    this.signal = signal
    signal.addEventListener('abort', () => this.#cancel?.())
  }

  get isOn() {
    return this.#cancel !== undefined
  }

  /** @param {number} ms */
  begin(ms) {
    this.#cancel?.()
    if (!this.signal.aborted) this.#cancel = after(ms, () => this.end())
  }

  end() {
    this.#cancel?.()
    this.#cancel = undefined
    this.#ended()
  }
}
