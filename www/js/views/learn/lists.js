// Adds items to the lists of a draft and removes them, and corrects the references to those items.
import { SUBJECTS } from '../../lab/commands.js'
import { NEWEST_VERSION } from '../../lab/lesson-format.js'

/** @typedef {'steps' | 'answers' | 'runs' | 'goals'} List */

const NEW = {
  steps: { text: {}, ms: 3000 },
  answers: { text: {}, check: 'lost > 0' },
  runs: { label: {}, answer: 0, verdict: {} },
  goals: { text: {}, step: 0, check: 'acked > 0' },
}

/**
 * Finds each `byRun` list, which has a value for each run.
 * @param {any} part
 * @returns {unknown[][]}
 */
const byRunListsIn = (part) =>
  part && typeof part === 'object'
    ? Array.isArray(part.byRun)
      ? [part.byRun]
      : Object.values(part).flatMap(byRunListsIn)
    : []

/**
 * All lists with a value for each run, including the settings of a comparison.
 * @param {import('../../lab/lesson-types.js').Lesson} draft
 */
const listsByRun = (draft) => [
  ...byRunListsIn(draft),
  ...(draft.comparison ?? []).flatMap(({ settings }) => (settings ? [settings] : [])),
]

/**
 * @param {import('../../lab/lesson-types.js').Lesson} draft
 * @param {List} list
 */
export function addTo(draft, list) {
  ;(draft[list] ??= []).push(/** @type {any} */ (structuredClone(NEW[list])))
  if (list === 'runs') for (const values of listsByRun(draft)) values.push(values.at(-1))
}

/**
 * @param {import('../../lab/lesson-types.js').Lesson} draft
 * @param {List} list
 * @param {number} removedIndex
 */
export function removeFrom(draft, list, removedIndex) {
  draft[list]?.splice(removedIndex, 1)
  const shifted = (index = 0) => Math.max(0, index < removedIndex ? index : index - 1)
  if (list === 'steps') for (const goal of draft.goals ?? []) goal.step = shifted(goal.step)
  if (list === 'answers') for (const run of draft.runs) run.answer = shifted(run.answer)
  if (list !== 'runs') return
  for (const goal of draft.goals ?? []) goal.run = shifted(goal.run)
  for (const values of listsByRun(draft)) values.splice(removedIndex, 1)
  for (const command of draft.steps.flatMap((step) => step.commands ?? []))
    if (Array.isArray(command.only)) command.only = command.only.filter((run) => run !== removedIndex).map(shifted)
}

/**
 * True if the editor's fields can show a lesson, whether it is right or not.
 * @param {string} text its JSON
 */
export function isEditable(text) {
  const isObject = (/** @type {unknown} */ part) => part?.constructor === Object
  const isText = (/** @type {any} */ part) =>
    isObject(part) && Object.values(part).every((words) => typeof words === 'string')
  const offered = Object.values(SUBJECTS).flatMap((names) => names.split(' '))
  try {
    /** @type {import('../../lab/lesson-types.js').Lesson} */
    const { version, cluster = {}, steps, answers, runs, goals = [], layers, comparison = [] } = JSON.parse(text)
    return (
      Number.isInteger(version) &&
      version >= 1 &&
      version <= NEWEST_VERSION &&
      [{ layers }, ...steps].every((part) => Array.isArray(part.layers ?? [])) &&
      isObject(cluster) &&
      runs.every(({ label, advice = {} }) => isText(label) && isText(advice)) &&
      comparison.every(({ settings = [] }) => settings.every(isText)) &&
      [answers, goals].every((list) => list.every((item) => isText(item.text) && typeof item.check === 'string')) &&
      steps.every(
        (step) =>
          isText(step.text) &&
          isText(step.action ?? {}) &&
          (step.commands ?? []).every((command) => offered.includes(command.do)),
      )
    )
  } catch {
    return false
  }
}
