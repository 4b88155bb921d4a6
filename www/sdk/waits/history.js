// Remembers what earlier polls have seen. The waits need this because a broker or a queue server that crashes forgets
// who its consumers were, and where they began. A reset clears it.
import { topicsOf } from './groups.js'
import { queueName } from './queues.js'

/** @import { Group, Queue } from './progress.js' */
/** @import { Snapshot } from './shared-polls.js' */
/** @import { Poll } from './waits.js' */

/**
 * The last poll at which a group had members.
 * @typedef {object} LastSeen
 * @property {Group} group
 * @property {Map<string, string | undefined>} topicIds
 * @property {number} poll the number of that poll
 * @property {string} uptime changes with each failure of the brokers
 * @property {boolean} [hasStopped] true if a later wait found the members gone, although nothing had failed
 */

/**
 * The offset at which a member without a commit began to read a partition.
 * @typedef {object} Start
 * @property {string} memberId
 * @property {number} offset
 * @property {number} leaderEpoch
 */

/** The consumers and start offsets that any wait of a cluster has seen. */
export class History {
  /** The number of the last poll. */
  polls = 0
  #resetAt = 0

  /** @type {Map<string, LastSeen>} */
  #groups = new Map()

  /**
   * The queues that have had a reader, each with the start time of the queue server that knew of it.
   * @type {Map<string, number>}
   */
  #queues = new Map()

  /** @type {Map<string, Start>} by topic id, partition and group */
  starts = new Map()

  /**
   * Records the consumers that a poll has found.
   * @param {Snapshot} snapshot
   */
  note({ number, logs, groups, server, brokersUptime }) {
    this.polls = number
    if (logs.resetAt > this.#resetAt) {
      for (const notes of [this.#groups, this.#queues, this.starts]) notes.clear()
      this.#resetAt = logs.resetAt
    }

    for (const group of groups.all) {
      if (group.members.length === 0) continue
      const topicIds = new Map(topicsOf(group.members).map((topic) => [topic, logs.idOf(topic)]))
      this.#groups.set(group.name, { poll: number, uptime: brokersUptime, group, topicIds })
    }

    if (!server) return
    for (const queue of server.work.queues) {
      const { consumers, lastReader } = queue
      const name = queueName(queue)
      if (consumers.length > 0 || (lastReader && !lastReader.client.isShovel)) this.#queues.set(name, server.startedAt)
      else if (this.#queues.get(name) === server.startedAt) this.#queues.delete(name)
    }
  }

  /**
   * The groups whose members left during this wait, or after a failure. In both cases, clients come back by themselves.
   * @param {Poll} poll
   * @param {(name: string) => boolean} isEmpty
   */
  expectedGroups({ firstOfWait, brokersUptime }, isEmpty) {
    const isExpected = (/** @type {LastSeen} */ seen) =>
      seen.poll >= firstOfWait || !(seen.hasStopped ??= seen.uptime === brokersUptime)
    return [...this.#groups.values()].flatMap((seen) =>
      isEmpty(seen.group.name) && isExpected(seen) ? seen.group : [],
    )
  }

  /**
   * True if a client has cancelled a consumer or called `get`, or was subscribed when the queue server ended. It may be
   * shutting down or reconnecting, or may subscribe anew for each message, so the queue's messages still count.
   * @param {Queue} queue
   */
  hasHadReader(queue) {
    return this.#queues.has(queueName(queue))
  }

  /**
   * The topics of a group. A group without members is assumed to read the same topics as before.
   * @param {Poll} poll
   * @param {Group} group
   */
  topicsOf({ logs }, group) {
    if (group.members.length > 0) return topicsOf(group.members)

    const topicIds = [...(this.#groups.get(group.name)?.topicIds ?? [])]
    const unchanged = topicIds.filter(([topic, id]) => logs.idOf(topic) === id).map(([topic]) => topic)
    return unchanged.length > 0 ? unchanged : [...new Set(group.commits.map(({ topic }) => topic))]
  }
}
