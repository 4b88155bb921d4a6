// Keeps an earlier system's messages away from a preset. Kafka's groups skip them, but a queue has to be emptied.
import { app } from '../../app.js'
import { delaysOf } from '../../services/delays.js'
import { deadLettersOf, groupOf, isSamePlace, placesOf } from '../../services/model.js'

/**
 * @typedef {import('../../services/types.js').Services} Services
 * @typedef {import('../../services/types.js').Service} Service
 */

/** A killed member stays in its group until its session times out. In ms. */
const LEAVE_MS = 20_000
const POLL_MS = 50

const SCHEDULED_MAX = 1000

/**
 * Where these services' delayed messages would wait, among existing topics or queues.
 * @param {Services} system
 * @param {Service[]} wanted
 * @param {string[]} names
 */
const waitingPlaces = ({ broker }, wanted, names) =>
  wanted.flatMap((one) => delaysOf(broker, one, names)).map(({ name }) => name)

/**
 * The messages that services have had ActiveMQ schedule for these places, as queues.
 * @param {import('../../services/types.js').Place[]} places
 */
async function scheduledFor(places) {
  const { path, server } = await import('../../queues/server.js')
  /** @type {{ destination: string, properties: Record<string, string> }[]} */
  const all = await server.api('GET', `tabmq/jms/schedules?count=${SCHEDULED_MAX}&truncate=0`)
  return all.flatMap(({ destination, properties }) => {
    const place = properties.tabmq_route && places.find(({ kind, name }) => destination === `${kind}://${name}`)
    // It may have become due meanwhile.
    const purge = () =>
      server
        .api('DELETE', path`tabmq/jms/schedules/${properties.scheduledJobId}`)
        .catch((error) => (error.status === 404 ? null : Promise.reject(error)))
    return place ? { name: place.name, messages: 1, purge } : []
  })
}

/**
 * The existing queues that these services use, other than for dead letters. Delayed messages come first.
 * @param {Services} system
 * @param {Service[]} wanted
 */
export async function queuesOf(system, wanted) {
  const { broker, vhost } = system
  if (broker === 'kafka') return []
  const { path, server } = await import('../../queues/server.js')
  const used = wanted.flatMap((one) =>
    placesOf(broker, one).filter(({ name }) => name !== deadLettersOf(broker, one)?.name),
  )

  /** @type {{ vhost: string, name: string, type: string, messages: number }[]} */
  const all = await server.api('GET', 'queues')
  // A stream can't be purged, and in `/`, each of Kafka's topics is listed as one.
  const purgeable = all.filter((queue) => queue.vhost === vhost && queue.type !== 'stream')
  const delaying = waitingPlaces(
    system,
    wanted,
    purgeable.map(({ name }) => name),
  )
  const queues = [
    ...purgeable.filter(({ name }) => delaying.includes(name)),
    ...purgeable.filter(({ name }) => used.some((one) => isSamePlace(one, { kind: 'queue', name }))),
  ].map((queue) => ({ ...queue, purge: () => server.api('DELETE', path`queues/${vhost}/${queue.name}/contents`) }))
  return broker === 'activemq' ? [...(await scheduledFor(used)), ...queues] : queues
}

/**
 * Kafka's groups that these services would join, with each topic that they read.
 * @param {Services} system
 * @param {Service[]} wanted
 */
const readsOf = (system, wanted) => [
  ...waitingPlaces(system, wanted, app.store.userTopics()).map((topic) => ({ groupId: topic, topic })),
  ...wanted.flatMap((one) => one.inputs.map(({ name }) => ({ groupId: groupOf(one), topic: name }))),
]

/**
 * The existing groups that these services would join. Any of them may be the user's.
 * @param {Services} system
 * @param {Service[]} wanted
 */
export async function groupsOf(system, wanted) {
  if (system.broker !== 'kafka') return []
  const { groups } = await app.admin.listGroups()
  return readsOf(system, wanted)
    .map(({ groupId }) => ({ name: groupId }))
    .filter(({ name }) => groups.some(({ groupId }) => groupId === name))
}

/**
 * Purges the services' queues, or moves their groups' offsets to the end. Call it only after the user has agreed to
 * that for the existing queues and groups. A group that still has members keeps its offsets.
 * @param {Services} system without services
 * @param {Service[]} wanted
 * @param {AbortSignal} signal
 */
export async function dropBacklog(system, wanted, signal) {
  for (const { purge } of await queuesOf(system, wanted)) await purge()
  if (system.broker !== 'kafka') return

  const until = performance.now() + LEAVE_MS
  for (const { groupId, topic } of readsOf(system, wanted)) {
    const partitions = await app.admin.fetchTopicOffsets(topic)
    if (partitions.every(({ high, low }) => high === low)) continue
    while (app.store.model.groups.get(groupId)?.members.length && performance.now() < until && !signal.aborted)
      await new Promise((resolve) => setTimeout(resolve, POLL_MS))
    signal.throwIfAborted()
    if (!app.store.model.groups.get(groupId)?.members.length) await app.admin.setOffsets({ groupId, topic, partitions })
  }
}
