// The part of a form that chooses the schema with which a field's JSON is encoded.
import { html } from 'lit'
import { laidOut, oneLine } from '../../formats/json-text.js'
import { addTexts, t } from '../../i18n/index.js'
import { chooser } from '../../kit/chooser.js'
import { fileOf } from '../../state/schemas.js'
import { TYPES, openCodec, registryState, subjects } from './registry.js'

await addTexts('schemas')

/** @typedef {import('../../kit/field.js').Form} Form */

/** The choices besides `SUBJECT` and a name. `OWN` is the schema of the message that is being edited. */
const NONE = ''
const OWN = 'own'
const FILE = 'file'
const SUBJECT = 'subject:'

/** Lets the user choose a schema, and encodes a field's JSON with it. */
export class Encoder {
  #name
  #stored
  #own
  #choice = NONE
  /** @type {import('../../../sdk/registry/types.js').Schema | undefined} */
  #schema
  /** @type {string | undefined} */
  #message
  /** @type {string[]} */
  #subjects = []

  /**
   * What the choices were made from.
   * @type {{ content?: string, file?: object }}
   */
  #seen = {}

  #failure = ''
  /** The field's text as long as the user has not changed it. */
  untouched = ''

  /**
   * The subjects to choose unasked. With any, a file is chosen too.
   * @type {string[]}
   */
  preferred = []

  /** True if the user has asked for a schema, so that one is chosen for typed text too. */
  isWanted = false

  /**
   * Gives the field's text when the user chooses no schema.
   * @type {(text: string) => string}
   */
  toPlain = (text) => text

  /**
   * @param {string} name of the field
   * @param {import('./decode.js').Stored} stored
   * @param {import('./decode.js').Decoded} [decoded]
   */
  constructor(name, stored, decoded) {
    this.#name = name
    this.#stored = stored
    this.#own = decoded?.state === 'decoded' ? decoded : undefined
    if (!this.#own) return
    this.#choice = OWN
    this.#schema = this.#own.schema
    this.untouched = this.#layOut(this.#own.json ?? '')
  }

  get isOn() {
    return this.#choice !== NONE
  }

  /** True if a header that names the message's schema is no longer right. */
  get hasOtherSchema() {
    return this.isOn && this.#choice !== OWN
  }

  /**
   * A key's field has one line.
   * @param {string} json
   */
  #layOut(json) {
    return this.#name === 'key' ? oneLine(json) : laidOut(json)
  }

  /**
   * Throws what is wrong.
   * @param {string} text
   */
  encode(text) {
    const schema = this.#schema
    if (!schema) throw new Error(this.#failure || t('schemas.loading'))
    const { bytes, header } = this.#stored
    const own = this.#choice === OWN && this.#own
    if (own && bytes && text === this.#layOut(own.json ?? '')) return bytes
    try {
      if (!own) return schema.encode(text, { message: this.#message })
      return schema.encode(text, { message: own.message, id: header || !own.id ? null : Number(own.id) })
    } catch (error) {
      throw new Error(t('schemas.wrongJson', { reason: error.message }), { cause: error })
    }
  }

  /**
   * What its JSON Schema says against a text, which is sent all the same.
   * @param {string} text
   */
  #objection(text) {
    try {
      const { problem, unchecked = [] } = this.#schema?.check(text) ?? {}
      if (problem) return t('schemas.breaksJson', { reason: problem })
      return unchecked.length ? t('schemas.unchecked', { keywords: unchecked.join(', ') }) : ''
    } catch {
      // The field itself reports text that is not JSON.
      return ''
    }
  }

  /**
   * @param {Form} form
   * @param {boolean} [isAsked] false: what the user has typed stays
   */
  #fill(form, isAsked = false) {
    const text = form.values[this.#name]
    const mayReplace = isAsked || !text || (text === this.untouched && !this.#own)
    if (!this.#schema || !mayReplace) return form.set(this.#name, text)
    const example = this.#schema.example(this.#choice === OWN ? this.#own?.message : this.#message)
    form.set(this.#name, (this.untouched = this.#layOut(example)))
  }

  /**
   * @param {Form} form
   * @param {string} choice
   */
  async #choose(form, choice) {
    if (choice === NONE) form.values[this.#name] = this.toPlain(form.values[this.#name])
    const file = choice === FILE ? fileOf(this.#stored.scopes) : undefined
    if (choice !== this.#choice || file) {
      this.#choice = choice
      this.#message = file?.message
      this.#schema = choice === OWN ? this.#own?.schema : file?.schema
    }
    this.#failure = ''
    if (choice.startsWith(SUBJECT))
      try {
        const schema = await (await openCodec()).load({ subject: choice.slice(SUBJECT.length) })
        if (choice !== this.#choice) return
        this.#schema = schema
        this.#message = schema.messages().find((one) => one === this.#message)
      } catch (error) {
        if (choice !== this.#choice) return
        this.#schema = undefined
        this.#failure = t('schemas.state.unavailable', { reason: error.message })
      }
    this.#fill(form)
  }

  /**
   * Follows the registry and the file. Text that the user has typed is never encoded unasked.
   * @param {Form} form
   */
  async #refresh(form) {
    const before = this.#seen
    const { content } = registryState()
    const file = fileOf(this.#stored.scopes)
    if (before.content === content && before.file === file) return
    const seen = (this.#seen = { content, file })
    const names = await subjects().catch(() => new Set())
    if (seen !== this.#seen) return
    this.#subjects = [...names].map((name) => SUBJECT + name)
    const subject = this.preferred.find((name) => names.has(name))
    const text = form.values[this.#name]
    const isFree = this.preferred.length && (this.isWanted || !text || text === this.untouched)
    const best = isFree && (file ? FILE : subject && SUBJECT + subject)
    if (best || this.hasOtherSchema) this.#choose(form, best || (this.#choice === FILE && !file ? NONE : this.#choice))
    else form.set(this.#name, text)
  }

  /** Keeps it from changing its field any more. */
  close() {
    this.#seen = {}
    this.#choice = NONE
  }

  /**
   * Empty while there is no schema to choose.
   * @param {Form} form
   */
  view(form) {
    this.#refresh(form)
    const file = fileOf(this.#stored.scopes)
    const own = this.#own
    const schema = this.#schema
    const options = [NONE, ...(own ? [OWN] : []), ...(file && file !== own?.file ? [FILE] : []), ...this.#subjects]
    if (options.length === 1 && !this.isOn) return ''
    /** @type {Record<string, string | undefined>} */
    const texts = { [NONE]: t('schemas.none'), [FILE]: file?.name, [OWN]: own?.file?.name ?? t('schemas.same') }
    const messages = (this.hasOtherSchema && schema?.messages()) || []
    const chooseMessage = (/** @type {string} */ message) => {
      this.#message = message
      this.#fill(form)
    }
    const said =
      schema &&
      t(schema.id ? 'schemas.encodes' : 'schemas.encodesBare', { type: TYPES[schema.type], id: `${schema.id}` })
    const objection = this.isOn && this.#objection(form.values[this.#name])
    return html`<div class="field" data-encoder=${this.#name}>
      <div class="row">
        ${chooser({
          ...{ name: `${this.#name}Schema`, options, value: this.#choice },
          label: t(`schemas.of.${this.#stored.scopes[0]?.part ?? 'body'}`),
          textOf: (choice) => texts[choice] ?? choice.slice(SUBJECT.length),
          choose: (choice) => {
            this.preferred = []
            this.#choose(form, choice)
          },
        })}
        ${messages.length > 1 ? chooser({ name: `${this.#name}Message`, label: t('schemas.choose.message'), options: messages, value: this.#message ?? messages[0], choose: chooseMessage }) : ''}
        ${schema ? html`<button type="button" class="quiet" data-do="example" @click=${() => this.#fill(form, true)}>${t('schemas.example')}</button>` : ''}
      </div>
      ${this.isOn ? html`<p class=${this.#failure ? 'note bad' : 'hint'} role="status">${this.#failure || said}</p>` : ''}
      ${objection ? html`<p class="note warn" role="status">${objection}</p>` : ''}
    </div>`
  }
}
