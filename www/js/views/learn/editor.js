// The editor of lessons. The draft is the lesson's file, and is kept in this browser. `?from=<id>` begins with a lesson
// of the course, `?lesson=<packed>` with one from a link.
import { html } from 'lit'
import { lang, t } from '../../i18n/index.js'
import { confirm } from '../../kit/dialog.js'
import { dropZone } from '../../kit/drop.js'
import { copy } from '../../kit/parts.js'
import { hasUrl, navigate } from '../../kit/router.js'
import { store, stored } from '../../kit/settings.js'
import { LINK_MAX, packed, save, textOf, unpacked, writeAddress } from '../../lab/address.js'
import { fetchLesson } from '../../lab/course.js'
import { ScriptError } from '../../lab/engine.js'
import { upgraded } from '../../lab/lesson-format.js'
import { loadQueuePartFor } from '../../lab/queue-part.js'
import { Part } from '../lab/part.js'
import { errorNote } from '../lab/words.js'
import { Fields } from './draft.js'
import { isEditable } from './lists.js'

/** The lesson with which the first draft begins. */
const EXAMPLE = 'decoupling'

/** The view in which a user writes a lesson. */
class Editor extends Part {
  static properties = { query: { attribute: false } }
  /** @type {import('../../lab/lesson-types.js').Lesson | null} */
  #draft = null
  /** @type {Error | null} */
  #error = null
  /** The path of the draft's field that has a mistake. */
  #errorPath = ''
  #isBusy = false

  constructor() {
    super()
    this.query = new URLSearchParams()
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('query')) this.#attempt(() => this.#begin(this.query))
  }

  render() {
    const action = (/** @type {string} */ name, /** @type {() => Promise<unknown>} */ work) =>
      html`<button
        type="button"
        class=${name === 'try' ? 'primary' : ''}
        data-do=${name}
        ?disabled=${!this.#draft}
        @click=${() => this.#attempt(work)}
      >
        ${t(`editor.${name}`)}
      </button>`
    const take = (/** @type {File} */ file) => this.#attempt(async () => this.#adopt(await textOf(file)))
    const edited = () => {
      store('draft', JSON.stringify(this.#draft))
      this.requestUpdate()
    }
    return html`<div class="head">
        <h1>${t('lessons.own')}</h1>
        <p class="lead">${t('editor.lead')}</p>
      </div>
      <div class="editor-actions">
        <div class="row">
          ${action('try', () => this.#validate().then((address) => this.isConnected && navigate(address)))}
          ${hasUrl ? action('link', () => this.#validate().then(copyLink)) : ''}
          ${action('save', async () => save('lesson.json', this.#draft))}
          <span class="note" role="status"
            >${this.#isBusy ? t(this.session.engine.isBuilding ? 'lab.building' : 'editor.playing') : ''}</span
          >
        </div>
        ${errorNote(this.#error)}
      </div>
      ${dropZone({ label: t('editor.open'), name: 'lesson', accept: '.json', disabled: false, take })}
      ${this.#draft ? new Fields(this.#draft, edited, this.#errorPath).all() : ''}`
  }

  /** @param {URLSearchParams} query */
  async #begin(query) {
    const link = query.get('lesson')
    const from = query.get('from')
    const storedDraft = stored('draft') ?? ''
    // Take the query out of the address, so that a reload does not start over from that lesson.
    writeAddress('#/lessons/edit', false)
    await this.#loadFor(storedDraft)
    this.#draft ??= isEditable(storedDraft) ? upgraded(JSON.parse(storedDraft)) : null
    if (link || from || !this.#draft)
      await this.#adopt(link ? unpacked(link) : inOneLanguage(await fetchLesson(from ?? EXAMPLE)), !link && !from)
  }

  /**
   * Loads what the fields of a lesson need.
   * @param {string} text
   */
  #loadFor(text) {
    return Promise.all([this.session.workingEngine().loadRules(), loadQueuePartFor(text)])
  }

  /**
   * Makes a lesson the draft. One with a mistake can be repaired here, if the fields can show it.
   * @param {string} text
   */
  async #adopt(text, isExample = false) {
    await this.#loadFor(text)
    // If the fields can't show the text, let the engine play it, which throws what is wrong.
    if (!isEditable(text)) await this.session.workingEngine().playLesson(text)

    const lesson = upgraded(JSON.parse(text))
    const storedDraft = stored('draft')
    const question = {
      title: t('editor.replace'),
      text: t('editor.replace.text'),
      action: t('editor.replace'),
      danger: true,
    }
    if (storedDraft && ![text, JSON.stringify(lesson)].includes(storedDraft) && !(await confirm(question))) return

    // Redraw at once, so that the fields don't keep editing the earlier draft while this one is being played.
    if (this.#draft) this.requestUpdate()
    this.#draft = lesson
    if (storedDraft || !isExample) store('draft', JSON.stringify(lesson))
    await this.#validate()
  }

  /** Plays the draft, and throws if it has a mistake. Returns its address. */
  async #validate() {
    this.#errorPath = ''
    try {
      await this.session.workingEngine().playLesson(JSON.stringify(this.#draft))
    } catch (error) {
      this.#errorPath = error.place ?? ''
      throw error
    }
    return `#/lessons/own?lesson=${packed(this.#draft)}`
  }

  /** @param {() => Promise<unknown>} work */
  async #attempt(work) {
    this.#isBusy = true
    this.#error = null
    this.requestUpdate()
    await work().catch((error) => (this.#error = error))
    this.#isBusy = false
    this.requestUpdate()
    await this.updateComplete
    this.querySelector('.wrong')?.scrollIntoView({ block: 'center' })
  }
}
customElements.define('tabmq-lesson-editor', Editor)

/** @param {string} address */
function copyLink(address) {
  const { href } = new URL(address, location.href)
  if (href.length > LINK_MAX) throw new ScriptError({ place: '', what: t('lab.link.long') })
  return copy(href)
}

/**
 * Keeps only the reader's language of a lesson, because its translations would be wrong after the first edit.
 * @param {string} lesson its JSON
 */
function inOneLanguage(lesson) {
  return JSON.stringify(JSON.parse(lesson), (_, part) => (part?.[lang()] ? { [lang()]: part[lang()] } : part))
}
