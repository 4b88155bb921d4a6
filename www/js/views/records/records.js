// Records: chooses what is listed, keeps that in the address, and shows one record in full beside the list.
//
//   #/records?topic=orders&partition=all&order=oldest&q=latte&kind=filter&record=2-15
//   #/records?topic=orders&partition=2&offset=15
import { html } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { replaceQuery } from '../../kit/router.js'
import { View } from '../../kit/view.js'
import { chooser } from '../../kit/chooser.js'
import { Form, field } from '../../kit/field.js'
import { copyAs, emptyState } from '../../kit/parts.js'
import { app } from '../../app.js'
import { explain, t } from '../../i18n/index.js'
import { commandsOf } from '../../commands/index.js'
import { isInternalTopic } from '../../state/internal-topics.js'
import { topicNames } from '../topics/facts.js'
import { FIELDS } from './filter.js'
import { goTo } from './go-to.js'
import { rangesOf } from './list.js'
import { Reader } from './reader.js'
import { testOf, wrongFilter } from './search.js'
import './record.js'

useStyles('./records.css', import.meta.url)

/**
 * @typedef {import('./merge.js').Place} Place
 * @typedef {import('./list.js').Selection & { text: string, kind: string }} Selection with the search as it was entered
 */

const ALL = 'all'
const NO_SEARCH = { test: null, text: '' }

class Records extends View {
  static slices = ['topics', 'page']
  static properties = { query: { attribute: false }, selection: { state: true }, picked: { state: true } }

  /** The record to open when its topic is known. @type {Place | null} */ #due = null
  #opening = new AbortController()

  constructor() {
    super()
    this.query = new URLSearchParams()
    /** @type {Selection} */
    this.selection = { topic: '', partition: null, newestFirst: true, kind: 'text', ...NO_SEARCH }
    /** @type {import('./reader.js').Row | null} */ this.picked = null
    this.form = new Form(
      this,
      { kind: 'text', text: '' },
      { text: (text, { kind }) => (kind === 'filter' && text.trim() !== '' ? wrongFilter(text) : '') },
    )
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('query')) this.#readAddress()
    const { selectedTopic, model } = app.store
    if (model.topics.has(this.selection.topic) || this.query.get('topic') === this.selection.topic) return
    const topic =
      topicNames().find((name) => name === selectedTopic) ?? topicNames().find((name) => !isInternalTopic(name))
    if (topic || this.selection.topic)
      this.#select({ topic: topic ?? '', partition: this.selection.topic ? null : this.selection.partition })
  }

  updated() {
    if (this.#due && this.#list) this.#open(this.#due, true)
  }

  get #list() {
    return /** @type {import('./list.js').RecordList | null} */ (this.querySelector('tabmq-record-list'))
  }

  #readAddress() {
    const { query } = this
    if (!['topic', 'partition', 'offset', 'q'].some((name) => query.has(name))) return
    const whole = (/** @type {string | null | undefined} */ text) =>
      /^\d{1,15}$/.test(text ?? '') ? Number(text) : null
    const [partition, offset] = (query.get('record')?.split('-') ?? [query.get('partition'), query.get('offset')]).map(
      whole,
    )
    const text = query.get('q') ?? ''
    const kind = query.get('kind') === 'filter' ? 'filter' : 'text'
    Object.assign(this.form.values, { text, kind })
    const wrong = (this.form.errors.text = text && kind === 'filter' ? wrongFilter(text) : '')
    this.#select({
      topic: query.get('topic') ?? this.selection.topic,
      partition: whole(query.get('partition')),
      newestFirst: query.get('order') !== 'oldest',
      ...(wrong ? NO_SEARCH : searchOf({ text, kind })),
    })
    this.#due = typeof offset === 'number' ? { partition: partition ?? 0, offset } : null
  }

  /** Writes the address, without a new entry in the browser's history. */
  #writeAddress() {
    const { topic, partition, newestFirst, text, kind } = this.selection
    const query = new URLSearchParams({ topic, partition: String(partition ?? ALL) })
    if (!newestFirst) query.set('order', 'oldest')
    if (text) query.set('q', text)
    if (text && kind === 'filter') query.set('kind', kind)
    if (this.picked && partition !== null) query.set('offset', String(this.picked.offset))
    else if (this.picked) query.set('record', `${this.picked.partition}-${this.picked.offset}`)
    if (this.isConnected) replaceQuery(query)
  }

  /** Shows another list, without the record and the messages of the previous one. @param {Partial<Selection>} change */
  #select(change) {
    this.selection = { ...this.selection, ...change }
    if (this.selection.topic) app.store.selectedTopic = this.selection.topic
    this.#opening.abort()
    this.picked = null
    this.form.say('')
  }

  /** @param {Partial<Selection>} change */
  #choose(change) {
    this.#select(change)
    this.#writeAddress()
  }

  /** An empty search lists all records again. The open record stays. @param {{ text: string, kind: string }} values */
  #search(values) {
    const { picked } = this
    this.#choose(searchOf(values))
    if (!this.selection.test) this.#due = picked
  }

  #endSearch() {
    this.form.set('text', '')
    this.#search({ kind: this.selection.kind, text: '' })
  }

  async #goTo() {
    const place = await goTo(this.selection)
    if (place && this.selection.test) this.#endSearch()
    this.#due = place ?? null
    this.requestUpdate()
  }

  /** @param {Place} place @param {boolean} reveals true: the list scrolls to the record */
  async #open({ partition, offset }, reveals) {
    this.#due = null
    this.#opening.abort()
    const { signal } = (this.#opening = new AbortController())
    try {
      const row = await new Reader(this.selection.topic, signal).get({ partition, offset })
      signal.throwIfAborted()
      this.picked = row
      this.form.say(row ? '' : t('records.noneAt', { partition, offset }))
      if (!row) return
      if (reveals) this.#list?.reveal(row)
      this.#writeAddress()
      await this.updateComplete
      if (matchMedia('(max-width: 1000px)').matches) this.querySelector('.record-panel')?.scrollIntoView()
    } catch (error) {
      if (!signal.aborted) this.form.say(explain(error), 'bad')
    }
  }

  #close() {
    this.picked = null
    this.#writeAddress()
    this.querySelector(/** @type {'div'} */ ('.virtual'))?.focus()
  }

  render() {
    const { topic, partition } = this.selection
    const head = html`<h1 class="hidden">${t('records.title')}</h1>`
    if (!topic && !app.store.model.topics.size)
      return html`${head}${emptyState(t('topics.empty'), html`<a href="#/topics">${t('topics.new')}</a>`)}`
    const { length: count } = app.store.sources.partitions(topic)
    const lack = !app.store.model.topics.has(topic)
      ? t(topic ? 'topics.none' : 'topics.empty', { topic })
      : (partition ?? -1) >= count && t('records.noPartition', { topic, partition: String(partition) })
    return html`${head}${this.#tools(count)}
    ${
      lack
        ? emptyState(lack)
        : html`<div class="layout records-layout ${this.picked ? 'with-record' : ''}">
            <tabmq-record-list
              class="panel records-list"
              .selection=${this.selection}
              .picked=${this.picked}
              @open=${(/** @type {CustomEvent<Place>} */ event) => this.#open(event.detail, false)}
              @all=${() => this.#choose({ partition: null })}
            ></tabmq-record-list>
            ${this.picked ? html`<section class="panel record-panel" aria-label=${t('records.oneRecord')}><tabmq-record .topic=${topic} .row=${this.picked} @close=${this.#close}></tabmq-record></section>` : ''}
          </div>`
    }`
  }

  /** @param {number} partitions */
  #tools(partitions) {
    const { topic, partition, newestFirst, test } = this.selection
    const isFilter = this.form.values.kind === 'filter'
    const [first] = rangesOf({ topic, partition: partition ?? 0 })
    const read = {
      topic,
      partition: this.picked?.partition ?? partition ?? 0,
      offset: this.picked?.offset ?? first?.from ?? 0,
    }
    return html`<div class="record-tools">
      ${chooser({ name: 'topic', label: t('topics.topic'), options: topicNames(), value: topic, choose: (topic) => this.#choose({ topic, partition: null }) })}
      ${chooser({
        name: 'partition',
        label: t('topics.partition'),
        options: [ALL, ...Array.from({ length: partitions }, (_, index) => String(index))],
        value: String(partition ?? ALL),
        textOf: (value) => (value === ALL ? t('records.all') : value),
        choose: (value) => this.#choose({ partition: value === ALL ? null : Number(value) }),
      })}
      ${chooser({
        name: 'order',
        label: t('records.order'),
        options: ['newest', 'oldest'],
        value: newestFirst ? 'newest' : 'oldest',
        textOf: (value) => t(`records.first.${value}`),
        choose: (value) => this.#choose({ newestFirst: value === 'newest' }),
      })}
      <form
        novalidate
        class="find"
        role="search"
        @submit=${(/** @type {SubmitEvent} */ event) => this.form.submit(event, (values) => this.#search(values))}
      >
        ${field(this.form, 'kind', { label: t('records.find'), type: 'select', options: ['text', 'filter'].map((value) => ({ value, label: t(`records.kind.${value}`) })) })}
        ${field(this.form, 'text', isFilter ? { label: t('records.expression'), mono: true, placeholder: "value.drink = 'latte' and offset > 100", hint: t('records.filterHint', { fields: FIELDS.join(', ') }) } : { label: t('records.text') })}
        <button class="primary" data-do="search">${t('records.search')}</button>
        ${test ? html`<button type="button" data-do="browse" @click=${this.#endSearch}>${t('records.back')}</button>` : ''}
      </form>
      <div class="row">
        <button type="button" class="quiet" data-do="go-to" @click=${this.#goTo}>${t('records.goTo')}</button>
        ${copyAs(commandsOf([{ what: 'consume', given: [read] }]))}
      </div>
      ${this.form.note('record')}
    </div>`
  }
}
customElements.define('tabmq-records', Records)

/** @param {{ text: string, kind: string }} values */
const searchOf = ({ text, kind }) => (text.trim() === '' ? NO_SEARCH : { text, kind, test: testOf(kind, text) })
