// The check of `drained`: have the consumers finished their work?
import { JOURNAL_TOPIC } from '../base/index.js'
import { checkDenied } from './denied.js'
import { MAY_COME_BACK, cure } from './findings.js'
import { checkGroupless } from './groupless.js'
import { checkGroup } from './members.js'
import { checkNonMembers, checkStandaloneGroup } from './non-members.js'
import { hasTarget, isSelected } from './options.js'
import { checkAbortedJobs, checkQueue, isExcepted, jobQueuesAmong, queueName } from './queues.js'
import { namedQueues, whyNoGroup, whyNoQueues } from './targets.js'

/** @import { Options } from './options.js' */
/** @import { Group } from './progress.js' */
/** @import { Poll } from './waits.js' */

/**
 * What the options name must finish, even if it has no consumers. Without a name, only jobs and the work that has a
 * consumer count.
 * @param {Poll} poll
 */
export function checkDrained(poll) {
  const { options } = poll
  checkAbortedJobs(poll)
  if (options.group) return checkNamedGroup(poll, options.group)
  if (hasTarget(options)) return checkNamedQueues(poll)

  checkAllGroups(poll)
  checkGroupless(poll)
  checkAllQueues(poll)
}

/**
 * @param {Poll} poll
 * @param {string} name
 */
function checkNamedGroup(poll, name) {
  const { groups, history, findings } = poll
  if (groups.pendingReason) return void findings.pending.push(groups.pendingReason)

  if (checkStandaloneGroup(poll, name)) return

  const group = groups.get(name)
  if (group && (group.members.length > 0 || history.topicsOf(poll, group).length > 0)) checkGroup(poll, group)
  else findings.pending.push(group ? `group '${name}' has no consumers` : whyNoGroup(poll))
}

/** @param {Poll} poll */
function checkNamedQueues(poll) {
  const { findings, options } = poll
  const queues = namedQueues(poll)
  if (queues.length === 0) findings.pending.push(whyNoQueues(poll))

  for (const queue of queues.filter((queue) => !isExcepted(options, queue))) {
    checkQueue(poll, queue)
    if (queue.isStream && queue.consumers.length === 0)
      findings.pending.push(`${queueName(queue)} is a stream without consumers`)
  }
}

/** @param {Poll} poll */
function checkAllGroups(poll) {
  const { groups, history, findings, options } = poll
  if (groups.pendingReason) findings.pending.push(groups.pendingReason)

  const isActive = (/** @type {Group | undefined} */ group) =>
    group && (group.members.length > 0 || group.isRebalancing)
  for (const group of groups.all) if (isActive(group) && !isGroupExcepted(options, group)) checkGroup(poll, group)
  if (groups.pendingReason) return

  for (const seen of history.expectedGroups(poll, (name) => !isActive(groups.get(name)))) {
    // A group in its first rebalance is lost with its coordinator. Any other group that is missing has been deleted.
    const lost = seen.isRebalancing ? { ...seen, members: [], isRebalancing: false } : undefined
    const empty = groups.get(seen.name) ?? lost
    if (empty && !isGroupExcepted(options, seen)) checkGroup(poll, empty, MAY_COME_BACK)
  }

  checkNonMembers(poll)
  checkDenied(poll)
}

/** @param {Poll} poll */
function checkAllQueues(poll) {
  const { logs, server, serverPendingReason, history, findings, options } = poll
  if (serverPendingReason) return void findings.pending.push(serverPendingReason)
  if (!server) {
    const all = { queue: JOURNAL_TOPIC }
    if (logs.idOf(JOURNAL_TOPIC) && !isSelected(options.except, all))
      findings.pending.push(
        `the queues are not open, and may have work. Open them with openQueues, openJobs or a port, or ${cure('except', all)}`,
      )
    return
  }

  if (server.isBlocked) findings.pending.push('the queue server blocks publishers')
  else if (server.work.isMoving) findings.pending.push('the queue server is still routing or storing messages')

  // A job counts without a worker, which may be connecting, or may have ended with an earlier queue server.
  const jobQueues = jobQueuesAmong(server.work.queues)
  for (const queue of server.work.queues) {
    if (isExcepted(options, queue)) continue

    if (queue.consumers.length > 0) checkQueue(poll, queue)
    else if (history.hasHadReader(queue)) checkQueue(poll, queue, MAY_COME_BACK)
    else if (jobQueues.has(queue)) checkQueue(poll, queue, ', and no worker')
  }
}

/**
 * True if the option `except` names a group, or all its members.
 * @param {Options} options
 * @param {Group} group
 */
function isGroupExcepted({ except }, { name, members }) {
  if (isSelected(except, { group: name })) return true
  return members.length > 0 && members.every(({ clientId }) => isSelected(except, { clientId }))
}
