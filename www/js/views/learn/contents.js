// The course's table of contents: the short path, the statements with their lessons, and the glossary.
import { html } from 'lit'
import { addTexts, t } from '../../i18n/index.js'
import { glossary, lessonOf } from '../../kit/terms.js'
import { View } from '../../kit/view.js'
import { CHAPTERS, LESSONS, SHORT_PATH, fetchLesson, isDone, lessonAddress } from '../../lab/course.js'
import { said } from '../../lab/lesson-format.js'

/** Of these statements an older book says something else: `learn.<statement>.now`. */
const CHANGED = ['again', 'keyless', 'acks', 'quorum']

class Contents extends View {
  static properties = { statement: {} }
  /** By lesson. @type {Map<string, import('../../lab/lesson-types.js').Text> | null} */ #titles = null
  /** The chapters whose texts have arrived. @type {[string, Record<string, string[]>][]} */ #chapters = []
  /** The statement that was scrolled to. */ #shown = ''

  constructor() {
    super()
    this.statement = ''
  }

  connectedCallback() {
    super.connectedCallback()
    this.#load()
  }

  render() {
    return html`<header>
        <h1>${t('learn.title')}</h1>
        <p>${t('learn.lead')}</p>
      </header>
      ${
        this.#titles
          ? [this.#shortPath(), this.#chapters.map(([name, statements]) => this.#chapter(name, statements))]
          : html`<p class="note" role="status">${t('lessons.loading')}</p>`
      }
      <section class="course-own" aria-labelledby="course-own">
        <h2 id="course-own">${t('learn.onYourOwn')}</h2>
        <a href="#/lab"><b>${t('nav.lab')}</b> ${t('learn.lab')}</a>
        <a href="#/lessons/edit"><b>${t('lessons.own')}</b> ${t('learn.editor')}</a>
      </section>
      <details>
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

  updated() {
    if (!this.#titles || this.statement === this.#shown) return
    this.#shown = this.statement
    // After the shell has scrolled a new view to its top.
    requestAnimationFrame(() => this.querySelector('.statement.named')?.scrollIntoView({ block: 'center' }))
  }

  #shortPath() {
    const next = SHORT_PATH.find((id) => !isDone(id))
    const action = !next ? 'repeat' : SHORT_PATH.some(isDone) ? 'continue' : 'start'
    return html`<section class="course-path" aria-labelledby="course-path">
      <div>
        <h2 id="course-path">${t('learn.path')}</h2>
        <p>${t(next ? 'learn.path.text' : 'learn.path.done', { count: SHORT_PATH.length })}</p>
      </div>
      <a class="button ${next ? 'primary' : ''}" data-do="start" href=${lessonAddress(next ?? SHORT_PATH[0], true)}
        >${t(`learn.path.action.${action}`)}</a
      >
      <ol>
        ${SHORT_PATH.map((id) => this.#link(id, true))}
      </ol>
    </section>`
  }

  /** @param {string} name @param {Record<string, string[]>} statements */
  #chapter(name, statements) {
    const statement = (/** @type {[string, string[]]} */ [id, lessons]) =>
      html`<li class="statement ${id === this.statement ? 'named' : ''}" data-statement=${id}>
        <div>
          <h3><a href=${lessonAddress(lessons[0])}>${t(`learn.${id}.title`)}</a></h3>
          <p>${t(`learn.${id}.text`)}</p>
          ${CHANGED.includes(id) ? html`<p><b>${t('learn.changed')}</b> ${t(`learn.${id}.now`)}</p>` : ''}
        </div>
        <ul>
          ${lessons.map((lesson) => this.#link(lesson))}
        </ul>
      </li>`
    return html`<section>
      <h2>${t(`learn.chapter.${name}`)}</h2>
      <ol>
        ${Object.entries(statements).map(statement)}
      </ol>
    </section>`
  }

  /** @param {string} id @param {boolean} [isShort] */
  #link(id, isShort) {
    const done = isDone(id) ? html`<span class="hidden">${t('learn.done')}</span>` : ''
    return html`<li>
      <a class="course-link ${done && 'done'}" href=${lessonAddress(id, isShort)}
        >${said(this.#titles?.get(id) ?? {})} ${done}</a
      >
    </li>`
  }

  async #load() {
    // A lesson that does not arrive is listed by its id, and says why when it is opened.
    const titleOf = (/** @type {string} */ id) =>
      fetchLesson(id)
        .then((json) => JSON.parse(json).title)
        .catch(() => ({ en: id }))
    const texts = Promise.all(['queues-course', 'queues'].map(addTexts)).catch(() => null)
    const titles = await Promise.all(LESSONS.map(titleOf))
    this.#chapters = Object.entries(CHAPTERS)
    if (!(await texts)) this.#chapters = this.#chapters.filter(([name]) => !['rabbitmq', 'activemq'].includes(name))
    this.#titles = new Map(LESSONS.map((id, index) => [id, titles[index]]))
    this.requestUpdate()
  }
}
customElements.define('tabmq-contents', Contents)
