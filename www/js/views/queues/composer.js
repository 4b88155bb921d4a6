// The form from which the user publishes.
import { html } from 'lit'
import { live } from 'lit/directives/live.js'
import { t } from '../../i18n/index.js'
import { publish } from '../../queues/clients.js'
import { SAMPLE_WORDS } from '../../queues/example.js'
import { exchangeName } from '../picture/queues/cards.js'
import { exchangesOf, headersOf, shortText } from './dialogs.js'
import { Outbox } from './outbox.js'

/** @typedef {import('../../kit/field.js').Entered} Entered */

const SUGGESTIONS_MAX = 3

export class Composer {
  #host
  #outbox
  /** What the user has chosen; null until then. @type {string | null} */ #exchange = null
  /** @type {string | null} */ #key = null
  #headers = ''

  /** @param {import('./stage.js').Stage} host */
  constructor(host) {
    this.#host = host
    this.#outbox = new Outbox(host)
  }

  /** The chosen exchange; else the first that has bindings and takes no dead letters; else the default one. */
  get exchange() {
    const { scene } = this.#host
    const names = exchangesOf(scene)
    if (this.#exchange === '' || names.includes(this.#exchange ?? '')) return String(this.#exchange)
    const sources = new Set(scene.bindings.map(({ source }) => source))
    for (const queue of scene.queues) sources.delete(queue.dead_letter_exchange ?? '')
    return names.find((name) => sources.has(name)) ?? ''
  }

  /** @param {string | null} exchange @param {string | null} [key] */
  choose(exchange, key = null) {
    ;[this.#exchange, this.#key, this.#outbox.error] = [exchange, key, () => '']
    this.#host.requestUpdate()
  }

  /** Keys that have a route. @param {string} exchange @param {string | undefined} type */
  #suggestions(exchange, type) {
    const { queues, bindings } = this.#host.scene
    const filled = (/** @type {string} */ key) => key.replace(/(?<=^|\.)[*#](?=\.|$)/g, SAMPLE_WORDS.get(key) ?? 'x')
    const keys = exchange
      ? bindings.flatMap(({ source, routing_key: key }) =>
          source !== exchange ? [] : type === 'topic' ? filled(key) : key,
        )
      : queues.map(({ name }) => name)
    // The key for a binding of wildcards alone says nothing, so it comes last.
    const isVague = (/** @type {string} */ key) => Number(type === 'topic' && /^x(\.x)*$/.test(key))
    return [...new Set(keys)]
      .filter(Boolean)
      .sort((a, b) => isVague(a) - isVague(b))
      .slice(0, SUGGESTIONS_MAX)
  }

  /** @param {Event} event @param {string} exchange @param {string} key @param {string} headers */
  #submit(event, exchange, key, headers) {
    const { vhost } = this.#host
    const send = (/** @type {string} */ text) => publish(vhost, { exchange, key, text, headers: headersOf(headers) })
    return this.#outbox.submit(event, () => shortText(key, {}), send)
  }

  view() {
    const { exchange } = this
    const { scene } = this.#host
    const type = scene.exchanges.find(({ name }) => name === exchange)?.type
    const suggestions = this.#suggestions(exchange, type)
    const key = this.#key ?? suggestions[0] ?? ''
    const headers = type === 'headers' ? this.#headers : ''
    return html`<form
      class="play-form queue-form"
      autocomplete="off"
      @submit=${(/** @type {Event} */ event) => this.#submit(event, exchange, key, headers)}
    >
      <label
        >${t('play.message')}
        <input name="message" dir="auto" enterkeyhint="send" placeholder=${key.split('.').at(-1) || t('queues.hello')}
      /></label>
      <label class="queue-address"
        >${t('queues.exchange')}
        <select name="exchange" @change=${(/** @type {Entered} */ { target }) => this.choose(target.value)}>
          ${[...exchangesOf(scene), ''].map((name) => html`<option value=${name} .selected=${live(name === exchange)}>${exchangeName(name)}</option>`)}
        </select></label
      >
      <label class="queue-address"
        >${t('queues.routingKey')}
        <input
          name="key"
          class="mono"
          dir="auto"
          spellcheck="false"
          autocapitalize="off"
          .value=${live(key)}
          @input=${(/** @type {Entered} */ { target }) => this.choose(exchange, target.value)}
      /></label>
      ${
        type === 'headers'
          ? html`<label class="queue-address"
              >${t('queues.headers')}
              <input
                name="headers"
                class="mono"
                .value=${headers}
                @input=${(/** @type {Entered} */ { target }) => {
                  this.#headers = target.value
                  this.#host.requestUpdate()
                }}
            /></label>`
          : ''
      }
      <div class="queue-keys whole" role="group" aria-label=${t('queues.suggestions')}>
        ${suggestions.map((one) => html`<button type="button" aria-pressed=${one === key} @click=${() => this.choose(exchange, one)}>${one}</button>`)}
      </div>
      <button class="primary">${t('play.send')}</button>
      <p class="note bad whole" role="alert" data-note="send">${this.#outbox.error()}</p>
    </form>`
  }
}
