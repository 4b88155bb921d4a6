// The check of `waitFor`: will enough consumers get whatever is sent next?
import { cure } from './findings.js'
import { notYetFetched, topicsOf } from './groups.js'
import { checkUnknownTopics } from './members.js'
import { isKnownConsumer, nonMembersOf } from './non-members.js'
import { isSelected } from './options.js'
import { isOutbox } from './outboxes.js'
import { reasonsByPartition } from './partitions.js'
import { queueName, subjectOf } from './queues.js'
import { unfinishedWithoutCommit } from './starts.js'
import { namedQueues, targetName, whyNoGroup, whyNoQueues } from './targets.js'

/** @import { Partition } from './logs.js' */
/** @import { GroupCheck } from './members.js' */
/** @import { Group, GroupClient, Reader } from './progress.js' */
/** @import { Poll } from './waits.js' */

/** @param {Poll} poll */
export function checkReady(poll) {
  const { groups, findings, options } = poll
  const { group: name, consumers } = options
  const hasEnough = (/** @type {string} */ target, /** @type {number} */ count) => {
    if (count < consumers) findings.pending.push(`${target} has ${count} of ${consumers} consumers`)
    return count >= consumers
  }

  if (!name) {
    const queues = namedQueues(poll)
    if (queues.length === 0) return void findings.pending.push(whyNoQueues(poll))

    const ready = queues.flatMap((queue) =>
      queue.consumers.filter((one) => !one.isStarting && !isSelected(options.except, subjectOf(queue, one.client))),
    )
    return void hasEnough(options.queue ? queueName(queues[0]) : targetName(options), ready.length)
  }

  if (groups.pendingReason) return void findings.pending.push(groups.pendingReason)
  const standalone = groups.hasMembers(name) ? [] : groups.clientsOf(name).filter((one) => isReadyAlone(poll, one))
  if (standalone.length > 0) return void hasEnough(`group '${name}'`, standalone.length)

  const group = groups.get(name)
  if (!group) return void findings.pending.push(whyNoGroup(poll))
  const members = group.members.filter(({ clientId }) => !isSelected(options.except, { clientId }))
  if (hasEnough(`group '${name}'`, members.length)) checkMembers(poll, group)
}

/**
 * True for a standalone consumer that fetches all the partitions whose offsets it has asked for.
 * @param {Poll} poll
 * @param {GroupClient} client
 */
function isReadyAlone(poll, client) {
  const { clientId, hasJoined, isConnected, topics } = client
  if (hasJoined || !isConnected || topics.length === 0 || isSelected(poll.options.except, client)) return false

  const fetches = (/** @type {Partition | undefined} */ partition) => {
    if (!partition) return false
    const { count, standalone } = nonMembersOf(poll, partition, clientId)
    return count > 0 && count >= standalone.filter(({ isConnected }) => isConnected).length
  }
  if (!topics.every(({ name, partitions }) => partitions.every((index) => fetches(poll.logs.partition(name, index)))))
    return false

  // Even a commit may be an admin's, and the fetches those of another consumer with the same client id.
  if (isKnownConsumer(poll, client)) return true
  poll.findings.advice.add(`If client '${clientId}' reads without joining, ${cure('trust', { clientId })}`)
  return false
}

/**
 * @param {Poll} poll
 * @param {Group} group
 */
function checkMembers(poll, group) {
  const { logs, findings } = poll
  const name = `group '${group.name}'`
  findings.counters.push(group.dates.changedAt)
  if (group.isRebalancing) return void findings.pending.push(`${name} is rebalancing`)

  const topics = topicsOf(group.members)
  for (const topic of topics)
    if (!logs.idOf(topic)) findings.pending.push(`${name} subscribes to '${topic}', which does not exist`)

  findings.pending.push(...reasonsByPartition(poll, name, topics, (one) => whyNotReady(poll, group, one)))
  checkUnknownTopics(poll, group, () => true)
}

/** @type {GroupCheck} */
function whyNotReady(poll, group, partition) {
  const { groups, findings, options } = poll
  const owners = groups.ownersOf(group, partition)
  if (owners.length === 0) return 'has not been assigned'
  if (isOutbox(owners[0])) return undefined
  if (group.isShare) {
    const share = partition.log.shares.find((one) => one.group === group.name)
    return share?.hasBegun && owners.every(({ id }) => share.members.includes(id)) ? undefined : 'has not yet fetched'
  }

  const { clientId } = owners[0]
  const peers = groups.peersOf(partition, clientId)
  const reason = notYetFetched(peers)
  if (reason || groups.commitOf(group.name, partition)) return reason

  // Without a commit, the member may start at the end, so it must be the one that has fetched.
  const mayBeOld = peers.readers.every((reader) => mayHaveOldPosition(reader, group))
  if (mayBeOld || (isYetToAsk(poll, group, partition, clientId) && !isSelected(options.trust, { clientId }))) {
    const remedy = mayBeOld ? 'reset with keepDefinitions: true' : cure('trust', { clientId })
    findings.advice.add(`If the consumer chooses its own offsets, ${remedy}`)
    return 'has not yet asked where to begin in'
  }

  // The call records the member's start in the history, because it would be lost if the partition's leader failed.
  unfinishedWithoutCommit(poll, group, partition)
  return undefined
}

/**
 * True if the coordinator has seen a member join, but not ask for its offset. That request names the group, and comes
 * before the first fetch. Until then, any fetch with the member's client id may be another reader's.
 * @param {Poll} poll
 * @param {Group} group
 * @param {Partition} partition
 * @param {string} clientId
 */
function isYetToAsk({ groups }, { name, dates }, partition, clientId) {
  const client = groups.clientsOf(name).find((one) => one.clientId === clientId && one.memberSince !== null)
  return client && (dates.firstOffsetFetchAt === null || !groups.groupsUsedBy(partition, clientId).includes(client))
}

/**
 * True if a reader may still be at its position from before a `reset`. A consumer that stays up through a reset may
 * fetch there even after it has joined again. It then drops that position, asks for the group's offset and for the
 * partition's end, and so skips all that was sent before.
 * @param {Reader} reader
 * @param {Group} group
 */
function mayHaveOldPosition({ beganAt, lookedUpAt }, { dates }) {
  return beganAt < dates.firstJoinAt && lookedUpAt < (dates.firstOffsetFetchAt ?? Infinity)
}
