// Reads a lesson of any version: its layers, and its texts with their blanks filled in.
import { NEWEST_VERSION } from '../formats/lesson-version.js'
import { lang, number, t } from '../i18n/index.js'

/**
 * @typedef {import('./lesson-types.js').Lesson} Lesson
 * @typedef {import('./lesson-types.js').Layer} Layer
 */

export { NEWEST_VERSION }
/** @type {Layer[]} */
export const LAYERS = ['offsets', 'keys', 'copies', 'replicas', 'watermark', 'commits', 'quorum', 'acks', 'segments']
/** The engine sends one range more if there are further ones (lab/src/figures.rs). */
const RANGES_MAX = 8

/**
 * A lesson's text in the reader's language, or in the one that it has.
 * @param {import('./lesson-types.js').Text} text
 */
export const said = (text) => text[lang()] || text.en || Object.values(text).find(Boolean) || ''

/**
 * The lesson in the newest version. Version 1 has no layers, and shows everything.
 * @param {Lesson} lesson
 * @returns {Lesson}
 */
export const upgraded = (lesson) => ({
  ...lesson,
  version: NEWEST_VERSION,
  ...(lesson.version === 1 && { layers: LAYERS.filter((layer) => layer !== 'copies') }),
})

/**
 * @param {Lesson} lesson
 * @param {number} step its index; one past the last step for the verdict
 * @returns {Layer[]}
 */
export const layersAt = (lesson, step) => [
  ...new Set([upgraded(lesson), ...lesson.steps.slice(0, step + 1)].flatMap(({ layers }) => layers ?? [])),
]

/** The commands that only one of the brokers has. */
const COMMANDS_OF = { Kafka: ['topic'], RabbitMQ: ['exchange', 'queue'], ActiveMQ: ['sender', 'receiver'] }

/**
 * The names of the brokers that lessons use.
 * @param {Pick<Lesson, 'steps'>[]} lessons
 */
export function brokersOf(...lessons) {
  const used = lessons.flatMap(({ steps }) => steps.flatMap(({ commands = [] }) => commands.map((one) => one.do)))
  return Object.entries(COMMANDS_OF).flatMap(([name, commands]) =>
    commands.some((one) => used.includes(one)) ? name : [],
  )
}

/**
 * @param {Lesson} lesson
 * @param {number} run
 */
export const questionOf = (lesson, run) =>
  said(lesson.question).replaceAll('{setting}', () => said(lesson.runs[run].label))

/**
 * @param {Lesson} lesson
 * @param {import('./lesson-types.js').Outcome} outcome the outcome of that run
 * @param {number} run
 */
export const verdictOf = (lesson, outcome, run) => withFigures(lesson.runs[run].verdict, outcome)

/**
 * @param {import('./lesson-types.js').Text} text
 * @param {import('./lesson-types.js').Outcome} outcome
 */
export const withFigures = (text, { figures }) =>
  said(text).replace(/\{([@#]*)([^{}]*)\}/g, (blank, sign, name) => {
    if (!Object.hasOwn(figures, name)) return blank
    if (sign.startsWith('#')) return messageNames(figures[name])
    return sign ? figures[name].offsets || '–' : number(figures[name].value)
  })

/**
 * The counted messages as the picture names them: "#5 to #7, #9".
 * @param {import('./types.js').Count} count
 */
export function messageNames({ numbers = [] }) {
  const names = numbers.map(([first, last], index) => {
    if (index === RANGES_MAX) return '…'
    if (last - first > 1) return t('lesson.range', { first: String(first), last: String(last) })
    return first === last ? `#${first}` : `#${first}, #${last}`
  })
  return names.join(', ') || t('lesson.none')
}
