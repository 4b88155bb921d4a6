// Adds to and removes from the lists of a draft, and keeps what refers to their items right.

/** @typedef {'steps' | 'answers' | 'runs' | 'goals'} List */

const NEW = {
  steps: { text: {}, ms: 3000 },
  answers: { text: {}, check: 'lost > 0' },
  runs: { label: {}, answer: 0, verdict: {} },
  goals: { text: {}, step: 0, check: 'acked > 0' },
}

/** Each list with a value for each run. @param {any} part @returns {unknown[][]} */
const knobs = (part) =>
  part && typeof part === 'object' ? (part.byRun ? [part.byRun] : Object.values(part).flatMap(knobs)) : []

/** @param {import('../../lab/types.js').Lesson} draft @param {List} list */
export function addTo(draft, list) {
  draft[list].push(/** @type {any} */ (structuredClone(NEW[list])))
  if (list === 'runs') for (const values of knobs(draft)) values.push(values.at(-1))
}

/** @param {import('../../lab/types.js').Lesson} draft @param {List} list @param {number} gone */
export function removeFrom(draft, list, gone) {
  draft[list].splice(gone, 1)
  const moved = (index = 0) => Math.max(0, index < gone ? index : index - 1)
  if (list === 'steps') for (const goal of draft.goals) goal.step = moved(goal.step)
  if (list === 'answers') for (const run of draft.runs) run.answer = moved(run.answer)
  if (list !== 'runs') return
  for (const goal of draft.goals) goal.run = moved(goal.run)
  for (const values of knobs(draft)) values.splice(gone, 1)
  for (const command of draft.steps.flatMap((step) => step.commands ?? []))
    if (Array.isArray(command.only)) command.only = command.only.filter((run) => run !== gone).map(moved)
}
