// Finds the offset at which a group's member began to read, if it has committed nothing. Only its fetches show that,
// and they name no group (see groups.js).
import { notYetFetched } from './groups.js'

/** @import { Peers } from './groups.js' */
/** @import { Partition } from './logs.js' */
/** @import { Commit, Group, GroupClient, Reader } from './progress.js' */
/** @import { Poll } from './waits.js' */

/**
 * Checks a partition for which a group has no commit, as a `PartitionCheck`. The group has finished
 * only if no record follows the offset at which its member began.
 * @param {Poll} poll
 * @param {Group} group
 * @param {Partition} partition
 */
export function unfinishedWithoutCommit(poll, group, partition) {
  const { logs, groups, history } = poll
  const { log } = partition
  const owner = groups.ownersOf(group, partition).at(0)
  const lagFrom = (/** @type {number} */ offset) => logs.lagOf(log, offset, owner?.clientId)

  const key = `${log.topicId} ${log.partition} ${group.name}`
  const noted = history.starts.get(key)
  const knownStart = !owner || noted?.memberId === owner.id ? noted : undefined
  if (lagFrom(knownStart?.offset ?? 0) === 0) return undefined
  if (!owner) return 'has no consumer for'
  // A new leader doesn't know which records the old one has sent.
  if (knownStart && knownStart.leaderEpoch !== log.epoch)
    return `has no commit and a lag of ${lagFrom(knownStart.offset)} in`

  const peers = groups.peersOf(partition, owner.clientId)
  const reason = notYetFetched(peers)
  if (reason) return reason

  if (log.readers.some((reader) => hasLeftRecords(poll, group, partition, reader))) {
    poll.findings.advice.add(
      'A consumer without a commit that joins again at the end skips its records, so let it start at the earliest ' +
        'offset (fromBeginning: true)',
    )
    return 'has not committed its records of'
  }

  if (peers.idleStart === undefined) peers.idleStart = startOfIdlePeers(poll, peers, partition)
  if (peers.idleStart === null)
    return `has no commit and a lag of ${knownStart ? lagFrom(knownStart.offset) : `up to ${lagFrom(0)}`} in`

  history.starts.set(key, { memberId: owner.id, offset: peers.idleStart, leaderEpoch: log.epoch })
  return undefined
}

/**
 * True if a reader got records for a group without a commit, before that group's last rebalance.
 * @param {Poll} poll
 * @param {Group} group
 * @param {Partition} partition
 * @param {Reader} reader
 */
function hasLeftRecords({ logs, groups }, group, partition, reader) {
  const { clientId, lastDelivery, isOpen } = reader
  if (!lastDelivery || lastDelivery.at > group.dates.changedAt) return false

  const clients = groups
    .groupsUsedBy(partition, clientId)
    .filter(({ memberSince }) => memberSince !== null && memberSince <= lastDelivery.at)
  const mayHaveCommitted = (/** @type {GroupClient} */ client) => {
    const commit = groups.commitOf(client.group, partition)
    const endedAt = client.leftAt ?? (groups.get(client.group)?.dates.changedAt || Infinity)
    return commit && mayBelongTo(commit, reader) && (isOpen || endedAt >= lastDelivery.at)
  }
  if (!clients.some((client) => client.group === group.name) || clients.some(mayHaveCommitted)) return false
  return logs.lagOf(partition.log, beginOf(reader), clientId) > 0
}

/**
 * If all peers without a commit have finished, returns the earliest start of the readers that have no work. Any reader
 * may belong to such a peer, so they have finished only if each reader with work can be matched to a peer that has a
 * commit. Otherwise returns null.
 * @param {Poll} poll
 * @param {Peers} peers
 * @param {Partition} partition
 */
function startOfIdlePeers({ logs }, peers, partition) {
  const { readers, commits } = peers
  const idleStarts = []
  for (const reader of readers) {
    const start = startOfConsumer(reader, partition, peers)
    if (start !== undefined && logs.lagOf(partition.log, start, reader.clientId) === 0) idleStarts.push(start)
    else if (!commits.some((commit) => mayBelongTo(commit, reader))) return null
  }
  return readers.length - idleStarts.length <= commits.length ? Math.min(...idleStarts) : null
}

/**
 * The offset from which a connection reads.
 * @param {Reader} reader
 */
export const beginOf = (reader) => reader.firstDelivery?.from ?? reader.offset

/**
 * The offset at which a reader's consumer has begun. Undefined if it may have got earlier records, from another leader
 * or on another connection.
 * @param {Reader} reader
 * @param {Partition} partition
 * @param {Peers} peers
 */
function startOfConsumer(reader, { log }, { subscribed, changedAt }) {
  // A consumer without a commit looks its start up again after a rebalance. That shows only if its group has no peer,
  // because the rebalance and the lookup could otherwise be the peer's.
  const { lastDelivery, lookedUpAt, fetchedAt } = reader
  const hasBegunAnew = lastDelivery && lastDelivery.at < Math.min(changedAt, lookedUpAt) && lookedUpAt <= fetchedAt
  if (hasBegunAnew && subscribed.length === 1) return reader.offset

  const mayBeItsPredecessor = (/** @type {Reader} */ other) =>
    !other.isOpen &&
    other.clientId === reader.clientId &&
    other.fetchedAt >= changedAt &&
    other.fetchedAt <= reader.firstFetchedAt &&
    beginOf(other) < beginOf(reader)
  return reader.hasLookedUp && !log.readers.some(mayBeItsPredecessor) ? beginOf(reader) : undefined
}

/**
 * True if a reader could belong to the group that made a commit: it began at that offset, or got records before the
 * commit.
 * @param {Commit} commit
 * @param {Reader} reader
 */
function mayBelongTo(commit, reader) {
  return beginOf(reader) === commit.offset || (reader.firstDelivery !== null && reader.firstDelivery.at <= commit.at)
}
