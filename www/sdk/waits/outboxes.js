// What the waits know about outboxes. An outbox begins at its commit, or else at the first record. That of tables
// reads them without its group, so the fetches of its client id say nothing about its progress.
import { outboxGroupOf } from '../base/index.js'
import { lagReason } from './partitions.js'

/** @import { Group } from './progress.js' */
/** @import { Poll } from './waits.js' */

const ADVICE =
  "The outbox keeps these records until its server accepts them, and the error in the outbox's state says why"

/** @param {{ clientId: string }} client */
export const isOutbox = ({ clientId }) => clientId === 'tabmq-upstream'

/** @type {import('./members.js').GroupCheck} */
export function whyUnsent({ logs, groups, findings }, group, partition) {
  const reason = lagReason(logs.lag(partition.log, groups.commitOf(group.name, partition)?.offset ?? 0, true))
  if (reason) findings.advice.add(ADVICE)
  return reason
}

/**
 * Returns a reason if a group is a table's outbox, and this thread knows that changes wait. That is more exact than
 * the commits: a failed change that is sent again has no new record, and the server's rows count as lag.
 * @param {Poll} poll
 * @param {Group} group
 * @param {string[]} topics the group's
 */
export function waitingChanges({ thread, findings }, group, [topic]) {
  const table = group.name === outboxGroupOf(topic) && thread.replicas.of(topic).find(({ table }) => table)?.table
  const count = table ? table.byId.size - table.failed.size : 0
  if (count === 0) return undefined
  findings.advice.add(ADVICE)
  return [`the outbox of '${topic}' has ${count} waiting ${count === 1 ? 'change' : 'changes'}`]
}
