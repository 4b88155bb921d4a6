// The lessons in their order (www/lessons/), and how far the reader has come.
import { t } from '../i18n/index.js'
import { host } from '../host.js'
import { VERSIONS, store, stored } from '../kit/settings.js'
import { ScriptError } from './engine.js'

/**
 * The table of contents: chapters, their statements, and for each statement the lesson that shows it and those that go
 * deeper. The texts are `learn.<statement>.title` and `.text`.
 * @type {Record<string, Record<string, string[]>>}
 */
export const CHAPTERS = {
  queue: {
    decoupled: ['decoupling'],
    shared: ['idle-consumer', 'lag', 'rebalance'],
    again: ['commit-order', 'max-poll', 'exactly-once', 'side-effect'],
  },
  records: {
    offsets: ['replay'],
    immutable: ['compaction'],
    retention: ['two-groups', 'retention'],
    disk: ['restart'],
    keys: ['keys', 'hot-key'],
    keyless: ['no-key'],
    order: ['global-order'],
    batches: ['linger'],
  },
  servers: {
    replicas: ['acks-all', 'min-isr', 'no-spare-replica'],
    acks: ['acks-1', 'acks-0', 'idempotence'],
    election: ['election', 'unclean-election'],
    quorum: ['split'],
    bootstrap: ['bootstrap'],
    growth: ['more-brokers', 'more-partitions'],
  },
  rabbitmq: {
    routing: ['direct-fanout', 'topic-exchange'],
    deliveries: ['worker-dies', 'prefetch'],
    retries: ['retry'],
    confirms: ['confirms'],
    logOrQueue: ['log-or-queue', 'more-workers', 'append'],
  },
  activemq: {
    destinations: ['queue-or-topic', 'durable-subscriber'],
    selectors: ['selectors'],
    messageGroups: ['message-groups'],
  },
  choice: { others: ['poison'], never: ['no-queue'], whichOne: ['which-one'] },
}
export const LESSONS = Object.values(CHAPTERS).flatMap((statements) => Object.values(statements).flat())

/** For a beginner: Kafka, RabbitMQ and ActiveMQ in turn, as far as their comparison needs them. */
export const SHORT_PATH = [
  ...['decoupling', 'idle-consumer', 'two-groups', 'keys', 'election'],
  ...['direct-fanout', 'worker-dies'],
  'queue-or-topic',
  'which-one',
]

/**
 * The address of a lesson's beginning.
 * @param {string} id
 * @param {boolean} [isShort] true on the short path
 */
export const lessonAddress = (id, isShort) => `#/lessons/${id}${isShort ? '?path=short' : ''}`

const FETCH_WAIT_MS = 30000

/**
 * The JSON text of a lesson of the course.
 * @param {string} id
 */
export async function fetchLesson(id) {
  if (!LESSONS.includes(id)) throw new ScriptError({ place: '', what: t('lessons.unknown', { id }) })
  if (host) return host.loadLesson(id)
  const response = await fetch(new URL(`../../lessons/${id}.json`, import.meta.url), {
    signal: AbortSignal.timeout(FETCH_WAIT_MS),
  })
  if (!response.ok) throw new Error(`${response.url}: ${response.status}`)
  return response.text()
}

/**
 * @typedef {object} Progress
 * @property {(number | null)[]} predictions the chosen answer for each run
 * @property {number[]} verdicts the runs that were seen to their end
 */

/** @returns {Progress} */
export const noProgress = () => ({ predictions: [], verdicts: [] })

/**
 * @param {string} id
 * @returns {Progress}
 */
export function progressOf(id) {
  try {
    const { predictions, verdicts } = JSON.parse(stored(`lesson.${id}`) ?? '')
    return [predictions, verdicts].every(Array.isArray) ? { predictions, verdicts } : noProgress()
  } catch {
    return noProgress()
  }
}

/** @param {string} id */
export const isDone = (id) => progressOf(id).verdicts.length > 0

/**
 * @param {string} id
 * @param {Progress} progress
 */
export function keepProgress(id, { predictions, verdicts }) {
  if (!LESSONS.includes(id)) return
  // Nothing reads `goals`, but the stored format has it.
  store(`lesson.${id}`, JSON.stringify({ version: VERSIONS.lesson, predictions, goals: [], verdicts }))
}
