// The mark beside every figure whose source is silent: "last known, 12 s ago". Hovering over it shows the reason. Also
// the duration of a state: "for 12 s".
//
//   html`${number(records)} ${lastKnown(silence)}`      // '' while the source reports
//   html`No majority ${lasting(silence.since)}`
import { html } from 'lit'
import { View } from '../kit/view.js'
import { clusterTime } from '../app.js'
import { duration, t } from '../i18n/index.js'
import { silenceInWords } from '../state/delay-reasons.js'

const SECOND_MS = 1000
const MINUTE_MS = 60_000

/** @param {import('../state/sources.js').Silence | null} silence */
export const lastKnown = (silence) =>
  silence
    ? aging(() => {
        const why = silenceInWords(silence)
        return html`<span class="last-known" title=${why}
          >${t('silent.ago', { ago: age(silence.since) })}<span class="hidden">. ${why}</span></span
        >`
      })
    : ''

/** @param {number} since ms since the epoch */
export const lasting = (since) =>
  aging(() => html`<span class="lasting">${t('silent.lasting', { took: age(since) })}</span>`)

/** @param {() => unknown} draw */
const aging = (draw) => html`<tabmq-aging .draw=${draw}></tabmq-aging>`

/**
 * The time since a moment, in whole seconds or minutes.
 * @param {number} since ms since the epoch
 */
function age(since) {
  const ms = Math.max(SECOND_MS, clusterTime() - since)
  const unit = ms < MINUTE_MS ? SECOND_MS : MINUTE_MS
  return duration(Math.floor(ms / unit) * unit)
}

/** Draws itself again every second. */
class TickingView extends View {
  static slices = ['page']
  static tickMs = SECOND_MS
  static properties = { draw: { attribute: false } }

  constructor() {
    super()
    /** @type {() => unknown} */
    this.draw = () => ''
  }

  render() {
    return this.draw()
  }
}
customElements.define('tabmq-aging', TickingView)
