// The buttons that Play's cards have for any client of queues.
import { html } from 'lit'
import { app } from '../../app.js'
import { rich, t } from '../../i18n/index.js'
import { JOURNAL, server } from '../../queues/server.js'
import { lastKnown } from '../last-known.js'
import { quoted } from './sentence.js'

/**
 * @typedef {import('./stage.js').Stage} Stage
 * @typedef {import('../../queues/consumer.js').Consumer} Consumer
 * @typedef {import('../../queues/consumer.js').Outcome} Outcome
 * @typedef {import('../picture/queues/types.js').Consumer} Drawn
 * @typedef {[action: string, text: string, run: () => unknown]} Entry
 */

/** @param {Stage} play @param {string} kind @param {string} label @param {() => unknown} run */
export const addButton = (play, kind, label, run, isPossible = true) =>
  html`<button
    type="button"
    class="quiet"
    data-do="add-${kind}"
    aria-label=${label}
    ?disabled=${!server.isUp || !isPossible}
    @click=${() => play.act(run)}
  >
    + ${t('queues.add')}
  </button>`

/** @param {Stage} play @param {import('../picture/queues/types.js').Selection} selection @param {string} name @param {(Entry | false)[]} entries */
export function menu(play, selection, name, entries) {
  const isOpen = JSON.stringify(play.selection) === JSON.stringify(selection)
  const button = (/** @type {Entry} */ [action, text, run]) =>
    html`<button type="button" data-menu-do=${action} @click=${() => play.act(run)}>${text}</button>`
  return html`<button
      type="button"
      class="quiet"
      data-menu=${name}
      aria-label=${t('play.actions', { name })}
      aria-expanded=${isOpen}
      @click=${() => play.pick(selection)}
    >
      ⋯
    </button>
    ${isOpen ? html`<div class="play-actions">${entries.map((entry) => (entry ? button(entry) : ''))}</div>` : ''}`
}

/** Where the server keeps its journal. @param {Stage} play */
export function journal(play) {
  const [known] = app.store.sources.partitions(JOURNAL)
  if (!known) return lastKnown(play.poll.silence)
  const topic = html`<a href="#/topics/${JOURNAL}">${JOURNAL}</a>`
  const ids = [...known.isr].sort((a, b) => a - b).join(', ')
  return html`<small data-journal
      >${rich(ids ? 'queues.journal' : 'queues.journalOffline', { topic, ids, count: known.isr.length })}</small
    >
    ${lastKnown(known.silence)} ${lastKnown(play.poll.silence)}`
}

/** One button that kills and starts a consumer. @param {Stage} play @param {Consumer} own @param {(action: 'kill' | 'start') => void} say is called before */
export function killButton(play, own, say) {
  const action = own.state === 'running' || own.state === 'starting' ? 'kill' : 'start'
  const toggle = () => {
    say(action)
    own[action]()
  }
  return html`<button
    type="button"
    class="play-${action}"
    data-do="${action}-${own.name}"
    aria-label=${t(`queues.consumer.${action}`, { name: own.name })}
    ?disabled=${!server.isUp}
    @click=${() => play.act(toggle)}
  >
    ${t(`broker.${action}`)}
  </button>`
}

/**
 * The buttons keep the focus while there is no message, so they are not `disabled`.
 * @param {Stage} play @param {Consumer} own @param {Drawn} drawn @param {string} queue as it is shown @param {Outcome[]} outcomes
 */
export function settleButtons(play, own, drawn, queue, outcomes) {
  if (!own.settings.isManual) return ''
  const settle = (/** @type {Outcome} */ outcome) => {
    if (!own.held.length) return
    const params = { name: own.name, queue, text: quoted(own.held[0].text) }
    play.sentence.begin(() => rich(`queues.say.did.${outcome}`, params), drawn.messages.slice(0, 1))
    own.settle(outcome)
  }
  return html`<div class="queue-settle" role="group" aria-label=${t('queues.oldest', { name: own.name })}>
    ${outcomes.map(
      (outcome) =>
        html`<button
          type="button"
          class="small"
          data-do="${outcome}-${own.name}"
          aria-disabled=${!own.held.length}
          @click=${() => play.act(() => settle(outcome))}
        >
          ${t(`queues.do.${outcome}`)}
        </button>`,
    )}
  </div>`
}
