// The message list. It draws any `Source`, and dispatches `open` with the reference of the row that the reader picks.
//
//   html`<tabmq-message-list .source=${source} .picked=${ref} @open=${…}></tabmq-message-list>`
import { html } from 'lit'
import { live } from 'lit/directives/live.js'
import { addTexts, explain, t } from '../../i18n/index.js'
import { css } from '../../kit/css.js'
import { Job } from '../../kit/job.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import '../../kit/virtual.js'
import { schemas } from '../../state/schemas.js'
import { Columns } from './columns.js'
import { save } from './save.js'

useStyles('./messages.css', import.meta.url)
await addTexts('messages')

/**
 * What the list shows now.
 * @template Ref
 * @typedef {object} Content
 * @property {string} label
 * @property {unknown} heading
 * @property {string} waiting says what has changed while the list is not live
 * @property {string} unseen says how many new rows are above the visible ones
 * @property {unknown} note
 * @property {unknown} failure why rows can't be read
 * @property {() => void} retry
 * @property {number} count
 * @property {unknown} columns
 * @property {(index: number) => unknown} row undefined while it is being read
 * @property {(index: number) => Ref | undefined} refAt
 * @property {number} selected
 * @property {() => unknown} empty
 * @property {() => import('./save.js').Saving} saving
 */

/**
 * The messages of one list. Another search or selection is another source.
 * @abstract
 * @template Ref
 */
export class Source {
  /**
   * The element that draws it.
   * @type {MessageList | null}
   */
  list = null

  searching = new Job(this)
  columns = new Columns(this)
  /** The number of new rows above the visible ones. */
  unseen = 0

  get virtual() {
    return /** @type {import('../../kit/virtual.js').VirtualList | null} */ (
      this.list?.querySelector('tabmq-virtual') ?? null
    )
  }

  get isLive() {
    return this.list?.isLive ?? true
  }

  get picked() {
    return /** @type {Ref | null} */ (this.list?.picked ?? null)
  }

  /** True if the reader is at the top and has no message open, so rows may move. */
  get isFollowing() {
    return !this.virtual?.top && !this.picked
  }

  requestUpdate() {
    this.list?.requestUpdate()
  }

  toTop() {
    const { virtual } = this
    virtual?.scrollToIndex((virtual.active = 0))
  }

  /**
   * Follows changes while the list is on the page. Returns the function that ends it.
   * @returns {() => void}
   */
  watch() {
    return () => {}
  }

  /** Called when the list shows another source. */
  close() {
    this.searching.dismiss()
  }

  willUpdate() {}

  updated() {}

  /**
   * @abstract
   * @returns {Content<Ref> | null}
   */
  content() {
    return null
  }
}

/** The element `<tabmq-message-list>`, which lists the messages of any broker. */
export class MessageList extends View {
  static properties = { source: { attribute: false }, picked: { attribute: false }, isLive: { state: true } }

  /** @type {Source<unknown> | null} */
  #drawnSource = null
  /** @type {(() => void) | null} */
  #unwatch = null
  #saving = new Job(this)
  /** The most rows so far. A list whose height follows its rows only grows, so that the page below it stays still. */
  #peakRowCount = 0
  /** The version of the schemas for which the columns were made. Other schemas decode to other fields. */
  #schemasVersion = schemas.version

  constructor() {
    super()
    /** @type {Source<unknown>} */
    this.source = new Source()
    /** @type {unknown} */
    this.picked = null
    this.isLive = true
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(schemas.onChange(() => this.requestUpdate()))
  }

  disconnectedCallback() {
    super.disconnectedCallback()
    this.#unwatch?.()
    this.#unwatch = null
  }

  willUpdate() {
    if (!this.isConnected) return
    const { source } = this
    if (source !== this.#drawnSource) {
      this.#unwatch?.()
      this.#drawnSource?.close()
      source.columns.chosen = this.#drawnSource?.columns.chosen ?? null
      if (this.#drawnSource) this.#drawnSource.list = null
      this.#drawnSource = source
      this.#unwatch = null
      this.#peakRowCount = 0
      source.list = this
      if (!this.#saving.running) this.#saving.dismiss()
      source.toTop()
    }

    if (this.#schemasVersion !== schemas.version) {
      this.#schemasVersion = schemas.version
      source.columns = Object.assign(new Columns(source), { chosen: source.columns.chosen })
    }

    this.#unwatch ??= source.watch()
    source.willUpdate()
    if (!source.virtual?.top) source.unseen = 0
  }

  updated() {
    this.source.updated()
  }

  render() {
    const { source } = this
    const content = source.content()
    if (!content) return ''
    this.#peakRowCount = Math.max(this.#peakRowCount, content.count)
    return html`<div class="row middle records-bar">
        <h2>${content.heading}</h2>
        <span class="rate" data-note="live">${content.waiting}</span>
        <label class="check"
          ><input type="checkbox" name="live" .checked=${this.isLive} @change=${() => (this.isLive = !this.isLive)} />
          ${t('records.live')}</label
        >
        ${source.columns.button()}
        <button
          type="button"
          data-do="save"
          ?disabled=${this.#saving.running || !content.count}
          @click=${() => save(this.#saving, content.saving())}
        >
          ${t('records.save')}
        </button>
      </div>
      ${content.note} ${source.searching.view('search')} ${this.#saving.view('save')}
      ${content.failure ? html`<p class="note bad" role="alert">${explain(content.failure)} <button type="button" class="small" @click=${content.retry}>${t('records.retry')}</button></p>` : ''}
      <div
        class="record-table"
        ${css({ '--rows': String(this.#peakRowCount), '--fields': String(source.columns.shown.length) })}
      >
        ${content.count ? this.#table(content) : content.empty()}
      </div>`
  }

  /** @param {Content<unknown>} content */
  #table({ label, columns, unseen, count, row, selected, refAt }) {
    const { source } = this
    const pick = (/** @type {CustomEvent<{ index: number }>} */ event) => {
      const detail = refAt(event.detail.index)
      if (detail) this.dispatchEvent(new CustomEvent('open', { detail }))
    }
    return html`${columns}
      ${source.unseen ? html`<button type="button" class="primary small" data-do="newest" @click=${() => source.toTop()}>↑ ${unseen}</button>` : ''}
      <tabmq-virtual
        class="record-list"
        label=${label}
        .count=${live(count)}
        .row=${(/** @type {number} */ index) => row(index) ?? html`<span class="rate">…</span>`}
        .selected=${selected}
        @top=${() => this.requestUpdate()}
        @pick=${pick}
      ></tabmq-virtual>`
  }
}
customElements.define('tabmq-message-list', MessageList)
