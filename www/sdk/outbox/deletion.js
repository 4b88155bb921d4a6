// Deletes records that the outbox is done with, but none that a table or another reader relies on.
import { outboxGroupOf } from '../base/index.js'
import { hasRows, localReaders, topicConfigs } from '../kafka/index.js'
import { fromAllCoordinators } from '../files/index.js'

/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */
/** @typedef {(partition: number) => number} Position the offset below which a reader has finished, or -1 */
/** @typedef {{ admin: Admin, topic: string, topicId: string, closed: AbortSignal }} Target */

/**
 * Deletes the records below some offsets, as far as all readers have read them. Resolves with false if some stay.
 * @param {Target} target closed: stands for the cluster
 * @param {{ partition: number, offset: number }[]} ends
 */
export async function deleteRead(target, ends) {
  const { admin, topic, topicId } = target
  const readers = await otherReaders(target)
  const read = ends.map(({ partition, offset }) => ({
    partition,
    offset: readers.reduce((least, position) => Math.min(least, Math.max(0, position(partition))), offset),
  }))

  const partitions = read.filter(({ offset }) => offset > 0)
  if (partitions.length > 0) {
    // The check comes last, because a table may open at any moment.
    if (hasRows(await topicConfigs(admin, topic))) return false
    await admin.deleteTopicRecords({ topic, partitions }, topicId)
  }
  return read.every(({ offset }, at) => offset === ends[at].offset)
}

/**
 * The positions of all groups but the outbox's own, and of this tab's readers without a group.
 * @param {Target} target
 */
async function otherReaders({ admin, topic, topicId, closed }) {
  /** @type {Position[]} */
  const positions = []
  const { groups } = await fromAllCoordinators(admin, () => admin.listGroups())
  for (const { groupId } of groups) {
    const position = groupId !== outboxGroupOf(topic) && (await positionOfGroup(admin, groupId, topic))
    if (position) positions.push(position)
  }

  for (const reader of localReaders(closed))
    if (reader.topic === topic && !reader.crash) positions.push(reader.follows(topicId) ? reader.position : () => -1)
  return positions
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
