// Forms. An error is shown beside its field, and the input is kept.
//
//   form = new Form(this, { name: '', partitions: '6' }, {
//     name: (text) => text ? '' : t('form.needed'),
//     partitions: wholeNumber(1, 1000)
//   })
//   render () {
//     return html`<form novalidate @submit=${(event) => this.form.submit(event, (values) => this.create(values))}>
//       ${field(this.form, 'name', { label: t('topics.name') })}
//       ${field(this.form, 'partitions', { label: t('topics.partitions'), type: 'number', width: 6 })}
//       <button class="primary" ?disabled=${this.form.busy}>${t('topics.create')}</button> ${this.form.note()}
//     </form>`
//   }
//
// `work` gets all values as texts, and a signal. It returns the sentence to show, or throws. If it takes long, the form
// shows the reason and offers Cancel (waiting.js). An error with the `option` or `field` of one of the form's fields is
// shown beside that field, any other error below the form.
import { html, nothing } from 'lit'
import { Directive, directive } from 'lit/directive.js'
import { live } from 'lit/directives/live.js'
import { explain, number, t } from '../i18n/index.js'
import { CancelledError, Waiting } from './waiting.js'

/** @typedef {(value: any, values: Record<string, any>) => string} Rule '' if the value is valid, else the error */

let forms = 0
let pressed = false
addEventListener(
  'pointerdown',
  () => {
    pressed = true
  },
  true,
)
for (const type of ['pointerup', 'pointercancel'])
  addEventListener(
    type,
    () => {
      pressed = false
    },
    true,
  )

/**
 * Waits until no mouse button is pressed: if the form's button moved during a click, the browser would not send the
 * click.
 * @param {() => void} show
 */
function released(show) {
  if (pressed) addEventListener('pointerup', () => setTimeout(show), { once: true })
  else show()
}

export class Form {
  #host
  #rules
  #waiting
  /** @type {{ text: () => string, tone: string } | null} */ #note = null
  id = `form-${++forms}`
  busy = false
  /** @type {Record<string, string>} */ errors = {}

  /**
   * @param {{ requestUpdate: () => void }} host @param {Record<string, any>} values
   * @param {Record<string, Rule>} [rules]
   */
  constructor(host, values, rules = {}) {
    this.#host = host
    this.#rules = rules
    this.#waiting = new Waiting(host)
    this.values = { ...values }
  }

  /** @param {string} name @param {any} value */
  set(name, value) {
    this.values[name] = value
    // A field with an error is checked while the user types, any other field when it loses the focus.
    if (this.errors[name]) this.errors[name] = this.#judge(name)
    this.#host.requestUpdate()
  }

  /** @param {string} name */
  touch(name) {
    const error = this.#judge(name)
    if (error === (this.errors[name] ?? '')) return
    released(() => {
      this.errors[name] = this.#judge(name)
      this.#host.requestUpdate()
    })
  }

  /** Shows a text below the form. @param {string} text @param {''|'good'|'bad'} [tone] */
  say(text, tone = '') {
    this.#note = { text: () => text, tone }
    this.#host.requestUpdate()
  }

  /**
   * @param {Event} event @param {(values: any, signal: AbortSignal) => Promise<string | void> | string | void} work
   * @param {{ why?: () => string }} [options] why: what delays the work
   */
  async submit(event, work, options = {}) {
    event.preventDefault()
    if (this.busy) return
    for (const name of Object.keys(this.#rules)) this.errors[name] = this.#judge(name)
    const wrong = Object.keys(this.errors).find((name) => this.errors[name])
    this.#note = null
    if (wrong) {
      this.#host.requestUpdate()
      this.#show(wrong)
      return
    }
    this.busy = true
    this.#host.requestUpdate()
    try {
      const said = await this.#waiting.run((signal) => work({ ...this.values }, signal), options)
      if (said) this.#note = { text: () => said, tone: 'good' }
    } catch (error) {
      const name = error?.field ?? error?.option
      if (error instanceof CancelledError) this.#note = { text: () => error.message, tone: '' }
      else if (Object.hasOwn(this.values, name)) {
        this.errors[name] = explain(error)
        this.#show(name)
      } else this.#note = { text: () => explain(error), tone: 'bad' }
    }
    this.busy = false
    this.#host.requestUpdate()
  }

  /**
   * The result of the last submit, also for screen readers.
   * @param {string} [name] for tests to find it: `data-note`
   */
  note(name = '') {
    return html`${this.#waiting.view()}
      <p class="note ${this.#note?.tone ?? ''}" role="status" data-note=${name || nothing}>
        ${this.#note?.text() ?? ''}
      </p>`
  }

  /** Focuses a field, and opens the section that it is in. @param {string} name */
  #show(name) {
    const control = document.getElementById(`${this.id}-${name}`)
    control?.closest('details')?.setAttribute('open', '')
    control?.focus()
  }

  /** @param {string} name */
  #judge(name) {
    return this.#rules[name]?.(this.values[name], this.values) ?? ''
  }
}

/**
 * @param {Form} form @param {string} name
 * @param {{ label: string, hint?: string, type?: 'text'|'number'|'checkbox'|'textarea'|'select', width?: number,
 *   options?: (string | { value: string, label: string })[], list?: string[], placeholder?: string, disabled?: boolean,
 *   mono?: boolean, rows?: number }} look width in characters; options of a select; list: suggestions for the input
 */
export function field(form, name, look) {
  const { label, hint, type = 'text', width, options = [], list, placeholder, disabled = false, mono = false } = look
  const id = `${form.id}-${name}`
  const error = form.errors[name] ?? ''
  const described = [hint && `${id}-hint`, error && `${id}-error`].filter(Boolean).join(' ') || nothing
  const value = form.values[name]
  const set = (/** @type {Entered} */ event) =>
    form.set(name, type === 'checkbox' ? event.target.checked : event.target.value)
  const invalid = error ? 'true' : nothing
  const control = () => {
    switch (type) {
      case 'checkbox':
        return html`<input
          type="checkbox"
          id=${id}
          name=${name}
          .checked=${live(Boolean(value))}
          ?disabled=${disabled}
          aria-describedby=${described}
          @change=${set}
        />`
      case 'textarea':
        return html`<textarea
          id=${id}
          name=${name}
          rows=${look.rows ?? 4}
          dir="auto"
          class=${mono ? 'mono' : ''}
          .value=${live(value)}
          ?disabled=${disabled}
          aria-invalid=${invalid}
          aria-describedby=${described}
          placeholder=${placeholder ?? nothing}
          @input=${set}
          @blur=${() => form.touch(name)}
        ></textarea>`
      case 'select':
        return html`<select
          id=${id}
          name=${name}
          ?disabled=${disabled}
          aria-invalid=${invalid}
          aria-describedby=${described}
          @change=${set}
        >
          ${options.map((option) => {
            const { value: own, label: words } = typeof option === 'string' ? { value: option, label: option } : option
            return html`<option value=${own} .selected=${own === value}>${visible(words)}</option>`
          })}
        </select>`
      default:
        return html`<input
            id=${id}
            name=${name}
            type="text"
            inputmode=${type === 'number' ? 'decimal' : 'text'}
            autocomplete="off"
            spellcheck="false"
            dir=${type === 'number' ? nothing : 'auto'}
            size=${width ?? 18}
            class="${mono ? 'mono' : ''} ${type}"
            .value=${live(String(value))}
            ?disabled=${disabled}
            placeholder=${placeholder ?? nothing}
            list=${list ? `${id}-list` : nothing}
            aria-invalid=${invalid}
            aria-describedby=${described}
            @input=${set}
            @blur=${() => form.touch(name)}
          />
          ${list ? html`<datalist id="${id}-list">${list.map((entry) => html`<option value=${entry}></option>`)}</datalist>` : ''}`
    }
  }
  return html`<div class="field ${type} ${error ? 'wrong' : ''}" data-field=${name}>
    <label for=${id}>${label}</label>${control()} ${hint ? html`<p class="hint" id="${id}-hint">${hint}</p>` : ''}
    ${error ? html`<p class="error" id="${id}-error" role="alert">${error}</p>` : ''}
  </div>`
}

class OpenWhen extends Directive {
  #was = false

  /** @param {unknown} _isWanted */
  render(_isWanted) {}

  /** @param {import('lit').ElementPart} part @param {[unknown]} given */
  update({ element }, [isWanted]) {
    if (isWanted && !this.#was) element.setAttribute('open', '')
    this.#was = Boolean(isWanted)
  }
}

/**
 * `<details ${openWhen(isEmpty)}>` opens a section when the condition becomes true. Only the user closes it, which a
 * bound `open` attribute would do, too. A form opens the section of a wrong field by itself.
 */
export const openWhen = directive(OpenWhen)

/** Of an input, a select or a text area. @typedef {Event & { target: HTMLInputElement }} Entered */

/** A rule: a whole number from `min` to `max`. @param {number} min @param {number} max @returns {Rule} */
export const wholeNumber = (min, max) => (text) => {
  const value = Number(text)
  return String(text).trim() !== '' && Number.isInteger(value) && value >= min && value <= max
    ? ''
    : t('form.whole', { min: number(min), max: number(max) })
}

/** A rule: some text. @returns {Rule} */
export const needed = () => (text) => (String(text).trim() === '' ? t('form.needed') : '')

/** A name of spaces alone would look like no name. @param {string} name */
export const visible = (name) => (/^\s+$/.test(name) ? `“${name.replace(/\s/g, '␣')}”` : name)

const RESERVED = /^(\.\.?|__(cluster_metadata|consumer_offsets|transaction_state|share_group_state|queues))$/

/**
 * A rule: a name that Kafka accepts for a topic, and does not use itself. A broker would create `__consumer_offsets` as
 * it is asked to, and all groups would depend on it. @type {Rule}
 */
export function topicName(text) {
  if (!/^[A-Za-z0-9._-]{1,249}$/.test(text)) return t('produce.wrongTopic')
  return RESERVED.test(text) ? t('produce.reservedTopic') : ''
}
