// Checks for `drained` the Kafka consumers that the authorizer has refused. Such a consumer leaves its group or never
// joins it, and has got no records, so to the other checks it looks like one that has stopped on purpose.
import { isKnownConsumer, whyUncommitted } from './non-members.js'
import { isSelected } from './options.js'
import { reasonsByPartition } from './partitions.js'

/** @import { Partition } from './logs.js' */
/** @import { Denial } from './progress.js' */
/** @import { Poll } from './waits.js' */

/** @param {Poll} poll */
export function checkDenied(poll) {
  for (const denial of poll.denials) {
    const { operation, resourceType, api } = denial
    // A consumer without any right on its topic is refused Describe, and never fetches.
    if (resourceType === 'Topic' && ['Read', 'Describe'].includes(operation) && api) checkTopic(poll, denial)
    if (resourceType === 'Group' && (operation === 'Read' || api === 'FindCoordinator')) checkGroup(poll, denial)
  }
}

/**
 * A denial names no group, so it counts for each one that had not left the topic by then.
 * @param {Poll} poll
 * @param {Denial} denial
 */
function checkTopic(poll, { resourceName: topic, at, text }) {
  const { logs, groups, findings, options } = poll
  const clients = groups.clients.filter(
    (client) =>
      (client.hasJoined || client.hasCommitted || isKnownConsumer(poll, client)) &&
      (client.leftAt ?? at) >= at &&
      client.topics.some(({ name }) => name === topic),
  )
  for (const client of clients)
    if (!isSelected(options.except, client)) checkLeftRecords(poll, client.group, [topic], at)

  const isUnread = (/** @type {Partition} */ { log }) =>
    log.end > log.start &&
    log.shares.length === 0 &&
    ![...log.readers, ...log.groupless].some(({ lastDelivery }) => lastDelivery && lastDelivery.at > at)
  if (clients.length > 0 || !logs.partitions([topic]).some(isUnread)) return

  const message = `nobody has read the records of '${topic}' since the brokers ${text}. If that is intended, pass strict: false.`
  findings.addBlindSpot({ kind: 'noGroup', message, clientId: '', topic })
}

/**
 * @param {Poll} poll
 * @param {Denial} denial
 */
function checkGroup(poll, { resourceName: group, at }) {
  const { logs, groups, findings, options } = poll
  if (groups.hasMembers(group) || isSelected(options.except, { group })) return

  const topics = groups.clientsOf(group).flatMap((client) => client.topics.map(({ name }) => name))
  if (topics.length > 0) return checkLeftRecords(poll, group, new Set(topics), at)

  // It could not say what it subscribes to, so any record may be for it, except those of internal topics.
  if (logs.partitions().some(({ topic, log }) => !topic.startsWith('_') && log.end > log.start))
    findings.addWork([`a client was refused the group '${group}'`], { group })
}

/**
 * Finds the records that a group without members has left, except in the topics that it has committed since the denial.
 * @param {Poll} poll
 * @param {string} group
 * @param {Iterable<string>} topics
 * @param {number} deniedAt
 */
function checkLeftRecords(poll, group, topics, deniedAt) {
  const { logs, groups, findings } = poll
  if (groups.hasMembers(group)) return

  const hasCommittedSince = (/** @type {string} */ topic) =>
    logs.partitions([topic]).some((partition) => (groups.commitOf(group, partition)?.at ?? 0) > deniedAt)
  const left = [...topics].filter((topic) => !hasCommittedSince(topic))
  const check = (/** @type {Partition} */ partition) => whyUncommitted(poll, group, partition)
  findings.addWork(reasonsByPartition(poll, `group '${group}'`, left, check), { group })
}
