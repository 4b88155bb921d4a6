// Why `read_committed` consumers wait in a partition: the offsets that open transactions hide from them.
import { html } from 'lit'
import { rich, t } from '../../i18n/index.js'
import { hiddenIn, openIn } from '../../state/transactions.js'
import { lasting } from '../last-known.js'

/**
 * @param {string} topic
 * @param {number} index
 * @param {import('../../../sdk/model.js').Replica} replica the leader's replica
 */
export function hidden(topic, index, replica) {
  const offsets = hiddenIn(replica)
  if (!offsets) return ''
  const open = openIn(topic, index)
  const params = { ...offsets, count: offsets.to - offsets.from + 1 }
  const toAll = html`<a href="#/transactions">${t('nav.transactions')}</a>`
  return html`<p class="hidden-offsets" data-hidden>
    ${
      open.length
        ? rich('topics.hiddenBy', { ...params, ids: open.map(named) })
        : html`${rich('topics.hiddenByUnknown', params)} ${toAll}`
    }
  </p>`
}

/**
 * A transaction, and how long it has been open.
 * @param {ReturnType<typeof openIn>[number]} transaction
 * @param {number} place
 */
const named = ({ id, startedAt }, place) =>
  html`${place ? ', ' : ''}<a href="#/transactions">${id}</a
    >${startedAt === null ? '' : html` (${lasting(startedAt)})`}`
