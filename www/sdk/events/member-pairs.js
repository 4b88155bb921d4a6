// Programs for tabmq 0.1 read each member of a `groupState` event as a pair: `[id, clientId]`.

/**
 * Lets the members of an event be read as pairs, too. Nothing of that is enumerable.
 * @param {import('../events.js').ClusterEvent} event
 */
export function withMemberPairs(event) {
  if (event.type !== 'groupState') return event
  for (const member of event.members) {
    Object.defineProperties(member, {
      0: { value: member.id },
      1: { value: member.clientId },
      length: { value: 2 },
      [Symbol.iterator]: { value: Array.prototype.values },
    })
  }
  return event
}
