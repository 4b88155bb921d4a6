// Keeps an earlier system's messages away from a preset. Kafka's groups skip them, but a queue has to be emptied.
import { app } from '../../app.js'
import { deadLettersOf, groupOf, isSamePlace, placesOf } from '../../services/model.js'

/** @typedef {import('../../services/types.js').Services} Services @typedef {import('../../services/types.js').Service} Service */

/** A killed member stays in its group until its session times out. In ms. */
const [LEAVE_MS, LOOK_MS] = [20_000, 50]
/** The groups that were there before a preset used them. @type {Set<string>} */
const foreign = new Set()

/** The existing queues that these services use, other than for dead letters. @param {Services} system @param {Service[]} wanted */
export async function queuesOf({ broker, vhost }, wanted) {
  if (broker === 'kafka') return []
  const { path, server } = await import('../../queues/server.js')
  const used = wanted.flatMap((one) =>
    placesOf(broker, one).filter(({ name }) => name !== deadLettersOf(broker, one)?.name),
  )
  /** @type {{ vhost: string, name: string, messages: number }[]} */
  const all = await server.api('GET', 'queues')
  return all
    .filter(
      (queue) => queue.vhost === vhost && used.some((one) => isSamePlace(one, { kind: 'queue', name: queue.name })),
    )
    .map((queue) => ({ ...queue, purge: () => server.api('DELETE', path`queues/${vhost}/${queue.name}/contents`) }))
}

/**
 * The offsets of a group that the page has not made, or that still has members, may be the user's, and stay.
 * @param {Services} system without services @param {Service[]} wanted @param {Service[]} earlier @param {AbortSignal} signal
 */
export async function dropBacklog(system, wanted, earlier, signal) {
  for (const { purge } of await queuesOf(system, wanted)) await purge()
  if (system.broker !== 'kafka') return
  const { groups } = app.store.model
  for (const id of wanted.map(groupOf))
    if (groups.has(id) && !earlier.some((one) => groupOf(one) === id)) foreign.add(id)
  for (const service of wanted.filter((one) => !foreign.has(groupOf(one))))
    for (const { name: topic } of service.inputs) {
      const partitions = await app.admin.fetchTopicOffsets(topic)
      if (partitions.every(({ high, low }) => high === low)) continue
      const [groupId, until] = [groupOf(service), performance.now() + LEAVE_MS]
      while (app.store.model.groups.get(groupId)?.members.length && performance.now() < until && !signal.aborted)
        await new Promise((resolve) => setTimeout(resolve, LOOK_MS))
      signal.throwIfAborted()
      if (!app.store.model.groups.get(groupId)?.members.length)
        await app.admin.setOffsets({ groupId, topic, partitions })
    }
}
