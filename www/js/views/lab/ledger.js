// The ledger: what became of the records of each producer and topic, and what each group did with them.
import { html } from 'lit'
import { number, t } from '../../i18n/index.js'
import { messageNames } from '../../lab/lesson-format.js'
import { laneClass } from '../picture/names.js'
import { figureName } from './words.js'

/**
 * @typedef {import('../../lab/types.js').Ledger} Ledger
 * @typedef {import('../../lab/types.js').LedgerRow} Row
 */

/** Figures that are shown although they are 0. */
const ALWAYS = ['sent', 'acked', 'inLog', 'reachedLog', 'offsetsInLog', 'lost', 'delivered', 'deliveredAgain', 'lag']
/** The figures that a run with queues shows although they are 0. */
const ALWAYS_OF_QUEUES = ['published', 'vanished', 'queued', 'finished']
/**
 * The figures that mean harm, the worst first, each with the kind of rows that count it.
 * @type {[string, 'producers' | 'groups'][]}
 */
const HARMS = [
  ['lost', 'producers'],
  ['missing', 'producers'],
  ['skipped', 'groups'],
  ['processedAgain', 'groups'],
  ['duplicates', 'producers'],
  ['failed', 'producers'],
]

/**
 * @param {Row} row
 * @param {string} figure
 */
const countOf = ({ figures }, figure) => figures.find(([name, { value }]) => name === figure && value)?.[1]

/**
 * @param {Ledger} ledger
 * @param {unknown} [verdict] the verdict of a ledger that does not know enough for the usual one
 */
export function ledgerView(ledger, verdict = ledgerVerdict(ledger)) {
  const rows = (/** @type {'producers' | 'topics' | 'groups'} */ part, shown = ledger[part]) =>
    shown.map((row) => rowView(t(`lab.ledger.${part}`, { name: row.name }), row))
  const repeatsProducerRow = (/** @type {Row} */ topic) =>
    ledger.producers.some((row) =>
      topic.figures.every(([name, { value }]) => value === (countOf(row, name)?.value ?? 0)),
    )
  const topics = ledger.topics.filter((topic) => !repeatsProducerRow(topic))
  return html`<div class="ledger">${verdict} ${rows('producers')} ${rows('topics', topics)} ${rows('groups')}</div>`
}

/**
 * The worst thing that has happened, and to whose records.
 * @param {Ledger} ledger
 */
function ledgerVerdict(ledger) {
  for (const [figure, part] of HARMS) {
    const sentences = ledger[part].flatMap((row) => {
      const count = countOf(row, figure)
      if (!count) return []
      const which = count.numbers?.length ? messageNames({ ...count, numbers: count.numbers }) : count.offsets
      const sentence = t(`lab.harm.${figure}`, { name: row.name, count: count.value })
      return which ? t('lab.ledger.which', { sentence, which }) : `${sentence}.`
    })
    if (sentences.length) return html`<p class="ledger-verdict bad">${sentences.join(' ')}</p>`
  }
  const names = ledger.producers.filter((row) => countOf(row, 'acked')).map(({ name }) => name)
  return names.length
    ? html`<p class="ledger-verdict good">${t('lab.ledger.kept', { names: names.join(', ') })}</p>`
    : html`<p class="ledger-verdict">${t('lab.ledger.noAcks')}</p>`
}

/**
 * @param {string} title
 * @param {Row} row
 */
export function rowView(title, { name, figures, order = [] }) {
  const placed = figures.filter(([, { offsets }]) => offsets)
  return html`<div class="ledger-row" data-row=${name}>
    <b>${title}</b>
    <dl>
      ${figures
        .filter(([figure, { value }]) => value || [...ALWAYS, ...ALWAYS_OF_QUEUES].includes(figure))
        .map(
          ([figure, { value }]) =>
            html`<div class=${value && (figure === 'vanished' || HARMS.some(([harm]) => harm === figure)) ? 'bad' : ''}>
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
