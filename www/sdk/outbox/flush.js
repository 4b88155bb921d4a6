// Waits until the server has the records that were stored before a call. It reads only what is stored, so it works
// the same in every tab.
import { refused, topicDeleted } from './errors.js'

/**
 * What a flush needs of its outbox.
 * @typedef {object} Parts
 * @property {string} topic
 * @property {import('./log-reader.js').LogReader} reader
 * @property {import('./counter.js').Counter} counter
 * @property {import('./failures.js').Failures} failures
 * @property {import('./losses.js').Losses} losses
 * @property {import('./retention-guard.js').RetentionGuard} retentionGuard
 * @property {() => void} wake ends the pauses of the tab that sends
 */

/**
 * @param {Parts} parts
 * @param {AbortSignal} ended
 */
export async function untilDelivered(parts, ended) {
  const { told, toldTopics } = parts.losses
  const { unsent } = parts.counter
  const deletion = () => {
    if (!ended.aborted) parts.losses.toldTopics = unsent.losses
    return topicDeleted(parts.topic)
  }
  await Promise.allSettled(parts.counter.pendingWrites)
  const { topicId, ranges } = await parts.reader.extentOf(parts.topic)
  // Otherwise each flush would report the deletion, until somebody writes to the topic.
  if (!topicId) await parts.retentionGuard.records(parts.topic)
  const ends = new Map(ranges.map(({ partition, high }) => [partition, high]))
  parts.wake()

  await new Promise((resolve, reject) => {
    parts.counter.watchCounts((countedId) => {
      const outcome = topicId && countedId === topicId ? outcomeOf(parts, topicId, ends) : deletion()
      if (outcome === true) resolve(undefined)
      else if (outcome) reject(outcome)
    }, ended)
  })
  if ((await parts.losses.report(told, { topicId, ranges }, ended)) || unsent.losses > toldTopics) throw deletion()
}

/**
 * Whether the server has the records, or why it won't get them.
 * @param {Parts} parts
 * @param {string} topicId
 * @param {Map<number, number>} ends by partition
 */
function outcomeOf({ counter, failures }, topicId, ends) {
  /** @param {import('./letters.js').Letter} letter */
  const isEarlier = (letter) => letter.topicId !== topicId || letter.offset < (ends.get(letter.partition) ?? 0)

  const failed = [...failures.failed].filter(isEarlier)
  failed.sort((a, b) => a.order - b.order)
  if (failed.length > 0) return refused(failures.idPrefix + failed[0].name)
  return !failures.retrying.some(isEarlier) && [...ends].every(([partition, end]) => counter.isDoneTo(partition, end))
}
