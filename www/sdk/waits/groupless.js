// Checks the Kafka consumers that have no group, including tables. They commit nothing, so only those that run in this
// thread can say when they have finished.
import { CHANGES_TOPIC } from '../base/index.js'
import { sharedReaders } from '../kafka/index.js'
import { cure } from './findings.js'
import { isRestoreConsumer } from './libraries.js'
import { nonMembersOf } from './non-members.js'
import { isSelected } from './options.js'
import { isOutbox } from './outboxes.js'
import { lagReason, workByPartition } from './partitions.js'

/** @import { Poll } from './waits.js' */

/** @typedef {Poll['thread']['readers']} LocalReaders */

/** @param {Poll} poll */
export function checkGroupless(poll) {
  // This thread's other handles and lent clients belong to the cluster if the brokers have seen their hosts.
  const seen = new Set(poll.logs.partitions().flatMap(({ log }) => log.groupless.map(({ host }) => host)))
  const handles = [poll.thread, ...sharedReaders().filter(({ host }) => seen.has(host))]
  const readers = new Set(handles.flatMap(({ readers }) => [...readers]))
  checkLocalReaders(poll, readers)
  checkRemoteReaders(poll, readers, new Set(handles.map(({ host }) => host)))
}

/**
 * Finds the work of this thread's readers.
 * @param {Poll} poll
 * @param {LocalReaders} local
 */
function checkLocalReaders(poll, local) {
  const { logs, findings, options } = poll
  for (const { clientId, topic, readCommitted, follows, position, crash } of local) {
    if (isSelected(options.except, { clientId })) continue

    const name = `client '${clientId}'`
    const reasons = follows(logs.idOf(topic))
      ? workByPartition(poll, name, [topic], ({ log, index }) =>
          lagReason(logs.lag(log, position(index), readCommitted)),
        )
      : [
          crash
            ? `${name} has crashed while reading '${topic}' (${crash.message})`
            : `${name} has not caught up with '${topic}'`,
        ]
    if (reasons.length === 0) continue

    // The journal's reader serves all tables of its thread, so it is nobody's to leave out.
    if (topic === CHANGES_TOPIC) findings.pending.push(...reasons)
    else findings.addWork(reasons, selectorOf(poll, local, clientId, topic))
    findings.hasLocalWork = true
  }
}

/**
 * Adds a blind spot for each other consumer without a group, if it has got records or will get some.
 * @param {Poll} poll
 * @param {LocalReaders} local
 * @param {Set<string>} localHosts
 */
function checkRemoteReaders(poll, local, localHosts) {
  const { logs, groups, findings, options } = poll
  for (const partition of logs.partitions()) {
    const { topic, log } = partition
    // Whoever reads the journal of changes is a table, which its own topic shows, or an outbox, which has a group.
    if (topic === CHANGES_TOPIC) continue
    // Only tabmq's own consumers say that they have no group. Other ones are found by counting.
    const own = log.groupless.filter((reader) => reader.isOpen && !localHosts.has(reader.host) && !isOutbox(reader))
    const others = log.readers.filter((reader) => reader.software !== 'tabmq' && !isRestoreConsumer(reader))
    const foreign = [...new Set(others.map(({ clientId }) => clientId))].flatMap((clientId) => {
      const { count, standalone } = nonMembersOf(poll, partition, clientId)
      return count > standalone.length ? groups.peersOf(partition, clientId).readers : []
    })

    for (const { clientId, lastDelivery, offset } of [...own, ...foreign]) {
      if ((!lastDelivery && offset >= log.end) || isSelected(options.except, { clientId })) continue

      const mayCommit = groups.groupsUsedBy(partition, clientId).some(({ hasJoined }) => !hasJoined)
      const message =
        `drained can't see when client '${clientId}' has finished a record of '${topic}', because it reads without a ` +
        "group. Give it a group id, and commit after each handler. If it is the test's own consumer, or a table whose " +
        'sync() you await, ' +
        `${cure('except', selectorOf(poll, local, clientId, topic))}.` +
        (mayCommit ? ` If it commits without joining its group, ${cure('trust', { clientId })}.` : '')
      findings.addBlindSpot({ kind: 'noGroup', message, clientId, topic })
    }
  }
}

/**
 * Names a reader by its client id, unless `except` would then also leave out a group or a reader of another topic.
 * @param {Poll} poll
 * @param {LocalReaders} local
 * @param {string} clientId
 * @param {string} topic
 */
function selectorOf({ groups }, local, clientId, topic) {
  const ofOtherTopics = [...local].filter((one) => one.topic !== topic && one.topic !== CHANGES_TOPIC)
  const others = [...groups.all.flatMap(({ members }) => members), ...ofOtherTopics]
  return others.some((other) => other.clientId === clientId) ? undefined : { clientId }
}
