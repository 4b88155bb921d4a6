// A notice above every view while the quorum has no majority: the cause, the effect, and what to do. The views of
// RabbitMQ and ActiveMQ have no quorum to show, so they get one sentence on how tabmq stores its queues.
import { html } from 'lit'
import { navigate } from '../kit/router.js'
import { View } from '../kit/view.js'
import { attempt } from '../kit/toasts.js'
import { app } from '../app.js'
import { t } from '../i18n/index.js'
import { BROKER_NAMES } from '../shell/broker.js'
import { isDown } from '../state/brokers.js'
import { queueServerStatus } from '../state/queue-server.js'
import { lasting } from './last-known.js'

/** @param {import('../shell/broker.js').Broker} broker */
export const storedInKafka = (broker) => t('storedInKafka.why', { broker: BROKER_NAMES[broker] })

/**
 * What lets the Kafka brokers store the queues again.
 * @returns {import('./next-step.js').Offer}
 */
export function kafkaRepair() {
  const down = app.store.brokers().filter(isDown)
  if (!down.length || !app.source.can('controlBrokers'))
    return { step: 'links', text: t('storedInKafka.inspect'), run: () => navigate('#/network') }

  const text = t('storedInKafka.start')
  const startAll = () => Promise.all(down.map(({ id }) => app.source.start(id)))
  return { step: 'brokers', text, run: () => attempt(text, startAll) }
}

/** The notice that the quorum has no majority. */
class Condition extends View {
  static slices = ['page', 'brokers', 'links']
  static properties = { broker: {} }

  constructor() {
    super()
    /** @type {import('../shell/broker.js').Broker} */
    this.broker = 'kafka'
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(queueServerStatus.onChange(() => this.requestUpdate()))
  }

  render() {
    return this.broker === 'kafka' ? this.#ofQuorum() : this.#ofQueueServer()
  }

  #ofQueueServer() {
    if (!queueServerStatus.lacksBrokers) return ''
    const { text, run } = kafkaRepair()
    return html`<section class="condition" data-condition="queues" aria-label=${t('condition.title')}>
      <p role="status">${storedInKafka(this.broker)}</p>
      <button type="button" @click=${run}>${text}</button>
    </section>`
  }

  #ofQuorum() {
    const { sources } = app.store
    const silence = sources.controller()
    if (silence?.why !== 'majority') return ''
    const { voters, up, together, majority } = sources.quorum()
    const down = voters.filter((id) => !up.includes(id))
    return html`<section class="condition" data-condition="majority" aria-label=${t('condition.title')}>
      <p role="status">
        <b>${t('condition.majority', { up: together, count: voters.length, majority })}</b>
        ${t('condition.meaning')}
      </p>
      ${lasting(silence.since)}
      <div class="row">
        ${down.map(
          (id) =>
            html`<button
              type="button"
              data-start=${id}
              @click=${() => attempt(t('broker.startingOne', { id }), () => app.source.start(id))}
            >
              ${t('condition.start', { id })}
            </button>`,
        )}
        ${together < up.length ? html`<a class="button" href="#/network">${t('condition.links')}</a>` : ''}
      </div>
    </section>`
  }
}
customElements.define('tabmq-condition', Condition)
