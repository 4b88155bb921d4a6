// The groups that each client id has been in since the page was opened. A coordinator forgets a member that has left.
import { app } from '../app.js'

const CLIENTS_MAX = 2000

/**
 * The most recently seen client is last.
 * @type {Map<string, Set<string>>}
 */
const known = new Map()

/**
 * @param {string} group
 * @param {{ clientId: string }[]} members
 */
function note(group, members) {
  for (const { clientId } of members) {
    const groups = known.get(clientId) ?? new Set()
    known.delete(clientId)
    known.set(clientId, new Set(groupsAmong(groups)).add(group))
  }
  for (const clientId of known.keys()) if (known.size > CLIENTS_MAX) known.delete(clientId)
}

/**
 * Without those that were deleted.
 * @param {Iterable<string>} groups
 */
const groupsAmong = (groups) => [...groups].filter((group) => app.store.model.groups.has(group))

export function rememberMembers() {
  for (const [group, { members }] of app.store.model.groups) note(group, members)
  app.source.subscribe((event) => event.type === 'groupState' && note(event.group, event.members))
}

/** @param {string} clientId */
export const pastGroupsOf = (clientId) => groupsAmong(known.get(clientId) ?? [])
