// The records that a cluster has lost, as its catalog lists them, and the sentences that report them.
import { JOURNAL_TOPIC } from '../base/index.js'

/** @typedef {import('../events.js').Loss} Loss */
/**
 * `log`: the topic's id and the partition. `stays`: it is a hole, which brokers report again at later starts.
 * @typedef {Loss & { log: string, stays: boolean, accepted?: true }} StoredLoss
 */

const LINES_MAX = 20

/**
 * @param {StoredLoss[]} stored
 * @returns {Loss[]}
 */
export const unaccepted = (stored) =>
  stored.filter(({ accepted }) => !accepted).map(({ topic, partition, from, to }) => ({ topic, partition, from, to }))

/**
 * The list after the user has accepted all of it.
 * @param {StoredLoss[]} stored
 * @returns {StoredLoss[]}
 */
export const allAccepted = (stored) => stored.filter(({ stays }) => stays).map((loss) => ({ ...loss, accepted: true }))

/**
 * @param {Loss} outer
 * @param {Loss} inner
 */
export const covers = (outer, inner) =>
  outer.topic === inner.topic &&
  outer.partition === inner.partition &&
  outer.from <= inner.from &&
  (inner.to ?? Infinity) <= (outer.to ?? Infinity)

/**
 * A sentence for each loss, up to a limit.
 * @param {Loss[]} losses
 */
export function lossLines(losses) {
  const lines = losses.slice(0, LINES_MAX).map(({ topic, partition, from, to }) => {
    const place = `${topic}-${partition}${topic === JOURNAL_TOPIC ? " (the queues' journal)" : ''}`
    const offsets = to === null ? `from offset ${from} on` : `at offsets ${from} to ${to - 1}`
    return `${place} has lost records ${offsets} to damaged storage.`
  })
  return losses.length > LINES_MAX ? [...lines, `There are ${losses.length - LINES_MAX} more losses.`] : lines
}
