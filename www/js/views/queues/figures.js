// The counts at the top of a queue's page, each with its rate.
import { html } from 'lit'
import { number, t } from '../../i18n/index.js'
import { Rates } from '../../queues/traffic-rates.js'

/** @typedef {Record<string, number | null>} PerSecond null until there are two samples */

/** Turns the totals of the queue that a page shows into rates. */
export class QueueRates {
  #subject = ''
  #rates = new Rates({ startsAtZero: false })

  /**
   * @param {string} subject the queue
   * @param {Record<string, number>} totals
   * @returns {PerSecond}
   */
  take(subject, totals) {
    if (subject !== this.#subject) this.#rates.restart()
    this.#subject = subject
    this.#rates.take(Date.now(), new Map(Object.entries(totals)))
    return Object.fromEntries(Object.keys(totals).map((name) => [name, this.#rates.of([name])]))
  }
}

/**
 * @param {{ id: string, label: string, count: number, rate?: number | null }[]} all
 * @param {string} hint
 */
export function figures(all, hint) {
  const figure = (/** @type {(typeof all)[0]} */ { id, label, count, rate }) =>
    html`<div data-figure=${id}>
      <dt>${label}</dt>
      <dd>
        <b>${number(count)}</b>
        ${typeof rate === 'number' ? html`<span class="rate">${t('inspect.perSecond', { rate: number(rate, rate < 10 ? 1 : 0) })}</span>` : ''}
      </dd>
    </div>`
  return html`<section class="panel queue-figures" data-panel="counts">
    <dl>${all.map(figure)}</dl>
    <p class="hint">${hint}</p>
  </section>`
}
