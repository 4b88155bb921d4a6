// Finds out where a member has begun that has committed nothing. Only its fetches show that, and they name no group
// (groups.js).
import { notYetFetched } from './groups.js'
import { oncePer } from './once.js'

/** @import { Peers } from './groups.js' */
/** @import { Partition } from './logs.js' */
/** @import { Commit, Group, Log, Reader } from './progress.js' */
/** @import { Poll } from './waits.js' */

/**
 * Why a group without a commit has not finished a partition, as words that stand before the partition's name. It has
 * finished only if no record follows the offset at which its member has begun.
 * @param {Poll} poll
 * @param {Group} group
 * @param {Partition} partition
 */
export function unfinishedWithoutCommit(poll, group, partition) {
  const { logs, groups, history } = poll
  const { log } = partition
  const owner = groups.ownersOf(group, partition).at(0)
  const lagFrom = (/** @type {number} */ offset) => logs.lagOf(log, offset, owner?.clientId)

  const known = history.startOf(group, partition, owner)
  if (lagFrom(known?.offset ?? 0) === 0) return undefined
  if (!owner) return 'has no consumer for'
  // A new leader doesn't know which records the old one has sent.
  if (known && known.leaderEpoch !== log.epoch) return `has no commit and a lag of ${lagFrom(known.offset)} in`

  const peers = groups.peersOf(partition, owner.clientId)
  const reason = notYetFetched(peers)
  if (reason) return reason

  const idleStart = startOfIdlePeers(peers, partition, poll)
  if (idleStart !== undefined) {
    history.noteStart(group, partition, { memberId: owner.id, offset: idleStart, leaderEpoch: log.epoch })
    return undefined
  }

  const { readers } = peers
  const start = known?.offset ?? (readers.length === 1 ? startOfConsumer(readers[0], partition, peers) : undefined)
  return `has no commit and a lag of ${start === undefined ? `up to ${lagFrom(0)}` : lagFrom(start)} in`
}

/**
 * Any of the readers may belong to a peer without a commit. So those peers have finished only if each reader with work
 * belongs to a peer that has a commit. Returns the earliest start of the other readers then.
 */
const startOfIdlePeers = oncePer(
  /**
   * @param {Peers} peers
   * @param {Partition} partition
   * @param {Poll} poll
   */
  (peers, partition, { logs, groups }) => {
    const idleStarts = []
    const busyReaders = []
    for (const reader of peers.readers) {
      const start = startOfConsumer(reader, partition, peers)
      if (start !== undefined && logs.lagOf(partition.log, start, reader.clientId) === 0) idleStarts.push(start)
      else busyReaders.push(reader)
    }

    const commits = peers.owners.flatMap((peer) => groups.commitOf(peer.name, partition) ?? [])
    const haveFinished =
      busyReaders.length <= commits.length &&
      busyReaders.every((reader) => commits.some((commit) => mayBelongTo(commit, reader)))
    return haveFinished ? Math.min(...idleStarts) : undefined
  },
)

const closedReaders = oncePer((/** @type {Log} */ log) => log.readers.filter(({ isOpen }) => !isOpen))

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
  // A consumer without a commit begins anew after a rebalance. With a peer, the rebalance and the lookup could be the
  // peer's.
  const { lastDelivery, lookedUpAt, fetchedAt } = reader
  const hasBegunAnew = lastDelivery && lastDelivery.at < Math.min(changedAt, lookedUpAt) && lookedUpAt <= fetchedAt
  if (hasBegunAnew && subscribed.length === 1) return reader.offset

  const mayBeItsPredecessor = (/** @type {Reader} */ other) =>
    other.clientId === reader.clientId &&
    other.fetchedAt >= changedAt &&
    other.fetchedAt <= reader.firstFetchedAt &&
    beginOf(other) < beginOf(reader)
  return reader.hasLookedUp && !closedReaders(log).some(mayBeItsPredecessor) ? beginOf(reader) : undefined
}

/**
 * A group's reader has either begun at the group's commit, or has got records before that commit.
 * @param {Commit} commit
 * @param {Reader} reader
 */
function mayBelongTo(commit, reader) {
  return beginOf(reader) === commit.offset || (reader.firstDelivery !== null && reader.firstDelivery.at <= commit.at)
}
