// A run as the first draft of a lesson, which plays as it is.
import { addTexts, lang, t } from '../i18n/index.js'
import { NEWEST_VERSION } from './lesson-format.js'
import { hasQueues } from './queue-part.js'

await addTexts('lab-setup')

/** The engine's limits of a step and of a lesson (lab/src/lesson.rs), and the shortest draft, in ms. */
const STEP_MAX_MS = 60_000
const LESSON_MAX_MS = 299_000
const LESSON_MIN_MS = 6000

/**
 * The lesson ends at the time on the clock.
 * @param {import('./session.js').Session} session
 * @param {import('./types.js').RunSnapshot} snapshot
 */
export async function lessonOf(session, { script, clock }) {
  const { seed, cluster, commands } = script
  const end = Math.min(Math.max(clock.now + (clock.limit ? -10 : 1), LESSON_MIN_MS), LESSON_MAX_MS)
  const length = Math.max(2, Math.ceil(end / STEP_MAX_MS))
  const ms = Math.ceil(end / length)
  const figure = hasQueues(script) ? 'ready' : 'lag'
  await session.scrub(ms * length)
  const { value } = await session.ask({ figure: { name: figure } })
  const text = (/** @type {string} */ name) => ({ [lang()]: t(`labSetup.lesson.${name}`, { figure: `{${figure}}` }) })
  const steps = Array.from({ length }, (_, step) => ({
    text: text(step ? 'later' : 'first'),
    ms,
    commands: commands.flatMap(({ at = 0, ...command }) =>
      Math.floor(at / ms) === step ? { at: at % ms, ...command } : [],
    ),
  }))
  return {
    version: NEWEST_VERSION,
    seed,
    cluster,
    steps,
    ...Object.fromEntries(['title', 'summary', 'question', 'reason'].map((name) => [name, text(name)])),
    answers: [
      { text: text('no'), check: `${figure} == 0` },
      { text: text('yes'), check: `${figure} > 0` },
    ],
    runs: [{ label: text('title'), answer: value ? 1 : 0, verdict: text('verdict') }],
  }
}
