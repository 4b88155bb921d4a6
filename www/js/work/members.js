// The members of groups that this page runs. A spec is plain data, like that of a generator.
import { app } from '../app.js'
import { Crew } from './crew.js'
import { mark } from '../state/lag.js'

/**
 * @typedef {object} MemberSpec
 * @property {string} group
 * @property {string[]} topics
 * @property {string} clientId
 * @property {'classic' | 'consumer' | 'share'} kind of the group: see `groups.kindText.<kind>` of the catalogue. The next
 *   five are not for share groups
 * @property {'range' | 'roundrobin' | 'uniform'} assignor the last one is for `consumer`, which has no `roundrobin`
 * @property {number} sessionTimeout in ms; not for `consumer`
 * @property {number} maxPollInterval in ms
 * @property {'auto' | 'manual' | 'none'} commit
 * @property {number} commitInterval of automatic commits, in ms
 * @property {boolean} fromBeginning for partitions without a committed offset
 * @property {number} perSecond its pace, in records per second; 0: full speed
 *
 * @typedef {{ read: number, perSecond: number, latest: { topic: string, partition: number, offset: string,
 *   key: string | null, value: string | null }[] }} MemberFigures
 * @typedef {{ topic: string, partition: number, offset: number, label: string, order: number }} Arrival a record that a
 *   member got. `order` rises from one to the next
 * @typedef {import('./crew.js').Worker<MemberSpec, { assignment: Record<string, number[]>, joinedAt: number,
 *   arrivals: Arrival[] }>} Entry `joinedAt`: when it last got its partitions, in ms since the epoch, or 0;
 *   `arrivals`: the latest ones, oldest first
 * @typedef {import('../source/receipts.js').Receipt & { kind: 'delivered' }} Delivery
 */

const ARRIVALS_MAX = 8
let arrived = 0
/** The shortest session timeout that Kafka allows by default, in ms. */
export const SESSION_MS = 6000
/** Called for all that members get. @type {Set<(member: Entry, delivery: Delivery) => void>} */
export const onDelivery = new Set()

/** @type {MemberSpec} */
export const DEFAULTS = Object.freeze({
  group: 'readers',
  topics: [],
  clientId: 'reader',
  kind: 'classic',
  assignor: 'range',
  sessionTimeout: 10000,
  maxPollInterval: 60000,
  commit: 'auto',
  commitInterval: 1000,
  fromBeginning: true,
  perSecond: 0,
})

/** @type {Crew<MemberSpec>} */
const crew = new Crew('member', (entry, message) => {
  switch (message.type) {
    case 'joined': {
      const { memberId, leads, assignment } = message
      Object.assign(entry, { memberId, leads, assignment, out: false, joinedAt: Date.now() })
      break
    }
    case 'receipts':
      for (const delivery of /** @type {Delivery[]} */ (message.receipts)) {
        const { topic, partition, to, labels } = delivery
        for (const [at, label] of labels.entries())
          entry.arrivals.push({ topic, partition, offset: to - labels.length + at, label, order: ++arrived })
        entry.arrivals.splice(0, entry.arrivals.length - ARRIVALS_MAX)
        for (const listener of onDelivery) listener(entry, delivery)
      }
      break
    case 'revoked':
      entry.assignment = {}
      break
    case 'lost':
      Object.assign(entry, { assignment: {}, out: true })
      if (entry.stuck) mark(entry.spec.group, 'out', { name: entry.spec.clientId })
      break
    case 'stuck':
      entry.stuck = 'handler'
      break
    case 'notCommitted':
      entry.error = message.error
      break
  }
})

export const onMembers = (/** @type {() => void} */ listener) => crew.onChange(listener)
/** @returns {any[]} */
export const list = () => crew.list()
/** @param {string} id */
export const remove = (id) => crew.remove(id)

/**
 * Starts a member. Missing values of the spec are taken from DEFAULTS.
 * @param {Partial<MemberSpec>} given @param {string} [again] the id of a member that has ended, to start it again
 *   @returns {string} its id
 */
export function start(given, again = undefined) {
  const spec = { ...DEFAULTS, ...given }
  mark(spec.group, 'start', { name: spec.clientId })
  app.actions.add('join', [spec])
  return crew.launch(spec, beforeJoin(), again)
}

const beforeJoin = () => ({
  memberId: '',
  leads: false,
  assignment: {},
  out: false,
  stuck: '',
  joinedAt: 0,
  arrivals: [],
})

/** Lists a member as stopped. @param {MemberSpec} spec */
export const park = (spec) => crew.park(spec, beforeJoin())

/**
 * A client's commit mode is fixed when it starts, so a running member starts again for another one.
 * @param {string} id @param {Pick<MemberSpec, 'perSecond' | 'commit'>} settings
 */
export async function configure(id, { perSecond, commit }) {
  const entry = crew.get(id)
  if (!entry) return
  const mustRestart = isActive(entry) && commit !== entry.spec.commit
  entry.spec = { ...entry.spec, commit }
  pace(id, perSecond)
  if (!mustRestart) return
  await stop(id)
  if (crew.get(id) === entry) start(entry.spec, id)
}

/**
 * Starts a member with a name of its own, whose crash the group notices as soon as Kafka allows.
 * @param {string} topic @param {string} group @param {string} base of its name
 */
export function add(topic, group, base) {
  const { groups } = app.store.model
  const specs = list().map(({ spec }) => spec)
  const all = [...specs, ...[...groups.values()].flatMap(({ members }) => members)]
  const taken = new Set(all.map(({ clientId }) => clientId))
  let number = 1
  while (taken.has(`${base}-${number}`)) number++
  const clientId = `${base}-${number}`
  // A group's members must agree on these.
  const { kind = groups.get(group)?.kind ?? 'classic', assignor = 'range' } =
    specs.find((spec) => spec.group === group) ?? {}
  start({ group, topics: [topic], clientId, kind, assignor, sessionTimeout: SESSION_MS })
  return clientId
}

/** Stops a member, and takes it off the list. @param {string} id */
export async function dismiss(id) {
  await stop(id)
  remove(id)
}

export const isActive = (/** @type {{ state: string }} */ { state }) => state === 'starting' || state === 'running'

/** A name that no other member of the group on this page has: `reader-3`. @param {string} group @param {string} base */
export function nameFor(group, base) {
  const taken = new Set(
    list()
      .filter(({ spec }) => spec.group === group)
      .map(({ spec }) => spec.clientId),
  )
  for (let number = 1; ; number++) if (!taken.has(`${base}-${number}`)) return `${base}-${number}`
}

/** Stops a member. It leaves its group. @param {string} id */
export function stop(id) {
  const entry = crew.get(id)
  if (entry) mark(entry.spec.group, 'stop', { name: entry.spec.clientId })
  return crew.stop(id)
}

/**
 * Ends a member without LeaveGroup, as a crash does. The coordinator waits for the session timeout.
 * @param {string} id
 */
export function crash(id) {
  const entry = crew.get(id)
  if (entry) mark(entry.spec.group, 'crash', { name: entry.spec.clientId })
  crew.crash(id)
}

/**
 * Lets the member's handler hang at the next batch. After max.poll.interval.ms the member leaves the group.
 * @param {string} id
 */
export function stick(id) {
  const entry = crew.get(id)
  entry.stuck = 'asked'
  entry.post({ type: 'stick' })
  mark(entry.spec.group, 'stuck', { name: entry.spec.clientId })
  crew.changed()
}

/** @param {string} id */
export function resume(id) {
  const entry = crew.get(id)
  entry.stuck = ''
  entry.post({ type: 'resume' })
  mark(entry.spec.group, 'resumed', { name: entry.spec.clientId })
  crew.changed()
}

/** Lets a member of a share group reject the next record. @param {string} id */
export function reject(id) {
  const entry = crew.get(id)
  entry.post({ type: 'reject' })
  mark(entry.spec.group, 'reject', { name: entry.spec.clientId })
}

/** @param {string} id @param {number} perSecond */
export function pace(id, perSecond) {
  const entry = crew.get(id)
  entry.spec = { ...entry.spec, perSecond }
  if (isActive(entry)) entry.post({ type: 'pace', perSecond })
  crew.changed()
}
