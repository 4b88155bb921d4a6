// In a group of the new protocol (KIP-848), a member gets a partition with its first heartbeat after another member has
// given the partition up. No event of the brokers reports that, so the members in one tab or process tell each other.

/**
 * The members of each cluster, by the signal of its end.
 * @type {WeakMap<AbortSignal, Set<Handover>>}
 */
const clusters = new WeakMap()

/** Makes the other local members of a group send a heartbeat as soon as this member has given up partitions. */
export class Handover {
  #members
  #groupId
  #heartbeat

  /**
   * In `revoking` the handlers finish their batches, and in `reporting` a heartbeat tells the coordinator of that.
   * @type {'stable' | 'revoking' | 'reporting'}
   */
  #state = 'stable'

  /**
   * @param {AbortSignal} closed the cluster's
   * @param {string} groupId
   * @param {() => void} heartbeat makes this member send one
   */
  constructor(closed, groupId, heartbeat) {
    this.#members = clusters.get(closed) ?? new Set()
    this.#groupId = groupId
    this.#heartbeat = heartbeat

    clusters.set(closed, this.#members.add(this))
  }

  /**
   * Follows the events of this member's Rust consumer.
   * @param {string} type
   */
  handleEvent(type) {
    if (type === 'revoked') {
      this.#state = 'revoking'
    } else if (type === 'assigned' && this.#state === 'revoking') {
      this.#state = 'reporting'
    } else if (type === 'heartbeat' && this.#state === 'reporting') {
      this.#state = 'stable'
      this.#wakeOthers()
    }
  }

  end() {
    this.#members.delete(this)
  }

  #wakeOthers() {
    for (const member of this.#members) {
      if (member !== this && member.#groupId === this.#groupId) member.#heartbeat()
    }
  }
}
