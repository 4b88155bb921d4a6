// The lessons in their order (www/lessons/), and how far the reader has come.
import { lang, t } from '../i18n/index.js'
import { VERSIONS, store, stored } from '../kit/settings.js'
import { Mistake } from './engine.js'

export const CHAPTERS = {
  begin: ['decoupling', 'bootstrap'],
  partitions: ['no-key', 'keys', 'hot-key', 'more-partitions', 'global-order'],
  reading: ['idle-consumer', 'two-groups', 'replay'],
  writing: ['linger', 'acks-0', 'acks-1', 'acks-all', 'min-isr', 'no-spare-replica', 'unclean-election', 'idempotence'],
  consumers: ['commit-order', 'max-poll', 'rebalance', 'lag'],
  once: ['exactly-once', 'side-effect'],
  keeping: ['retention', 'compaction'],
  beyond: ['poison', 'split'],
}
export const LESSONS = Object.values(CHAPTERS).flat()

const FETCH_WAIT_MS = 30000

/** The JSON text of a lesson of the course. @param {string} id */
export async function fetchLesson(id) {
  if (!LESSONS.includes(id)) throw new Mistake({ place: '', what: t('lessons.unknown', { id }) })
  const response = await fetch(new URL(`../../lessons/${id}.json`, import.meta.url), {
    signal: AbortSignal.timeout(FETCH_WAIT_MS),
  })
  if (!response.ok) throw new Error(`${response.url}: ${response.status}`)
  return response.text()
}

/** A lesson's text in the reader's language, or in the one that it has. @param {import('./types.js').Text} text */
export const said = (text) => text[lang()] || text.en || Object.values(text).find(Boolean) || ''

/**
 * @typedef {object} Progress
 * @property {(number | null)[]} predictions the chosen answer for each run
 * @property {number[]} goals those that are met
 * @property {number[]} verdicts the runs that were seen to their end
 */

/** @returns {Progress} */
export const noProgress = () => ({ predictions: [], goals: [], verdicts: [] })

/** @param {string} id @returns {Progress} */
export function progressOf(id) {
  try {
    const { predictions, goals, verdicts } = JSON.parse(stored(`lesson.${id}`) ?? '')
    return [predictions, goals, verdicts].every(Array.isArray) ? { predictions, goals, verdicts } : noProgress()
  } catch {
    return noProgress()
  }
}

/** @param {string} id @param {Progress} progress */
export function keepProgress(id, progress) {
  if (LESSONS.includes(id)) store(`lesson.${id}`, JSON.stringify({ version: VERSIONS.lesson, ...progress }))
}
