// The check of `drained`: have the consumers finished their work?
import { MAY_COME_BACK } from './findings.js'
import { checkLocalReaders, checkRemoteReaders } from './groupless.js'
import { checkGroup } from './members.js'
import { checkNonMembers, checkStandaloneGroup } from './non-members.js'
import { hasTarget, isSelected } from './options.js'
import { checkAbortedJobs, checkQueue, hasHadReader, isExcepted, queueName } from './queues.js'
import { namedQueues, whyNoGroup, whyNoQueues } from './targets.js'

/** @import { Options } from './options.js' */
/** @import { Group } from './progress.js' */
/** @import { Poll } from './waits.js' */

/**
 * The clients that run in the thread of the wait.
 * @typedef {object} LocalClients
 * @property {string[]} hosts their hosts, as the brokers see them
 * @property {ReturnType<typeof import('../kafka/index.js').localReaders>} readers
 * @property {import('../messages.js').JobWorkers} jobWorkers their queues count even while they are connecting
 */

/**
 * What the options name must finish, even if it has no consumers. Without a name, only work that has a consumer counts.
 * @param {Poll} poll
 * @param {LocalClients} local
 */
export function checkDrained(poll, local) {
  const { options } = poll
  checkAbortedJobs(poll, local.jobWorkers)
  if (options.group) return checkNamedGroup(poll, options.group)
  if (hasTarget(options)) return checkNamedQueues(poll)

  checkAllGroups(poll)
  checkLocalReaders(poll, local)
  checkRemoteReaders(poll, local)
  checkAllQueues(poll, [...local.jobWorkers.values()])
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
}

/**
 * @param {Poll} poll
 * @param {string[]} jobQueues
 */
function checkAllQueues(poll, jobQueues) {
  const { server, serverPendingReason, history, findings, options } = poll
  if (serverPendingReason) return void findings.pending.push(serverPendingReason)
  if (!server) {
    if (history.lastPollWithQueues >= poll.firstOfWait) findings.pending.push('the queues were closed during the wait')
    return
  }

  if (server.isBlocked) findings.pending.push('the queue server blocks publishers')
  else if (server.work.isMoving) findings.pending.push('the queue server is still routing or storing messages')

  const withJobWorker = new Set(jobQueues.map((name) => queueName({ name })))
  for (const queue of server.work.queues) {
    if (isExcepted(options, queue)) continue

    if (queue.consumers.length > 0) checkQueue(poll, queue)
    else if (hasHadReader(queue) || withJobWorker.has(queueName(queue)) || history.hasLostReaders(queue))
      checkQueue(poll, queue, MAY_COME_BACK)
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
