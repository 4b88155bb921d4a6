// Generators: a form to start one, and a card for each.
import { html } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { useStyles } from '../../kit/styles.js'
import { termLine } from '../../kit/terms.js'
import { View } from '../../kit/view.js'
import { Form, field, topicName, wholeNumber } from '../../kit/field.js'
import { copyAs } from '../../kit/parts.js'
import { app } from '../../app.js'
import { bytes, duration, explain, number, t } from '../../i18n/index.js'
import { DEFAULTS, list, onGenerators, remove, start, stop } from '../../work/generators.js'
import { commandsOf } from '../../commands/index.js'
import { CODECS } from '../../commands/quoting.js'
import { hindranceOfRecords } from '../../state/hindrances.js'

useStyles('../workers.css', import.meta.url)

const DISTRIBUTIONS = ['uniform', 'zipf', 'hot', 'none']
/** What each preset changes in DEFAULTS. @type {Record<string, Partial<GeneratorSpec>>} */
const PRESETS = {
  gentle: { rate: 20, keys: 10 },
  hot: { rate: 1000, distribution: 'hot', size: 200 },
  fast: { rate: 50_000, distribution: 'zipf', keys: 10_000, producers: 2, linger: 20 },
  million: { rate: 100_000, keys: 1000, producers: 2, size: 50, linger: 20, count: 1_000_000 },
}

/** @typedef {import('../../work/generators.js').GeneratorSpec} GeneratorSpec */

class Generators extends View {
  static slices = ['topics', 'page']
  static properties = { chosen: {} }

  constructor() {
    super()
    /** The topic that the address names. */
    this.chosen = ''
    this.form = new Form(this, valuesOf('gentle'), {
      topic: topicName,
      rate: wholeNumber(1, 1_000_000),
      keys: (text, { distribution }) => (distribution === 'none' ? '' : wholeNumber(1, 1_000_000)(text, {})),
      size: wholeNumber(1, 900_000),
      producers: wholeNumber(1, 16),
      linger: wholeNumber(0, 60_000),
      batchSize: wholeNumber(1, 16 << 20),
      count: (text) => (String(text).trim() === '' ? '' : wholeNumber(1, 1_000_000_000)(text, {})),
    })
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(onGenerators(() => this.requestUpdate()))
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('chosen') && this.chosen) this.form.values.topic = this.chosen
  }

  render() {
    const { form } = this
    const keyless = form.values.distribution === 'none'
    const canBeIdempotent = form.values.acks === '-1'
    return html`<section class="panel">
      <h2>${t('produce.generators')}</h2>
      <p class="hint">${t('produce.generatorsHint')}</p>
      <div class="row middle presets" role="group" aria-label=${t('produce.presets')}>
        ${Object.keys(PRESETS).map((name) => html`<button type="button" class="small" data-preset=${name} @click=${() => this.#preset(name)}>${t(`produce.preset.${name}`)}</button>`)}
      </div>
      <form
        novalidate
        class="stacked"
        data-form="generator"
        @submit=${(/** @type {SubmitEvent} */ event) => form.submit(event, (values) => this.#start(values))}
      >
        <div class="row">
          ${field(form, 'topic', { label: t('topics.topic'), width: 12, list: app.store.userTopics() })}
          ${field(form, 'rate', { label: t('produce.rate'), type: 'number', width: 8 })}
          ${field(form, 'size', { label: t('produce.size'), type: 'number', width: 7 })}
          ${field(form, 'distribution', { label: t('produce.distribution'), type: 'select', options: DISTRIBUTIONS.map((value) => ({ value, label: t(`produce.distribution.${value}`) })) })}
          ${field(form, 'acks', { label: 'acks', type: 'select', options: [{ value: '-1', label: 'all' }, '1', '0'] })}
        </div>
        <details>
          <summary>${t('produce.more')}</summary>
          <div class="row">
            ${field(form, 'keys', { label: t('produce.keys'), type: 'number', width: 8, disabled: keyless })}
            ${field(form, 'producers', { label: t('produce.producers'), type: 'number', width: 4 })}
            ${field(form, 'count', { label: t('produce.count'), type: 'number', width: 10, placeholder: t('produce.endless') })}
            ${field(form, 'linger', { label: 'linger.ms', type: 'number', width: 6 })}
            ${field(form, 'batchSize', { label: 'batch.size', type: 'number', width: 9 })}
            ${field(form, 'compression', { label: 'compression.type', type: 'select', options: Object.entries(CODECS).map(([value, label]) => ({ value, label })) })}
            ${canBeIdempotent ? field(form, 'idempotent', { label: 'enable.idempotence', type: 'checkbox' }) : html`<p class="hint">${t('produce.idempotentAcks')}</p>`}
          </div>
          ${termLine('acks', 'key', 'batch', 'linger', 'idempotence')}
        </details>
        <div class="row">
          <button class="primary" ?disabled=${form.busy}>${t('produce.start')}</button
          >${copyAs(commandsOf([{ what: 'generate', given: [specOf(form.values)] }]))}
        </div>
      </form>
      ${form.note('generator')}
      <div class="workers">
        ${repeat(
          list(),
          ({ id }) => id,
          (generator) => this.#card(generator),
        )}
      </div>
    </section>`
  }

  /** @param {any} generator of work/generators.js */
  #card({ id, spec, state, error, figures }) {
    const runs = ['starting', 'running', 'stopping'].includes(state)
    const failure = error ?? figures?.error
    const figure = (/** @type {string} */ name, /** @type {unknown} */ value, tone = '', label = name) =>
      html`<div class="figure">
        <dt>${t(`produce.figure.${label}`)}</dt>
        <dd><b class=${tone} data-figure=${name}>${value}</b></dd>
      </div>`
    // With acks=0 it is unknown whether a record was written.
    const unacked = spec.acks === 0
    const waiting = runs ? figures?.waiting : null
    return html`<article
      class="worker ${state}"
      data-generator=${id}
      aria-label=${t('produce.generator', { topic: spec.topic })}
    >
      <header class="row spread">
        <h3><a href="#/topics/${encodeURIComponent(spec.topic)}">${spec.topic}</a></h3>
        <span class="state">${t(state === 'crashed' ? 'state.killed' : `work.${state}`)}</span>
      </header>
      <p class="hint">${this.#inWords(spec)}</p>
      <dl class="figures">
        ${figure('rate', t('produce.perSecond', { rate: figures?.perSecond ?? 0 }), '', unacked ? 'sentRate' : 'rate')}
        ${figure('sent', number(figures?.sent ?? 0))}
        ${figure('acked', unacked ? t('produce.notAsked') : number(figures?.acked ?? 0))}
        ${figure('failed', number(figures?.failed ?? 0), figures?.failed ? 'bad' : '')}
        ${figure('latency', figures?.medianMs == null ? '–' : t('produce.latency', { median: duration(figures.medianMs), high: duration(figures.highMs) }))}
      </dl>
      ${spec.count ? html`<progress aria-label=${t('produce.progress')} max=${spec.count} .value=${figures?.sent ?? 0}></progress>` : ''}
      ${figures?.skipped ? html`<p class="note warn">${t('produce.skipped', { count: figures.skipped })}</p>` : ''}
      ${!runs && !unacked && figures?.inFlight ? html`<p class="note warn" data-unanswered>${t('produce.unanswered', { count: figures.inFlight })}</p>` : ''}
      ${waiting ? html`<p class="note warn" data-waiting>${t('produce.waiting', { took: duration(waiting.ms) })} ${hindranceOfRecords(waiting)}</p>` : ''}
      <p class="note bad" role="status">${failure ? explain(failure) : ''}</p>
      <div class="row">
        ${
          runs
            ? html`<button
                type="button"
                class="danger"
                data-do="stop"
                ?disabled=${state === 'stopping'}
                @click=${() => stop(id)}
              >
                ${t('produce.stop')}
              </button>`
            : html`<button type="button" data-do="again" @click=${() => this.#again(id, spec)}>
                  ${t('produce.again')}
                </button>
                <button type="button" data-do="remove" @click=${() => remove(id)}>${t('produce.remove')}</button>`
        }
        ${copyAs(commandsOf([{ what: 'generate', given: [spec] }]))}
      </div>
    </article>`
  }

  /** @param {GeneratorSpec} spec */
  #inWords({ rate, distribution, keys, size, producers, acks, linger, compression, idempotent }) {
    const parts = [
      t('produce.spec.rate', { rate, size: { bytes: size } }),
      distribution === 'none'
        ? t('produce.noKey')
        : `${t('produce.spec.keys', { count: keys })}, ${t(`produce.distribution.${distribution}`)}`,
      t('produce.spec.producers', { count: producers }),
      `acks=${acks === -1 ? 'all' : acks}`,
      `linger.ms=${linger}`,
    ]
    if (compression) parts.push(CODECS[compression])
    if (!idempotent) parts.push(t('produce.spec.notIdempotent'))
    return parts.join(' · ')
  }

  /** @param {string} name */
  #preset(name) {
    for (const [field, value] of Object.entries(valuesOf(name))) if (field !== 'topic') this.form.set(field, value)
  }

  /** @param {Record<string, any>} values */
  async #start(values) {
    const spec = specOf(values)
    await start(spec)
    app.store.selectedTopic = spec.topic
    return t('produce.started', { topic: spec.topic, size: bytes(spec.rate * spec.size) })
  }

  /** @param {string} id @param {GeneratorSpec} spec */
  async #again(id, spec) {
    await start(spec, id).catch((error) => this.form.say(explain(error), 'bad'))
  }
}
customElements.define('tabmq-generators', Generators)

/** The values of the form. @param {string} preset */
function valuesOf(preset) {
  const { idempotent, count, ...others } = { ...DEFAULTS, ...PRESETS[preset] }
  const texts = Object.entries({ ...others, count: count || '' }).map(([name, value]) => [name, String(value)])
  return { ...Object.fromEntries(texts), idempotent }
}

/** As in Kafka's producer, other acks than `all` turn idempotence off. @param {Record<string, any>} values @returns {GeneratorSpec} */
function specOf(values) {
  const { topic, distribution } = values
  const idempotent = values.idempotent && values.acks === '-1'
  const numbers = Object.fromEntries(
    ['rate', 'count', 'keys', 'size', 'producers', 'acks', 'linger', 'batchSize', 'compression'].map((name) => [
      name,
      Number(values[name]),
    ]),
  )
  return /** @type {any} */ ({ ...DEFAULTS, ...numbers, topic, distribution, idempotent })
}
