// Produces from a file or a sample, and imports a topic that was exported. Files are read slice by slice. The whole
// file is checked first, so that errors are shown before any record is sent.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { dropZone } from '../../kit/drop.js'
import { Form, field } from '../../kit/field.js'
import { Job } from '../../kit/job.js'
import { copyAs } from '../../kit/parts.js'
import { app } from '../../app.js'
import { bytes, explain, lang, number, t } from '../../i18n/index.js'
import { EncodingError } from '../../formats/encoding.js'
import { ParseError } from '../../formats/parse-error.js'
import { rowsOf } from '../../formats/rows.js'
import { checkSize, unpackInSteps } from '../../../sdk/archive.js'
import { ensureTopic } from '../../work/generators.js'
import { commandsOf } from '../../commands/index.js'

/** The most rows of one send, and the characters after which it takes no more. */
const [BATCH, BATCH_CHARS] = [500, 4 << 20]
/** The most columns that are offered as keys, and the most renamed ones that are named. */
const [COLUMNS_OFFERED, RENAMED_SHOWN] = [1000, 20]
/** The samples: files of vega-datasets, copied next to the page (scripts/copy-libraries.sh). */
const SAMPLES = [
  { file: 'flights-20k.json', name: 'flights.json', rows: 20000, key: 'origin' },
  { file: 'weather.csv', name: 'weather.csv', rows: 2922, key: 'location' },
  { file: 'stocks.csv', name: 'stocks.csv', rows: 560, key: 'symbol' },
  { file: 'penguins.json', name: 'penguins.json', rows: 344, key: 'Species' },
]
const topicRule = (/** @type {string} */ text) =>
  /^[A-Za-z0-9._-]{1,249}$/.test(text) && text !== '.' && text !== '..' ? '' : t('produce.wrongTopic')

/**
 * @typedef {{ file: File, columns: string[], rows: number, kind: string, encoding?: string }} Checked
 * @typedef {{ file: File, error: EncodingError }} Foreign
 * @typedef {{ name: string, files: Record<string, Uint8Array> }} Archive
 */

class FromFile extends View {
  static slices = ['topics', 'page']
  static properties = { file: { state: true }, foreign: { state: true }, archive: { state: true } }

  constructor() {
    super()
    /** The file, after a successful check. @type {Checked | null} */
    this.file = null
    /** A file whose encoding is not the expected one. @type {Foreign | null} */ this.foreign = null
    /** An exported topic. @type {Archive | null} */ this.archive = null
    this.form = new Form(this, { topic: '', key: '' }, { topic: topicRule })
    this.encodingForm = new Form(this, { encoding: '' })
    this.importForm = new Form(this, { topic: '' }, { topic: topicRule })
    this.job = new Job(this)
    this.producer = app.kafka.producer()
  }

  render() {
    const { job } = this
    return html`<section class="panel">
      <h2>${t('produce.fromFile')}</h2>
      ${dropZone({ label: t('produce.drop'), accept: '.json,.ndjson,.jsonl,.csv,.tsv,.zip', disabled: job.running, take: (file) => this.#open(file) })}
      ${app.source.isFar ? '' : this.#samples()}
      ${this.file ? this.#fileForm(this.file) : ''}${this.archive ? this.#archiveForm(this.archive) : ''}
      ${job.view('file')} ${this.foreign && !job.running ? this.#encodingForm(this.foreign) : ''}
    </section>`
  }

  #samples() {
    const { job } = this
    return html`<div class="row presets" role="group" aria-label=${t('produce.samples')}>
      <span class="hint">${t('produce.samples')}</span>
      ${SAMPLES.map((sample) => html`<button type="button" data-sample=${sample.name.split('.')[0]} ?disabled=${job.running} @click=${() => this.#sample(sample)}>${t('produce.sample', { name: sample.name.split('.')[0], count: sample.rows })}</button>`)}
    </div>`
  }

  /** @param {Foreign} foreign */
  #encodingForm({ file, error }) {
    const options = error.choices.map(({ encoding, text }) => ({ value: encoding, label: `${encoding}: ${text}` }))
    return html`<form
      novalidate
      data-form="encoding"
      @submit=${(/** @type {SubmitEvent} */ event) =>
        this.encodingForm.submit(event, ({ encoding }) => this.#choose(file, encoding))}
    >
      ${field(this.encodingForm, 'encoding', { label: t('produce.encoding', { line: error.line }), type: 'select', options })}
      <button class="primary">${t('produce.readSo')}</button>
    </form>`
  }

  /** @param {File} file @param {string} encoding */
  #choose(file, encoding) {
    // The check shows its own result.
    this.#check(file, '', encoding)
  }

  /** @param {Checked} checked */
  #fileForm(checked) {
    const { file, columns, kind, encoding } = checked
    const { running } = this.job
    const commands =
      kind === 'csv' || encoding
        ? []
        : commandsOf([
            { what: 'produceFile', given: [file.name, this.form.values.topic, this.form.values.key, kind === 'list'] },
          ])
    return html`<form
      novalidate
      data-form="file"
      @submit=${(/** @type {SubmitEvent} */ event) =>
        this.form.submit(event, (values) => this.#produce(checked, values))}
    >
      ${field(this.form, 'topic', { label: t('topics.topic'), width: 16, list: app.store.userTopics(), disabled: running })}
      ${field(this.form, 'key', { label: t('produce.keyColumn'), type: 'select', disabled: running, options: [{ value: '', label: t('produce.noKey') }, ...columns.filter((column) => column !== '')] })}
      <button class="primary" ?disabled=${running}>${t('produce.produce')}</button>
      ${copyAs(commands)}
    </form>`
  }

  /** @param {Archive} archive */
  #archiveForm(archive) {
    const { running } = this.job
    return html`<form
      novalidate
      data-form="import"
      @submit=${(/** @type {SubmitEvent} */ event) =>
        this.importForm.submit(event, ({ topic }) => this.#import(archive, topic))}
    >
      ${field(this.importForm, 'topic', { label: t('topics.new'), width: 16, disabled: running })}
      <button class="primary" ?disabled=${running}>${t('produce.import')}</button>
    </form>`
  }

  /** @param {File} given */
  async #open(given) {
    this.file = null
    this.foreign = null
    this.archive = null
    if (!/\.zip$/i.test(given.name)) return this.#check(given, '')
    try {
      checkSize(given.name, given.size)
      const files = await unpackInSteps(given.name, new Uint8Array(await given.arrayBuffer()))
      this.archive = { name: given.name, files }
      this.importForm.set('topic', topicOf(given.name))
      this.job.say(t('produce.archive', { name: given.name, count: Object.keys(this.archive.files).length }))
    } catch (error) {
      this.job.say(explain(error), 'bad')
    }
  }

  /**
   * Checks a whole file, and finds its columns and its number of rows.
   * @param {File} file @param {string} key @param {string} [encoding] overrides the file's own encoding
   */
  #check(file, key, encoding) {
    const { name, size } = file
    this.file = null
    this.foreign = null
    return this.job.run(t('produce.checking', { name }), async ({ signal, progress }) => {
      /** @type {Set<string>} */
      const columns = new Set()
      let rows = 0
      let kind = ''
      /** @type {string[]} */
      let renamed = []
      try {
        for await (const part of rowsOf(file, { signal, encoding })) {
          for (const row of part.rows)
            for (const column of row.columns) if (columns.size < COLUMNS_OFFERED) columns.add(column)
          rows += part.rows.length
          ;({ kind, renamed } = part)
          progress(
            part.bytes,
            size,
            t('produce.checkingPart', { name, done: { bytes: part.bytes }, of: { bytes: size } }),
          )
        }
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof EncodingError) {
          this.foreign = { file, error }
          const [first, ...others] = error.choices.map(({ encoding }) => encoding)
          this.encodingForm.values.encoding = lang() === 'ko' && others.includes('euc-kr') ? 'euc-kr' : first
        }
        throw new Error(whyNot(name, error), { cause: error })
      }
      this.file = { file, columns: [...columns], rows, kind, encoding }
      this.form.set('topic', topicOf(name))
      this.form.set('key', key || this.file.columns[0])
      const count = t('produce.rows', { name, count: rows })
      const shown = renamed.slice(0, RENAMED_SHOWN).join(', ') + (renamed.length > RENAMED_SHOWN ? ', …' : '')
      return renamed.length ? `${count} ${t('produce.renamed', { columns: shown })}` : count
    })
  }

  /** @param {typeof SAMPLES[number]} sample */
  async #sample({ file, name, key }) {
    this.archive = null
    const response = await fetch(`./data/${file}`)
    if (!response.ok) return this.job.say(t('produce.noSample', { name, status: response.status }), 'bad')
    await this.#check(new File([await response.blob()], name), key)
    if (this.file) this.#produce(this.file, this.form.values)
  }

  /** Produces the rows. The job shows the progress. @param {Checked} checked @param {Record<string, any>} values */
  #produce({ file, rows: of, encoding }, { topic, key }) {
    const started = performance.now()
    let acked = 0
    this.job.run(
      key
        ? t('produce.producing', { name: file.name, topic, key })
        : t('produce.producingKeyless', { name: file.name, topic }),
      async ({ signal, progress }) => {
        await ensureTopic(topic)
        app.store.selectedTopic = topic
        for await (const { rows } of rowsOf(file, { signal, encoding })) {
          for (const messages of batchesOf(rows, key)) {
            signal.throwIfAborted()
            await this.producer.send({ topic, acks: -1, messages })
            acked += messages.length
            progress(acked, of)
          }
        }
        if (acked !== of) throw new Error(t('produce.otherCount', { found: acked, count: of }))
        return t('produce.done', { count: acked, seconds: number((performance.now() - started) / 1000, 1) })
      },
      { partly: () => t('produce.ackedBefore', { count: acked }) },
    )
  }

  /** @param {Archive} archive @param {string} topic */
  #import({ name, files }, topic) {
    this.job.run(t('produce.importing', { name, topic }), async ({ signal, progress }) => {
      try {
        const { partitions, records, offsetsKept } = await app.source.cluster.importTopic(topic, files, {
          signal,
          onProgress: ({ phase, bytes: sofar, of }) =>
            progress(sofar, of, t(`produce.import.${phase}`, { name, done: bytes(sofar), of: bytes(of) })),
        })
        app.store.selectedTopic = topic
        this.archive = null
        return t(offsetsKept ? 'produce.imported' : 'produce.importedAnew', {
          topic,
          records: number(records),
          count: partitions,
        })
      } catch (error) {
        signal.throwIfAborted()
        throw new Error(t('produce.notImported', { reason: explain(error) }), { cause: error })
      }
    })
  }
}
customElements.define('tabmq-from-file', FromFile)

/**
 * Each record of a CSV file repeats the header, so a few short rows may be large records.
 * @param {import('../../formats/rows.js').Row[]} rows @param {string} key the column; '' for none
 */
function* batchesOf(rows, key) {
  let [messages, chars] = [/** @type {{ key: string | null, value: string }[]} */ ([]), 0]
  for (const row of rows) {
    const { value } = row
    messages.push({ key: key ? row.textOf(key) : null, value })
    chars += value.length
    if (messages.length < BATCH && chars < BATCH_CHARS) continue
    yield messages
    ;[messages, chars] = [[], 0]
  }
  if (messages.length > 0) yield messages
}

const topicOf = (/** @type {string} */ name) => name.replace(/\.[^.]*$/, '').replace(/[^A-Za-z0-9._-]/g, '-')

/** @param {string} name @param {any} error */
function whyNot(name, error) {
  if (!(error instanceof ParseError)) return `${name}: ${explain(error)}`
  const why = t(`produce.unread.${error.code}`, error.params)
  return error.line ? t('produce.unreadAt', { name, line: String(error.line), why }) : `${name}: ${why}`
}
