// The form that checks and registers a schema. It dispatches `done` with the subject and version, or with null at
// Cancel.
import { html } from 'lit'
import { app } from '../../app.js'
import { explain, t } from '../../i18n/index.js'
import { dropZone } from '../../kit/drop.js'
import { Form, field, needed } from '../../kit/field.js'
import { toast } from '../../kit/toasts.js'
import { View } from '../../kit/view.js'
import { ACCEPTED, readFiles } from './files.js'
import { problemList } from './problems.js'
import { TYPES, ask, versionsPath } from './registry.js'
import { SAMPLES, isSample } from './samples.js'

/**
 * @typedef {object} Draft
 * @property {string} subject
 * @property {string} schemaType
 * @property {string} schema
 * @property {object[]} [references]
 */

const REFERENCES_EXAMPLE = '[{"name": "money.proto", "subject": "money", "version": 1}]'

/**
 * Parses the references. Returns undefined unless the text is a JSON list; the registry checks the rest.
 * @param {string} text
 * @returns {object[] | undefined}
 */
function referencesIn(text) {
  try {
    const list = JSON.parse(text.trim() || '[]')
    return Array.isArray(list) ? list : undefined
  } catch {
    return undefined
  }
}

/** The form for a new version of a schema. */
class SchemaEditor extends View {
  static properties = { base: { attribute: false }, level: {} }

  /**
   * The result of the compatibility check. It is shown while the form and the level are as they were for it (`of`).
   * @type {{ of: string, messages: string[] | null } | null}
   */
  #verdict = null

  #form = new Form(
    this,
    {},
    {
      subject: needed(),
      schema: needed(),
      references: (text) => (referencesIn(text) ? '' : t('schemas.wrongReferences', { example: REFERENCES_EXAMPLE })),
    },
  )

  constructor() {
    super()
    /**
     * The version to begin with; null for a new subject.
     * @type {Draft | null}
     */
    this.base = null
    this.level = ''
  }

  get #fingerprint() {
    return JSON.stringify([this.#form.values, this.level])
  }

  willUpdate() {
    const topics = app.store.userTopics()
    const topic = topics.find((one) => one === app.store.selectedTopic) ?? topics[0] ?? 'orders'
    const { subject = `${topic}-value`, schemaType = 'AVRO', schema = '' } = this.base ?? {}
    const references = this.base?.references?.length ? JSON.stringify(this.base.references) : ''
    if (!this.hasUpdated) this.#form.values = { subject, schemaType, schema: schema || SAMPLES.AVRO(''), references }
  }

  firstUpdated() {
    this.querySelector(this.base ? 'textarea' : 'input')?.focus()
  }

  /**
   * @param {Event} event
   * @param {boolean} registers
   */
  async #submit(event, registers) {
    await this.#form.submit(
      event,
      async (/** @type {Record<string, string>} */ { subject: typed, references, ...draft }, signal) => {
        const subject = this.base?.subject ?? typed.trim()
        const fingerprint = this.#fingerprint
        const path = versionsPath(subject)
        const body = { ...draft, references: referencesIn(references) }
        this.#verdict = null

        try {
          const { is_compatible: isCompatible, messages = [] } = await ask(
            'POST',
            `/compatibility${path}?verbose=true`,
            body,
          )
          if (!isCompatible || !registers)
            return void (this.#verdict = { of: fingerprint, messages: isCompatible ? null : messages })

          signal.throwIfAborted()
          const { warnings = [] } = await ask('POST', path, body)
          for (const warning of warnings) toast(warning, 'bad')
          const { version, id } = await ask('POST', `/subjects/${encodeURIComponent(subject)}`, body)
          toast(t('schemas.registered', { subject, version: `${version}`, id: `${id}` }), 'good')
          this.dispatchEvent(new CustomEvent('done', { detail: { subject, version } }))
        } catch (error) {
          throw error.status === 422 ? Object.assign(error, { field: 'schema' }) : error
        }
      },
    )
    await this.updateComplete
    this.querySelector('[data-verdict] > *')?.scrollIntoView({ block: 'nearest' })
  }

  /** @param {File} file */
  async #loadFile(file) {
    try {
      const [{ name, text }] = await readFiles([file])
      if (!this.base)
        this.#form.set(
          'schemaType',
          { avsc: 'AVRO', proto: 'PROTOBUF' }[name.toLowerCase().replace(/.*\./, '')] ?? 'JSON',
        )
      this.#form.set('schema', text)
      this.#form.say('')
    } catch (error) {
      this.#form.say(explain(error), 'bad')
    }
  }

  #newSubject() {
    const form = this.#form
    const switchSample = () =>
      Object.keys(TYPES).some((type) => isSample(type, form.values.schema)) &&
      form.set('schema', SAMPLES[form.values.schemaType](''))
    return html`<div class="row" @change=${switchSample}>
        ${field(form, 'subject', { label: t('schemas.subject'), width: 24, list: app.store.userTopics().map((topic) => `${topic}-value`) })}
        ${field(form, 'schemaType', { label: t('schemas.format'), type: 'select', options: Object.entries(TYPES).map(([value, label]) => ({ value, label })) })}
      </div>
      <p class="hint">${t('schemas.subjectHint')}</p>`
  }

  /** @param {Draft} base */
  #sampleChangeButtons({ schemaType, schema }) {
    if (!isSample(schemaType, schema)) return ''
    const button = (/** @type {import('./samples.js').Change} */ change) => {
      const apply = (/** @type {Event} */ event) => {
        this.#form.set('schema', SAMPLES[schemaType](change))
        this.#submit(event, false)
      }
      const key = change === 'breaking' && schemaType === 'PROTOBUF' ? 'retype' : change
      return html`<button type="button" class="small" data-try=${change} @click=${apply}>
        ${t(`schemas.try.${key}`)}
      </button>`
    }
    return html`<div class="inline">
      <span class="hint">${t('schemas.tryChange')}</span>${button('safe')}${button('breaking')}
    </div>`
  }

  render() {
    const form = this.#form
    const verdict = this.#verdict?.of === this.#fingerprint && this.#verdict
    const canWrite = app.source.can('writeSchemas')
    return html`<form
      novalidate
      class="stacked"
      spellcheck="false"
      @submit=${(/** @type {Event} */ event) => this.#submit(event, canWrite)}
    >
      ${this.base ? this.#sampleChangeButtons(this.base) : this.#newSubject()}
      ${field(form, 'schema', { label: t(this.base ? 'schemas.newVersion' : 'schemas.schema'), type: 'textarea', mono: true })}
      ${field(form, 'references', { label: t('schemas.referencesLabel'), hint: t('schemas.referencesHint'), placeholder: REFERENCES_EXAMPLE, width: 64, mono: true })}
      <div role="status" data-verdict>
        ${!verdict ? '' : verdict.messages ? problemList(verdict.messages) : html`<p class="note good">${t('schemas.compatible')}</p>`}
      </div>
      ${form.note('schema')}
      <div class="row">
        ${canWrite ? html`<button class="primary" data-do="register">${t('schemas.register')}</button>` : ''}
        <button type="button" data-do="check" @click=${(/** @type {Event} */ event) => this.#submit(event, false)}>
          ${t('schemas.check')}
        </button>
        <button type="button" class="quiet" @click=${() => this.dispatchEvent(new CustomEvent('done'))}>
          ${t('dialog.cancel')}
        </button>
      </div>
      ${dropZone({ label: t('schemas.dropOne'), accept: ACCEPTED, disabled: false, take: (file) => this.#loadFile(file) })}
    </form>`
  }
}
customElements.define('tabmq-schema-editor', SchemaEditor)
