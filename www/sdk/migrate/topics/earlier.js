// Finds what earlier runs have copied to the target.
import { withAdmin } from '../admins.js'
import { CONFIGS_GROUP } from './replaceable.js'

/**
 * Lists the target's progress groups, each with those of its topics that still exist. Every snapshot of a cluster has
 * another group. So a group also counts as this source's own if it has copied records of a topic that moves: if they
 * were from another source, that topic would have a conflict.
 * @param {{ target: import('../step.js').Kafka, signal: AbortSignal }} context
 * @param {string} ownId this run's group
 * @param {Set<string>} names the topics that move
 * @returns {Promise<import('../step.js').EarlierRun[]>}
 */
export function earlierRuns({ target, signal }, ownId, names) {
  return withAdmin(target, signal, async (admin) => {
    const listed = (await admin.listGroups()).groups.map(({ groupId }) => groupId).sort()
    const ids = [CONFIGS_GROUP, ownId]
    // A name that extends a run's group holds the progress of a moved consumer group, and is not a run.
    for (const id of listed)
      if (id.startsWith('tabmq-migrate.') && !ids.some((known) => `${id}.`.startsWith(`${known}.`))) ids.push(id)

    const existing = new Set((await admin.describeTopics()).topics.map(({ name }) => name))
    const runs = []
    for (const id of ids.slice(1)) {
      // A group that may not be read is skipped. The plan lists the permission if it is needed.
      const all = await admin
        .fetchOffsets({ groupId: id })
        .catch((error) => (error.type === 'GROUP_AUTHORIZATION_FAILED' ? [] : Promise.reject(error)))
      const commits = all.filter(({ topic }) => existing.has(topic))
      const shared = commits.flatMap(({ topic, partitions }) => (names.has(topic) ? partitions : []))
      const isOwn = id === ownId || shared.some(({ offset }) => Number(offset) > 0)
      runs.push({ id, isOwn, topics: commits.map(({ topic }) => topic) })
    }
    return runs
  })
}

/**
 * Warns of topics or groups that another source has left on the target. That source may also be a snapshot of this
 * cluster that shares no records with this one.
 * @param {string} kind
 * @param {string[]} names
 */
export const warningsOfOthers = (kind, names) =>
  names.length === 0
    ? []
    : [
        `The target keeps what was migrated from another source or snapshot: ${names.map((name) => `${kind} '${name}'`).join(', ')}. Delete there what this source has deleted`,
      ]
