// Learn: what message queues do, statement by statement. Each one is shown on the open cluster.
import { html } from 'lit'
import { app } from '../app.js'
import { Job } from '../kit/job.js'
import { useStyles } from '../kit/styles.js'
import { withTerms } from '../kit/terms.js'
import { View } from '../kit/view.js'
import { t } from '../i18n/index.js'
import { LESSONS } from '../lab/course.js'
import { CHAPTERS } from './note/statements.js'

useStyles('./note/note.css', import.meta.url)

class Note extends View {
  static properties = { param: {}, query: { attribute: false } }

  constructor() {
    super()
    /** The statement that the address names. */
    this.param = ''
  }

  /** @param {Map<string, unknown>} changed */
  updated(changed) {
    if (changed.has('param') && this.param)
      this.querySelector(`#${CSS.escape(this.param)}`)?.scrollIntoView({ block: 'start' })
  }

  render() {
    let number = 0
    return html`<div class="head">
        <h1>${t('note.title')}</h1>
        <p class="lead">${t('note.lead')} <a href="#/lessons">${t('note.lessons', { count: LESSONS.length })}</a></p>
      </div>
      ${CHAPTERS.map(
        ({ name, statements }) =>
          html`<h2>${t(`note.chapter.${name}`)}</h2>
            ${statements.map((statement) => html`<tabmq-statement id=${statement.id} .number=${++number} .statement=${statement}></tabmq-statement>`)}`,
      )}`
  }
}
customElements.define('tabmq-note', Note)

class StatementPanel extends View {
  static properties = { number: { attribute: false }, statement: { attribute: false } }

  constructor() {
    super()
    this.number = 0
    /** @type {import('./note/statements.js').Statement} */ this.statement = { id: '', lesson: '' }
    /** @type {import('./note/statements.js').Found | null} */ this.found = null
    this.job = new Job(this)
  }

  render() {
    const { id, lesson, isNew, experiment } = this.statement
    return html`<section class="panel" aria-labelledby="title-${id}">
      <h3 id="title-${id}"><span class="number">${this.number}</span> ${t(`note.${id}.title`)}</h3>
      <p>${withTerms(t(`note.${id}.text`))}</p>
      ${isNew ? html`<p class="now"><b>${t('note.now')}</b> ${t(`note.${id}.now`)}</p>` : ''}
      <div class="row">
        ${experiment ? html`<button type="button" class="primary" data-show=${id} ?disabled=${this.job.running} @click=${() => this.#show(experiment)}>${t(this.found ? 'note.again' : 'note.show')}</button>` : ''}
        <a class="button" href="#/lessons/${lesson}">${t('note.lesson', { number: LESSONS.indexOf(lesson) + 1 })}</a>
        ${experiment ? this.job.view(id) : ''}
      </div>
      ${this.#seen()}
    </section>`
  }

  #seen() {
    if (!this.found) return ''
    const { seen, columns = [], rows = [], topic } = this.found
    return html`<div class="seen" data-seen=${this.statement.id}>
      <p>${t(`note.${this.statement.id}.seen`, inWords(seen))}</p>
      ${
        rows.length
          ? html`<table>
              <thead>
                <tr>
                  ${columns.map((name) => html`<th scope="col">${t(`note.col.${name}`)}</th>`)}
                </tr>
              </thead>
              <tbody>
                ${rows.map(
                  (row) =>
                    html`<tr>
                      ${row.map((cell) => html`<td>${now(cell)}</td>`)}
                    </tr>`,
                )}
              </tbody>
            </table>`
          : ''
      }
      ${topic ? html`<p><a href="#/records?topic=${topic}">${t('note.records', { topic })}</a></p>` : ''}
    </div>`
  }

  /** @param {NonNullable<import('./note/statements.js').Statement['experiment']>} experiment */
  #show(experiment) {
    this.found = null
    app.source.play?.()
    return this.job.run(t('note.working'), async ({ signal }) => {
      // A request that no broker answers ends only after its deadline.
      const cancelled = new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
      this.found = await Promise.race([experiment(signal), cancelled])
    })
  }
}
customElements.define('tabmq-statement', StatementPanel)

/** A value, or what its function returns in the reader's language. @param {any} value */
const now = (value) => (typeof value === 'function' ? value() : value)

/** @param {Record<string, any>} seen */
const inWords = (seen) => Object.fromEntries(Object.entries(seen).map(([name, value]) => [name, now(value)]))
