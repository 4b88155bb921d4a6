// The ledger of a run with queues: what became of the messages of each publisher, queue and worker.
import { html } from 'lit'
import { t } from '../../../i18n/index.js'
import { ledgerView as ofLog, rowView } from '../ledger.js'

const PARTS = /** @type {const} */ (['publishers', 'queues', 'workers'])

/** @param {import('../../../lab/types.js').Ledger} ledger */
export function ledgerView(ledger) {
  const rows = PARTS.map((part) =>
    ledger[part]?.map((row) => rowView(t(`labQueues.ledger.${part}`, { name: row.name }), row)),
  )
  return html`${ledger.topics.length ? ofLog(ledger) : ''}
    <div class="ledger">${rows}</div>`
}
