// Shared parts of the views of queues: their addresses, and what they show instead of an answer of the queue server.
import { html } from 'lit'
import { host } from '../../host.js'
import { explain, t } from '../../i18n/index.js'
import { emptyState } from '../../kit/parts.js'
import { attempt } from '../../kit/toasts.js'
import { path, server } from '../../queues/server.js'
import { markDone } from '../../state/tour.js'

/** The management API's name of the default exchange. */
const DEFAULT_EXCHANGE = 'amq.default'

/**
 * The page of a queue or an exchange in Inspect.
 * @param {string} kind
 * @param {string} vhost
 * @param {string} name
 */
export const hrefOf = (kind, vhost, name) => path`#/${kind}s/${name || DEFAULT_EXCHANGE}?vhost=${vhost}`

/** @param {'kill' | 'start'} action */
export function controlServer(action) {
  if (action === 'kill') markDone('kill')
  return attempt(t(`queues.server.${action}`), async () => (action === 'kill' ? server.queues?.kill() : server.start()))
}

/** One button that kills and starts the server, so that it keeps the focus. */
export function serverButton() {
  const action = server.isUp || server.state === 'loading' ? 'kill' : 'start'
  const label = t(`queues.server.${action}`)
  const act = () => controlServer(action)
  return html`<button type="button" class="play-${action}" data-do="${action}-server" aria-label=${label} @click=${act}>
    ${t(`broker.${action}`)}
  </button>`
}

/** Says why the server gives no answers, if it does not. */
export function serverNotice() {
  if (server.absence || server.isUp || server.state === 'loading') return ''
  return html`<div class="condition" role="status">
    <p>${t('queues.isDown')} ${server.state === 'failed' ? server.reason : ''}</p>
    ${serverButton()}
  </div>`
}

/**
 * Stands for a value that has not come.
 * @param {{ error: Error | null }} poll
 */
export function withoutValue({ error }) {
  if (server.absence) return emptyState(server.absence, html`<a href="#/learn">${t('nav.learn')}</a>`)
  if (host?.lease && server.state === 'closed') return emptyState(t('queues.notInApp'), serverButton())
  return serverNotice() || emptyState(error ? explain(error) : t('queues.opening'))
}
