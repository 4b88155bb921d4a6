// The records that share groups have begun to read and not finished, from the reports of the partitions' leaders.
import { app } from '../app.js'

/**
 * @typedef {{ topic: string, partition: number, first: number, last: number, member: string, holder: string | null,
 *   lockedUntil: number | null, deliveries: number, silence: import('./sources.js').Silence | null }} InFlight
 *   consecutive records. `holder`: the client id of the member that has them; null if nobody has, because a member gave
 *   them back or lost them
 */

/**
 * The records in flight by partition and offset, and the number of those that members have. A new leader delivers all
 * of them again, so what its predecessor reported does not count any more.
 * @param {string} group
 * @returns {{ rows: InFlight[], acquired: number }}
 */
export function inFlight(group) {
  const { model, sources } = app.store
  const { shared = {}, members = [] } = model.groups.get(group) ?? {}
  const names = new Map(members.map(({ id, clientId }) => [id, clientId]))
  /** @type {InFlight[]} */
  const rows = []
  let count = 0
  for (const [place, { leaderEpoch, acquired, held, returned }] of Object.entries(shared)) {
    const at = place.lastIndexOf('-')
    const topic = place.slice(0, at)
    const partition = Number(place.slice(at + 1))
    const known = sources.partitions(topic)[partition]
    if (!known || known.leaderEpoch > leaderEpoch) continue
    const { silence } = known
    count += acquired
    for (const { first, last, member, deliveries, lockedUntil } of held) {
      const holder = names.get(member) ?? member
      rows.push({ topic, partition, first, last, member, holder, lockedUntil, deliveries, silence })
    }
    for (const [first, last, deliveries] of returned)
      rows.push({ topic, partition, first, last, member: '', holder: null, lockedUntil: null, deliveries, silence })
  }
  rows.sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition || a.first - b.first)
  return { rows, acquired: count }
}
