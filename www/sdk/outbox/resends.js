// Puts the dead letters that are to be retried into the queues of their keys, in the tab that sends. They are not
// written to the topic again, where they would get another id.

/** The most dead letters of a partition in memory, and the size from which no more are added. */
const COUNT_MAX = 200
const BYTES_MAX = 1 << 20

/**
 * @param {import('./failures.js').Failures} failures
 * @param {import('./partitions.js').Partitions} partitions
 */
export async function queueResends(failures, partitions) {
  for (const undelivered of [...partitions.ready]) {
    /**
     * A topic that was created again may have fewer partitions.
     * @param {import('./letters.js').Letter} letter
     */
    const isDue = ({ partition }) => undelivered.partition === (partitions.isAssigned(partition) ? partition : 0)

    const queued = undelivered.letters
    let bytes = queued.reduce((sum, { size }) => sum + size, 0)
    const due = []
    for (const letter of failures.retrying) {
      if (queued.length + due.length >= COUNT_MAX || bytes >= BYTES_MAX) break
      if (!isDue(letter) || queued.includes(letter)) continue
      due.push(letter)
      bytes += letter.size
    }

    for (const { letter, record } of await failures.load(due))
      if (failures.isRetrying(letter)) undelivered.resend(letter, record)
  }
}
