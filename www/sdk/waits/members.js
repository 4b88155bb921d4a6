// Checks for `drained` whether a Kafka consumer group has finished, by its members and their commits.
import { cure } from './findings.js'
import { notYetFetched, topicsOf } from './groups.js'
import { earlyCommitOf, isLibrdkafka, lagAdvice } from './libraries.js'
import { isSelected } from './options.js'
import { isOutbox, waitingChanges, whyUnsent } from './outboxes.js'
import { lagReason, workByPartition } from './partitions.js'
import { unfinishedWithoutCommit } from './starts.js'

/** @import { Peers } from './groups.js' */
/** @import { Partition } from './logs.js' */
/** @import { Commit, Group, Reader } from './progress.js' */
/** @import { Poll } from './waits.js' */

/** @typedef {(poll: Poll, group: Group, partition: Partition) => string | undefined} GroupCheck */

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
  const check = group.isShare ? whyShareUnfinished : group.members.some(isOutbox) ? whyUnsent : whyUnfinished
  const reasons = workByPartition(poll, `group '${group.name}'`, topics, (one) => check(poll, group, one))
  findings.addWork(waitingChanges(poll, group, topics) ?? reasons, { group: group.name }, remark)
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
  if (!reason) return hasReplay(peers) ? 'has not committed its replay of' : undefined

  if (!notYetFetched(peers)) findings.advice.add(lagAdvice(peers.readers[0]))
  return reason
}

/** @type {GroupCheck} */
function whyShareUnfinished({ logs }, { name }, { log }) {
  const share = log.shares.find(({ group }) => group === name)
  const lag = logs.lag(log, share?.start ?? 0, share?.readCommitted ?? false)
  return lag > 0 && !share ? 'has not yet fetched' : lagReason(lag)
}

/**
 * Adds a blind spot for a library that may commit before its handler has finished.
 * @param {Poll} poll
 * @param {string} group
 * @param {Reader[]} readers
 */
export function checkLibrary({ findings, options }, group, readers) {
  const reader = readers.find((reader) => reader.lastDelivery && earlyCommitOf(reader))
  const library = reader && earlyCommitOf(reader)
  if (!library || isSelected(options.trust, { group, clientId: reader.clientId })) return

  const { clientId } = reader
  const message =
    `drained can't see when client '${clientId}' of group '${group}' has finished a record: ${library}. ` +
    `If it commits only after its work, ${cure('trust', { group })}.`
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
 * True if a reader has gone back before the commits of all its peers. The next commit ends that replay.
 * @param {Peers} peers
 */
function hasReplay({ readers, commits, owners }) {
  // An extra reader belongs to no member, and groupless.js reports it.
  if (readers.length > owners.length || commits.length < owners.length) return false
  return readers.some((reader) => commits.every((commit) => isReplaying(reader, commit)))
}

/**
 * Adds a blind spot for a librdkafka member that has asked for a topic before it existed. librdkafka leaves such a
 * topic out of its subscription in a classic group, and asks for it again only after five minutes.
 * @param {Poll} poll
 * @param {Group} group
 * @param {(topic: string) => boolean} isRelevant
 */
export function checkUnknownTopics({ unknownTopics, groups, findings }, group, isRelevant) {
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
