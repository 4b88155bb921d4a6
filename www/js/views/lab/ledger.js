// The ledger: what became of the records of each producer and topic, and what each group did with them.
import { html } from 'lit'
import { number, t } from '../../i18n/index.js'
import { figureName, laneClass } from './words.js'

/**
 * @typedef {import('../../lab/types.js').Ledger} Ledger
 * @typedef {import('../../lab/types.js').LedgerRow} Row
 */

/** Figures that are shown although they are 0. */
const ALWAYS = ['sent', 'acked', 'inLog', 'reachedLog', 'offsetsInLog', 'lost', 'delivered', 'deliveredAgain', 'lag']
const HARMS = ['lost', 'missing', 'failed', 'duplicates', 'processedAgain', 'skipped']

/** @param {Ledger} ledger @param {unknown} [verdict] of a ledger that does not know enough for the usual one */
export function ledgerView(ledger, verdict = ledgerVerdict(ledger)) {
  const rows = (/** @type {keyof Ledger} */ part) =>
    ledger[part].map((row) => rowView(t(`lab.ledger.${part}`, { name: row.name }), row))
  return html`<div class="ledger">${verdict} ${rows('groups')} ${rows('producers')} ${rows('topics')}</div>`
}

/** The one place that may say that nothing acknowledged is lost. @param {Ledger} ledger */
export function ledgerVerdict({ producers }) {
  const all = (/** @type {string} */ figure) =>
    producers.flatMap(({ figures }) => figures.filter(([name, { value }]) => name === figure && value))
  const sum = (/** @type {string} */ figure) => all(figure).reduce((total, [, { value }]) => total + value, 0)
  const offsets = all('lost')
    .map(([, count]) => count.offsets)
    .join('; ')
  if (sum('lost'))
    return html`<p class="ledger-verdict bad">${t('lab.ledger.lost', { count: sum('lost'), offsets })}</p>`
  if (!sum('acked')) return html`<p class="ledger-verdict">${t('lab.ledger.noAcks')}</p>`
  return html`<p class="ledger-verdict good">${t('lab.ledger.kept')}</p>`
}

/** @param {string} title @param {Row} row */
function rowView(title, { name, figures, order = [] }) {
  const placed = figures.filter(([, { offsets }]) => offsets)
  return html`<div class="ledger-row" data-row=${name}>
    <b>${title}</b>
    <dl>
      ${figures
        .filter(([figure, { value }]) => value || ALWAYS.includes(figure))
        .map(
          ([figure, { value }]) =>
            html`<div class=${value && HARMS.includes(figure) ? 'bad' : ''}>
              <dt>${figureName(figure)}</dt>
              <dd data-figure=${figure}>${number(value)}</dd>
            </div>`,
        )}
    </dl>
    ${order.length ? html`<p class="ledger-order">${t('lab.ledger.order')} ${order.map((record) => html`<i class="pic-chip ${laneClass(record.lane)}">${record.key} #${record.number}</i> `)}</p>` : ''}
    <details ?hidden=${!placed.length}>
      <summary>${t('lab.ledger.offsets')}</summary>
      ${placed.map(([figure, { offsets }]) => html`<p>${figureName(figure)}: <code>${offsets}</code></p>`)}
    </details>
  </div>`
}
