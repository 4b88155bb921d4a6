// The end of a lesson: what the cluster has answered beside the reader's prediction, and all settings side by side.
import { html, nothing } from 'lit'
import { number, t } from '../../i18n/index.js'
import { withTerms } from '../../kit/terms.js'
import { said, verdictOf } from '../../lab/lesson-format.js'
import { figureName } from '../lab/words.js'

/** @typedef {import('./lesson.js').Place} Place */

/** @param {Place} place */
export function verdict({ lesson, outcomes, run, progress }) {
  const [predicted, found] = [lesson.answers[progress.predictions[run] ?? -1], lesson.answers[outcomes[run].answers[0]]]
  const mark = predicted === found ? 'right' : 'wrong'
  return html`<p class="lesson-verdict" dir="auto">${verdictOf(lesson, outcomes[run], run)}</p>
    ${predicted ? html`<p class="lesson-prediction ${mark}">${t(`lessons.prediction.${mark}`, { answer: said(predicted.text) })}</p>` : ''}
    <p dir="auto">${withTerms(said(lesson.reason))}</p>`
}

/** @param {Place} place @param {(run: number) => string} watch the address that plays a whole run */
export function sideBySide({ lesson, outcomes, run: shown }, watch) {
  const setting = (/** @type {Place['outcomes'][0]} */ { answers, figures }, /** @type {number} */ run) =>
    html`<li aria-current=${run === shown ? 'true' : nothing}>
      <h3 id="setting-${run}" dir="auto">${said(lesson.runs[run].label)}</h3>
      <a href=${watch(run)} data-watch=${run} aria-describedby="setting-${run}">${t('lessons.watch')}</a>
      <p dir="auto">${said(lesson.answers[answers[0]].text)}</p>
      <dl>
        ${lesson.figures?.map(
          (name) =>
            html`<div>
              <dt>${figureName(name)}</dt>
              <dd>${number(figures[name].value)}</dd>
            </div>`,
        )}
      </dl>
    </li>`
  return html`<ul class="lesson-settings" aria-label=${t('lessons.settings')}>
    ${outcomes.map(setting)}
  </ul>`
}
