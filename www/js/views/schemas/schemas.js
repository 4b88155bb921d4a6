// Schemas: the registry's subjects, and one version in full beside them.
//
//   #/schemas?subject=orders-value&version=2
//   #/schemas?id=7
import { html } from 'lit'
import { keyed } from 'lit/directives/keyed.js'
import { app } from '../../app.js'
import { laidOut } from '../../formats/json-text.js'
import { addTexts, explain, number, t } from '../../i18n/index.js'
import { chooser } from '../../kit/chooser.js'
import { copy, emptyState } from '../../kit/parts.js'
import { replaceQuery } from '../../kit/router.js'
import { useStyles } from '../../kit/styles.js'
import { attempt } from '../../kit/toasts.js'
import { View } from '../../kit/view.js'
import { css } from '../../kit/css.js'
import { hasRegistry } from '../../state/schemas.js'
import './editor.js'
import { TYPES, ask, registryState, subjects, versionsPath } from './registry.js'

useStyles('./schemas.css', import.meta.url)
await addTexts('schemas')

/**
 * @typedef {object} SchemaVersion
 * @property {string} subject
 * @property {number | string} version
 *
 * @typedef {SchemaVersion & { id: number, schemaType: string, schema: string,
 *   references?: (SchemaVersion & { name: string })[], versions: number[], level: string }} SchemaDetails
 */

const LEVELS = [...['BACKWARD', 'FORWARD', 'FULL'].flatMap((level) => [level, `${level}_TRANSITIVE`]), 'NONE']

/** @param {SchemaVersion} place */
const queryOf = ({ subject, version }) => new URLSearchParams({ subject, version: String(version) })
/** @param {string} subject */
const configPath = (subject) => `/config/${encodeURIComponent(subject)}`

/**
 * A field without nested parts takes one line, as people write it.
 * @param {string} json
 */
const compact = (json) => laidOut(json).replace(/[[{]\n[^[\]{}]{1,120}\n *[\]}]/g, (part) => part.replace(/\n */g, ' '))

/**
 * @param {SchemaVersion} place
 * @returns {Promise<SchemaDetails>}
 */
async function read({ subject, version }) {
  const [versions, { schemaType = 'AVRO', schema, ...rest }, { compatibilityLevel: level }] = await Promise.all([
    ask('GET', versionsPath(subject)),
    ask('GET', `${versionsPath(subject)}/${encodeURIComponent(version)}`),
    ask('GET', `${configPath(subject)}?defaultToGlobal=true`),
  ])
  return { ...rest, versions, level, schemaType, schema: schemaType === 'PROTOBUF' ? schema : compact(schema) }
}

/** The view of the schema registry. */
class Schemas extends View {
  static slices = ['topics', 'progress', 'page']
  static everyMs = 500
  static properties = { query: { attribute: false }, filter: { state: true }, editing: { state: true } }
  /** @type {string[] | null} */
  #subjects = null
  /** @type {SchemaDetails | null} */
  #shown = null
  /** @type {unknown} */
  #failure = null
  /** The address and the registry's content of the last reading. */
  #read = ''
  #isReading = false
  #wanted = new URLSearchParams()
  /** Counts the refused changes of the level, after which its select is made again. */
  #refusals = 0

  constructor() {
    super()
    this.query = new URLSearchParams()
    this.filter = ''
    /** @type {'' | 'subject' | 'version'} */
    this.editing = ''
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('query') && this.query.size && `${this.query}` !== `${this.#wanted}`) {
      this.#wanted = this.query
      this.editing = ''
    }
    const state = `${this.#wanted} ${registryState().content}`
    if (state === this.#read || this.#isReading) return
    this.#read = state
    this.#load(this.#wanted)
  }

  /** @param {URLSearchParams} query */
  async #load(query) {
    this.#isReading = true
    try {
      if (registryState().isDown) throw new Error(t('schemas.noLeader'))
      this.#subjects = [...(await subjects())]
      const id = hasRegistry() && query.get('id')
      const subject = query.get('subject') ?? this.#shown?.subject ?? this.#subjects[0]
      const [place] = id
        ? await ask('GET', `/schemas/ids/${encodeURIComponent(id)}/versions`)
        : [{ subject, version: query.get('version') ?? 'latest' }]
      this.#shown = place && this.#subjects.length ? await read(place) : null
      this.#failure = place ? null : new Error(t('schemas.deleted', { id }))
    } catch (error) {
      if (error.status < 500) this.#shown = null
      this.#failure = error
    }
    this.#isReading = false
    this.requestUpdate()
  }

  #reload() {
    this.#read = ''
    this.requestUpdate()
  }

  /** @param {SchemaVersion} place */
  #open(place) {
    replaceQuery((this.#wanted = queryOf(place)))
    this.editing = ''
    this.#reload()
  }

  /** @param {CustomEvent<SchemaVersion | null>} event */
  async #done({ detail }) {
    this.editing = ''
    if (detail) this.#open(detail)
    await this.updateComplete
    this.querySelector('h1')?.focus()
  }

  /**
   * @param {string} subject
   * @param {string} compatibility
   */
  async #setLevel(subject, compatibility) {
    let isSet = false
    await attempt(
      t('schemas.level'),
      async () => (isSet = Boolean(await ask('PUT', configPath(subject), { compatibility }))),
    )
    if (!isSet) this.#refusals++
    this.#reload()
  }

  render() {
    const all = this.#subjects
    const canWrite = app.source.can('writeSchemas')
    const add = (/** @type {string} */ text, look = '') =>
      canWrite
        ? html`<button type="button" class=${look} data-do="new-subject" @click=${() => (this.editing = 'subject')}>
            ${text}
          </button>`
        : ''
    const main =
      this.editing === 'subject'
        ? html`<h2>${t('schemas.newSubject')}</h2>
            <tabmq-schema-editor @done=${this.#done}></tabmq-schema-editor>`
        : this.#shown
          ? this.#version(this.#shown, canWrite)
          : all?.length === 0
            ? emptyState(t('schemas.empty'), add(t('schemas.start'), 'primary'))
            : !this.#failure && emptyState(t('schemas.loading'))
    return html`<div class="head">
        <h1 tabindex="-1">${t('nav.schemas')}</h1>
        <p class="lead">${t('schemas.lead')} ${canWrite ? '' : t('schemas.readOnly')}</p>
        ${all?.length ? add(t('schemas.newSubject')) : ''}
      </div>
      ${this.#failure ? html`<p class="note bad" role="alert">${explain(this.#failure)} <button type="button" class="small" @click=${this.#reload}>${t('records.retry')}</button></p>` : ''}
      <div class="layout schemas-layout">
        ${all?.length ? this.#list(all) : ''} ${main ? html`<section class="panel schema-panel">${main}</section>` : ''}
      </div>`
  }

  /** @param {string[]} all */
  #list(all) {
    const wanted = this.filter.trim().toLowerCase()
    const found = wanted ? all.filter((subject) => subject.toLowerCase().includes(wanted)) : all
    const open = (/** @type {number} */ index) =>
      found.length && this.#open({ subject: found[index], version: 'latest' })
    return html`<section class="panel schema-subjects" ${css({ '--rows': String(found.length) })}>
      <h2>${t('schemas.subjects')} <span class="rate">${number(found.length)}</span></h2>
      <input
        type="search"
        name="filter"
        aria-label=${t('schemas.filter')}
        placeholder=${t('schemas.filter')}
        .value=${this.filter}
        @input=${(/** @type {import('../../kit/field.js').Entered} */ { target }) => (this.filter = target.value)}
        @keydown=${(/** @type {KeyboardEvent} */ { key, isComposing }) => key === 'Enter' && !isComposing && open(0)}
      />
      ${
        found.length
          ? html`<tabmq-virtual
              label=${t('schemas.subjects')}
              .count=${found.length}
              .row=${(/** @type {number} */ index) => html`<bdi title=${found[index]}>${found[index]}</bdi>`}
              .selected=${this.editing === 'subject' ? -1 : found.indexOf(this.#shown?.subject ?? '')}
              @pick=${(/** @type {CustomEvent<{ index: number }>} */ { detail }) => open(detail.index)}
            ></tabmq-virtual>`
          : ''
      }
    </section>`
  }

  /**
   * @param {SchemaDetails} shown
   * @param {boolean} canWrite
   */
  #version(shown, canWrite) {
    const { subject, version, versions, id, schemaType, schema, level, references = [] } = shown
    const [direction, isTransitive] = level.split('_')
    const topic = subject.replace(/-(key|value)$/, '')
    const sending = new URLSearchParams({
      ...(app.store.model.topics.has(topic) && { topic }),
      ...(!subject.endsWith('-key') && { subject }),
    })
    const levels = chooser({
      name: 'level',
      label: t('schemas.level'),
      options: canWrite ? LEVELS : [level],
      value: level,
      choose: (one) => this.#setLevel(subject, one),
    })
    return html`<div class="inline">
        <h2><bdi>${subject}</bdi></h2>
        <span class="tag">${TYPES[schemaType]}</span><span class="tag" data-id>ID ${id}</span>
      </div>
      <div class="row">
        ${chooser({
          ...{ name: 'version', label: t('schemas.version'), value: String(version) },
          options: versions.map(String).reverse(),
          textOf: (one) => (Number(one) === versions.at(-1) ? t('schemas.latest', { version: one }) : one),
          choose: (version) => this.#open({ subject, version }),
        })}
        ${keyed(this.#refusals, levels)}
      </div>
      <p class="hint">
        ${t(`schemas.means.${direction}`, { old: t(isTransitive ? 'schemas.allBefore' : 'schemas.oneBefore') })}
      </p>
      ${references.length ? html`<p class="inline">${t('schemas.references')} ${references.map((one) => html`<a href="#/schemas?${queryOf(one)}">${one.name}</a>`)}</p>` : ''}
      ${
        this.editing
          ? keyed(
              subject,
              html`<tabmq-schema-editor .base=${shown} level=${level} @done=${this.#done}></tabmq-schema-editor>`,
            )
          : html`<pre tabindex="0" role="group" aria-label=${t('schemas.schema')}><code>${schema}</code></pre>
              <div class="row">
                <button type="button" class="primary" data-do="new-version" @click=${() => (this.editing = 'version')}>
                  ${t(canWrite ? 'schemas.newVersion' : 'schemas.checkChange')}
                </button>
                <a class="button" data-do="send" href="#/produce?${sending}">${t('schemas.send')}</a>
                <button type="button" class="quiet" @click=${() => copy(schema)}>${t('copy.copy')}</button>
              </div>`
      }`
  }
}
customElements.define('tabmq-schemas', Schemas)
