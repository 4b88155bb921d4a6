// The loop over a consumer's partitions, which all checks of Kafka's consumers share.

/** @import { Partition } from './logs.js' */
/** @import { Poll } from './waits.js' */

/**
 * Checks one partition. Returns undefined if there is nothing to wait for. Otherwise it returns the middle of a reason,
 * such as "has a lag of 3 in", which goes between the names of the consumer and the partition.
 * @typedef {(partition: Partition) => string | undefined} PartitionCheck
 */

/**
 * Runs a check on each partition of some topics, and returns a sentence for each one that must be waited for.
 * @param {Poll} poll
 * @param {string} consumer the start of each sentence
 * @param {Iterable<string>} topics
 * @param {PartitionCheck} check
 */
export function reasonsByPartition({ logs }, consumer, topics, check) {
  return [...topics].flatMap((topic) =>
    logs.indexesOf(topic).flatMap((index) => {
      const partition = logs.partition(topic, index)
      const reason = partition ? check(partition) : 'waits for a leader of'
      return reason ? `${consumer} ${reason} partition ${index} of '${topic}'` : []
    }),
  )
}

/**
 * The same for `drained`, which must also notice a record that arrives in one of these partitions between two polls.
 * @type {typeof reasonsByPartition}
 */
export function workByPartition(poll, consumer, topics, check) {
  for (const { log } of poll.logs.partitions(topics)) poll.findings.counters.push(log.epoch, log.end)
  return reasonsByPartition(poll, consumer, topics, check)
}

/** @param {number} lag */
export const lagReason = (lag) => (lag > 0 ? `has a lag of ${lag} in` : undefined)
