// A panel for work that brokers do on partitions, with a bar for each broker.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { LISTED_MAX } from './facts.js'

/**
 * @typedef {object} Bar
 * @property {number} done
 * @property {number} of
 * @property {string} text
 */

/**
 * @param {'moving' | 'compacting'} kind
 * @param {string} title
 * @param {unknown} button
 * @param {{ index: number, text?: string, bars: Bar[] }[]} partitions
 */
export function progressPanel(kind, title, button, partitions) {
  if (!partitions.length) return ''
  const bar = (/** @type {Bar} */ { done, of, text }) =>
    html`<span class="inline copying"
      ><progress aria-label=${text} max=${of || 1} .value=${done}></progress> ${text}</span
    >`
  return html`<section class="panel" ?data-moving=${kind === 'moving'} ?data-compacting=${kind === 'compacting'}>
    <div class="row spread">
      <h2>${title}</h2>
      ${button}
    </div>
    ${partitions.slice(0, LISTED_MAX).map(({ index, text, bars }) => html`<p><b>${t('topics.partitionNumber', { partition: String(index) })}</b> ${text} ${bars.map(bar)}</p>`)}
  </section>`
}
