// The list of a topic's records: merged, live, and searched if there is a test. It dispatches `open` with a record's
// place, and `all` when the reader asks for all partitions.
import { html } from 'lit'
import { live } from 'lit/directives/live.js'
import { View } from '../../kit/view.js'
import { Job } from '../../kit/job.js'
import { emptyState } from '../../kit/parts.js'
import { app } from '../../app.js'
import { explain, number, t } from '../../i18n/index.js'
import { isCompacted, leading } from '../topics/facts.js'
import { lastKnown } from '../last-known.js'
import { Listing } from './listing.js'
import { sizeOf } from './merge.js'
import { Reader } from './reader.js'
import { brief, columns, line } from './row.js'
import { save } from './save.js'
import { Matches } from './search.js'
import '../../kit/virtual.js'

/**
 * @typedef {import('./merge.js').Place} Place
 * @typedef {{ topic: string, partition: number | null, newestFirst: boolean, test: import('./filter.js').Test | null }}
 *   Selection partition: null for all
 */

/** The most partitions that a sentence names. */
const NAMED_MAX = 20

/** The committed offsets of the partitions that have a leader. @param {Pick<Selection, 'topic' | 'partition'>} selection */
export const rangesOf = (selection) =>
  partitionsOf(selection).flatMap((partition) => {
    const { logStart, highWatermark: to } = leading(partition)
    return partition.leader === null ? [] : [{ partition: partition.index, from: Math.min(logStart, to), to }]
  })

/** @param {Pick<Selection, 'topic' | 'partition'>} selection */
const partitionsOf = ({ topic, partition }) =>
  app.store.sources
    .partitions(topic)
    .map((one, index) => Object.assign(one, { index }))
    .filter(({ index }) => partition === null || index === partition)

export class RecordList extends View {
  static slices = ['topics', 'progress', 'page']
  static everyMs = 250
  static properties = { selection: { attribute: false }, picked: { attribute: false }, isLive: { state: true } }

  /** @type {Listing<import('./reader.js').Row, import('./row.js').Brief> | Matches | undefined} */ #rows
  /** @type {Reader | undefined} */ #reader
  /** @type {Selection | undefined} */ #opened
  #abort = new AbortController()
  /** @type {import('./merge.js').Range[]} */ #ranges = []
  /** The leaders' epochs. With another leader a log may be another one, so the list is read again. */ #epochs = ''
  /** The record to scroll to when it is listed. @type {Place | null} */ #due = null
  /** The number of new rows above the visible ones. */ #unseen = 0
  #searching = new Job(this)
  #saving = new Job(this)

  constructor() {
    super()
    /** @type {Selection} */ this.selection = { topic: '', partition: null, newestFirst: true, test: null }
    /** @type {Place | null} */ this.picked = null
    this.isLive = true
  }

  get #list() {
    return /** @type {import('../../kit/virtual.js').VirtualList | null} */ (this.querySelector('tabmq-virtual'))
  }

  /** Scrolls to a record. @param {Place} place */
  reveal(place) {
    this.#due = place
    this.requestUpdate()
  }

  willUpdate() {
    if (!this.isConnected) return
    const ranges = rangesOf(this.selection)
    // After a start, leaders report their logs one by one. A search then begins again, so that its matches are merged.
    const epochs = partitionsOf(this.selection)
      .map((one) => one.leader !== null && `${one.leaderEpoch} ${this.selection.test && !leading(one).highWatermark}`)
      .join()
    if (this.selection !== this.#opened) {
      this.#opened = this.selection
      this.#due = null
      if (!this.#saving.running) this.#saving.dismiss()
      this.#open(ranges)
    } else if (epochs !== this.#epochs || ranges.some(({ to }, at) => to < this.#ranges[at].to)) {
      const top = this.#list?.top ? this.#list.first : NaN
      const visible = Array.from({ length: top >= 0 ? 20 : 0 }, (_, row) => this.#rows?.at(top + row))
      this.#due ??= visible.find((row) => ranges.some(({ partition }) => partition === row?.partition)) ?? null
      this.#open(ranges)
    } else if (this.isLive || this.#due) this.#ranges = ranges
    this.#epochs = epochs
    this.#rows?.update(this.#ranges)
    if (!this.#list?.top) this.#unseen = 0
  }

  async updated() {
    const [rows, due] = [this.#rows, this.#due]
    if (!due || this.#searching.running) return
    if (!this.#ranges.some(({ partition, to }) => partition === due.partition && due.offset < to)) return
    this.#due = null
    // If the record can't be read, neither can the visible rows, and they tell why.
    if (rows instanceof Listing) await rows.locate(due).catch(() => {})
    this.requestUpdate()
    await this.updateComplete
    const [list, index] = [this.#list, rows?.indexOf(due) ?? -1]
    if (rows !== this.#rows) this.#due ??= this.picked && due
    if (!list || index < 0 || rows !== this.#rows) return
    list.active = index
    list.scrollToIndex(index, true)
  }

  /** @param {import('./merge.js').Range[]} ranges */
  #open(ranges) {
    const { topic, newestFirst, test } = this.selection
    this.#abort.abort()
    this.#searching.dismiss()
    const { signal } = (this.#abort = new AbortController())
    const reader = (this.#reader = new Reader(topic, signal))
    /** @type {import('./listing.js').Viewer} */
    const viewer = {
      changed: () => this.requestUpdate(),
      isFollowing: () => !this.#list?.top && !this.picked,
      spliced: (index, removed, added) => {
        if (signal.aborted || viewer.isFollowing()) return
        this.#list?.splice(index, removed, added)
        if (index === 0 && removed === 0) this.#unseen += added
        this.requestUpdate()
      },
    }
    this.#ranges = ranges
    this.#toTop()
    const rows = (this.#rows = test
      ? new Matches(reader, { test, newestFirst, viewer })
      : new Listing(reader, ranges, { newestFirst, keep: brief, viewer }))
    if (rows instanceof Matches)
      this.#searching.run(t('records.searching'), (job) =>
        rows.search(new Reader(topic, job.signal), ranges, job.progress),
      )
  }

  #toTop() {
    const list = this.#list
    list?.scrollToIndex((list.active = 0))
  }

  render() {
    const rows = this.#rows
    if (!rows) return ''
    const { topic, test } = this.selection
    const count = t(isCompacted(topic) ? 'records.countAtMost' : 'records.count', { count: rows.count })
    const silence = partitionsOf(this.selection).find((one) => one.silence && one.leader === null)?.silence
    const ends = new Map(this.#ranges.map(({ partition, to }) => [partition, to]))
    const waiting = this.isLive
      ? 0
      : sizeOf(rangesOf(this.selection).map((one) => ({ ...one, from: ends.get(one.partition) ?? one.to })))
    const row = (/** @type {number} */ index) => {
      const found = rows.at(index)
      if (!found) return html`<span class="rate">…</span>`
      const { transaction, partition } = found
      const outcome =
        transaction === null ? null : this.#reader?.outcomeOf(found, transaction, ends.get(partition) ?? 0)
      return line(found, outcome ?? null)
    }
    return html`<div class="row middle records-bar">
        <h2>${rows instanceof Matches ? rows.summary : count}</h2>
        <span class="rate" data-note="live">${waiting ? t('records.waiting', { count: waiting }) : ''}</span>
        <label class="check"
          ><input type="checkbox" name="live" .checked=${this.isLive} @change=${() => (this.isLive = !this.isLive)} />
          ${t('records.live')}</label
        >
        <button type="button" data-do="save" ?disabled=${this.#saving.running || !rows.count} @click=${this.#save}>
          ${t('records.save')}
        </button>
      </div>
      ${silence ? html`<p class="note warn" data-unreadable>${this.#missing()} ${lastKnown(silence)}</p>` : ''}
      ${this.#searching.view('search')} ${this.#saving.view('save')}
      ${rows.failure ? html`<p class="note bad" role="alert">${explain(rows.failure)} <button type="button" class="small" @click=${() => rows.retry()}>${t('records.retry')}</button></p>` : ''}
      ${
        rows.count
          ? html`<div class="record-table">
              ${columns()}
              ${this.#unseen ? html`<button type="button" class="primary small" data-do="newest" @click=${this.#toTop}>↑ ${t('records.unseen', { count: this.#unseen })}</button>` : ''}
              <tabmq-virtual
                class="record-list"
                label=${t('records.title')}
                .count=${live(rows.count)}
                .row=${row}
                .selected=${this.picked ? rows.indexOf(this.picked) : -1}
                @top=${() => this.requestUpdate()}
                @pick=${(/** @type {CustomEvent<{ index: number }>} */ { detail: { index } }) => this.#tell('open', rows.at(index))}
              ></tabmq-virtual>
            </div>`
          : test
            ? emptyState(t(this.#searching.running ? 'records.nothingYet' : 'records.nothing'))
            : silence
              ? ''
              : this.#empty()
      }`
  }

  /** @param {string} type @param {unknown} detail */
  #tell(type, detail) {
    if (detail) this.dispatchEvent(new CustomEvent(type, { detail }))
  }

  #empty() {
    if (this.selection.partition === null || !sizeOf(rangesOf({ ...this.selection, partition: null })))
      return emptyState(t('records.empty'), html`<a href="#/produce">${t('records.send')}</a>`)
    return emptyState(
      t('records.elsewhere'),
      html`<button type="button" data-do="all" @click=${() => this.#tell('all', true)}>
        ${t('records.showAll')}
      </button>`,
    )
  }

  /** The sentence about the partitions without a leader. */
  #missing() {
    const missing = partitionsOf(this.selection).flatMap(({ leader, index }) => (leader === null ? [index] : []))
    const partitions =
      missing.slice(0, NAMED_MAX).join(', ') + (missing.length > NAMED_MAX ? `, … (${number(missing.length)})` : '')
    return missing.length ? t('records.unreadable', { partitions }) : ''
  }

  #save() {
    save(this.#saving, { ...this.selection, ranges: () => this.#ranges, missing: () => this.#missing() })
  }
}
customElements.define('tabmq-record-list', RecordList)
