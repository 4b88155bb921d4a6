// The end of a lesson's run: what the cluster has answered, beside the reader's prediction and the other runs.
import { html } from 'lit'
import { number, t } from '../../i18n/index.js'
import { withTerms } from '../../kit/terms.js'
import { said } from '../../lab/course.js'
import { figureName } from '../lab/words.js'

/** @param {import('./lesson.js').Place} place */
export function verdict(place) {
  const { lesson, outcomes, run, progress } = place
  const { figures, answers } = outcomes[run]
  const text = said(lesson.runs[run].verdict).replace(/\{(@*)([^{}]*)\}/g, (_, offsets, name) =>
    offsets ? figures[name].offsets || '–' : number(figures[name].value),
  )
  const [predicted, found] = [lesson.answers[progress.predictions[run] ?? -1], lesson.answers[answers[0]]]
  const words = { answer: predicted && said(predicted.text), found: said(found.text) }
  const reason = html`<p>${withTerms(said(lesson.reason))}</p>`
  return html`<p class="lesson-verdict">${text}</p>
    ${predicted ? html`<p class="lesson-prediction ${predicted === found ? 'right' : 'wrong'}">${t(predicted === found ? 'lessons.right' : 'lessons.wrong', words)}</p>` : ''}
    ${
      run === outcomes.length - 1
        ? reason
        : html`<details>
            <summary>${t('lessons.reason')}</summary>
            ${reason}
          </details>`
    }
    ${sideBySide(place)}`
}

/** The figures of the runs that the reader has seen. @param {import('./lesson.js').Place} place */
function sideBySide({ lesson, outcomes, progress }) {
  const seen = [...outcomes.keys()].filter((run) => progress.verdicts.includes(run))
  if (seen.length < 2 || !lesson.figures?.length) return ''
  return html`<table class="lab-table">
    <thead>
      <tr>
        <td></td>
        ${seen.map((run) => html`<th scope="col" class="number">${said(lesson.runs[run].label)}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${lesson.figures.map(
        (name) =>
          html`<tr>
            <th scope="row">${figureName(name)}</th>
            ${seen.map((run) => html`<td class="number">${number(outcomes[run].figures[name].value)}</td>`)}
          </tr>`,
      )}
    </tbody>
  </table>`
}
