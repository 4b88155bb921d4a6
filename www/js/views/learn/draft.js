// The fields of the editor. Each one changes its part of the draft.
import { html } from 'lit'
import { live } from 'lit/directives/live.js'
import { repeat } from 'lit/directives/repeat.js'
import { lang, t } from '../../i18n/index.js'
import { openWhen } from '../../kit/field.js'
import { typed, valueOf } from '../../lab/commands.js'
import { LAYERS, said } from '../../lab/lesson-format.js'
import { askCommand, checkFields } from '../lab/forms.js'
import { commandWords } from '../lab/words.js'
import { layerSwitches } from '../picture/layers.js'
import { addTo, removeFrom } from './lists.js'

/**
 * @typedef {import('../../lab/lesson-types.js').Lesson} Lesson
 * @typedef {import('../../lab/lesson-types.js').Layer} Layer
 * @typedef {import('../../kit/field.js').Entered} Entered
 * @typedef {object} Item
 * @property {Lesson['title']} [label]
 * @property {Lesson['title']} [text]
 */

const PANELS = [undefined, 'story', 'messages', 'ledger']

/** Draws the form fields that edit a lesson's draft. */
export class Fields {
  /**
   * @param {Lesson} draft
   * @param {() => void} edited
   * @param {string} wrong the path of the field with the last validation error, such as `steps[2]`
   */
  constructor(draft, edited, wrong) {
    this.draft = draft
    this.edited = edited
    this.wrong = wrong
  }

  all() {
    const { draft } = this
    const cluster = (draft.cluster ??= {})
    const panels = PANELS.map((name) => t(name ? `lab.panel.${name}` : 'editor.noPanel'))
    const names = (/** @type {any[]} */ list) =>
      list.map((item, index) => `${index}: ${said(item.label ?? item.action ?? item.text).slice(0, 40)}`)
    return html`<section class="panel">
        ${this.#text(draft, 'title')} ${this.#text(draft, 'summary')} ${this.#text(draft, 'question', 2)}
        <p class="hint">${t('editor.hint.question', { setting: '{setting}' })}</p>
        ${this.#text(draft, 'reason', 3)}
        <details data-place="cluster" ${openWhen(/^(cluster|seed|figures|layers)/.test(this.wrong))}>
          <summary>${t('editor.cluster')}</summary>
          <div class="lab-fields">
            ${this.#value(cluster, 'brokers', 'number')} ${this.#value(cluster, 'voters', 'numbers')}
            ${this.#value(draft, 'seed', 'number')} ${this.#value(draft, 'figures', 'names')}
          </div>
          ${this.#layers(draft)}
        </details>
      </section>
      ${this.#list(
        'steps',
        (step) =>
          html`${this.#text(step, 'text', 2)}
            <div class="lab-fields">
              ${this.#text(step, 'action')} ${this.#value(step, 'ms', 'number')}
              ${this.#choice(step, 'show', panels, PANELS)}
            </div>
            ${this.#layers(step, draft.layers)} ${this.#commands(step)}`,
      )}
      ${this.#list('answers', (answer) => [this.#text(answer, 'text'), this.#check(answer)])}
      ${this.#list(
        'runs',
        (run) =>
          html`<div class="lab-fields">
              ${this.#text(run, 'label')} ${this.#choice(run, 'answer', names(draft.answers))}
            </div>
            ${this.#text(run, 'verdict', 2)} ${draft.comparison || run.advice ? this.#text(run, 'advice', 2) : ''}`,
      )}
      ${this.#list(
        'goals',
        (goal) =>
          html`${this.#text(goal, 'text')}
            <div class="lab-fields">
              ${this.#choice(goal, 'run', names(draft.runs))} ${this.#choice(goal, 'step', names(draft.steps))}
            </div>
            ${this.#check(goal)}`,
      )}`
  }

  /**
   * @param {any} owner
   * @param {string} name
   * @param {unknown} value undefined leaves the field out
   */
  #set(owner, name, value) {
    owner[name] = value
    this.edited()
  }

  /**
   * @param {import('./lists.js').List} name
   * @param {(item: any) => unknown} fields
   */
  #list(name, fields) {
    /** @type {Item[]} */
    const items = this.draft[name] ?? []
    const change = (/** @type {typeof removeFrom} */ operation, index = 0) => {
      operation(this.draft, name, index)
      this.edited()
    }
    const remove = (/** @type {number} */ index) => {
      /** @type {HTMLElement | null} */
      const add = document.querySelector(`[data-add=${name}]`)
      add?.focus({ preventScroll: true })
      change(removeFrom, index)
    }
    // An item is folded, unless it is new or has the mistake.
    const item = (/** @type {Item} */ one, /** @type {number} */ index) => {
      const path = `${name}[${index}]`
      const words = said(one.label ?? one.text ?? {})
      const isWrong = this.wrong.startsWith(path)
      return html`<details class=${isWrong ? 'wrong' : ''} data-place=${path} ${openWhen(isWrong)} ${openWhen(!words)}>
        <summary><code>${path}</code> ${words.replace(/\[\[(\w+\|)?|\]\]/g, '')}</summary>
        ${fields(one)}
        <button
          type="button"
          class="small"
          ?disabled=${name !== 'goals' && items.length === 1}
          @click=${() => remove(index)}
        >
          ${t('lab.remove')}
        </button>
      </details>`
    }
    return html`<section class="panel">
      <h2>${t(`editor.list.${name}`)}</h2>
      <p class="hint">${t(`editor.hint.${name}`, { figure: '{lost}', names: '{#lost}', offsets: '{@lost}' })}</p>
      ${repeat(items, (one) => one, item)}
      <p>
        <button type="button" data-add=${name} @click=${() => change(addTo)}>${t('editor.add')}</button>
      </p>
    </section>`
  }

  /**
   * A field that edits a text in the reader's language.
   * @param {any} owner
   * @param {string} name
   */
  #text(owner, name, rows = 1) {
    const onInput = (/** @type {Entered} */ { target: { value } }) => {
      const text = { ...owner[name], [lang()]: value }
      this.#set(owner, name, ['action', 'advice'].includes(name) && !said(text) ? undefined : text)
    }
    return html`<label
      >${t(`editor.field.${name}`)}<textarea
        name=${name}
        rows=${rows}
        placeholder=${said(owner[name] ?? {})}
        .value=${live(owner[name]?.[lang()] ?? '')}
        @input=${onInput}
      ></textarea>
    </label>`
  }

  /**
   * @param {any} owner
   * @param {string} name
   * @param {string} kind
   */
  #value(owner, name, kind) {
    const onChange = (/** @type {Entered} */ { target: { value } }) =>
      this.#set(owner, name, value.trim() ? valueOf(kind, value.trim()) : undefined)
    return html`<label
      >${t(`editor.field.${name}`)}<input name=${name} .value=${typed(owner[name])} @change=${onChange}
    /></label>`
  }

  /**
   * @param {any} owner
   * @param {string} name
   * @param {string[]} labels
   * @param {unknown[]} values
   */
  #choice(owner, name, labels, values = [...labels.keys()]) {
    const chosen = values.indexOf(owner[name] ?? values[0])
    return html`<label
      >${t(`editor.field.${name}`)}<select
        name=${name}
        @change=${(/** @type {Entered} */ { target }) => this.#set(owner, name, values[Number(target.value)])}
      >
        ${chosen < 0 ? html`<option selected disabled>–</option>` : ''}
        ${labels.map((label, index) => html`<option value=${index} .selected=${live(index === chosen)}>${label}</option>`)}
      </select></label
    >`
  }

  /**
   * @param {{ layers?: Layer[] }} owner
   * @param {Layer[]} shown the layers that are always shown, and so need no switch
   */
  #layers(owner, shown = []) {
    const offered = LAYERS.filter((layer) => !shown.includes(layer))
    const changed = (/** @type {Layer[]} */ layers) => this.#set(owner, 'layers', layers.length ? layers : undefined)
    return offered.length ? layerSwitches(owner.layers ?? [], changed, offered) : ''
  }

  /** @param {{ check: string }} owner */
  #check(owner) {
    return checkFields(owner.check, (check) => this.#set(owner, 'check', check))
  }

  /**
   * A step's commands, each with its place on the step's time line.
   * @param {Lesson['steps'][0]} step
   */
  #commands(step) {
    const commands = step.commands ?? []
    const edit = (/** @type {number} */ index) =>
      askCommand({
        command: commands[index] ?? { do: 'crash', broker: 1 },
        others: this.draft.steps.flatMap((one) => one.commands ?? []),
        inLesson: true,
        submit: async (command) => {
          this.#set(step, 'commands', commands.toSpliced(index, 1, command))
          return null
        },
      })
    const row = (/** @type {import('../../lab/types.js').Command} */ command, /** @type {number} */ index) =>
      html`<li>
        <input
          type="range"
          min="0"
          max=${step.ms - 1}
          step="10"
          aria-label=${t('lab.field.at')}
          .value=${live(String(command.at ?? 0))}
          @input=${(/** @type {Entered} */ { target }) => this.#set(command, 'at', Number(target.value))}
        />
        <time>${typed(command.at ?? 0)} ms</time>
        <span>${commandWords(command)} ${command.only ? html`<code>runs[${typed(command.only)}]</code>` : ''}</span>
        <button type="button" class="small" data-do="edit" @click=${() => edit(index)}>${t('editor.change')}</button>
        <button
          type="button"
          class="small"
          aria-label=${t('lab.remove')}
          @click=${() => this.#set(step, 'commands', commands.toSpliced(index, 1))}
        >
          ×
        </button>
      </li>`
    return html`<ol class="command-list">
        ${commands.map(row)}
      </ol>
      <p>
        <button type="button" class="small" data-do="command" @click=${() => edit(commands.length)}>
          ${t('lab.command')}
        </button>
      </p>`
  }
}
