// Decides which records `advanceTime` has made too old for their retention. `advanceTime` does not move the brokers'
// clock, because it must stay in sync with that of their clients, which give records their timestamps. So this file
// remembers which records existed at each call, because only those have aged by the time that the call skipped.
import { isDateOff } from '../clocks/index.js'
import { keyOf } from './logs.js'

/** @import { LedPartition } from './logs.js' */
/**
 * The partitions that have a leader, as `Logs.listLed` returns them.
 * @typedef {Awaited<ReturnType<import('./logs.js').Logs['listLed']>>} LedList
 */

/**
 * The records of a partition that were appended between one call of `advanceTime` and the call before it.
 * @typedef {Object} AgeMark
 * @property {number} end the offset after them
 * @property {number} date the time of the call, by the brokers' clock
 * @property {number} aheadMs the total time skipped before the call
 * @property {boolean} hasRealTimestamps false if the test had moved its `Date`, with which kafkajs stamps records
 */

/**
 * The offset of a partition's first record whose timestamp is at least `time`, or else its end.
 * @typedef {(partition: LedPartition, time: number) => Promise<number>} OffsetForTime
 */

/** The marks of all partitions, from which the age of their records follows. */
export class Retention {
  /**
   * The marks of each partition, oldest first.
   * @type {Map<string, AgeMark[]>}
   */
  #marks = new Map()

  /** @type {Set<string>} */
  #warned = new Set()

  /**
   * Notes the records that are new since the last call of `advanceTime`, and forgets those that are gone.
   * @param {LedList} list
   * @param {number} aheadMs the total time skipped so far
   */
  mark({ partitions, date }, aheadMs) {
    const hasRealTimestamps = !isDateOff(date)
    const earlier = this.#marks
    this.#marks = new Map()

    for (const partition of partitions) {
      const { start, highWatermark: end } = partition.log
      const marks = (earlier.get(keyOf(partition)) ?? []).filter((mark) => mark.end > start)
      if (end > (marks.at(-1)?.end ?? start)) marks.push({ end, date, aheadMs, hasRealTimestamps })
      this.#marks.set(keyOf(partition), marks)
    }
  }

  /**
   * The offset of the first record that `retention.ms` still keeps.
   * @param {LedPartition} partition
   * @param {{ date: number, aheadMs: number, retentionCheckMs: number, firstSince: OffsetForTime }} now
   */
  async firstKept(partition, { date, aheadMs, retentionCheckMs, firstSince }) {
    const { retentionMs } = partition.log
    let { start } = partition.log
    if (retentionMs === null) return start

    /** @param {number} time */
    const firstKeptAt = (time) => firstSince(partition, Math.max(1, time - retentionMs + 1))

    for (const mark of this.#marks.get(keyOf(partition)) ?? []) {
      const skippedMs = aheadMs - mark.aheadMs
      const isMarkTooOld = date + skippedMs - mark.date >= retentionMs

      if (!mark.hasRealTimestamps) {
        if (!isMarkTooOld) break
        start = mark.end
        continue
      }

      const kept = Math.min(await firstKeptAt(date + skippedMs), mark.end)
      if (kept > start && !isMarkTooOld) {
        // Records without a timestamp are as old as their mark.
        const firstStamped = await firstSince(partition, 1)
        if (firstStamped >= kept) break

        // Records that were too old even without an advance are deleted only when Kafka would next check retention.
        const wereTooOld = (await firstKeptAt(mark.date)) > firstStamped
        if (wereTooOld && skippedMs < retentionCheckMs) break
        if (wereTooOld) this.#warnOfOldTimestamps(partition.topic)
      }

      start = Math.max(start, kept)
      if (start < mark.end) break
    }
    return start
  }

  /** @param {string} topic */
  #warnOfOldTimestamps(topic) {
    if (this.#warned.has(topic)) return
    this.#warned.add(topic)
    console.warn(
      `tabmq: advanceTime deletes records of '${topic}' whose timestamps were older than retention.ms already, as Kafka would. ` +
        "If their producer has a fake clock, set the topic's message.timestamp.type to LogAppendTime.",
    )
  }
}
