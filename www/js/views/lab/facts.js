// Facts as a list. A click on one asks why it happened.
import { html } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { t } from '../../i18n/index.js'
import { rove } from '../../kit/roving.js'
import { actorName, factWords, seconds } from './words.js'

/** @typedef {import('../../lab/types.js').Fact} Fact */

/**
 * Who did what.
 * @param {Fact} fact
 */
export function sentence(fact) {
  const { text, tone = '' } = factWords(fact)
  const isOrder = ['command', 'refused'].includes(fact.kind)
  return html`<span class="fact-text ${tone}">${isOrder ? '' : html`<b>${actorName(fact.node)}</b>`} ${text}</span>`
}

/**
 * @param {import('../../lab/session.js').Session} session
 * @param {Fact[]} facts
 * @param {(index: number) => string} [lead] words before each fact
 */
export function factList(session, facts, lead) {
  const row = (/** @type {Fact} */ fact, /** @type {number} */ index) =>
    html`<li>
      <button
        type="button"
        tabindex=${index ? -1 : 0}
        data-fact=${fact.id}
        @click=${() => session.select({ kind: 'fact', id: fact.id })}
      >
        <time>${seconds(fact.at)}</time> <span>${lead ? html`<i>${lead(index)}</i>` : ''} ${sentence(fact)}</span>
        <u>${t('lab.why')}</u>
      </button>
    </li>`
  return html`<ol class="fact-list" @keydown=${rove}>
    ${repeat(facts, ({ id }) => id, row)}
  </ol>`
}
