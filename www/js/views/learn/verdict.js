// The end of a lesson: what the brokers did beside the reader's prediction, and all settings side by side.
import { html, nothing } from 'lit'
import { number, t } from '../../i18n/index.js'
import { said, verdictOf, withFigures } from '../../lab/lesson-format.js'
import { figureName } from '../lab/words.js'

/**
 * @typedef {import('./lesson.js').LessonPosition} LessonPosition
 * @typedef {import('./text.js').Texts} Texts
 * @typedef {(run: number) => string} RunLink returns the address that plays a whole run
 */

/**
 * Whether the reader's prediction was right.
 * @param {LessonPosition} place
 */
export function feedback({ lesson, outcomes, run, progress }) {
  const predicted = lesson.answers[progress.predictions[run] ?? -1]
  const found = lesson.answers[outcomes[run].answers[0]]
  if (!predicted) return ''
  const isRight = predicted === found
  return html`<p class="lesson-prediction ${isRight ? 'good' : 'warn'}">
    ${t(isRight ? 'lessons.right' : 'lessons.wrong', { answer: said(predicted.text), found: said(found.text) })}
  </p>`
}

/**
 * @param {LessonPosition} place
 * @param {Texts} texts
 * @param {RunLink} watch
 */
export function results(place, texts, watch) {
  const { lesson, outcomes } = place
  return html`<section class="lesson-results" aria-label=${t('lessons.settings')}>
    ${lesson.comparison?.length ? comparison(place, watch) : cards(place, texts, watch)} ${advice(lesson, texts)}
    ${lesson.figures?.length ? figureTable(lesson, outcomes) : ''}
  </section>`
}

/**
 * @param {number} run
 * @param {RunLink} watch
 */
const watchLink = (run, watch) =>
  html`<a href=${watch(run)} data-watch=${run} aria-describedby="setting-${run}">${t('lessons.watch')}</a>`

/**
 * @param {LessonPosition} place
 * @param {Texts} texts
 * @param {RunLink} watch
 */
function cards({ lesson, outcomes, run: shown }, texts, watch) {
  const setting = (/** @type {LessonPosition['outcomes'][0]} */ outcome, /** @type {number} */ run) =>
    html`<li aria-current=${run === shown ? 'true' : nothing}>
      <h3 id="setting-${run}" dir="auto">${said(lesson.runs[run].label)}</h3>
      ${watchLink(run, watch)}
      <p class=${run === shown ? 'lesson-verdict' : ''} dir="auto">${texts.named(verdictOf(lesson, outcome, run))}</p>
    </li>`
  return html`<ul class="lesson-settings">
    ${outcomes.map(setting)}
  </ul>`
}

/**
 * The runs as columns. A column is marked only beside its picture, or it would look like the winner.
 * @param {LessonPosition} place
 * @param {RunLink} watch
 */
function comparison({ lesson, outcomes, run: shown, hasPicture }, watch) {
  const column = (/** @type {LessonPosition['outcomes'][0]} */ outcome, /** @type {number} */ run) =>
    html`<th scope="col" aria-current=${hasPicture && run === shown ? 'true' : nothing}>
      <bdi id="setting-${run}">${said(lesson.runs[run].label)}</bdi> ${watchLink(run, watch)}
      <small class=${run === shown ? 'lesson-verdict' : ''} dir="auto">${verdictOf(lesson, outcome, run)}</small>
    </th>`
  const row = (/** @type {import('../../lab/lesson-types.js').Aspect} */ aspect, /** @type {number} */ index) =>
    html`<tr>
      <th scope="row" dir="auto">${said(aspect.label)}</th>
      ${outcomes.map(
        (outcome, run) =>
          html`<td data-label=${said(lesson.runs[run].label)} dir="auto">
            ${withFigures(aspect.findings[outcome.findings[index][0]].text, outcome)}
            ${aspect.settings ? html`<small>${t('lessons.because', { setting: said(aspect.settings[run]) })}</small>` : ''}
          </td>`,
      )}
    </tr>`
  return html`<table class="lesson-comparison">
    <tr>
      <td></td>
      ${outcomes.map(column)}
    </tr>
    ${lesson.comparison?.map(row)}
  </table>`
}

/**
 * @param {LessonPosition['lesson']} lesson
 * @param {Texts} texts
 */
function advice({ runs }, texts) {
  const items = runs.flatMap(({ label, advice }) =>
    advice
      ? html`<li>
          <h3 dir="auto">${t('lessons.choose', { label: said(label) })}</h3>
          <p dir="auto">${texts.explained(said(advice))}</p>
        </li>`
      : [],
  )
  return items.length
    ? html`<ul class="lesson-advice">
        ${items}
      </ul>`
    : ''
}

/**
 * @param {LessonPosition['lesson']} lesson
 * @param {LessonPosition['outcomes']} outcomes
 */
function figureTable({ runs, figures }, outcomes) {
  const row = (/** @type {string} */ name) =>
    html`<tr>
      <th scope="row">${figureName(name)}</th>
      ${outcomes.map(({ figures }) => html`<td class="number">${number(figures[name].value)}</td>`)}
    </tr>`
  return html`<details>
    <summary>${t('lessons.figures')}</summary>
    <div class="scroll" tabindex="0">
      <table class="lab-table">
        <tr>
          <td></td>
          ${runs.map(({ label }) => html`<th scope="col" class="number" dir="auto">${said(label)}</th>`)}
        </tr>
        ${figures?.map(row)}
      </table>
    </div>
  </details>`
}
