// Remembers what earlier polls have seen. The waits need this because a broker or a queue server that crashes forgets
// who its consumers were, and where they began.
import { topicsOf } from './groups.js'
import { queueName } from './queues.js'

/** @import { Partition } from './logs.js' */
/** @import { Group, Member, Queue } from './progress.js' */
/** @import { Snapshot } from './shared-polls.js' */
/** @import { Poll } from './waits.js' */

/**
 * The last poll at which a group or a queue had consumers.
 * @typedef {object} LastSeen
 * @property {number} poll the number of that poll
 * @property {string} uptime changes with each failure of the brokers, or of the queue server
 * @property {boolean} [hasStopped] true if a later wait found the consumers gone, although nothing had failed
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

  /** @type {Map<string, LastSeen & { group: Group, topicIds: Map<string, string | undefined> }>} */
  #groups = new Map()

  /** @type {Map<string, LastSeen>} */
  #queues = new Map()

  /** @type {Map<string, Start & { topicId: string }>} */
  #starts = new Map()

  /**
   * Records the consumers that a poll has found, and forgets the start offsets of deleted topics.
   * @param {Snapshot} snapshot
   */
  note({ number, logs, groups, server, brokersUptime }) {
    this.polls = number

    for (const group of groups.all) {
      if (group.members.length === 0) continue
      const topicIds = new Map(topicsOf(group.members).map((topic) => [topic, logs.idOf(topic)]))
      this.#groups.set(group.name, { poll: number, uptime: brokersUptime, group, topicIds })
    }

    const existing = new Set(logs.newest?.topics.map(({ id }) => id))
    for (const [key, { topicId }] of logs.newest ? this.#starts : [])
      if (!existing.has(topicId)) this.#starts.delete(key)

    for (const queue of server?.work.queues ?? [])
      if (queue.consumers.length > 0 || queue.expectsConsumer)
        this.#queues.set(queueName(queue), { poll: number, uptime: String(server?.startedAt) })
  }

  forgetQueues() {
    this.#queues.clear()
  }

  /**
   * The groups that have lost their members but are expected to get them back, as they were last seen.
   * @param {Poll} poll
   * @param {(name: string) => boolean} isEmpty
   */
  expectedGroups({ firstOfWait, brokersUptime }, isEmpty) {
    const empty = [...this.#groups.values()].filter(({ group }) => isEmpty(group.name))
    const expected = empty.filter((lastSeen) => isExpected(lastSeen, firstOfWait, brokersUptime))
    return expected.map(({ group }) => group)
  }

  /**
   * True if a queue has lost its consumers but is expected to get them back.
   * @param {Poll} poll
   * @param {Queue} queue
   */
  expectsConsumer({ firstOfWait, server }, queue) {
    const lastSeen = this.#queues.get(queueName(queue))
    return lastSeen !== undefined && isExpected(lastSeen, firstOfWait, String(server?.startedAt))
  }

  /**
   * The number of the last poll at which a queue had consumers.
   * @param {Queue} queue
   */
  lastSeen(queue) {
    return this.#queues.get(queueName(queue))?.poll
  }

  /** @param {Poll} poll */
  hasSeenQueuesInWait({ firstOfWait }) {
    return [...this.#queues.values()].some(({ poll }) => poll >= firstOfWait)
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

  /**
   * Where a partition's owner began to read, if an earlier poll has found that out.
   * @param {Group} group
   * @param {Partition} partition
   * @param {Member | undefined} owner
   */
  startOf(group, { log }, owner) {
    const start = this.#starts.get(`${log.topicId} ${log.partition} ${group.name}`)
    return !owner || start?.memberId === owner.id ? start : undefined
  }

  /**
   * @param {Group} group
   * @param {Partition} partition
   * @param {Start} start
   */
  noteStart(group, { log }, start) {
    this.#starts.set(`${log.topicId} ${log.partition} ${group.name}`, { ...start, topicId: log.topicId })
  }
}

/**
 * True if the consumers left during this wait, or after a failure. In both cases, clients come back by themselves.
 * @param {LastSeen} lastSeen
 * @param {number} firstOfWait the number of the wait's first poll
 * @param {string} uptime
 */
function isExpected(lastSeen, firstOfWait, uptime) {
  if (lastSeen.poll >= firstOfWait) return true
  lastSeen.hasStopped ??= lastSeen.uptime === uptime
  return !lastSeen.hasStopped
}
