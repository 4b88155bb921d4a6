// Deletes records that the outbox is done with, but none that a table or another reader relies on.
import { outboxGroupOf } from '../base/index.js'
import { hasRows, localReaders, topicConfigs } from '../kafka/index.js'
import { fromAllCoordinators } from '../files/index.js'

/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */
/** @typedef {(partition: number) => number} Position the offset below which a reader has finished, or -1 */
/** @typedef {{ admin: Admin, topic: string, closed: AbortSignal }} Target closed: stands for the cluster */
/** @typedef {{ partition: number, offset: number }} End */

/**
 * @typedef {object} Reader
 * @property {string} [group] missing for one of this tab's readers without a group
 * @property {Position} position
 * @property {() => Promise<Position | undefined>} again its present position, unless it no longer reads the topic
 */

/** Deletes the first records of one topic. There may be hundreds of groups, so it remembers which hold it back. */
export class Deletion {
  #target
  #topicId = ''

  /**
   * How far each partition was deleted, and the reader that has held back the rest.
   * @type {Map<number, { offset: number, reader?: Reader }>}
   */
  #reached = new Map()

  /** @param {Target} target */
  constructor(target) {
    this.#target = target
  }

  /**
   * True if records stay for this group.
   * @param {string | undefined} group undefined for the readers without one
   */
  waitsFor(group) {
    return [...this.#reached.values()].some(({ reader }) => reader && reader.group === group)
  }

  /**
   * Deletes the records below some offsets, as far as all readers have read them. If some stay, it resolves with
   * 'moved' after it has asked all readers, and with 'stuck' if the slowest ones are where they were.
   * @param {string} topicId
   * @param {End[]} ends
   * @param {boolean} [asksGroups] false if no group that holds records back can have moved
   * @returns {Promise<'done' | 'moved' | 'stuck'>}
   */
  async deleteTo(topicId, ends, asksGroups = true) {
    const { admin, topic } = this.#target
    if (topicId !== this.#topicId) this.#reached.clear()
    this.#topicId = topicId
    const isShort = (/** @type {End} */ { partition, offset }) => offset > (this.#reached.get(partition)?.offset ?? 0)
    const due = ends.filter(isShort)
    if (due.length === 0) return 'done'
    if (await this.#isStuck(due, asksGroups)) return 'stuck'

    const readers = await otherReaders(this.#target, topicId)
    const limits = due.map((end) => limitOf(end, readers))
    const partitions = limits.filter(({ offset }) => offset > 0).map(({ partition, offset }) => ({ partition, offset }))
    // The check comes last, because a table may open at any moment.
    if (partitions.length > 0 && !hasRows(await topicConfigs(admin, topic)))
      await admin.deleteTopicRecords({ topic, partitions }, topicId)
    for (const limit of limits) this.#reached.set(limit.partition, limit)
    return ends.some(isShort) ? 'moved' : 'done'
  }

  /**
   * @param {End[]} ends
   * @param {boolean} asksGroups
   */
  async #isStuck(ends, asksGroups) {
    /** @type {Map<Reader, Position | undefined>} */
    const positions = new Map()
    for (const { partition } of ends) {
      const { reader, offset = 0 } = this.#reached.get(partition) ?? {}
      if (!reader) return false
      if (reader.group !== undefined && !asksGroups) continue
      // The group may be gone, which the list of all groups tells.
      if (!positions.has(reader)) positions.set(reader, await reader.again().catch(() => undefined))
      if ((positions.get(reader)?.(partition) ?? Infinity) > offset) return false
    }
    return true
  }
}

/**
 * How far a partition may be deleted, and the slowest reader if that is not up to the end.
 * @param {End} end
 * @param {Reader[]} readers
 */
function limitOf(end, readers) {
  /** @type {End & { reader?: Reader }} */
  let limit = end
  for (const reader of readers) {
    const offset = Math.max(0, reader.position(end.partition))
    if (offset < limit.offset) limit = { ...end, offset, reader }
  }
  return limit
}

/**
 * All groups that read the topic but the outbox's own, and this tab's readers without a group.
 * @param {Target} target
 * @param {string} topicId
 */
async function otherReaders({ admin, topic, closed }, topicId) {
  /** @type {Reader[]} */
  const readers = []
  const { groups } = await fromAllCoordinators(admin, () => admin.listGroups())
  for (const { groupId: group } of groups) {
    const again = () => positionOfGroup(admin, group, topic)
    const position = group !== outboxGroupOf(topic) && (await again())
    if (position) readers.push({ group, position, again })
  }

  const running = localReaders(closed)
  for (const reader of running) {
    if (reader.topic !== topic || reader.crash) continue
    /** @type {Position} */
    const position = (partition) => (reader.follows(topicId) ? reader.position(partition) : -1)
    readers.push({ position, again: async () => (running.has(reader) ? position : undefined) })
  }
  return readers
}

/**
 * Undefined if the group does not read the topic.
 * @param {Admin} admin
 * @param {string} groupId
 * @param {string} topic
 * @returns {Promise<Position | undefined>}
 */
async function positionOfGroup(admin, groupId, topic) {
  // The members come first, because one may commit and leave between the two requests.
  const [{ members, state, groupType }] = (await admin.describeGroups([groupId])).groups
  const topics = await (groupType === 'share' ? admin.fetchShareOffsets({ groupId }) : admin.fetchOffsets({ groupId }))
  /** @type {{ partition: number, offset: string }[]} */
  const commits = topics.find((one) => one.topic === topic)?.partitions ?? []

  // While a classic group rebalances, its coordinator does not tell its members' topics.
  const mayRead = members.some(
    ({ topics, assignment }) =>
      topics.includes(topic) || Object.hasOwn(assignment, topic) || (topics.length === 0 && state !== 'Stable'),
  )
  if (commits.length === 0 && !mayRead) return undefined
  const offsets = new Map(commits.map(({ partition, offset }) => [partition, Number(offset)]))
  return (partition) => offsets.get(partition) ?? -1
}
