// The part of a form that chooses the schema with which a field's JSON is encoded.
import { html } from 'lit'
import { laidOut, oneLine } from '../../formats/json-text.js'
import { addTexts, t } from '../../i18n/index.js'
import { chooser } from '../../kit/chooser.js'
import { fileOf } from '../../state/schemas.js'
import { JsonCheck } from './json-check.js'
import { TYPES, openCodec, registryState, subjects } from './registry.js'

await addTexts('schemas')

/** @typedef {import('../../kit/field.js').Form} Form */

/** The choices other than a subject, which is `SUBJECT` and its name. `OWN` is the edited message's own schema. */
const NONE = ''
const OWN = 'own'
const FILE = 'file'
const SUBJECT = 'subject:'

/** Lets the user choose a schema, and encodes a field's JSON with it. */
export class Encoder {
  #name
  #stored
  #original
  #choice = NONE
  /** @type {import('../../../sdk/registry/types.js').Schema | undefined} */
  #schema
  /** @type {string | undefined} */
  #message
  /** @type {string[]} */
  #subjects = []

  /**
   * The registry's content and the schema file from which the choices were made.
   * @type {{ content?: string, file?: object }}
   */
  #choiceSources = {}

  #failure = ''
  #jsonCheck = new JsonCheck()
  /** The field's text as long as the user has not changed it. */
  untouched = ''

  /**
   * The subjects to choose automatically. Unless it is empty, a schema file is also chosen automatically.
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
   * @param {string} name the name of the field
   * @param {import('./decode.js').Stored} stored
   * @param {import('./decode.js').Decoded} [decoded]
   */
  constructor(name, stored, decoded) {
    this.#name = name
    this.#stored = stored
    this.#original = decoded?.state === 'decoded' ? decoded : undefined
    if (!this.#original) return
    this.#choice = OWN
    this.#schema = this.#original.schema
    this.untouched = this.#layOut(this.#original.json ?? '')
  }

  get isOn() {
    return this.#choice !== NONE
  }

  /** True if a header that names the message's schema is no longer right. */
  get hasOtherSchema() {
    return this.isOn && this.#choice !== OWN
  }

  /**
   * Formats JSON for the field: on one line for a key, and indented otherwise.
   * @param {string} json
   */
  #layOut(json) {
    return this.#name === 'key' ? oneLine(json) : laidOut(json)
  }

  /**
   * Encodes the field's JSON. Throws an error with a message for the user if it can't.
   * @param {string} text
   */
  encode(text) {
    const schema = this.#schema
    if (!schema) throw new Error(this.#failure || t('schemas.loading'))
    const { bytes, header } = this.#stored
    const original = this.#choice === OWN && this.#original
    if (original && bytes && text === this.#layOut(original.json ?? '')) return bytes
    try {
      if (!original) return schema.encode(text, { message: this.#message })
      return schema.encode(text, { message: original.message, id: header || !original.id ? null : Number(original.id) })
    } catch (error) {
      throw new Error(t('schemas.wrongJson', { reason: error.message }), { cause: error })
    }
  }

  /**
   * Puts an example of the chosen schema into the field.
   * @param {Form} form
   * @param {boolean} [isAsked] true if the user asked for it, in which case it also replaces typed text
   */
  #fillExample(form, isAsked = false) {
    const text = form.values[this.#name]
    const mayReplace = isAsked || !text || (text === this.untouched && !this.#original)
    if (!this.#schema || !mayReplace) return form.set(this.#name, text)
    const example = this.#schema.example(this.#choice === OWN ? this.#original?.message : this.#message)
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
      this.#schema = choice === OWN ? this.#original?.schema : file?.schema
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
    this.#fillExample(form)
  }

  /**
   * Updates the choices after a change of the registry or the file. It never encodes typed text without being asked.
   * @param {Form} form
   */
  async #refresh(form) {
    const before = this.#choiceSources
    const { content } = registryState()
    const file = fileOf(this.#stored.scopes)
    if (before.content === content && before.file === file) return

    const sources = (this.#choiceSources = { content, file })
    const names = await subjects().catch(() => new Set())
    if (sources !== this.#choiceSources) return

    this.#subjects = [...names].map((name) => SUBJECT + name)
    const subject = this.preferred.find((name) => names.has(name))
    const text = form.values[this.#name]
    const mayAutoChoose = this.preferred.length && (this.isWanted || !text || text === this.untouched)
    const best = mayAutoChoose && (file ? FILE : subject && SUBJECT + subject)
    if (best || this.hasOtherSchema) this.#choose(form, best || (this.#choice === FILE && !file ? NONE : this.#choice))
    else form.set(this.#name, text)
  }

  /** Stops this encoder from changing its field. */
  close() {
    this.#choiceSources = {}
    this.#choice = NONE
  }

  /**
   * Draws the choice of a schema, or nothing if there is none to choose.
   * @param {Form} form
   */
  view(form) {
    this.#refresh(form)
    const file = fileOf(this.#stored.scopes)
    const original = this.#original
    const schema = this.#schema
    const options = [
      NONE,
      ...(original ? [OWN] : []),
      ...(file && file !== original?.file ? [FILE] : []),
      ...this.#subjects,
    ]
    if (options.length === 1 && !this.isOn) return ''

    /** @type {Record<string, string | undefined>} */
    const texts = { [NONE]: t('schemas.none'), [FILE]: file?.name, [OWN]: original?.file?.name ?? t('schemas.same') }
    const messages = (this.hasOtherSchema && schema?.messages()) || []
    const chooseMessage = (/** @type {string} */ message) => {
      this.#message = message
      this.#fillExample(form)
    }
    const encodingNote =
      schema &&
      t(schema.id ? 'schemas.encodes' : 'schemas.encodesBare', { type: TYPES[schema.type], id: `${schema.id}` })
    // The text is sent in spite of a warning.
    const redraw = () => form.set(this.#name, form.values[this.#name])
    const warning = this.isOn && this.#jsonCheck.warning(schema, form.values[this.#name], redraw)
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
        ${schema ? html`<button type="button" class="quiet" data-do="example" @click=${() => this.#fillExample(form, true)}>${t('schemas.example')}</button>` : ''}
      </div>
      ${this.isOn ? html`<p class=${this.#failure ? 'note bad' : 'hint'} role="status">${this.#failure || encodingNote}</p>` : ''}
      ${warning ? html`<p class="note warn" role="status">${warning}</p>` : ''}
    </div>`
  }
}
