// Short messages at the edge of the page, for results that have no place of their own: `toast(t('copy.copied'),
// 'good')`. For work with such a result: `if (await attempt(t('topics.deleting', { topic }), () =>
// app.admin.deleteTopics(…))) …`.
import { html } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { View } from './view.js'
import { CancelledError, Waiting } from './waiting.js'
import { explain, t } from '../i18n/index.js'
import { Notifier } from '../notifier.js'

const SHOWN_MS = 6000
const TOASTS_MAX = 4

/** An error that is younger than this, in ms, stays when the user leaves the view, because it was probably not read. */
const UNREAD_MS = 2000

/** @typedef {{ text: string, tone: string, at: number, waiting?: Waiting }} Toast */
/** @type {Toast[]} */
let toasts = []
const notifier = new Notifier()

/**
 * An error stays until it is closed.
 * @param {string} text
 * @param {''|'good'|'bad'} [tone]
 * @param {Promise<unknown>} [until] keeps the message until this resolves
 */
export function toast(text, tone = '', until = undefined) {
  const one = { text, tone, at: performance.now() }
  toasts = [...toasts, one].slice(-TOASTS_MAX)
  if (until) until.then(() => close(one))
  else if (tone !== 'bad') setTimeout(() => close(one), SHOWN_MS)
  notifier.changed()
}

/**
 * Runs `work`. If it takes long, shows `text`, the reason and Cancel.
 * @template T @param {string} text @param {(signal: AbortSignal) => Promise<T>} work @returns {Promise<T>}
 */
export async function during(text, work) {
  const waiting = new Waiting({ requestUpdate: () => notifier.changed() })
  const one = { text, tone: '', at: performance.now(), waiting }
  toasts = [...toasts, one]
  try {
    return await waiting.run(work)
  } finally {
    close(one)
  }
}

/**
 * As `during`, but shows a failure. True if the work succeeded.
 * @param {string} text @param {(signal: AbortSignal) => Promise<unknown>} work
 */
export async function attempt(text, work) {
  try {
    await during(text, work)
    return true
  } catch (error) {
    if (error instanceof CancelledError) toast(error.message)
    else toast(explain(error), 'bad')
    return false
  }
}

/** Removes errors of the previous view, because another view is shown. */
export function leaveErrors() {
  const now = performance.now()
  toasts = toasts.filter(({ tone, at }) => tone !== 'bad' || now - at < UNREAD_MS)
  notifier.changed()
}

/** @param {Toast} one */
function close(one) {
  toasts = toasts.filter((other) => other !== one)
  notifier.changed()
}

class Toasts extends View {
  connectedCallback() {
    super.connectedCallback()
    this.own(notifier.onChange(() => this.requestUpdate()))
  }

  render() {
    return html`<div class="toasts" role="status">
      ${repeat(
        toasts,
        (one) => one,
        (one) => {
          if (!one.waiting)
            return html`<p class="toast ${one.tone}">
              ${one.text}
              <button type="button" class="icon" aria-label=${t('toast.close')} @click=${() => close(one)}>×</button>
            </p>`
          const waits = one.waiting.view()
          return (
            waits &&
            html`<div class="toast">
              <p>${one.text}</p>
              ${waits}
            </div>`
          )
        },
      )}
    </div>`
  }
}
customElements.define('tabmq-toasts', Toasts)
