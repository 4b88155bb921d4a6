// Keeps this page's Kafka clients, the demo and the shown topic across reloads.
import { app } from '../app.js'
import { greet } from '../state/greeting.js'
import { isInternalTopic } from '../state/internal-topics.js'
import { SavedClients } from '../state/saved-clients.js'
import { visitOf } from '../state/visits.js'
import { warnOfDamage } from '../state/warnings.js'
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

const TOPICS_WAIT_MS = 30_000

let mayStartDemo = false

/** @typedef {{ topic: string } | { topics: string[] }} OnTopics */

/** The clients of these topics are not saved. @type {Set<string>} */
const deleted = new Set()

const exists = (/** @type {string} */ topic) => app.store.model.topics.has(topic)
const topicsOf = (/** @type {OnTopics} */ spec) => ('topics' in spec ? spec.topics : [spec.topic])

/** @template {OnTopics} Spec @param {{ spec: Spec, state: string }[]} clients @returns {Listed<Spec>} */
const listed = (clients) =>
  clients
    .filter(({ spec }) => topicsOf(spec).every((topic) => exists(topic) || !deleted.has(topic)))
    .map((client) => ({ spec: client.spec, isRunning: members.isActive(client) }))

/** The clients of this tab. @returns {Clients} */
export const describe = () => ({
  demo: app.demo.isSending,
  shown: app.store.selectedTopic ?? '',
  members: listed(members.list().filter(({ spec }) => !unsavedGroups.has(spec.group))),
  generators: listed(generators.list()),
  producers: listed(repeaters.list()),
})

/**
 * The saved clients whose settings have the types of the defaults.
 * @template {object} Spec @param {unknown} list @param {Spec} defaults @param {(spec: Spec) => boolean} isValid
 * @returns {Listed<Spec>}
 */
function intactList(list, defaults, isValid) {
  const all = Array.isArray(list) ? list : [null]
  const kept = all.flatMap((client) => {
    if (!client?.spec || typeof client.spec !== 'object') return []
    const spec = { ...defaults, ...client.spec }
    const isTyped = Object.entries(defaults).every(([name, value]) => spec[name]?.constructor === value.constructor)
    return isTyped && isValid(spec) ? { spec, isRunning: client.isRunning === true } : []
  })
  if (kept.length < all.length) warnOfDamage()
  return kept
}

/** @param {unknown} value @returns {Clients} */
function intact(value) {
  const given = Object(value)
  return {
    demo: given.demo === true,
    shown: typeof given.shown === 'string' ? given.shown : '',
    members: intactList(
      given.members,
      members.DEFAULTS,
      ({ topics }) => topics.length > 0 && topics.every((one) => typeof one === 'string'),
    ),
    generators: intactList(
      given.generators,
      generators.DEFAULTS,
      ({ rate, size, producers }) => rate > 0 && size >= 0 && producers >= 1 && producers <= LIGHT_LOAD.workers,
    ),
    producers: intactList(
      given.producers,
      repeaters.DEFAULTS,
      ({ intervalMs }) => intervalMs >= repeaters.INTERVAL_MS[0] && intervalMs <= repeaters.INTERVAL_MS[1],
    ),
  }
}

/** @type {SavedClients<Clients>} */
export const saved = new SavedClients('kafka', { describe, intact, restore })

/** @param {boolean} withDemo whether the demo may start, in a new cluster or again */
export function beginSaving(withDemo) {
  mayStartDemo = withDemo
  greet(app.source.name)
  const save = () => saved.save()
  for (const listen of [members.onMembers, generators.onGenerators]) listen(save)
  for (const notifier of [repeaters.changes, app.demo]) notifier.onChange(save)
  app.source.subscribe((event) => event.type === 'topicDeleted' && deleted.add(String(event.topic)))
  app.store.watch(['topics'], save)
  return saved.begin()
}

/** @param {Clients | null} clients */
async function restore(clients) {
  app.store.selectedTopic ??= clients?.shown || null
  const all = clients ? [...clients.members, ...clients.producers, ...clients.generators] : []
  if (clients) {
    const topics = all.flatMap(({ spec, isRunning }) => (isRunning ? topicsOf(spec) : []))
    await reported(clients.demo ? [app.demo.topic, ...topics] : topics)
    await startAgain(clients)
  }
  if (!mayStartDemo) return
  const isUntouched = !all.length && !clients?.shown && !visitOf(app.source.name)
  if (clients?.demo && exists(app.demo.topic)) await app.demo.start({ addsConsumers: false })
  else if (isUntouched && (await app.admin.listTopics()).every(isInternalTopic)) await app.demo.start()
}

/** Brokers that have just started report their topics a moment later. @param {string[]} topics */
async function reported(topics) {
  for (let waitedMs = 0; waitedMs < TOPICS_WAIT_MS && !topics.every(exists); waitedMs += 100)
    await new Promise((resolve) => setTimeout(resolve, 100))
}

/** A client without its topic comes back stopped, since it would create the topic. @param {Clients} clients */
async function startAgain(clients) {
  const left = { ...LIGHT_LOAD }
  for (const { spec, isRunning } of clients.members) {
    if (members.list().some((one) => one.spec.group === spec.group && one.spec.clientId === spec.clientId)) continue
    if (isRunning && spec.topics.every(exists) && left.workers-- > 0) members.start(spec)
    else members.park(spec)
  }
  for (const { spec, isRunning } of clients.producers) {
    if (repeaters.list().some(({ name }) => name === spec.name)) continue
    const repeater = new repeaters.Repeater(spec)
    if (isRunning && exists(spec.topic)) repeater.start()
  }
  for (const { spec, isRunning } of clients.generators) {
    // One with a count would send its records twice.
    const isWanted = isRunning && spec.count === 0 && exists(spec.topic)
    if (isWanted) {
      left.workers--
      left.recordsPerSecond -= spec.rate
      left.bytesPerSecond -= spec.rate * spec.size
    }
    if (isWanted && Object.values(left).every((amount) => amount >= 0)) await generators.start(spec)
    else generators.park(spec)
  }
}
