// Sends a single record. The form shows its partition before it is sent.
import { html } from 'lit'
import { partitionOfKey } from '../../../sdk/index.js'
import { View } from '../../kit/view.js'
import { Form, field, needed } from '../../kit/field.js'
import { copyAs, emptyState } from '../../kit/parts.js'
import { app } from '../../app.js'
import { duration, number, t } from '../../i18n/index.js'
import { commandsOf } from '../../commands/index.js'
import { keyLabelOf } from '../../source/receipts.js'
import { produceDelayReason } from '../../state/delay-reasons.js'
import { schemas, scopesOfTopic } from '../../state/schemas.js'
import { Encoder } from '../schemas/encoder.js'
import { fileButton } from '../schemas/file-button.js'
import { plainWarning } from '../schemas/plain-warning.js'
import { recordsLink } from './topic.js'

const SENT_SHOWN = 5
/** The most partitions that are drawn. For more there is only the text. */
const CELLS_MAX = 48

class ByHand extends View {
  static slices = ['topics', 'page']
  static properties = { chosen: {}, subject: {} }
  /**
   * The latest sends, newest first.
   * @type {{ topic: string, partition: number, offset: string, key: string | null }[]}
   */
  #sent = []
  /** Those of the chosen topic. @type {{ of: string, key: Encoder, value: Encoder } | undefined} */
  #made

  constructor() {
    super()
    /** The topic that the address names. */
    this.chosen = ''
    /** The subject that the address names for the value. */
    this.subject = ''
    this.form = new Form(
      this,
      { topic: '', partition: '', acks: '-1', key: '', value: 'hello', headers: '', tombstone: false },
      {
        topic: needed(),
        partition: (text) => this.#wrongPartition(text),
        key: (text) => this.#misfit('key', text),
        value: (text, { tombstone }) => (tombstone ? '' : this.#misfit('value', text)),
        headers: (text) => headersOf(text).wrong,
      },
    )
    this.producer = app.kafka.producer()
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('chosen') && this.chosen) this.form.values.topic = this.chosen
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(schemas.onChange(() => this.requestUpdate()))
  }

  get #encoders() {
    const [{ values, errors }, before] = [this.form, this.#made]
    const named = !this.chosen || this.chosen === values.topic ? this.subject : ''
    const of = `${values.topic} ${named}`
    if (before?.of === of) return before
    const make = (/** @type {'key' | 'value'} */ part, /** @type {string} */ untouched, subject = '') => {
      const isWanted = Boolean(subject || before?.[part].isOn)
      before?.[part].close()
      if (values[part] === before?.[part].untouched) values[part] = untouched
      errors[part] = ''
      const encoder = new Encoder(part, { bytes: null, scopes: [{ part, name: values.topic }] })
      return Object.assign(encoder, { untouched, isWanted, preferred: [subject, `${values.topic}-${part}`] })
    }
    return (this.#made = { of, key: make('key', ''), value: make('value', 'hello', named) })
  }

  /** Throws if the text does not fit the chosen schema. @param {'key' | 'value'} part @param {string} text */
  #encoded(part, text) {
    return this.#encoders[part].isOn && (text || part === 'value') ? this.#encoders[part].encode(text) : text
  }

  /** @param {'key' | 'value'} part @param {string} text */
  #misfit(part, text) {
    try {
      this.#encoded(part, text)
      return ''
    } catch (error) {
      return error.message
    }
  }

  render() {
    const topics = app.store.userTopics()
    const { values } = this.form
    if (!topics.includes(values.topic))
      values.topic = topics.find((topic) => topic === app.store.selectedTopic) ?? topics[0] ?? ''
    if (topics.length === 0) {
      return html`<section class="panel">
        <h2>${t('produce.byHand')}</h2>
        ${emptyState(t('produce.noTopic'), html`<a class="button" href="#/topics">${t('produce.makeTopic')}</a>`)}
      </section>`
    }
    const { key, value } = this.#encoders
    const choices = [value, key].map((one) => one.view(this.form))
    return html`<section class="panel">
      <h2>${t('produce.byHand')}</h2>
      <form
        novalidate
        class="stacked"
        data-form="produce"
        @submit=${(/** @type {SubmitEvent} */ event) =>
          this.form.submit(event, (given, signal) => this.#send(given, signal), {
            why: () => produceDelayReason(this.producer.waiting()),
          })}
      >
        <div class="row">
          ${field(this.form, 'topic', { label: t('topics.topic'), type: 'select', options: topics })}
          ${field(this.form, 'key', { label: t('record.key'), width: 16, mono: true, placeholder: t('produce.noKey') })}
          ${field(this.form, 'partition', { label: t('topics.partition'), width: 8, placeholder: t('produce.byKey') })}
        </div>
        ${field(this.form, 'value', { label: t('record.value'), type: 'textarea', mono: true, rows: value.isOn ? 8 : 4, disabled: values.tombstone })}
        ${choices.some(Boolean) ? html`<div class="row">${choices}</div>` : ''}
        ${plainWarning(values.topic, { key: values.key && !key.isOn, value: !values.tombstone && !value.isOn })}
        <details>
          <summary>${t('produce.headers')}</summary>
          ${field(this.form, 'headers', { label: t('produce.headersLabel'), type: 'textarea', mono: true, placeholder: 'trace-id: 42' })}
          <div class="row">
            ${field(this.form, 'acks', { label: 'acks', type: 'select', options: [{ value: '-1', label: 'all' }, '1', '0'] })}
            ${field(this.form, 'tombstone', { label: t('produce.tombstone'), type: 'checkbox', hint: values.tombstone ? t('produce.tombstoneHint') : '' })}
          </div>
        </details>
        ${this.#target()}
        <div class="row">
          <button class="primary" ?disabled=${this.form.busy}>${t('produce.send')}</button
          >${key.isOn || value.isOn ? '' : copyAs(commandsOf([{ what: 'send', given: [sendOf(values)] }]))}${fileButton(scopesOfTopic(values.topic))}
        </div>
      </form>
      ${this.form.note('produce')}
      ${
        this.#sent.length
          ? html`<ol class="sent" aria-label=${t('produce.latest')}>
              ${this.#sent.map(
                ({ key, ...place }) =>
                  html`<li>
                    ${recordsLink(place, t('produce.receipt', place))}
                    <bdi class="mono">${key ?? t('produce.noKeyShort')}</bdi>
                  </li>`,
              )}
            </ol>`
          : ''
      }
    </section>`
  }

  /** The partition that the record would go to, with the reason. */
  #target() {
    const { topic, partition, key } = this.form.values
    const partitions = app.store.sources.partitions(topic)
    const count = partitions.length
    if (count === 0 || this.#misfit('key', key)) return ''
    const chosen = String(partition).trim()
    if (chosen && this.#wrongPartition(chosen)) return ''
    const at = chosen ? Number(chosen) : key ? partitionOfKey(this.#encoded('key', key), count) : null
    const leader = at === null ? null : partitions[at]?.leader
    const why = chosen
      ? t('produce.target.chosen', { partition: at })
      : key
        ? t('produce.target.key', { partition: at, count })
        : t('produce.target.none', { count })
    return html`<div class="target" data-target=${at ?? ''} role="status">
      ${count <= CELLS_MAX ? html`<div class="cells" aria-hidden="true">${partitions.map((_, index) => html`<span class="cell ${index === at ? 'on' : at === null ? 'maybe' : ''}">${index}</span>`)}</div>` : ''}
      <p>
        ${why}
        ${at === null ? '' : leader === null || leader === undefined ? html`<b class="bad">${t('produce.target.noLeader')}</b>` : t('produce.target.leader', { id: leader })}
      </p>
    </div>`
  }

  /** @param {string} text */
  #wrongPartition(text) {
    if (!String(text).trim()) return ''
    const count = app.store.sources.partitions(this.form.values.topic).length
    const value = Number(text)
    if (Number.isInteger(value) && value >= 0 && value < count) return ''
    return t('produce.wrongPartition', { topic: this.form.values.topic, last: number(count - 1) })
  }

  /** @param {Record<string, any>} values @param {AbortSignal} signal */
  async #send(values, signal) {
    const { topic, key } = values
    const began = performance.now()
    const value = values.tombstone ? null : this.#encoded('value', values.value)
    const sent = this.producer.send(sendOf({ ...values, key: this.#encoded('key', key), value }))
    // After Cancel the record must not be sent any more.
    signal.addEventListener('abort', async () => {
      await this.producer.disconnect({ force: true })
      await this.producer.connect()
    })
    const [result] = await sent
    app.store.selectedTopic = topic
    // With acks=0 there is no acknowledgement.
    if (!result) return t('produce.sent', { topic })
    const { partition, baseOffset: offset } = result
    if (offset === undefined) return t('produce.ackedTwice', { topic, partition })
    this.#sent = [{ topic, partition, offset, key: key ? keyLabelOf(key) : null }, ...this.#sent].slice(0, SENT_SHOWN)
    return t('produce.acked', { topic, partition, offset: Number(offset), took: duration(performance.now() - began) })
  }
}
customElements.define('tabmq-by-hand', ByHand)

/** Converts the form's values to a producer's `send`. @param {Record<string, any>} values */
function sendOf({ topic, partition, acks, key, value, headers, tombstone }) {
  const message = {
    key: key || null,
    value: tombstone ? null : value,
    ...(headers.trim() && { headers: asObject(headersOf(headers).list) }),
  }
  if (String(partition).trim()) Object.assign(message, { partition: Number(partition) })
  return { topic, acks: Number(acks), messages: [message] }
}

/**
 * Parses headers: `name: value`, one per line.
 * @param {string} text @returns {{ list: [string, string][], wrong: string }}
 */
function headersOf(text) {
  /** @type {[string, string][]} */
  const list = []
  for (const [index, line] of text.split('\n').entries()) {
    if (line.trim() === '') continue
    const colon = line.indexOf(':')
    const name = line.slice(0, colon).trim()
    if (colon < 0 || name === '') return { list, wrong: t('produce.wrongHeader', { line: index + 1 }) }
    list.push([name, line.slice(colon + 1).trim()])
  }
  return { list, wrong: '' }
}

/** Converts headers to an object. A repeated name gets a list. @param {[string, string][]} list */
function asObject(list) {
  /** @type {Map<string, string[]>} */
  const headers = new Map()
  for (const [name, value] of list) {
    const values = headers.get(name) ?? []
    headers.set(name, values)
    values.push(value)
  }
  return Object.fromEntries([...headers].map(([name, values]) => [name, values.length > 1 ? values : values[0]]))
}
