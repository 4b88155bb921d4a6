// Checks a Kafka consumer group by its members and their commits: whether it is ready, for `waitFor`, and whether it
// has finished, for `drained`.
import { cure } from './findings.js'
import { notYetFetched, topicsOf } from './groups.js'
import { earlyCommitOf, isLibrdkafka, lagAdvice } from './libraries.js'
import { oncePer } from './once.js'
import { isSelected } from './options.js'
import { lagReason, reasonsByPartition, workByPartition } from './partitions.js'
import { unfinishedWithoutCommit } from './starts.js'

/** @import { Groups, Peers } from './groups.js' */
/** @import { Partition } from './logs.js' */
/** @import { Commit, Group, Reader } from './progress.js' */
/** @import { Poll } from './waits.js' */

/** @typedef {(poll: Poll, group: Group, partition: Partition) => string | undefined} GroupCheck */

/**
 * Finds out whether a group's members will get every record that is sent from now on.
 * @param {Poll} poll
 * @param {Group} group
 * @param {number} consumers
 */
export function checkMembersReady(poll, group, consumers) {
  const { logs, findings, options } = poll
  const { name, members } = group
  findings.counters.push(group.dates.changedAt)

  const count = members.filter(({ clientId }) => !isSelected(options.except, { clientId })).length
  if (count < consumers) return void findings.pending.push(`group '${name}' has ${count} of ${consumers} consumers`)
  if (group.isRebalancing) return void findings.pending.push(`group '${name}' is rebalancing`)

  const topics = topicsOf(members)
  for (const topic of topics)
    if (!logs.idOf(topic)) findings.pending.push(`group '${name}' subscribes to '${topic}', which does not exist`)

  const check = group.isShare ? whyShareNotReady : whyNotReady
  findings.pending.push(...reasonsByPartition(poll, `group '${name}'`, topics, (one) => check(poll, group, one)))
  checkUnknownTopics(poll, group, () => true)
}

/** @type {GroupCheck} */
function whyNotReady(poll, group, partition) {
  const { groups } = poll
  const owner = groups.ownersOf(group, partition).at(0)
  if (!owner) return 'has not been assigned'

  const peers = groups.peersOf(partition, owner.clientId)
  const reason = notYetFetched(peers)
  if (reason || groups.commitOf(group.name, partition)) return reason

  if (peers.readers.every((reader) => mayHaveOldPosition(reader, group))) {
    poll.findings.advice.add('If the consumer chooses its own offsets, reset with keepDefinitions: true')
    return 'has not yet asked where to begin in'
  }

  // The call records the member's start in the history, because it would be lost if the partition's leader failed.
  unfinishedWithoutCommit(poll, group, partition)
  return undefined
}

/** @type {GroupCheck} */
function whyShareNotReady({ groups }, group, partition) {
  const owners = groups.ownersOf(group, partition)
  if (owners.length === 0) return 'has not been assigned'

  const share = shareOf(group, partition)
  const haveAllFetched = share?.hasBegun && owners.every(({ id }) => share.members.includes(id))
  return haveAllFetched ? undefined : 'has not yet fetched'
}

/**
 * Finds out whether a group has finished all its records.
 * @param {Poll} poll
 * @param {Group} group
 * @param {string} [remark] is appended to each reason
 */
export function checkGroup(poll, group, remark = '') {
  const { logs, history, findings } = poll
  findings.counters.push(group.name, group.dates.changedAt)
  if (group.isRebalancing) return void findings.pending.push(`group '${group.name}' is rebalancing`)

  const hasRecords = (/** @type {string} */ topic) => logs.partitions([topic]).some(({ log }) => log.end > log.start)
  checkUnknownTopics(poll, group, hasRecords)

  const topics = history.topicsOf(poll, group)
  const check = group.isShare ? whyShareUnfinished : whyUnfinished
  const reasons = workByPartition(poll, `group '${group.name}'`, topics, (one) => check(poll, group, one))
  for (const reason of reasons) findings.addWork(reason + remark, { group: group.name })
}

/** @type {GroupCheck} */
function whyUnfinished(poll, group, partition) {
  const { logs, groups, findings } = poll
  const owner = groups.ownersOf(group, partition).at(0)
  const commit = groups.commitOf(group.name, partition)
  const reason = commit
    ? lagReason(logs.lagOf(partition.log, commit.offset, owner?.clientId))
    : unfinishedWithoutCommit(poll, group, partition)
  if (!owner) return reason

  const peers = groups.peersOf(partition, owner.clientId)
  checkLibrary(poll, group.name, peers.readers)
  if (!reason) return hasReplay(peers, partition, groups) ? 'has not committed its replay of' : undefined

  if (!notYetFetched(peers)) findings.advice.add(lagAdvice(peers.readers[0]))
  return reason
}

/** @type {GroupCheck} */
function whyShareUnfinished({ logs }, group, partition) {
  const share = shareOf(group, partition)
  const lag = logs.lag(partition.log, share?.start ?? 0, share?.readCommitted ?? false)
  return lag > 0 && !share ? 'has not yet fetched' : lagReason(lag)
}

/**
 * @param {Group} group
 * @param {Partition} partition
 */
const shareOf = ({ name }, { log }) => log.shares.find(({ group }) => group === name)

/** The first of a client id's readers that has got records with a library that may commit early. */
const earlyCommitter = oncePer((/** @type {Reader[]} */ readers) =>
  readers.find((reader) => reader.lastDelivery && earlyCommitOf(reader)),
)

/**
 * Adds a blind spot for a library that may commit before its handler has finished.
 * @param {Poll} poll
 * @param {string} group
 * @param {Reader[]} readers
 */
export function checkLibrary({ findings, options }, group, readers) {
  const reader = earlyCommitter(readers)
  const library = reader && earlyCommitOf(reader)
  if (!library || isSelected(options.trust, { group, clientId: reader.clientId })) return

  const { clientId } = reader
  const message =
    `drained can't see when client '${clientId}' of group '${group}' has finished a record: ${library.habit}. ` +
    `${library.advice}. If it commits only after its work, ${cure('trust', { group })}.`
  findings.addBlindSpot({ kind: 'earlyAck', message, clientId, group })
}

/**
 * True if a reader has gone back before a commit since it was made, as a service does that rebuilds a cache.
 * @param {Reader} reader
 * @param {Commit} commit
 */
export function isReplaying({ lastDelivery, isFetching, offset, fetchedAt }, commit) {
  const wasSentAgain = lastDelivery !== null && lastDelivery.from < commit.offset && lastDelivery.at > commit.at
  return wasSentAgain || (isFetching && offset < commit.offset && fetchedAt > commit.at)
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

/** True if a reader has gone back before the commits of all its peers. The next commit ends that replay. */
const hasReplay = oncePer(
  /**
   * @param {Peers} peers
   * @param {Partition} partition
   * @param {Groups} groups
   */
  ({ owners, readers }, partition, groups) => {
    // An extra reader belongs to no member, and groupless.js reports it.
    if (readers.length > owners.length) return false

    const commits = owners.map((peer) => groups.commitOf(peer.name, partition))
    return readers.some((reader) => commits.every((commit) => commit && isReplaying(reader, commit)))
  },
)

/**
 * Adds a blind spot for a librdkafka member that has asked for a topic before it existed. librdkafka leaves such a
 * topic out of its subscription in a classic group, and asks for it again only after five minutes.
 * @param {Poll} poll
 * @param {Group} group
 * @param {(topic: string) => boolean} isRelevant
 */
function checkUnknownTopics({ unknownTopics, groups, findings }, group, isRelevant) {
  for (const { topic, clientId } of unknownTopics.filter(isLibrdkafka)) {
    const hasClient = (/** @type {Group} */ { members }) => members.some((member) => member.clientId === clientId)
    if (!hasClient(group) || !isRelevant(topic)) continue
    if (groups.all.some((other) => hasClient(other) && topicsOf(other.members).includes(topic))) continue

    const message =
      `client '${clientId}' of group '${group.name}' has asked for the topic '${topic}' before it existed. If it subscribes to ` +
      'that topic, it can miss its records. Create the topic before the consumer starts, for example with the option topics.'
    findings.addBlindSpot({ kind: 'unknownTopic', message, clientId, group: group.name, topic })
  }
}
