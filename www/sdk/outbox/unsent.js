// Remembers whether the topic has records that the server lacks. The deletion of a topic also takes its group's
// commits, so nothing that is stored can tell afterwards.

/** What one tab knows of the present topic's records. */
export class Unsent {
  #topicId = ''
  /** True from the event of a deletion until a count has found the next topic. */
  #isDeleted = false

  /**
   * By partition: the highest offset that is known to have waited, and the one below which nothing waits. Both only
   * grow, because a reset deletes the commits before the topic.
   * @type {Map<number, { last: number, doneTo: number }>}
   */
  #partitions = new Map()

  /** The number of topics that were deleted with such records. */
  losses = 0

  /**
   * @param {number} partition
   * @param {number} offset that of a record which is to be sent
   */
  add(partition, offset) {
    const known = this.#of(partition)
    known.last = Math.max(known.last, offset)
  }

  /**
   * @param {number} partition
   * @param {Pick<import('./progress.js').Progress, 'upTo' | 'tries'>} progress
   * @param {import('./backlog.js').Backlog} [backlog]
   */
  follow(partition, { upTo, tries }, backlog) {
    if (this.#isDeleted) return
    const known = this.#of(partition)
    let doneTo = upTo
    for (const offset of tries.keys()) doneTo = Math.min(doneTo, offset)
    known.doneTo = Math.max(known.doneTo, doneTo)
    if (tries.size > 0) this.add(partition, doneTo)
    for (const offset of backlog?.firstFrom(Math.max(upTo, known.doneTo), 1) ?? []) this.add(partition, offset)
  }

  /** For the event, which separates the writes to the old topic from those to the next. */
  deleted() {
    this.#endTopic()
    this.#isDeleted = this.#topicId !== ''
  }

  /** @param {string} topicId the one that a count has found, which is empty without a topic */
  counted(topicId) {
    // A broker that has just started may not know the topic yet.
    if (!topicId || topicId === this.#topicId) return
    // A failover can lose the event.
    if (this.#topicId && !this.#isDeleted) this.#endTopic()
    this.#topicId = topicId
    this.#isDeleted = false
  }

  #endTopic() {
    if ([...this.#partitions.values()].some(({ last, doneTo }) => last >= doneTo)) this.losses++
    this.#partitions.clear()
  }

  /** @param {number} partition */
  #of(partition) {
    const known = this.#partitions.get(partition) ?? { last: -1, doneTo: 0 }
    this.#partitions.set(partition, known)
    return known
  }
}
