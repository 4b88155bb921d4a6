// A scenario: a cluster and its load, as a text short enough for a link.
//
//   { "brokers": 3, "topics": [{ "topic": "orders", "partitions": 6, "replicas": 3, "configs": {} }],
//     "generators": [GeneratorSpec], "members": [MemberSpec],
//     "links": [{ "from": 1, "to": 2, "cut": true, "delayMs": 0, "lossRatio": 0 }], "down": [2],
//     "demo": true, "shown": "orders" }
//
// `demo`: the demo's producer runs. `shown`: the topic that Play shows. Version 1 has neither.
// Default values are left out. The link has `2.` (the version) and this as JSON, deflated, in base64url; behind `#`, so
// that no server sees it.
import { pack, unpack } from '../../formats/packed-text.js'
import { DEFAULTS as GENERATOR } from '../../work/generators.js'
import { DEFAULTS as MEMBER } from '../../work/members.js'
import { BROKERS_MAX } from '../../state/clusters.js'

export const VERSION = 2
/** Maximum length of the text in a link. Some programs cut longer addresses. */
export const TEXT_MAX = 2000
/** Maximum size of the unpacked JSON. */
export const JSON_MAX = 1 << 18
/** The most entries of a list. */
const LIST_MAX = 100
const TOPICS_MAX = 1000

/**
 * @typedef {{ topic: string, partitions: number, replicas: number, configs: Record<string, string> }} Topic
 * @typedef {{ from: number, to: number, cut: boolean, delayMs: number, lossRatio: number }} Link
 * @typedef {{ brokers: number, topics: Topic[], generators: any[], members: any[], links: Link[], down: number[],
 *   demo: boolean, shown: string }} Scenario
 */

const TOPIC = { topic: '', partitions: 1, replicas: 3, configs: {} }
const LINK = { from: 0, to: 0, cut: false, delayMs: 0, lossRatio: 0 }
/**
 * The default values of the entries of each list.
 * @type {Record<'topics' | 'generators' | 'members' | 'links', Record<string, any>>}
 */
const LISTS = { topics: TOPIC, generators: GENERATOR, members: MEMBER, links: LINK }

/** The lowest and highest numbers of a generator, as in its form. @type {Record<string, [number, number]>} */
const RANGES = {
  rate: [1, 1_000_000],
  count: [0, 1_000_000_000],
  keys: [0, 1_000_000],
  size: [1, 900_000],
  producers: [1, 16],
  acks: [-1, 1],
  linger: [0, 60_000],
  batchSize: [1, 16 << 20],
  compression: [0, 4],
}
/** Of all generators together, which keep their keys in memory. */
const KEYS_MAX = 5_000_000

const LIST_NAMES = /** @type {(keyof typeof LISTS)[]} */ (Object.keys(LISTS))

/** An error in a link: the reason `why`, and the place. */
export class ScenarioError extends Error {
  /** @param {'version'|'text'|'json'|'long'|'large'|'many'|'wrong'|'missing'} why @param {string} [place] @param {any} [detail] */
  constructor(why, place = '', detail = '') {
    super(`${why} ${place} ${detail}`)
    this.why = why
    this.place = place
    this.detail = detail
  }
}

/** Encodes a scenario for a link. @param {Scenario} scenario */
export function encode(scenario) {
  /** @type {Record<string, any>} */
  const brief = { brokers: scenario.brokers }
  for (const name of LIST_NAMES) {
    const defaults = LISTS[name]
    if (scenario[name].length)
      brief[name] = scenario[name].map((one) =>
        Object.fromEntries(
          Object.entries(one).filter(([field, value]) => JSON.stringify(value) !== JSON.stringify(defaults[field])),
        ),
      )
  }
  if (scenario.down.length) brief.down = scenario.down
  if (scenario.demo) brief.demo = true
  if (scenario.shown) brief.shown = scenario.shown
  const text = `${VERSION}.${pack(JSON.stringify(brief))}`
  if (text.length > TEXT_MAX) throw new ScenarioError('long', '', text.length)
  // A link that nobody could open is refused here.
  decode(text)
  return text
}

/**
 * Decodes a link. Returns its scenario, and the places of everything that this page does not know.
 * @param {string} text @returns {{ scenario: Scenario, unknown: string[] }}
 */
export function decode(text) {
  const [, version, packed] = /^(\d+)\.([A-Za-z0-9_-]+)$/.exec(text) ?? []
  if (!version) throw new ScenarioError('text')
  if (![1, VERSION].includes(Number(version))) throw new ScenarioError('version', '', version)
  const { text: json, fault } = unpack(packed, JSON_MAX)
  if (fault) throw new ScenarioError(fault === 'large' ? 'large' : 'text')
  let found
  try {
    found = JSON.parse(json)
  } catch {
    throw new ScenarioError('json')
  }
  return read(found)
}

/** @param {any} found */
function read(found) {
  /** @type {string[]} */
  const unknown = []
  if (!isObject(found)) throw new ScenarioError('json')
  const known = ['brokers', 'down', 'demo', 'shown', ...LIST_NAMES]
  unknown.push(...Object.keys(found).filter((name) => !known.includes(name)))
  const brokers = whole(found.brokers, 'brokers', 1, BROKERS_MAX)
  /** @type {Record<keyof typeof LISTS, any[]>} */
  const lists = { topics: [], generators: [], members: [], links: [] }
  for (const name of LIST_NAMES) {
    const defaults = LISTS[name]
    lists[name] = listOf(found[name], name, name === 'topics' ? TOPICS_MAX : LIST_MAX).map((given, index) => {
      const at = `${name}[${index}]`
      if (!isObject(given)) throw new ScenarioError('wrong', at)
      for (const field of Object.keys(given)) if (!Object.hasOwn(defaults, field)) unknown.push(`${at}.${field}`)
      const one = { ...defaults }
      for (const field of Object.keys(defaults)) {
        if (!Object.hasOwn(given, field)) continue
        if (!alike(given[field], defaults[field])) throw new ScenarioError('wrong', `${at}.${field}`)
        one[field] = given[field]
      }
      return one
    })
  }
  const { demo = false, shown = '' } = found
  if (typeof demo !== 'boolean') throw new ScenarioError('wrong', 'demo')
  if (shown !== '' && !lists.topics.some(({ topic }) => topic === shown)) throw new ScenarioError('wrong', 'shown')
  /** @type {Scenario} */
  const scenario = { brokers, ...lists, down: [], demo, shown }
  scenario.topics.forEach(({ topic, partitions, replicas, configs }, index) => {
    if (!topic) throw new ScenarioError('missing', `topics[${index}].topic`)
    whole(partitions, `topics[${index}].partitions`, 1, 1000)
    whole(replicas, `topics[${index}].replicas`, 1, BROKERS_MAX)
    for (const [name, value] of Object.entries(configs))
      if (typeof value !== 'string') throw new ScenarioError('wrong', `topics[${index}].configs.${name}`)
  })
  scenario.generators.forEach((generator, index) => {
    if (!generator.topic) throw new ScenarioError('missing', `generators[${index}].topic`)
    for (const [field, range] of Object.entries(RANGES))
      whole(generator[field], `generators[${index}].${field}`, ...range)
  })
  if (scenario.generators.reduce((sum, { keys }) => sum + keys, 0) > KEYS_MAX)
    throw new ScenarioError('many', 'generators[].keys', KEYS_MAX)
  scenario.members.forEach(({ group, topics }, index) => {
    if (!group) throw new ScenarioError('missing', `members[${index}].group`)
    if (topics.length === 0 || topics.some((/** @type {unknown} */ topic) => typeof topic !== 'string'))
      throw new ScenarioError('missing', `members[${index}].topics`)
  })
  scenario.links.forEach(({ from, to, delayMs, lossRatio }, index) => {
    whole(from, `links[${index}].from`, 1, brokers)
    whole(to, `links[${index}].to`, 1, brokers)
    if (from === to) throw new ScenarioError('wrong', `links[${index}].to`)
    whole(delayMs, `links[${index}].delayMs`, 0, 60000)
    if (!(lossRatio >= 0 && lossRatio <= 1)) throw new ScenarioError('wrong', `links[${index}].lossRatio`)
  })
  scenario.down = listOf(found.down, 'down').map((id, index) => whole(id, `down[${index}]`, 1, brokers))
  return { scenario, unknown }
}

const isObject = (/** @type {unknown} */ value) => value !== null && typeof value === 'object' && !Array.isArray(value)
/** True if both values have the same type. @param {unknown} value @param {unknown} other */
const alike = (value, other) =>
  Array.isArray(other)
    ? Array.isArray(value)
    : isObject(other)
      ? isObject(value)
      : typeof value === typeof other && (typeof value !== 'number' || Number.isFinite(value))

/** @param {any} value @param {string} place */
function listOf(value, place, max = LIST_MAX) {
  if (value === undefined) return []
  if (!Array.isArray(value)) throw new ScenarioError('wrong', place)
  if (value.length > max) throw new ScenarioError('many', place, max)
  return value
}

/** @param {any} value @param {string} place @param {number} min @param {number} max @returns {number} */
function whole(value, place, min, max) {
  if (!Number.isInteger(value) || value < min || value > max) throw new ScenarioError('wrong', place, { min, max })
  return value
}
