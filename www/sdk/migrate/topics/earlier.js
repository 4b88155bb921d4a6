// Finds what earlier runs have copied to the target.
import { withAdmin } from '../admins.js'
import { CONFIGS_GROUP } from './replaceable.js'

/**
 * Lists the progress groups with their topics that still exist. Each snapshot of a cluster has another group. So a
 * group also counts as this source's own if it has copied records of one of its topics, which is a conflict for any
 * other source.
 * @param {{ target: import('../step.js').Kafka, signal: AbortSignal }} context
 * @param {string} ownId this run's group
 * @param {Set<string>} names the topics that move
 * @returns {Promise<import('../step.js').EarlierRun[]>}
 */
export function earlierRuns({ target, signal }, ownId, names) {
  return withAdmin(target, signal, async (admin) => {
    const listed = (await admin.listGroups()).groups.map(({ groupId }) => groupId).sort()
    const ids = [CONFIGS_GROUP, ownId]
    // The progress of a moved group has the name of its source's as a prefix.
    for (const id of listed)
      if (id.startsWith('tabmq-migrate.') && !ids.some((known) => `${id}.`.startsWith(`${known}.`))) ids.push(id)
    const existing = new Set((await admin.describeTopics()).topics.map(({ name }) => name))
    const runs = []
    for (const id of ids.slice(1)) {
      // The plan lists this permission if it is needed.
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
 * They may also be from a snapshot that shares no records with this one.
 * @param {string} kind
 * @param {string[]} names
 */
export const warningsOfOthers = (kind, names) =>
  names.length === 0
    ? []
    : [
        `The target keeps what was migrated from another source or snapshot: ${names.map((name) => `${kind} '${name}'`).join(', ')}. Delete there what this source has deleted`,
      ]
