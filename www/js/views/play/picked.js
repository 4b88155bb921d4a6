// What the live picture shows about the client or record that was clicked.
import { html } from 'lit'
import { explain, t } from '../../i18n/index.js'
import { toast } from '../../kit/toasts.js'
import { clientsOf } from '../../work/clients.js'
import { clientId, placeOf } from './scene.js'
import './trace.js'

/** @param {string} topic @param {string} id @param {() => void} changed */
export function clientPanel(topic, id, changed) {
  const client = clientsOf(topic).findLast((one) => clientId(one) === id)
  const title = client?.name ?? id.slice(id.indexOf('/') + 1)
  if (!client) return { title, body: html`<p>${id === '/page' ? t('live.byHand') : t('live.notOurs')}</p>` }
  const { state, isSlow, actions, group } = client
  const act = async (/** @type {keyof typeof actions} */ action) => {
    const done = Promise.resolve(actions[action]()).catch((error) => toast(explain(error), 'bad'))
    changed()
    await done
    changed()
  }
  /** @type {Record<string, (keyof typeof actions)[]>} */
  const possible = { running: ['stop', isSlow ? 'fast' : 'slow', 'crash'], starting: ['crash'], stopping: ['crash'] }
  const buttons = (possible[state] ?? ['start']).map(
    (action) =>
      html`<button type="button" data-client-do=${action} @click=${() => act(action)}>
        ${t(`live.do.${action}`)}
      </button>`,
  )
  const body = html`<div class="row">${buttons}</div>
    <p class="hint">${t(group === null ? 'live.producerHint' : 'live.memberHint')}</p>`
  return { title, body }
}

/** @param {string} topic @param {number} id */
export function recordPanel(topic, id) {
  const { partition, offset } = placeOf(id)
  return {
    title: t('live.trace.of', { place: `${topic}-${partition}`, offset }),
    body: html`<tabmq-live-trace .topic=${topic} .partition=${partition} .offset=${offset}></tabmq-live-trace>
      <a href="#/records?topic=${encodeURIComponent(topic)}&partition=${partition}&offset=${offset}"
        >${t('live.trace.open')}</a
      >`,
  }
}
