// One record in full: its key, value and headers, the header of its batch, and the batch's bytes.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { copy } from '../../kit/parts.js'
import { bytes, dateTime, explain, number, t } from '../../i18n/index.js'
import { inspectBatch } from '../../../sdk/index.js'
import { SHOWN_BYTES, forms, headersOf, isDate, shown } from './bytes.js'
import { coordinatorEpochOf, markerOf } from './control.js'
import { app } from '../../app.js'
import { isInternalTopic } from '../../state/internal-topics.js'
import '../play/trace.js'
import './hex.js'

class RecordView extends View {
  static properties = { topic: {}, row: { attribute: false }, chosen: { state: true }, bytesOpen: { state: true } }
  /**
   * The last batch that was shown, decoded.
   * @type {{ raw: Uint8Array, inspected: import('../../../sdk/index.js').InspectedBatch | null, failure: string } |
   *   null}
   */
  #looked = null

  constructor() {
    super()
    /** @type {import('./reader.js').Row | null} */ this.row = null
    /** The user's choice of how to show the key and the value. @type {Record<string, string>} */ this.chosen = {}
    this.topic = ''
    this.bytesOpen = false
  }

  render() {
    if (!this.row) return ''
    const { partition, offset, timestamp, key, value, headers, batch, raw } = this.row
    const names = headersOf(headers)
    return html` <div class="row spread">
        <h2 tabindex="-1">${t('records.record', { partition, offset })}</h2>
        <button
          type="button"
          class="icon"
          aria-label=${t('dialog.close')}
          @click=${() => this.dispatchEvent(new CustomEvent('close'))}
        >
          ×
        </button>
      </div>
      <p class="rate">
        ${!isDate(timestamp) ? t('records.noTime') : html`<time datetime=${new Date(timestamp).toISOString()}>${dateTime(timestamp)}</time> · ${t(batch.logAppendTime ? 'records.bit.logAppendTime' : 'records.bit.createTime')}`}
      </p>
      ${batch.control ? html`<p class="note warn" data-control>${controlText(this.row)}</p>` : ''}
      ${this.#data('key', t('record.key'), key)} ${this.#data('value', t('record.value'), value)}
      <section class="record-part">
        <h3>${t('records.headers')}</h3>
        ${
          names.length
            ? html`<dl class="facts-list">
                ${names.map(
                  ([name, one]) =>
                    html`<dt><code class="wrap" dir="auto">${name}</code></dt>
                      <dd>
                        ${one === null ? html`<span class="rate">null</span>` : html`<code class="wrap" dir="auto">${shown(one, forms(one)[0] === 'hex' ? 'hex' : 'text')}</code>`}
                      </dd>`,
                )}
              </dl>`
            : html`<p class="rate">${t('records.noHeaders')}</p>`
        }
      </section>
      <section class="record-part" data-batch>
        <h3>${t('records.batch')}</h3>
        ${this.#batch(batch)}
      </section>
      <details
        class="record-part"
        ?open=${this.bytesOpen}
        @toggle=${(/** @type {Event & { target: HTMLDetailsElement }} */ event) => this.#toggled(event.target)}
      >
        <summary>${t('records.bytes', { size: { bytes: raw.length } })}</summary>
        ${this.bytesOpen ? this.#bytes(batch, raw, offset) : ''}
      </details>
      ${
        app.ledger && !isInternalTopic(this.topic)
          ? html`<section class="record-part">
              <h3>${t('live.trace')}</h3>
              <tabmq-live-trace .topic=${this.topic} .partition=${partition} .offset=${offset}></tabmq-live-trace>
            </section>`
          : ''
      }`
  }

  /** @param {HTMLDetailsElement} details */
  async #toggled(details) {
    this.bytesOpen = details.open
    await this.updateComplete
    await /** @type {View | null} */ (this.querySelector('tabmq-hex'))?.updateComplete
    if (details.open) details.scrollIntoView({ block: 'nearest' })
  }

  /** @param {string} name @param {string} label @param {Uint8Array | null} data */
  #data(name, label, data) {
    const head = (/** @type {unknown} */ tools) =>
      html`<div class="row spread">
        <h3>${label}</h3>
        ${tools}
      </div>`
    if (data === null)
      return html`<section class="record-part" data-part=${name}>
        ${head('')}
        <p class="rate">${name === 'value' ? t('records.tombstone') : t('records.noKey')}</p>
      </section>`
    const possible = forms(data)
    const form = /** @type {'json' | 'text' | 'hex'} */ (
      possible.find((one) => one === this.chosen[name]) ?? possible[0]
    )
    return html`<section class="record-part" data-part=${name}>
      ${head(
        html`<div class="row middle forms">
          <span class="rate">${bytes(data.length)}</span>
          ${possible.map(
            (one) =>
              html`<button
                type="button"
                class="small"
                aria-pressed=${one === form ? 'true' : 'false'}
                aria-label="${label}: ${t(`records.form.${one}`)}"
                @click=${() => {
                  this.chosen = { ...this.chosen, [name]: one }
                }}
              >
                ${t(`records.form.${one}`)}
              </button>`,
          )}
          <button
            type="button"
            class="quiet small"
            aria-label="${label}: ${t('copy.copy')}"
            @click=${() => copy(shown(data, form, Infinity))}
          >
            ${t('copy.copy')}
          </button>
        </div>`,
      )}
      <pre
        class="data as-${form}"
        dir=${form === 'text' ? 'auto' : 'ltr'}
        tabindex="0"
        role="region"
        aria-label=${label}
      ><code>${shown(data, form)}</code></pre>
      ${data.length > SHOWN_BYTES ? html`<p class="rate">${t('records.cut', { shown: { bytes: SHOWN_BYTES }, size: { bytes: data.length } })}</p>` : ''}
    </section>`
  }

  /** @param {import('./reader.js').Batch} batch */
  #batch(batch) {
    const fact = (/** @type {string} */ name, /** @type {string} */ label, /** @type {unknown} */ value) =>
      html`<dt>${label}</dt>
        <dd data-fact=${name}>${value}</dd>`
    return html`<dl class="facts-list">
      ${fact('offsets', t('records.offsets'), t('records.fromTo', { from: batch.baseOffset, to: batch.lastOffset, count: batch.recordCount }))}
      ${fact('compression', t('records.compression'), batch.compression === 'uncompressed' ? t('records.bit.none') : batch.compression)}
      ${fact('size', t('topics.bytes'), bytes(batch.size))}
      ${fact('epoch', t('records.leaderEpoch'), number(batch.leaderEpoch))}
      ${fact('producer', t('records.producer'), batch.producerId < 0 ? t('records.notIdempotent') : batch.control ? t('transactions.producer', { id: String(batch.producerId), epoch: batch.producerEpoch }) : t('records.producerIs', { id: String(batch.producerId), epoch: batch.producerEpoch, first: batch.baseSequence, last: batch.baseSequence + batch.lastOffset - batch.baseOffset }))}
      ${fact('transactional', t('records.transactional'), t(batch.transactional ? 'records.yes' : 'records.no'))}
      ${fact('control', t('records.control'), t(batch.control ? 'records.yes' : 'records.no'))}
      ${fact('crc', 'CRC-32C', html`<code>0x${(batch.crc >>> 0).toString(16).padStart(8, '0')}</code>`)}
    </dl>`
  }

  /** Decodes a batch. The last one is kept. @param {Uint8Array} raw */
  #look(raw) {
    if (this.#looked?.raw === raw) return this.#looked
    try {
      this.#looked = { raw, inspected: inspectBatch(raw), failure: '' }
    } catch (error) {
      this.#looked = { raw, inspected: null, failure: explain(error) }
    }
    return this.#looked
  }

  /** @param {import('./reader.js').Batch} batch @param {Uint8Array} raw @param {number} offset */
  #bytes(batch, raw, offset) {
    const { inspected, failure } = this.#look(raw)
    const place = batch.messages.findIndex((message) => Number(message.offset) === offset)
    return html`${failure ? html`<p class="note bad">${failure}</p>` : ''}
      <tabmq-hex .batch=${raw} .inspected=${inspected} .record=${place}></tabmq-hex>`
  }
}
customElements.define('tabmq-record', RecordView)

/** @param {import('./reader.js').Row} row a control record */
function controlText({ key, value, batch }) {
  const marker = markerOf(key)
  if (!marker) return t('records.controlText')
  const { producerId, producerEpoch } = batch
  const params = { id: String(producerId), epoch: producerEpoch, coordinator: coordinatorEpochOf(value) ?? '–' }
  return `${t(`records.markerText.${marker}`, params)} ${t('records.controlText')}`
}
