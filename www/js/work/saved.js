// Keeps this page's Kafka clients, the demo and the shown topic across reloads.
import { app } from '../app.js'
import { isInternalTopic } from '../state/internal-topics.js'
import { SavedClients } from '../state/saved-clients.js'
import { visitOf } from '../state/visits.js'
import * as generators from './generators.js'
import * as members from './members.js'
import * as repeaters from './repeaters.js'

/**
 * @template Spec
 * @typedef {{ spec: Spec, isRunning: boolean }[]} Listed
 */
/**
 * @typedef {object} Clients
 * @property {boolean} demo its producer runs
 * @property {string} shown the topic
 * @property {Listed<members.MemberSpec>} members
 * @property {Listed<generators.GeneratorSpec>} generators
 * @property {Listed<repeaters.RepeaterSpec>} producers
 */

/** A reload must be a way out of a load that is too much for the tab, so clients beyond these come back stopped. */
export const LIGHT_LOAD = { workers: 16, recordsPerSecond: 2000, bytesPerSecond: 500_000 }

/** The groups of demos that add and remove their own members. @type {Set<string>} */
export const unsavedGroups = new Set()

const RETRY_MS = 500

let mayStartDemo = false

/** @template Spec @param {{ spec: Spec, state: string }[]} clients @returns {Listed<Spec>} */
const listed = (clients) => clients.map((client) => ({ spec: client.spec, isRunning: members.isActive(client) }))

/** The clients of this tab. @returns {Clients} */
export const describe = () => ({
  demo: app.demo.isSending,
  shown: app.store.selectedTopic ?? '',
  members: listed(members.list().filter(({ spec }) => !unsavedGroups.has(spec.group))),
  generators: listed(generators.list()),
  producers: listed(repeaters.list()),
})

/** @type {SavedClients<Clients>} */
export const saved = new SavedClients('kafka', { describe, restore })

/** @param {boolean} withDemo whether the demo may start, in a new cluster or again */
export function beginSaving(withDemo) {
  mayStartDemo = withDemo
  const save = () => saved.save()
  for (const listen of [members.onMembers, generators.onGenerators]) listen(save)
  for (const notifier of [repeaters.changes, app.demo]) notifier.onChange(save)
  return saved.begin()
}

/** @param {Clients | null} clients */
async function restore(clients) {
  const hasClients = clients && clients.members.length + clients.generators.length + clients.producers.length > 0
  app.store.selectedTopic ??= clients?.shown || null
  if (!mayStartDemo && !hasClients) return
  const topics = await listTopics()
  const exists = (/** @type {string} */ topic) => topics.includes(topic)
  if (clients) await startAgain(clients, exists)
  if (!mayStartDemo) return
  const isUntouched = !hasClients && !clients?.shown && !visitOf(app.source.name)
  if (isUntouched && topics.every(isInternalTopic)) await app.demo.start()
  else if (clients?.demo && exists(app.demo.topic)) await app.demo.start({ addsConsumers: false })
}

/** The tab that has gone may have run the brokers too, which then take a while to start in another. */
async function listTopics() {
  for (;;) {
    try {
      return await app.admin.listTopics()
    } catch (error) {
      if (app.source.role === 'closed') throw error
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    }
  }
}

/** @param {Clients} clients @param {(topic: string) => boolean} exists */
async function startAgain(clients, exists) {
  const left = { ...LIGHT_LOAD }
  for (const { spec, isRunning } of clients.members) {
    const isHere = members.list().some((one) => one.spec.group === spec.group && one.spec.clientId === spec.clientId)
    if (isHere || !spec.topics.every(exists)) continue
    if (isRunning && left.workers-- > 0) members.start(spec)
    else members.park(spec)
  }
  for (const { spec, isRunning } of clients.producers) {
    if (!exists(spec.topic) || repeaters.list().some(({ name }) => name === spec.name)) continue
    const repeater = new repeaters.Repeater(spec)
    if (isRunning) repeater.start()
  }
  for (const { spec, isRunning } of clients.generators.filter(({ spec }) => exists(spec.topic))) {
    // One with a count would send its records twice.
    const isWanted = isRunning && spec.count === 0
    if (isWanted) {
      left.workers--
      left.recordsPerSecond -= spec.rate
      left.bytesPerSecond -= spec.rate * spec.size
    }
    if (isWanted && Object.values(left).every((amount) => amount >= 0)) await generators.start(spec)
    else generators.park(spec)
  }
}
