// Checks the Kafka consumers that work for a group without being its members now:
//
// - A *standalone* consumer assigns itself partitions, and commits for a group without joining it.
// - A *former member* has left its group, perhaps in a crash.
// - A *removed member* is still connected, and will join again when it notices. `reset` removes all members.
import { MAY_COME_BACK } from './findings.js'
import { checkLibrary, isReplaying } from './members.js'
import { isSelected } from './options.js'
import { lagReason, reasonsByPartition } from './partitions.js'
import { beginOf } from './starts.js'

/** @import { Partition } from './logs.js' */
/** @import { GroupClient, Reader } from './progress.js' */
/** @import { Poll } from './waits.js' */

/**
 * Counts the connections with a client id that fetch a partition and belong to no present or past member, and lists the
 * standalone consumers that they can be. The most recent one comes first.
 * @param {Poll} poll
 * @param {Partition} partition
 * @param {string} clientId
 */
export function nonMembersOf(poll, partition, clientId) {
  const { groups } = poll
  const { owners, readers } = groups.peersOf(partition, clientId)
  const clients = groups.groupsUsedBy(partition, clientId)
  const joined = clients.filter(({ hasJoined }) => hasJoined)
  const removed = joined.filter((client) => isRemoved(client) && !groups.hasMembers(client.group))

  // A member that has given the partition up has not fetched it since it left, or since that rebalance.
  const changes = joined.map(({ group, leftAt }) => leftAt ?? groups.get(group)?.dates.changedAt ?? 0)
  const lastChange = Math.max(0, ...changes)
  const current = readers.filter(({ fetchedAt }) => fetchedAt > lastChange)
  const count = Math.max(current.length - owners.length - removed.length, 0)

  return { count, standalone: clients.filter((client) => isStandalone(poll, client)) }
}

/**
 * Finds the work of all groups that have no members.
 * @param {Poll} poll
 */
export function checkNonMembers(poll) {
  const { logs, groups, findings, options } = poll
  for (const client of groups.clients) {
    const { group, hasJoined } = client
    if (groups.hasMembers(group) || isSelected(options.except, client)) continue

    const check = (/** @type {Partition} */ partition) => {
      if (isRemoved(client)) return whyUncommitted(poll, group, partition)
      if (hasJoined) return whyLeftBehind(poll, client, partition)
      return fetches(poll, client, partition) ? whyUncommitted(poll, group, partition, client) : undefined
    }

    // A partition without a leader holds up only a consumer that is still there.
    const isThere = isRemoved(client) || (isStandalone(poll, client) && client.isConnected)
    const topics = topicsOf([client]).filter((topic) => isThere || logs.partitions([topic]).some(check))
    findings.addWork(
      reasonsByPartition(poll, `group '${group}'`, topics, check),
      { group },
      hasJoined ? MAY_COME_BACK : '',
    )
  }

  for (const { topic, index, log } of logs.partitions())
    for (const group of log.unfinishedShares) {
      if (groups.get(group)?.members.length !== 0 || isSelected(options.except, { group })) continue
      const reason = `group '${group}' has not finished its records of partition ${index} of '${topic}'`
      findings.addWork([reason], { group }, MAY_COME_BACK)
    }
}

/**
 * Finds the work of a named group if it has standalone consumers, and otherwise returns false. The partitions that
 * nobody fetches count too, because their consumer may have ended.
 * @param {Poll} poll
 * @param {string} group
 */
export function checkStandaloneGroup(poll, group) {
  const { groups, findings, options } = poll
  const clients = groups.clientsOf(group).filter((client) => isStandalone(poll, client))
  if (topicsOf(clients).length === 0) return false

  const check = (/** @type {Partition} */ partition) => {
    const client = clients.find((one) => fetches(poll, one, partition))
    return client && isSelected(options.except, client) ? undefined : whyUncommitted(poll, group, partition, client)
  }
  const committed = groups.get(group)?.commits.map(({ topic }) => topic) ?? []
  findings.pending.push(
    ...reasonsByPartition(poll, `group '${group}'`, new Set([...topicsOf(clients), ...committed]), check),
  )
  return true
}

/** @param {GroupClient[]} clients */
const topicsOf = (clients) => clients.flatMap(({ topics }) => topics.map(({ name }) => name))

/** @param {GroupClient} client of a group without members */
const isRemoved = ({ hasJoined, leftAt, isConnected }) => hasJoined && leftAt === null && isConnected

/**
 * False for a client that may be an admin, which has only looked at a group's offsets or set them.
 * @param {Poll} poll
 * @param {GroupClient} client
 */
export const isKnownConsumer = ({ options }, { clientId, hasAskedAsConsumer }) =>
  hasAskedAsConsumer || isSelected(options.trust, { clientId })

/**
 * @param {Poll} poll
 * @param {GroupClient} client
 */
const isStandalone = (poll, client) =>
  !client.hasJoined && !poll.groups.hasMembers(client.group) && (client.hasCommitted || isKnownConsumer(poll, client))

/**
 * True for a standalone consumer that still fetches a partition. Tests often use a new group each time, so those are
 * the latest ones.
 * @param {Poll} poll
 * @param {GroupClient} client
 * @param {Partition} partition
 */
function fetches(poll, client, partition) {
  const { count, standalone } = nonMembersOf(poll, partition, client.clientId)
  return standalone.slice(0, count).includes(client)
}

/**
 * A `PartitionCheck` for the records that a group has yet to commit.
 * @param {Poll} poll
 * @param {string} group
 * @param {Partition} partition
 * @param {GroupClient} [client] the standalone consumer that fetches them
 */
export function whyUncommitted(poll, group, partition, client) {
  const { logs, groups, findings } = poll
  const { log } = partition
  const commit = groups.commitOf(group, partition)
  findings.counters.push(log.epoch, log.end)
  if (!client) return logs.lag(log, commit?.offset ?? 0, false) > 0 ? 'has no consumer for' : undefined

  const { readers } = groups.peersOf(partition, client.clientId)
  checkLibrary(poll, group, readers)
  if (commit && readers.every((reader) => isReplaying(reader, commit))) return 'has not committed its replay of'
  return lagReason(logs.lagOf(log, commit?.offset ?? Math.min(...readers.map(beginOf)), client.clientId))
}

/**
 * A `PartitionCheck` for a member that has left without committing all the records that it got. Later records don't
 * count: a group that has stopped on purpose would never finish them.
 * @param {Poll} poll
 * @param {GroupClient} client
 * @param {Partition} partition
 */
function whyLeftBehind({ logs, groups }, client, partition) {
  const { log } = partition
  const { clientId, leftAt } = client
  const clients = groups.groupsUsedBy(partition, clientId)
  const joined = clients.filter(({ group, hasJoined }) => hasJoined && groups.get(group))
  // The fetches of a later or a present member with the same client id could be mistaken for this one's.
  if (joined[0] !== client || joined.some(({ group }) => groups.hasMembers(group))) return undefined

  const gotRecordsAsMember = (/** @type {Reader} */ reader) =>
    reader.clientId === clientId && reader.lastDelivery !== null && reader.lastDelivery.at < (leftAt ?? Infinity)
  const [reader] = log.readers.filter(gotRecordsAsMember).sort((one, other) => other.fetchedAt - one.fetchedAt)
  if (!reader?.lastDelivery) return undefined

  const { highWatermark } = reader.lastDelivery
  const hasCommittedAll = (/** @type {GroupClient} */ { group }) => {
    const position = groups.commitOf(group, partition)?.offset ?? beginOf(reader)
    return log.end - logs.lagOf(log, position, clientId) >= highWatermark
  }
  return joined.some(hasCommittedAll) ? undefined : 'has not committed its records of'
}
