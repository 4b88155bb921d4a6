// The form from which the user sends to a queue or a topic.
import { html } from 'lit'
import { live } from 'lit/directives/live.js'
import { t } from '../../../i18n/index.js'
import { wholeNumber } from '../../../kit/field.js'
import { send } from '../../../queues/jms/clients.js'
import { destinationsOf, parseStompName, stompName } from '../../../queues/jms/destination.js'
import { SAMPLES } from '../../../queues/jms/example.js'
import { Outbox } from '../outbox.js'
import { propertiesOf, propertyList } from './properties.js'

/**
 * @typedef {import('../../../queues/jms/destination.js').Destination} Destination
 * @typedef {import('../../../queues/jms/example.js').Sample} Sample
 * @typedef {import('../../../kit/field.js').Entered} Entered
 */

const DELAY_SECONDS_MAX = 86_400

export class Composer {
  #host
  #outbox
  /** As STOMP writes it; '' until the user has chosen. */ #chosen = ''
  /** What the user has changed; null while it is the first sample. @type {Sample | null} */ #draft = null
  #delay = ''

  /** @param {import('../stage.js').Stage & { drawn: import('../../picture/queues/types.js').Scene }} host */
  constructor(host) {
    this.#host = host
    this.#outbox = new Outbox(host)
  }

  /** @returns {Destination | undefined} */
  get destination() {
    const all = destinationsOf(this.#host.drawn)
    return all.find((one) => stompName(one) === this.#chosen) ?? all[0]
  }

  /** @param {Destination} destination */
  choose(destination) {
    ;[this.#chosen, this.#draft, this.#outbox.error] = [stompName(destination), null, () => '']
    this.#host.requestUpdate()
  }

  /** @param {Event} event @param {Destination | undefined} to @param {Sample} draft */
  #submit(event, to, { properties, group }) {
    const delay = this.#delay.trim()
    const wrongDelay = () => delay && wholeNumber(0, DELAY_SECONDS_MAX)(delay, {})
    const fault = () =>
      !to
        ? t('activemq.say.empty')
        : propertyList(properties) || (wrongDelay() && `${t('activemq.delaySeconds')}: ${wrongDelay()}`)
    const headers = {
      ...propertiesOf(properties),
      ...(group && to?.kind === 'queue' && { JMSXGroupID: group }),
      ...(Number(delay) > 0 && { AMQ_SCHEDULED_DELAY: String(Number(delay) * 1000) }),
    }
    return this.#outbox.submit(event, fault, async (text) => to && send(to, text, headers))
  }

  view() {
    const to = this.destination
    const samples = (to && SAMPLES.get(stompName(to))) ?? []
    const draft = this.#draft ?? samples[0] ?? { label: '', properties: '' }
    const change = (/** @type {Sample} */ changed) => {
      // What was typed is for this destination, also when a new one comes first.
      ;[this.#draft, this.#chosen] = [changed, to ? stompName(to) : '']
      this.#host.requestUpdate()
    }
    /** @type {(name: string, label: string, value: string, set: (text: string) => void, look?: string) => unknown} */
    const input = (name, label, value, set, look = '') =>
      html`<label class="queue-address ${look}"
        >${label}
        <input
          name=${name}
          class="mono"
          dir="auto"
          spellcheck="false"
          autocapitalize="off"
          .value=${live(value)}
          @input=${(/** @type {Entered} */ { target }) => set(target.value)}
      /></label>`
    const isChosen = (/** @type {Sample} */ one) =>
      one.properties === draft.properties && (one.group ?? '') === (draft.group ?? '')
    return html`<form
      class="play-form queue-form jms-form"
      autocomplete="off"
      @submit=${(/** @type {Event} */ event) => this.#submit(event, to, draft)}
    >
      <label
        >${t('play.message')}
        <input
          name="message"
          dir="auto"
          enterkeyhint="send"
          placeholder=${(samples.find(isChosen) ?? draft).label || t('queues.hello')}
      /></label>
      <div class="queue-keys whole" role="group" aria-label=${t('activemq.samples')}>
        ${samples.map((one) => html`<button type="button" aria-pressed=${isChosen(one)} @click=${() => change(one)}>${one.label}</button>`)}
      </div>
      <label class="queue-address"
        >${t('activemq.destination')}
        <select
          name="destination"
          @change=${(/** @type {Entered} */ { target }) => this.choose(parseStompName(target.value))}
        >
          ${destinationsOf(this.#host.drawn)
            .map(stompName)
            .map(
              (name) => html`<option value=${name} .selected=${live(name === (to && stompName(to)))}>${name}</option>`,
            )}
        </select></label
      >
      ${input('properties', t('activemq.propertyList'), draft.properties, (properties) => change({ ...draft, properties }))}
      ${to?.kind === 'topic' ? '' : input('group', t('activemq.group'), draft.group ?? '', (group) => change({ ...draft, group }), 'half')}
      ${input('delay', t('activemq.delaySeconds'), this.#delay, (text) => (this.#delay = text), 'half')}
      <button class="primary">${t('play.send')}</button>
      <p class="note bad whole" role="alert" data-note="send">${this.#outbox.error()}</p>
    </form>`
  }
}
