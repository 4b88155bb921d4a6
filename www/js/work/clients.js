// The clients that this page runs on a topic, all in one shape, with what a person can do to them.
import { duration, number, t } from '../i18n/index.js'
import * as generators from './generators.js'
import * as members from './members.js'
import { Repeater } from './repeaters.js'
import { SLOWER, senders } from './sender.js'

/**
 * @typedef {object} Own
 * @property {string} name as in the ledger
 * @property {string | null} group null for a producer
 * @property {string} state
 * @property {boolean} isSlow
 * @property {Record<'start' | 'stop' | 'crash' | 'slow' | 'fast', () => unknown>} actions
 * @property {string | null} [hindrance] the error because of which a producer tries again
 * @property {number} [acks]
 * @property {import('./members.js').Entry} [member]
 * @property {Repeater} [repeater]
 * @property {string} [settings] in words, where they are not the defaults
 */

/** The pace of a slowed member that had no limit, in records per second: it falls behind the demo. */
const SLOW_PER_SECOND = 0.25
/** The pace of a worker before it was slowed. @type {WeakMap<object, number>} */
const paces = new WeakMap()

/** @param {string} topic @returns {Own[]} */
export function clientsOf(topic) {
  return [
    ...[...senders].filter((sender) => sender.topic === topic).map(ofSender),
    ...generators
      .list()
      .filter(({ spec }) => spec.topic === topic)
      .map((entry) => ({
        ...ofWorker(entry, generators, 'rate', Math.ceil(entry.spec.rate / SLOWER)),
        name: entry.id,
        group: null,
        acks: entry.spec.acks,
        hindrance: entry.state === 'running' ? entry.figures?.waiting?.error : null,
      })),
    ...members
      .list()
      .filter(({ spec }) => spec.topics.includes(topic))
      .map((entry) => ({
        ...ofWorker(entry, members, 'perSecond', entry.spec.perSecond / SLOWER || SLOW_PER_SECOND),
        name: entry.spec.clientId,
        group: entry.spec.group,
        member: entry,
        settings: settingsOf(entry.spec),
      })),
  ]
}

/** @param {import('./sender.js').Sender} sender @returns {Own} */
function ofSender(sender) {
  const { name, state, isSlow } = sender
  const actions = {
    start: () => sender.start(),
    stop: () => sender.end('stopped'),
    crash: () => sender.end('crashed'),
    slow: () => (sender.isSlow = true),
    fast: () => (sender.isSlow = false),
  }
  const client = { name, group: null, state, isSlow, actions, hindrance: sender.waiting()?.error }
  if (!(sender instanceof Repeater)) return client
  const settings = sender.failure || t('live.every', { time: duration(sender.spec.intervalMs) })
  return { ...client, repeater: sender, settings }
}

/** @param {members.MemberSpec} spec */
function settingsOf({ perSecond, commit }) {
  const speed = perSecond ? [t('live.speed', { rate: number(perSecond, 2) })] : []
  return [...speed, ...(commit === 'auto' ? [] : [t(`live.commit.${commit}`)])].join(' · ')
}

/** After the user has set a speed, that is the usual one. @param {members.Entry} member */
export const forgetPace = (member) => paces.delete(member)

/** @param {any} entry @param {typeof generators | typeof members} crew @param {string} field its pace in the spec @param {number} slow */
function ofWorker(entry, crew, field, slow) {
  const { id, spec, state } = entry
  const usual = paces.get(entry) ?? spec[field]
  const actions = {
    start: () => crew.start({ ...spec, [field]: usual }, id),
    stop: () => crew.stop(id),
    crash: () => crew.crash(id),
    slow() {
      paces.set(entry, usual)
      crew.pace(id, slow)
    },
    fast() {
      paces.delete(entry)
      crew.pace(id, usual)
    },
  }
  return { state, isSlow: usual !== spec[field], actions }
}
