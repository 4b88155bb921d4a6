// For work that takes long: shows how long it has taken and what delays it, and offers Cancel.
//
//   waiting = new Waiting(this)
//   await this.waiting.run((signal) => app.admin.createTopics({ …, signal }))     // throws CancelledError after Cancel
//   render () { return html`… ${this.waiting.view()}` }
//
// Cancel ends the wait. Requests that were sent may still take effect. Work that can undo more does so when `signal` is
// aborted.
import { html } from 'lit'
import { app } from '../app.js'
import { duration, t } from '../i18n/index.js'

/** Work that takes no longer than this, in ms, shows nothing. */
const PATIENCE_MS = 1000

/** The user pressed Cancel. */
export class CancelledError extends Error {}

/**
 * Describes what may delay any request to the cluster; '' if nothing is known.
 * @type {() => string}
 */
let delayReason = () => ''

/** @param {() => string} tell */
export function explainWaits(tell) {
  delayReason = tell
}

/** Runs a view's slow operation, and shows its duration, the reason for the delay, and Cancel. */
export class Waiting {
  #host
  /** @type {{ since: number, why: () => string, abort: AbortController } | null} */
  #now = null

  /** @param {{ requestUpdate: () => void }} host */
  constructor(host) {
    this.#host = host
  }

  /**
   * @template T
   * @param {(signal: AbortSignal) => Promise<T> | T} work
   * @param {{ why?: () => string }} [options] why: describes what delays this work
   * @returns {Promise<T>}
   */
  async run(work, { why = delayReason } = {}) {
    const abort = new AbortController()
    const now = (this.#now = { since: performance.now(), why, abort })
    const timer = setInterval(() => this.#host.requestUpdate(), PATIENCE_MS)
    try {
      const givenUp = new Promise((_, reject) => {
        abort.signal.addEventListener('abort', () => reject(new CancelledError(t('waiting.givenUp'))))
      })
      return await Promise.race([work(abort.signal), /** @type {Promise<never>} */ (givenUp)])
    } finally {
      clearInterval(timer)
      if (this.#now === now) this.#now = null
      this.#host.requestUpdate()
    }
  }

  cancel() {
    this.#now?.abort.abort()
  }

  /** Empty until the work has taken a moment. */
  view() {
    if (!this.#now) return ''
    const { since, why } = this.#now
    const ms = performance.now() - since
    if (ms < PATIENCE_MS * 0.9) return ''
    return html`<div class="waiting" data-waiting>
      <span class="waited">${t('waiting.for', { took: duration(Math.round(ms / 1000) * 1000) })}</span>
      <span role="status">${why()}${app.source?.isPaused ? ` ${t('lab.source.paused')}` : ''}</span>
      <button type="button" class="small" data-do="give-up" @click=${() => this.cancel()}>${t('dialog.cancel')}</button>
    </div>`
  }
}
