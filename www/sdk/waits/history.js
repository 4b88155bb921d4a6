// What earlier polls have seen. A broker or a queue server that crashes forgets who its consumers were, and where they
// began.
import { topicsOf } from './groups.js'
import { queueName } from './queues.js'

/** @import { Partition } from './logs.js' */
/** @import { Group, Member, Queue } from './progress.js' */
/** @import { Snapshot } from './shared-polls.js' */
/** @import { Poll } from './waits.js' */

/**
 * The last poll at which a group or a queue had consumers.
 * @typedef {object} Sighting
 * @property {number} poll its number
 * @property {string} uptime changes with each failure of the brokers, or of the queue server
 * @property {boolean} [hasStopped] true if a later wait found the consumers gone, although nothing had failed
 */

/**
 * Where a member has begun that has committed nothing.
 * @typedef {object} Start
 * @property {string} memberId
 * @property {number} offset
 * @property {number} leaderEpoch
 */

export class History {
  /** The number of the last poll. */
  polls = 0

  /** @type {Map<string, Sighting & { group: Group, topicIds: Map<string, string | undefined> }>} */
  #groups = new Map()

  /** @type {Map<string, Sighting>} */
  #queues = new Map()

  /** @type {Map<string, Start & { topicId: string }>} */
  #starts = new Map()

  /** @param {Snapshot} snapshot */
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
   * The groups that have lost their members and will get them back, as they were last seen.
   * @param {Poll} poll
   * @param {(name: string) => boolean} isEmpty
   */
  expectedGroups({ firstOfWait, brokersUptime }, isEmpty) {
    const empty = [...this.#groups.values()].filter(({ group }) => isEmpty(group.name))
    const expected = empty.filter((sighting) => isExpected(sighting, firstOfWait, brokersUptime))
    return expected.map(({ group }) => group)
  }

  /**
   * @param {Poll} poll
   * @param {Queue} queue
   */
  expectsConsumer({ firstOfWait, server }, queue) {
    const sighting = this.#queues.get(queueName(queue))
    return sighting !== undefined && isExpected(sighting, firstOfWait, String(server?.startedAt))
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
   * The topics of a group. One without members is taken to read what it has read before.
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
 * True if the consumers have left during this wait, or after a failure. Clients come back by themselves then.
 * @param {Sighting} sighting
 * @param {number} firstOfWait the number of the wait's first poll
 * @param {string} uptime
 */
function isExpected(sighting, firstOfWait, uptime) {
  if (sighting.poll >= firstOfWait) return true
  sighting.hasStopped ??= sighting.uptime === uptime
  return !sighting.hasStopped
}
