// The course. `#/lessons` lists it, `#/lessons/<id>` is a lesson, `#/lessons/own?lesson=<packed>` somebody's own, and
// `#/lessons/edit` the editor.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { useStyles } from '../../kit/styles.js'
import { glossary, lessonOf } from '../../kit/terms.js'
import { View } from '../../kit/view.js'
import { CHAPTERS, LESSONS, fetchLesson, progressOf, said } from '../../lab/course.js'
import { Session } from '../../lab/session.js'
import { errorNote } from '../lab/words.js'
import './editor.js'
import './lesson.js'

useStyles('./learn.css', import.meta.url)

class Lessons extends View {
  static properties = { param: {}, query: { attribute: false } }
  #session = new Session()
  /** In the order of the course. @type {import('../../lab/types.js').Lesson[]} */ #all = []
  /** @type {Error | null} */ #error = null

  constructor() {
    super()
    this.param = ''
    this.query = new URLSearchParams()
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('query') && !this.param && !this.#all.length) this.#load()
    if (changed.has('param')) scrollTo({ top: 0 })
  }

  render() {
    if (this.param === 'edit')
      return html`<tabmq-lesson-editor .session=${this.#session} .query=${this.query}></tabmq-lesson-editor>`
    if (this.param)
      return html`<tabmq-lesson .session=${this.#session} .name=${this.param} .query=${this.query}></tabmq-lesson>`
    const next = LESSONS.findIndex((id) => !progressOf(id).verdicts.length)
    const chapter = (/** @type {[string, string[]]} */ [name, ids]) =>
      html`<h2>${t(`lessons.chapter.${name}`)}</h2>
        <ol class="course">
          ${ids.map((id) => this.#card(id))}
        </ol>`
    return html`<div class="head">
        <h1>${t('nav.lessons')}</h1>
        <p class="lead">${t('lessons.lead')}</p>
      </div>
      <div class="row">
        ${next < 0 ? '' : html`<a class="button primary" href="#/lessons/${LESSONS[next]}">${t('lessons.start', { number: next + 1 })}</a>`}
        <a class="button" href="#/lessons/edit">${t('lessons.own')}</a>
      </div>
      ${this.#all.length ? Object.entries(CHAPTERS).map(chapter) : errorNote(this.#error) || html`<p class="note" role="status">${t('lessons.loading')}</p>`}
      <details class="panel">
        <summary>${t('terms.glossary')}</summary>
        <dl class="glossary">
          ${Object.entries(glossary()).map(
            ([id, { name, text }]) =>
              html`<div>
                <dt><a href=${lessonOf(id)}>${name}</a></dt>
                <dd>${text}</dd>
              </div>`,
          )}
        </dl>
      </details>`
  }

  /** @param {string} id */
  #card(id) {
    const index = LESSONS.indexOf(id)
    const { title, summary, goals } = this.#all[index]
    const met = progressOf(id).goals.length
    return html`<li>
      <a href="#/lessons/${id}" class=${met === goals.length ? 'done' : ''}>
        <i>${index + 1}</i><b>${said(title)}</b
        ><span>${said(summary)}</span
        >${met ? html`<small>${t('lessons.met', { met, count: goals.length })}</small>` : ''}
      </a>
    </li>`
  }

  async #load() {
    try {
      this.#all = await Promise.all(LESSONS.map(async (id) => JSON.parse(await fetchLesson(id))))
    } catch (error) {
      this.#error = error
    }
    this.requestUpdate()
  }
}
customElements.define('tabmq-learn', Lessons)
