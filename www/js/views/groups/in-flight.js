// The records that the members of a share group have at the moment: each with its owner, the time left on its lock, and
// how often it was delivered.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { css } from '../../kit/css.js'
import { emptyState } from '../../kit/parts.js'
import { clusterTime } from '../../app.js'
import { duration, number, t } from '../../i18n/index.js'
import { inFlight } from '../../state/shared.js'
import { lastKnown } from '../last-known.js'

const ROWS_MAX = 50
/** Kafka's default of `share.record.lock.duration.ms`: the width of a whole bar. */
const LOCK_MS = 30_000

/** @typedef {import('../../state/shared.js').InFlight} InFlight */

/** The panel that lists a share group's acquired records. */
class InFlightView extends View {
  static slices = ['commits', 'groups', 'page']
  static everyMs = 100
  /** The time left falls without events. */
  static tickMs = 500
  static properties = { group: {} }

  constructor() {
    super()
    this.group = ''
  }

  render() {
    const { rows, acquired } = inFlight(this.group)
    if (rows.length === 0) return emptyState(t('groups.nothingInFlight'))
    const now = clusterTime()
    return html`<div class="scroll" tabindex="0" role="region" aria-label=${t('groups.inFlight')}>
        <table class="in-flight">
          <thead>
            <tr>
              <th>${t('groups.record')}</th>
              <th>${t('groups.holder')}</th>
              <th>${t('groups.lock')}</th>
              <th class="number">${t('groups.deliveries')}</th>
            </tr>
          </thead>
          <tbody>
            ${rows.slice(0, ROWS_MAX).map((row) => line(row, now))}
          </tbody>
        </table>
      </div>
      ${rows.length > ROWS_MAX ? html`<p class="hint">${t('groups.moreInFlight', { count: acquired })}</p>` : ''}`
  }
}
customElements.define('tabmq-in-flight', InFlightView)

/**
 * @param {InFlight} row
 * @param {number} now ms since the epoch
 */
function line({ topic, partition, first, last, holder, lockedUntil, deliveries, silence }, now) {
  const place = `${topic}-${partition}`
  const left = lockedUntil === null ? 0 : Math.max(0, lockedUntil - now)
  return html`<tr data-in-flight="${place}@${first}">
    <td>
      <a href="#/records?topic=${encodeURIComponent(topic)}&partition=${partition}&offset=${first}"
        >${place} @${first === last ? first : `${first}–${last}`}</a
      >
    </td>
    <td data-holder>${holder ?? html`<span class="hint">${t('groups.nobodyYet')}</span>`}</td>
    <td>
      ${
        silence
          ? lastKnown(silence)
          : lockedUntil === null
            ? '–'
            : html`<span class="lock"><i ${css({ width: `${Math.min(100, (left / LOCK_MS) * 100)}%` })}></i></span
                ><span data-left>${duration(Math.ceil(left / 1000) * 1000)}</span>`
      }
    </td>
    <td class="number ${deliveries > 1 ? 'warn' : ''}" data-deliveries>${number(deliveries)}</td>
  </tr>`
}
