// Checks the Kafka consumers that are not members of a group now:
//
// - A *standalone* consumer assigns itself partitions, and commits for a group without joining it.
// - A *former member* has left its group, perhaps in a crash.
// - A *removed member* is still connected, and will join again when it notices. `reset` removes all members.
// - Any other consumer has no group, so nothing shows when it has finished.
import { MAY_COME_BACK, selectorText } from './findings.js'
import { isRestoreConsumer } from './libraries.js'
import { partitionName } from './logs.js'
import { checkLibrary, isReplaying } from './members.js'
import { isSelected } from './options.js'
import { PATIENCE_MS } from './patience.js'
import { beginOf } from './starts.js'

/** @import { Partition } from './logs.js' */
/** @import { GroupClient, Reader } from './progress.js' */
/** @import { Poll } from './waits.js' */

/**
 * Counts a group's standalone consumers. One counts only when it fetches all the partitions whose offsets it has asked
 * for.
 * @param {Poll} poll
 * @param {string} group
 */
export function countStandalone(poll, group) {
  const { logs, groups, options } = poll
  if (groups.hasMembers(group)) return 0

  const fetchesAll = (/** @type {GroupClient} */ { clientId, topics }) =>
    topics.length > 0 &&
    topics.every(({ name, partitions }) =>
      partitions.every((index) => {
        const partition = logs.partition(name, index)
        return partition && countNonMembers(poll, partition, clientId) > 0
      }),
    )

  const clients = groups.clientsOf(group).filter((client) => !client.hasJoined)
  return clients.filter((client) => !isSelected(options.except, client) && fetchesAll(client)).length
}

/**
 * Finds the work of all consumers that are not members.
 * @param {Poll} poll
 */
export function checkNonMembers(poll) {
  const { groups, options } = poll
  for (const client of groups.clients)
    if (isRemoved(poll, client) && !isSelected(options.except, client)) checkRemovedMember(poll, client)

  for (const { partition, clientId } of readingClients(poll)) {
    const standalone = standaloneGroups(poll, partition, clientId)
    for (const group of standalone) checkStandalone(poll, partition, clientId, group)

    if (countNonMembers(poll, partition, clientId) > standalone.length) warnOfNoGroup(poll, partition, clientId)
    checkFormerMember(poll, partition, clientId)
  }
}

/**
 * Finds the work of a named group that has standalone consumers. The partitions that nobody fetches count too, because
 * their consumer may have ended.
 * @param {Poll} poll
 * @param {string} group
 */
export function checkStandaloneGroup(poll, group) {
  const { logs, groups, findings, options } = poll

  const fetched = new Set()
  for (const { partition, clientId } of readingClients(poll)) {
    if (!standaloneGroups(poll, partition, clientId).includes(group)) continue
    checkStandalone(poll, partition, clientId, group)
    fetched.add(partition.log)
  }

  // The group is named, so there is no doubt that its consumers should commit.
  for (const { reasons } of findings.doubts.values()) findings.pending.push(...reasons)
  findings.doubts.clear()

  const clients = groups.clientsOf(group).filter((client) => !isSelected(options.except, client))
  const used = clients.flatMap(({ topics }) => topics)
  const committed = groups.get(group)?.commits ?? []
  for (const topic of new Set([...used.map(({ name }) => name), ...committed.map(({ topic }) => topic)])) {
    for (const index of logs.indexesOf(topic)) {
      const partition = logs.partition(topic, index)
      if (partition && fetched.has(partition.log)) continue

      const hasWork = !partition || logs.lag(partition.log, groups.commitOf(group, partition)?.offset ?? 0, false) > 0
      if (hasWork) findings.pending.push(`group '${group}' has no consumer for ${partitionName({ topic, index })}`)
    }
  }
}

/**
 * Yields each pair of a partition and a client id that has fetched it, without internal and excepted clients.
 * @param {Poll} poll
 */
function* readingClients({ logs, options }) {
  for (const partition of logs.partitions()) {
    const readers = partition.log.readers.filter((reader) => !isInternal(reader) && !isRestoreConsumer(reader))
    for (const clientId of new Set(readers.map((reader) => reader.clientId)))
      if (!isSelected(options.except, { clientId })) yield { partition, clientId }
  }
}

/**
 * True for tabmq's own readers: the queue server, snapshots, the schema registry and the page of `--ui`.
 * @param {Reader} reader
 */
function isInternal({ software, clientId }) {
  return software === 'tabmq' && (clientId.startsWith('tabmq-') || clientId === 'page')
}

/**
 * True for a client that has joined a group and is still connected, but was removed from it without asking to leave.
 * @param {Poll} poll
 * @param {GroupClient} client
 */
function isRemoved({ groups }, { group, hasJoined, leftAt, isConnected }) {
  return hasJoined && leftAt === null && isConnected && !groups.hasMembers(group)
}

/**
 * The number of connections with a client id that fetch a partition, and belong to no present or past member.
 * @param {Poll} poll
 * @param {Partition} partition
 * @param {string} clientId
 */
function countNonMembers(poll, partition, clientId) {
  const { groups } = poll
  const { owners, readers } = groups.peersOf(partition, clientId)
  const joined = groups.groupsUsedBy(partition, clientId).filter(({ hasJoined }) => hasJoined)
  const removed = joined.filter((client) => isRemoved(poll, client))

  // A member that has given the partition up has not fetched it since it left, or since that rebalance.
  const lastChange = Math.max(
    0,
    ...joined.map(({ group, leftAt }) => leftAt ?? groups.get(group)?.dates.changedAt ?? 0),
  )
  const current = readers.filter(({ fetchedAt }) => fetchedAt > lastChange)
  return Math.max(current.length - owners.length - removed.length, 0)
}

/**
 * The groups for which a client id reads a partition without having joined them.
 * @param {Poll} poll
 * @param {Partition} partition
 * @param {string} clientId
 */
function standaloneGroups(poll, partition, clientId) {
  const { groups } = poll
  const used = groups.groupsUsedBy(partition, clientId)
  const names = used.filter(({ group, hasJoined }) => !hasJoined && !groups.hasMembers(group)).map(({ group }) => group)

  // Tests often use a new group each time, so only the latest ones count.
  return names.slice(0, countNonMembers(poll, partition, clientId))
}

/**
 * Finds the work of a standalone consumer in one partition. That work is doubtful, because a test's own consumer may
 * never be polled, and so never commit.
 * @param {Poll} poll
 * @param {Partition} partition
 * @param {string} clientId
 * @param {string} group
 */
function checkStandalone(poll, partition, clientId, group) {
  const { logs, groups, findings, options } = poll
  if (isSelected(options.except, { group })) return

  const { log } = partition
  const { readers } = groups.peersOf(partition, clientId)
  const commit = groups.commitOf(group, partition)
  const hasCommitted = Boolean(groups.get(group)?.commits.length)
  if (hasCommitted) checkLibrary(poll, group, readers)

  const lag = logs.lagOf(log, commit?.offset ?? Math.min(...readers.map(beginOf)), clientId)
  const isReplay = commit && readers.every((reader) => isReplaying(reader, commit))
  if (lag === 0 && !isReplay) return void findings.counters.push(log.epoch, log.end)

  const message =
    `drained has stopped waiting for client '${clientId}', which reads '${partition.topic}' without joining group '${group}', and ` +
    'has not committed. Commit after each handler, and pass strict: true to wait for that. ' +
    `If it is the test's own consumer, pass ${selectorText('except', 'group', group)}.`
  const reason = lag > 0 ? `has a lag of ${lag} in` : 'has not committed its replay of'
  findings.addDoubt({
    blindSpot: { kind: 'unfinished', message, clientId, group },
    reasons: [`group '${group}' ${reason} ${partitionName(partition)}`],
    progress: `${groups.commitSum(group)} ${readers[0].firstFetchedAt}`,
    patienceMs: hasCommitted ? PATIENCE_MS.commit : PATIENCE_MS.long,
    idleMs: 0,
  })
}

/**
 * Reports the lag of a removed member as doubtful work, because the member may join again.
 * @param {Poll} poll
 * @param {GroupClient} client
 */
function checkRemovedMember({ logs, groups, findings }, { group, clientId, topics, usedAt }) {
  const hasLag = (/** @type {Partition} */ partition) =>
    logs.lagOf(partition.log, groups.commitOf(group, partition)?.offset ?? 0, clientId) > 0
  const partitions = logs.partitions(topics.map(({ name }) => name)).filter(hasLag)
  if (partitions.length === 0) return

  const message =
    `drained has stopped waiting for client '${clientId}', which was removed from group '${group}' and has not joined it again. ` +
    `After a reset, call waitFor({ group: '${group}' }) before you send.`
  findings.addDoubt({
    blindSpot: { kind: 'unfinished', message, clientId, group },
    reasons: partitions.map(
      (partition) => `group '${group}' has no consumer for ${partitionName(partition)}${MAY_COME_BACK}`,
    ),
    progress: String(usedAt),
    patienceMs: PATIENCE_MS.long,
    idleMs: 0,
  })
}

/**
 * Reports a member that has left without committing all the records that it got, because it may come back for them.
 * Later records don't count: a group that has stopped on purpose would never finish them.
 * @param {Poll} poll
 * @param {Partition} partition
 * @param {string} clientId
 */
function checkFormerMember({ logs, groups, findings, options }, partition, clientId) {
  const { log } = partition
  const joined = groups
    .groupsUsedBy(partition, clientId)
    .filter(({ group, hasJoined }) => hasJoined && groups.get(group))
  // If one of these groups has members, one with the same client id could be mistaken for the former member.
  if (joined.length === 0 || joined.some(({ group }) => groups.hasMembers(group))) return

  const [{ group, leftAt }] = joined
  if (isSelected(options.except, { group })) return

  const gotRecordsAsMember = (/** @type {Reader} */ reader) =>
    reader.clientId === clientId && reader.lastDelivery !== null && reader.lastDelivery.at < (leftAt ?? Infinity)
  const [reader] = log.readers.filter(gotRecordsAsMember).sort((one, other) => other.fetchedAt - one.fetchedAt)
  if (!reader?.lastDelivery) return

  const { highWatermark } = reader.lastDelivery
  const hasCommittedAll = (/** @type {GroupClient} */ client) => {
    const position = groups.commitOf(client.group, partition)?.offset ?? beginOf(reader)
    const firstUnread = log.end - logs.lagOf(log, position, clientId)
    return firstUnread >= highWatermark
  }
  if (joined.some(hasCommittedAll)) return

  const message =
    `drained has stopped waiting for client '${clientId}', which has left group '${group}' without committing all its records of ` +
    `'${partition.topic}'. Pass strict: true to wait for its return, or ${selectorText('except', 'group', group)} to leave it out.`
  findings.addDoubt({
    blindSpot: { kind: 'unfinished', message, clientId, group },
    reasons: [`group '${group}' has not committed its records of ${partitionName(partition)}${MAY_COME_BACK}`],
    progress: String(reader.lastDelivery.at),
    patienceMs: PATIENCE_MS.short,
    idleMs: Number(logs.newest?.date) - (leftAt ?? reader.fetchedAt),
  })
}

/**
 * Adds a blind spot for a consumer without a group, if it has got records or will get some.
 * @param {Poll} poll
 * @param {Partition} partition
 * @param {string} clientId
 */
function warnOfNoGroup({ groups, findings }, partition, clientId) {
  const { topic, log } = partition
  const { readers } = groups.peersOf(partition, clientId)
  if (!readers.some(({ lastDelivery, offset }) => lastDelivery || offset < log.end)) return

  // The advice names no id, because the app's consumers may have the same default one.
  const message =
    `drained can't see when client '${clientId}' has finished a record of '${topic}', because it reads without a group. ` +
    "Give it a group id, and commit after each handler. If it is the test's own consumer, give it a client id of its own, " +
    'and leave it out with except: [{ clientId }].'
  findings.addBlindSpot({ kind: 'noGroup', message, clientId, topic })
}
