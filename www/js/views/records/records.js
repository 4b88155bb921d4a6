// Records: browse a partition, go to an offset or a time, search, follow the newest records, and show one record in
// full.
import { html, nothing } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { replaceQuery } from '../../kit/router.js'
import { View } from '../../kit/view.js'
import { Form, field } from '../../kit/field.js'
import { Job } from '../../kit/job.js'
import { copyAs, emptyState } from '../../kit/parts.js'
import { app, clusterTime } from '../../app.js'
import { readTime } from '../../formats/time.js'
import { dateTime, explain, number, t, time } from '../../i18n/index.js'
import { commandsOf } from '../../commands/index.js'
import { leading } from '../topics/facts.js'
import { RecordCache } from './cache.js'
import { CHARS_MAX, DEPTH_MAX, FIELDS, FilterError, compile } from './filter.js'
import { loosely } from './bytes.js'
import { MATCHES_MAX, Tail, brief, edgeOf, rangesOf, search } from './scan.js'
import { unreadable } from './unreadable.js'
import '../../kit/virtual.js'
import './record.js'

useStyles('./records.css', import.meta.url)

/** @typedef {import('../../kit/field.js').Entered} Entered */

const EVERY_MS = 250
const ALL = 'all'

class Records extends View {
  static slices = ['topics', 'progress', 'page']
  static everyMs = EVERY_MS
  static properties = {
    param: {},
    query: { attribute: false },
    mode: { state: true },
    picked: { state: true },
    topic: { state: true },
    partition: { state: true },
  }
  /** @type {RecordCache | null} */ #cache = null
  /**
   * The log start of each partition when the list was opened. Rows keep their places when retention deletes older ones.
   * @type {Map<number, number>}
   */
  #origin = new Map()
  /** @type {Tail | null} */ #tail = null
  /** @type {import('./scan.js').Brief[]} */ #matches = []
  #test = /** @type {(row: any) => boolean} */ (() => true)
  /** The record to scroll to when the list is drawn. @type {{ partition: number, offset: number } | null} */
  #goTo = null
  /**
   * A search from the address, until its topic is known. `place` is the record that is open beside it.
   * @type {{ place: { partition: number, offset: number } | null } | null}
   */
  #due = null

  constructor() {
    super()
    this.param = ''
    this.query = new URLSearchParams()
    /** @type {'browse' | 'search' | 'tail'} */ this.mode = 'browse'
    /** @type {import('./cache.js').Row | null} */ this.picked = null
    this.topic = ''
    /** A partition number, or ALL. */ this.partition = '0'
    this.jump = new Form(
      this,
      { offset: '', time: '' },
      {
        offset: (text) => this.#judgeOffset(text),
        time: (text) => (text.trim() === '' || readTime(text, clusterTime()) !== null ? '' : t('records.timeWrong')),
      },
    )
    this.filter = new Form(
      this,
      { kind: 'text', text: '' },
      { text: (text, { kind }) => (kind === 'filter' && text.trim() !== '' ? wrongFilter(text) : '') },
    )
    this.job = new Job(this)
  }

  disconnectedCallback() {
    super.disconnectedCallback()
    // A hidden view must not fetch records.
    this.#tail?.end()
    this.#tail = null
    if (this.mode === 'tail') this.mode = 'browse'
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('query')) this.#address()
    if (!this.topic || !app.store.model.topics.has(this.topic)) {
      const wanted = this.query.get('topic')
      if (!wanted)
        this.topic =
          app.store.selectedTopic && app.store.model.topics.has(app.store.selectedTopic)
            ? app.store.selectedTopic
            : (app.store.userTopics()[0] ?? '')
    }
    if (changed.has('topic') || changed.has('partition') || (!this.#cache && this.topic)) this.#open()
    if (this.mode === 'tail') this.#tail?.take(this.#ends(), this.#test)
  }

  updated() {
    this.#searchAsked()
    if (!this.#goTo) return
    const list = /** @type {any} */ (this.querySelector('tabmq-virtual'))
    if (!list) return
    const { partition, offset } = this.#goTo
    this.#goTo = null
    const index = this.#indexOf(partition, offset)
    // The list gets its length in the same update.
    list.updateComplete.then(() => {
      list.active = index
      list.scrollToIndex(index)
    })
  }

  /** Applies the address. */
  #address() {
    const topic = this.query.get('topic')
    if (topic !== null && topic !== this.topic) {
      this.topic = topic
      this.partition = '0'
    }
    if (topic !== null) app.store.selectedTopic = topic
    const partition = this.query.get('partition')
    if (partition !== null && (partition === ALL || /^\d+$/.test(partition))) this.partition = partition
    const offset = this.query.get('offset')
    if (topic && partition === null && offset === null && app.store.sources.partitions(topic).length > 1)
      this.partition = ALL
    const place =
      offset !== null && /^\d+$/.test(offset)
        ? { partition: Number(this.partition === ALL ? 0 : this.partition), offset: Number(offset) }
        : null
    if (place) this.jump.values.offset = String(place.offset)
    const q = this.query.get('q')
    if (q) {
      Object.assign(this.filter.values, { text: q, kind: this.query.get('kind') === 'filter' ? 'filter' : 'text' })
      this.#due = { place }
    } else if (place) this.#show(place.partition, place.offset)
  }

  /** Starts the search from the address. */
  #searchAsked() {
    if (!this.#due || !app.store.model.topics.has(this.topic)) return
    const { place } = this.#due
    this.#due = null
    try {
      this.#search()
    } catch {
      this.filter.touch('text')
    }
    if (place) this.#pick(place)
  }

  /**
   * Shows another list. Removes the messages of the previous one, and closes a record that is not in the new one.
   * @param {'browse' | 'search' | 'tail'} mode
   */
  #enter(mode) {
    this.#tail?.end()
    this.#tail = null
    this.job.dismiss()
    this.jump.say('')
    if (mode !== 'browse') this.picked = null
    else if (this.picked) this.#goTo = { partition: this.picked.partition, offset: this.picked.offset }
    this.mode = mode
  }

  #open() {
    this.#cache?.end()
    this.#cache = this.topic ? new RecordCache(this.topic, () => this.requestUpdate()) : null
    this.picked = null
    this.#enter('browse')
    this.#matches = []
    this.#origin = new Map()
  }

  /** The selected partitions, with the latest report of their leaders. */
  #partitions() {
    const all = app.store.sources.partitions(this.topic)
    return all.flatMap((partition, index) =>
      partition && (this.partition === ALL || String(index) === this.partition)
        ? [{ index, replica: leading(partition) }]
        : [],
    )
  }

  /** @returns {Map<number, number>} high watermarks */
  #ends() {
    return new Map(this.#partitions().map(({ index, replica }) => [index, replica.highWatermark]))
  }

  /** The contents of the list: the offsets of each partition, one after the other. */
  #spans() {
    return this.#partitions().map(({ index, replica }) => {
      // Before the leader's first report, the log start is unknown.
      if (!this.#origin.has(index) && replica.logEnd > 0) this.#origin.set(index, replica.logStart)
      // If the log was truncated below its remembered start, the list begins at the new end.
      const from = Math.min(this.#origin.get(index) ?? 0, replica.highWatermark)
      return { partition: index, from, count: replica.highWatermark - from }
    })
  }

  /** @param {number} index @param {{ partition: number, from: number, count: number }[]} spans */
  #placeOf(spans, index) {
    for (const { partition, from, count } of spans) {
      if (index < count) return { partition, offset: from + index }
      index -= count
    }
    return null
  }

  /** @param {number} partition @param {number} offset */
  #indexOf(partition, offset) {
    let before = 0
    for (const span of this.#spans()) {
      if (span.partition === partition)
        return before + Math.min(Math.max(0, offset - span.from), Math.max(0, span.count - 1))
      before += span.count
    }
    return 0
  }

  render() {
    const topics = [...app.store.model.topics.keys()].sort(
      (a, b) => Number(a.startsWith('__')) - Number(b.startsWith('__')) || a.localeCompare(b),
    )
    const head = html`<div class="head">
      <h1>${t('records.title')}</h1>
      <p class="lead">${t('records.lead')}</p>
    </div>`
    if (topics.length === 0)
      return html`${head}${emptyState(t('topics.empty'), html`<a href="#/topics">${t('topics.new')}</a>`)}`
    const known = app.store.model.topics.has(this.topic)
    const partitions = app.store.sources.partitions(this.topic)
    const missing = this.partition !== ALL && !partitions[Number(this.partition)]
    return html`${head}
      <section class="panel record-tools">
        <div class="row">
          <label
            >${t('topics.topic')}
            <select
              name="topic"
              @change=${(/** @type {Entered} */ event) => this.#choose({ topic: event.target.value })}
            >
              ${known ? '' : html`<option value=${this.topic} .selected=${true}>${this.topic}</option>`}
              ${topics.map((topic) => html`<option value=${topic} .selected=${topic === this.topic}>${topic}</option>`)}
            </select></label
          >
          <label
            >${t('topics.partition')}
            <select
              name="partition"
              @change=${(/** @type {Entered} */ event) => this.#choose({ partition: event.target.value })}
            >
              <option value=${ALL} .selected=${this.partition === ALL}>${t('records.all')}</option>
              ${partitions.map((_, index) => html`<option value=${index} .selected=${String(index) === this.partition}>${index}</option>`)}
            </select></label
          >
          ${this.#jumps()}
        </div>
        ${this.#finder()}
      </section>
      ${
        !known
          ? emptyState(t('topics.none', { topic: this.topic }))
          : missing
            ? emptyState(t('records.noPartition', { topic: this.topic, partition: this.partition }))
            : html` <div class="records-layout ${this.picked ? 'with-record' : ''}">
                <section class="panel records-list">
                  ${unreadable(this.topic, (index) => this.partition === ALL || String(index) === this.partition)}
                  ${this.#list()}
                </section>
                ${this.picked ? html`<section class="panel record-panel" aria-label=${t('records.oneRecord')}><tabmq-record .topic=${this.topic} .row=${this.picked} @close=${() => this.#close()}></tabmq-record></section>` : ''}
              </div>`
      }`
  }

  #jumps() {
    const single = this.partition !== ALL
    return html`<form
      novalidate
      class="jump"
      @submit=${(/** @type {SubmitEvent} */ event) => this.jump.submit(event, (values) => this.#jump(values))}
    >
      ${field(this.jump, 'offset', { label: t('records.offset'), type: 'number', width: 9, disabled: !single, placeholder: single ? undefined : t('records.choosePartition') })}
      ${field(this.jump, 'time', { label: t('records.orTime'), width: 20, disabled: !single, placeholder: '2026-11-25 14:05, -5m' })}
      <button ?disabled=${!single || this.jump.busy} data-do="jump">${t('records.go')}</button>
      <button type="button" data-do="first" @click=${() => this.#edge(false)}>${t('records.first')}</button>
      <button type="button" data-do="last" @click=${() => this.#edge(true)}>${t('records.last')}</button>
      ${this.jump.note('jump')}
    </form>`
  }

  #finder() {
    const { kind } = this.filter.values
    return html`<form
        novalidate
        class="find"
        @submit=${(/** @type {SubmitEvent} */ event) => this.filter.submit(event, () => this.#search())}
      >
        ${field(this.filter, 'kind', {
          label: t('records.find'),
          type: 'select',
          options: [
            { value: 'text', label: t('records.textContains') },
            { value: 'filter', label: t('records.filterIs') },
          ],
        })}
        <div class="grow">
          ${field(this.filter, 'text', { label: kind === 'filter' ? t('records.expression') : t('records.text'), width: 44, mono: kind === 'filter', placeholder: kind === 'filter' ? "value.drink = 'latte' and offset > 100" : undefined, hint: kind === 'filter' ? t('records.filterHint', { fields: FIELDS.join(', ') }) : undefined })}
        </div>
        <button class="primary" ?disabled=${this.job.running || !this.topic} data-do="search">
          ${t('records.search')}
        </button>
        <button
          type="button"
          class=${this.mode === 'tail' ? 'on' : ''}
          aria-pressed=${this.mode === 'tail' ? 'true' : 'false'}
          data-do="tail"
          @click=${() => this.#follow()}
        >
          ${t('records.tail')}
        </button>
        ${this.mode === 'browse' ? '' : html`<button type="button" data-do="browse" @click=${() => this.#browse()}>${t('records.back')}</button>`}
        ${copyAs(commandsOf([{ what: 'consume', given: [{ topic: this.topic, partition: this.partition === ALL ? 0 : Number(this.partition), offset: this.picked?.offset ?? this.#partitions()[0]?.replica.logStart ?? 0 }] }]))}
      </form>
      ${this.job.view('search')}`
  }

  #list() {
    const wide = this.partition === ALL
    const columns = html`<div class="record-row record-head ${wide ? 'wide' : ''}" aria-hidden="true">
      ${wide ? html`<span>${t('topics.partition')}</span>` : ''}<span>${t('records.offset')}</span
      ><span>${t('records.time')}</span><span>${t('record.key')}</span><span>${t('record.value')}</span>
    </div>`
    if (this.mode === 'tail' && this.#tail) {
      const { rows, passed, failure, paused } = this.#tail
      const waiting = this.#tail.waiting(this.#ends())
      return html`<div class="row spread">
          <h2>${t('records.tailOf', { topic: this.topic })}</h2>
          <button
            type="button"
            data-do="pause-tail"
            aria-pressed=${paused ? 'true' : 'false'}
            @click=${() => this.#pauseTail(!paused)}
          >
            ${paused ? t('records.goOn') : t('records.pause')}
          </button>
        </div>
        <p class="note ${paused ? 'warn' : ''}" role="status" data-note="tail">
          ${paused ? t('records.tailPaused', { count: waiting }) : t('records.tailRuns', { count: rows.length })}${passed ? ` ${t('records.passed', { count: passed })}` : ''}
        </p>
        ${failure ? html`<p class="note bad">${explain(failure)}</p>` : ''} ${columns}<tabmq-virtual
          class="record-list"
          label=${t('records.tailOf', { topic: this.topic })}
          .count=${rows.length}
          .follow=${!paused}
          .row=${(/** @type {number} */ index) => line(rows[index], wide)}
          .selected=${rows.findIndex((row) => this.#isPicked(row))}
          @leave=${() => this.#pauseTail(true)}
          @pick=${(/** @type {CustomEvent<{ index: number }>} */ event) => this.#pick(rows[event.detail.index])}
        ></tabmq-virtual>`
    }
    if (this.mode === 'search') {
      const rows = this.#matches
      return html`<h2>${t('records.found', { count: rows.length })}</h2>
        ${columns}${
          rows.length
            ? html`<tabmq-virtual
                class="record-list"
                label=${t('records.found', { count: rows.length })}
                .count=${rows.length}
                .row=${(/** @type {number} */ index) => line(rows[index], wide)}
                .selected=${rows.findIndex((row) => this.#isPicked(row))}
                @pick=${(/** @type {CustomEvent<{ index: number }>} */ event) => this.#pick(rows[event.detail.index])}
              ></tabmq-virtual>`
            : emptyState(this.job.running ? t('records.nothingYet') : t('records.nothing'))
        }`
    }
    const spans = this.#spans()
    const count = spans.reduce((sum, span) => sum + span.count, 0)
    const cache = this.#cache
    if (!cache) return ''
    cache.begin()
    const ends = this.#ends()
    const row = (/** @type {number} */ index) => {
      const place = this.#placeOf(spans, index)
      if (!place) return ''
      const found = cache.at(place.partition, place.offset)
      return found
        ? line(brief(found), wide, cache.outcomeOf(found, ends.get(place.partition) ?? Infinity))
        : html`<div class="record-row ${wide ? 'wide' : ''}">
            ${wide ? html`<span>${place.partition}</span>` : ''}<span>${number(place.offset)}</span
            ><span class="none">${found === null ? t('records.none') : t('records.loading')}</span>
          </div>`
    }
    return html`<div class="row spread"><h2>${t('records.count', { count })}</h2></div>
      ${cache.failure ? html`<p class="note bad" role="alert">${cache.failure} <button type="button" class="small" @click=${() => cache.retry()}>${t('records.retry')}</button></p>` : ''}
      ${
        count === 0
          ? this.#empty()
          : html`${columns}
              <tabmq-virtual
                class="record-list"
                label=${t('records.title')}
                .count=${count}
                .row=${row}
                .selected=${this.picked ? this.#indexOf(this.picked.partition, this.picked.offset) : -1}
                @pick=${(/** @type {CustomEvent<{ index: number }>} */ event) => {
                  const place = this.#placeOf(spans, event.detail.index)
                  if (place) this.#pick(place)
                }}
              ></tabmq-virtual>`
      }`
  }

  #empty() {
    const replicas = app.store.sources.partitions(this.topic).filter(Boolean).map(leading)
    if (!replicas.some(({ logStart, highWatermark }) => logStart < highWatermark))
      return emptyState(t('records.empty'), html`<a href="#/produce">${t('nav.produce')}</a>`)
    return emptyState(
      t('records.elsewhere'),
      html`<button type="button" data-do="all" @click=${() => this.#choose({ partition: ALL })}>
        ${t('records.showAll')}
      </button>`,
    )
  }

  /** @param {{ partition: number, offset: number }} place */
  #isPicked({ partition, offset }) {
    return this.picked?.partition === partition && this.picked?.offset === offset
  }

  /** @param {{ topic?: string, partition?: string }} what */
  #choose({ topic = this.topic, partition }) {
    this.jump.errors = {}
    this.picked = null
    this.#enter('browse')
    if (topic !== this.topic) {
      this.topic = topic
      app.store.selectedTopic = topic
      const partitions = app.store.sources.partitions(topic)
      if (partition === undefined && this.partition !== ALL && !partitions[Number(this.partition)]) this.partition = '0'
    }
    if (partition !== undefined) this.partition = partition
    this.#write()
  }

  /** Writes the position into the address, without a new entry in the browser's history. */
  #write(offset = /** @type {number | null} */ (null)) {
    const query = new URLSearchParams({ topic: this.topic, partition: this.partition })
    if (offset !== null) query.set('offset', String(offset))
    if (this.mode === 'search') {
      query.set('q', this.filter.values.text)
      if (this.filter.values.kind === 'filter') query.set('kind', 'filter')
    }
    replaceQuery(query)
  }

  /** @param {{ partition: number, offset: number }} place */
  async #pick({ partition, offset }) {
    const cache = this.#cache
    if (!cache) return
    try {
      const row = await cache.get(partition, offset)
      if (cache !== this.#cache) return
      this.picked = row
      if (row) {
        if (this.partition !== ALL) this.#write(offset)
        this.jump.values.offset = String(offset)
        await this.updateComplete
        if (matchMedia('(max-width: 1000px)').matches)
          this.querySelector('.record-panel')?.scrollIntoView({ block: 'start' })
      } else this.job.say(t('records.noneAt', { partition, offset }), '')
    } catch (error) {
      this.job.say(explain(error), 'bad')
    }
  }

  #close() {
    this.picked = null
    if (this.partition !== ALL) this.#write()
    this.updateComplete.then(() => /** @type {HTMLElement | null} */ (this.querySelector('.virtual'))?.focus())
  }

  /** Scrolls to a record and opens it. @param {number} partition @param {number} offset */
  async #show(partition, offset) {
    this.#enter('browse')
    this.#goTo = { partition, offset }
    this.requestUpdate()
    await this.updateComplete
    if (this.#cache) await this.#pick({ partition, offset })
  }

  /** @param {string} text */
  #judgeOffset(text) {
    if (String(text).trim() === '') return ''
    const found = this.#partitions()[0]
    if (!found) return ''
    const { logStart, highWatermark } = found.replica
    const offset = Number(text)
    if (!Number.isInteger(offset) || offset < 0) return t('records.offsetWrong')
    return offset >= logStart && offset < highWatermark
      ? ''
      : t('records.offsetOutside', { from: logStart, to: Math.max(logStart, highWatermark - 1) })
  }

  /** @param {{ offset: string, time: string }} values */
  async #jump({ offset, time: when }) {
    const partition = Number(this.partition)
    if (when.trim() !== '') {
      const at = readTime(when, clusterTime())
      if (at === null) throw Object.assign(new Error(t('records.timeWrong')), { field: 'time' })
      const found = await app.admin.fetchTopicOffsetsByTimestamp(this.topic, at)
      const place = Number(found.find((one) => one.partition === partition)?.offset)
      const { highWatermark } = this.#partitions()[0].replica
      if (place >= highWatermark) {
        throw Object.assign(new Error(t('records.nothingSince', { time: dateTime(at) })), { field: 'time' })
      }
      this.jump.values.time = ''
      await this.#show(partition, place)
      return t('records.firstSince', { offset: place, time: dateTime(at) })
    }
    if (offset.trim() === '') throw Object.assign(new Error(t('form.needed')), { field: 'offset' })
    await this.#show(partition, Number(offset))
  }

  /** Goes to the newest or the oldest record. With several partitions, the timestamps decide. @param {boolean} last */
  async #edge(last) {
    this.#enter('browse')
    // Retention may have deleted the first record in the meantime.
    if (!last) for (const { index, replica } of this.#partitions()) this.#origin.set(index, replica.logStart)
    const ends = this.#spans()
      .filter(({ count }) => count > 0)
      .map(({ partition, from, count }) => ({ partition, offset: last ? from + count - 1 : from }))
    try {
      this.#goTo = ends.length > 1 ? await edgeOf(this.topic, ends, last) : (ends[0] ?? null)
    } catch (error) {
      this.jump.say(explain(error), 'bad')
    }
    this.requestUpdate()
  }

  #browse() {
    this.#enter('browse')
    this.#write(this.picked && this.partition !== ALL ? this.picked.offset : null)
  }

  /** Converts the search form to a test for records. @returns {(row: import('./filter.js').Row) => boolean} */
  #testOf() {
    const { kind, text } = this.filter.values
    if (text.trim() === '') return () => true
    if (kind === 'filter') return compile(text)
    const wanted = text.toLowerCase()
    return ({ key, value, headers }) =>
      loosely(value).toLowerCase().includes(wanted) ||
      loosely(key).toLowerCase().includes(wanted) ||
      Object.entries(headers).some(
        ([name, one]) =>
          name.toLowerCase().includes(wanted) ||
          [one].flat().some((bytes) => bytes && loosely(bytes).toLowerCase().includes(wanted)),
      )
  }

  #search() {
    if (String(this.filter.values.text).trim() === '')
      throw Object.assign(new Error(t('form.needed')), { field: 'text' })
    const test = this.#testOf()
    this.#enter('search')
    this.#write()
    /** @type {import('./scan.js').Brief[]} */ const matches = (this.#matches = [])
    const partitions = this.#partitions().map(({ index }) => index)
    // The form can be used during the search, because the job has its own Cancel button.
    this.job.run(
      t('records.searching'),
      async ({ signal, progress }) => {
        const { looked, full } = await search({
          topic: this.topic,
          ranges: await rangesOf(this.topic, partitions, signal),
          test,
          signal,
          found: (row) => {
            matches.push(row)
            this.requestUpdate()
          },
          progress: (done, of) => progress(done, of, t('records.searched', { done, of, found: matches.length })),
        })
        return full
          ? t('records.searchFull', { count: MATCHES_MAX, looked })
          : t('records.searchDone', { count: matches.length, looked })
      },
      { partly: () => t('records.searchPartly', { count: matches.length }) },
    )
  }

  #follow() {
    if (this.mode === 'tail') return this.#browse()
    try {
      this.#test = this.#testOf()
    } catch {
      // The field shows the error.
      this.filter.touch('text')
      return
    }
    // Starts with the last few records, so that the list is not empty.
    const from = new Map(
      this.#partitions().map(({ index, replica }) => [index, Math.max(replica.logStart, replica.highWatermark - 50)]),
    )
    this.#enter('tail')
    this.#write()
    this.#tail = new Tail(this.topic, from, () => this.requestUpdate())
  }

  /** @param {boolean} paused */
  #pauseTail(paused) {
    if (!this.#tail) return
    this.#tail.paused = paused
    this.requestUpdate()
  }
}
customElements.define('tabmq-records', Records)

/**
 * A record in a list.
 * @param {import('./scan.js').Brief} row @param {boolean} wide true: also shows the partition
 * @param {ReturnType<RecordCache['outcomeOf']>} [outcome] of the record's transaction
 */
function line(row, wide, outcome) {
  if (!row) return ''
  const { partition, offset, timestamp, key, value, headers, control, marker, transactional } = row
  const tag = control ? t('records.control') : outcome ? t(`records.tx.${outcome}`) : transactional ? 'tx' : ''
  const count = headers
    ? html`<b class="tag" title=${t('records.headerCount', { count: headers })}>+${headers}</b> `
    : ''
  const text = marker ? t(`records.marker.${marker}`) : (value ?? 'null')
  return html`<div class="record-row ${wide ? 'wide' : ''}">
    ${wide ? html`<span>${partition}</span>` : ''}<span>${number(offset)}</span
    ><span title=${timestamp < 0 ? nothing : dateTime(timestamp)}>${timestamp < 0 ? '–' : time(timestamp)}</span>
    <span class=${key === null || marker ? 'none' : ''}>${marker ? '–' : (key ?? 'null')}</span
    ><span class=${value === null ? 'none' : ''}>${tag ? html`<b class="tag">${tag}</b> ` : ''}${count}${text}</span>
  </div>`
}

/** @param {string} source @returns {string} '' when it is right */
function wrongFilter(source) {
  try {
    compile(source)
    return ''
  } catch (error) {
    if (error instanceof FilterError)
      return t('records.atColumn', {
        column: error.column,
        why: t(`records.wrong.${error.code}`, {
          found: error.found,
          fields: FIELDS.join(', '),
          depth: DEPTH_MAX,
          chars: CHARS_MAX,
        }),
      })
    throw error
  }
}
