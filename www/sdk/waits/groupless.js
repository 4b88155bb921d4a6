// Checks the Kafka consumers that have no group, including tables. They commit nothing, so only those that run in this
// thread can say when they have finished.
import { optionText } from './findings.js'
import { isRestoreConsumer } from './libraries.js'
import { nonMembersOf } from './non-members.js'
import { isSelected } from './options.js'
import { lagReason, workByPartition } from './partitions.js'

/** @import { LocalClients } from './drained.js' */
/** @import { Poll } from './waits.js' */

/**
 * Finds the work of this thread's readers.
 * @param {Poll} poll
 * @param {LocalClients} local
 */
export function checkLocalReaders(poll, { readers }) {
  const { logs, findings, options } = poll
  for (const { clientId, topic, readCommitted, follows, position } of readers) {
    if (isSelected(options.except, { clientId })) continue

    const name = `client '${clientId}'`
    const reasons = follows(logs.idOf(topic))
      ? workByPartition(poll, name, [topic], ({ log, index }) =>
          lagReason(logs.lag(log, position(index), readCommitted)),
        )
      : [`${name} has not caught up with '${topic}'`]
    for (const reason of reasons) findings.addWork(reason, { clientId })
    findings.hasLocalWork ||= reasons.length > 0
  }
}

/**
 * Adds a blind spot for each other consumer without a group, if it has got records or will get some.
 * @param {Poll} poll
 * @param {LocalClients} local
 */
export function checkRemoteReaders(poll, { host }) {
  const { logs, groups, findings, options } = poll
  for (const partition of logs.partitions()) {
    const { topic, log } = partition
    // Only tabmq's own consumers say that they have no group. Other ones are found by counting.
    const own = log.groupless?.filter((reader) => reader.isOpen && reader.host !== host) ?? []
    const others = log.readers.filter((reader) => reader.software !== 'tabmq' && !isRestoreConsumer(reader))
    const foreign = [...new Set(others.map(({ clientId }) => clientId))].flatMap((clientId) => {
      const { count, standalone } = nonMembersOf(poll, partition, clientId)
      return count > standalone.length ? groups.peersOf(partition, clientId).readers : []
    })

    for (const { clientId, lastDelivery, offset } of [...own, ...foreign]) {
      if ((!lastDelivery && offset >= log.end) || isSelected(options.except, { clientId })) continue

      const isShared = groups.all.some(({ members }) => members.some((member) => member.clientId === clientId))
      const mayCommit = groups.groupsUsedBy(partition, clientId).some(({ hasJoined }) => !hasJoined)
      const message =
        `drained can't see when client '${clientId}' has finished a record of '${topic}', because it reads without a ` +
        "group. Give it a group id, and commit after each handler. If it is the test's own consumer, " +
        (isShared
          ? 'give it a client id of its own, and name that in except.'
          : `pass ${optionText('except', { clientId })}.`) +
        (mayCommit ? ` If it commits without joining its group, pass ${optionText('trust', { clientId })}.` : '')
      findings.addBlindSpot({ kind: 'noGroup', message, clientId, topic })
    }
  }
}
