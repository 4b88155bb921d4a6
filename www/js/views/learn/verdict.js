// The end of a lesson: what the cluster has answered beside the reader's prediction, and all settings side by side.
import { html, nothing } from 'lit'
import { number, t } from '../../i18n/index.js'
import { term, withTerms } from '../../kit/terms.js'
import { QUEUES_VERSION, said, verdictOf, withFigures } from '../../lab/lesson-format.js'
import { figureName } from '../lab/words.js'

/** @typedef {import('./lesson.js').Place} Place */

/**
 * A text with its terms. In a lesson about queues only the marked ones count: "ack" means something else there.
 * @param {Place['lesson']} lesson @param {import('../../lab/lesson-types.js').Text} text
 */
export function explained({ version }, text) {
  if (version < QUEUES_VERSION) return withTerms(said(text))
  const marked = (/** @type {string[]} */ [id, words = id]) => term(id, words)
  return said(text)
    .split(/\[\[(.+?)\]\]/)
    .map((part, index) => (index % 2 ? marked(part.split('|')) : part))
}

/** @param {Place} place */
export function verdict({ lesson, outcomes, run, progress }) {
  const [predicted, found] = [lesson.answers[progress.predictions[run] ?? -1], lesson.answers[outcomes[run].answers[0]]]
  const words = predicted && { answer: said(predicted.text), found: said(found.text) }
  const isRight = predicted === found
  return html`${words ? html`<p class="lesson-prediction ${isRight ? 'good' : 'warn'}">${t(isRight ? 'lessons.right' : 'lessons.wrong', words)}</p>` : ''}
    <p dir="auto">${explained(lesson, lesson.reason)}</p>
    ${lesson.figures?.length ? figureTable(lesson, outcomes) : ''}`
}

/** @param {Place['lesson']} lesson @param {Place['outcomes']} outcomes */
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

/** @param {Place} place @param {(run: number) => string} watch the address that plays a whole run */
export function sideBySide(place, watch) {
  const { lesson, outcomes, run: shown } = place
  if (lesson.comparison?.length) return comparison(place, watch)
  const setting = (/** @type {Place['outcomes'][0]} */ outcome, /** @type {number} */ run) =>
    html`<li aria-current=${run === shown ? 'true' : nothing}>
      <h3 id="setting-${run}" dir="auto">${said(lesson.runs[run].label)}</h3>
      <a href=${watch(run)} data-watch=${run} aria-describedby="setting-${run}">${t('lessons.watch')}</a>
      <p class=${run === shown ? 'lesson-verdict' : ''} dir="auto">${verdictOf(lesson, outcome, run)}</p>
    </li>`
  return html`<ul class="lesson-settings" aria-label=${t('lessons.settings')}>
    ${outcomes.map(setting)}
  </ul>`
}

/** The settings as columns, with what was found in each run. @param {Place} place @param {(run: number) => string} watch */
function comparison({ lesson, outcomes, run: shown }, watch) {
  /** @type {(label: string, cell: (outcome: Place['outcomes'][0], run: number) => string, kind?: string) => unknown} */
  const row = (label, cell, kind = '') =>
    html`<tr>
      <th scope="row" dir="auto">${label}</th>
      ${outcomes.map((outcome, run) => html`<td class=${run === shown ? `shown ${kind}` : ''} dir="auto">${cell(outcome, run)}</td>`)}
    </tr>`
  const column = (/** @type {Place['lesson']['runs'][0]} */ { label }, /** @type {number} */ run) =>
    html`<th scope="col" class=${run === shown ? 'shown' : ''} aria-current=${run === shown ? 'true' : nothing}>
      <bdi id="setting-${run}">${said(label)}</bdi>
      <a href=${watch(run)} data-watch=${run} aria-describedby="setting-${run}">${t('lessons.watch')}</a>
    </th>`
  return html`<div class="lesson-comparison scroll" tabindex="0" role="group" aria-label=${t('lessons.settings')}>
    <table>
      <tr>
        <td></td>
        ${lesson.runs.map(column)}
      </tr>
      ${lesson.comparison?.map(({ label, findings }, index) =>
        row(said(label), (outcome) => withFigures(findings[outcome.findings[index][0]].text, outcome)),
      )}
      ${row(t('labQueues.atEnd'), (outcome, run) => verdictOf(lesson, outcome, run), 'lesson-verdict')}
    </table>
  </div>`
}
