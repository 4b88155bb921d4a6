// Keeps an earlier system's messages away from a preset. Kafka's groups skip them, but a queue has to be emptied.
import { app } from '../../app.js'
import { deadLettersOf, groupOf, isSamePlace, isSource, placesOf } from '../../services/model.js'

/** @typedef {import('../../services/types.js').Services} Services @typedef {import('../../services/types.js').Service} Service */

/** A killed member stays in its group until its session times out. In ms. */
const [LEAVE_MS, LOOK_MS] = [20_000, 50]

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

/** The existing groups that these services would join. Any of them may be the user's. @param {Services} system @param {Service[]} wanted */
export async function groupsOf({ broker }, wanted) {
  if (broker !== 'kafka') return []
  const { groups } = await app.admin.listGroups()
  return wanted
    .flatMap((one) => (isSource(one) ? [] : { name: groupOf(one) }))
    .filter(({ name }) => groups.some(({ groupId }) => groupId === name))
}

/**
 * Call it only when the user has agreed to the queues and groups that exist. A group that still has members keeps its offsets.
 * @param {Services} system without services @param {Service[]} wanted @param {AbortSignal} signal
 */
export async function dropBacklog(system, wanted, signal) {
  for (const { purge } of await queuesOf(system, wanted)) await purge()
  if (system.broker !== 'kafka') return
  const until = performance.now() + LEAVE_MS
  for (const service of wanted)
    for (const { name: topic } of service.inputs) {
      const partitions = await app.admin.fetchTopicOffsets(topic)
      if (partitions.every(({ high, low }) => high === low)) continue
      const groupId = groupOf(service)
      while (app.store.model.groups.get(groupId)?.members.length && performance.now() < until && !signal.aborted)
        await new Promise((resolve) => setTimeout(resolve, LOOK_MS))
      signal.throwIfAborted()
      if (!app.store.model.groups.get(groupId)?.members.length)
        await app.admin.setOffsets({ groupId, topic, partitions })
    }
}
