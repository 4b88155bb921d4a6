// Lets clients outside the browser use this cluster, through `npx tabmq attach`.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { Form, field } from '../../kit/field.js'
import { copy } from '../../kit/parts.js'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { broker } from '../../shell/broker.js'

const COMMANDS = {
  kafka: 'npx tabmq attach',
  rabbitmq: 'npx tabmq attach --amqp-port 5672',
  activemq: 'npx tabmq attach --stomp-port 61613 --openwire-port 61616',
}

/** The panel that connects clients outside the browser. */
class Clients extends View {
  static slices = ['page']

  constructor() {
    super()
    this.form = new Form(
      this,
      { url: '' },
      { url: (text) => (/^\s*wss?:\/\/[^/]+\/attach\/\w+\s*$/.test(text) ? '' : t('clients.notAddress')) },
    )
  }

  render() {
    const { attached } = app.source.cluster
    return attached ? this.#connected(attached) : this.#invitation()
  }

  #invitation() {
    const command = COMMANDS[broker()]
    return html`<p class="hint">${t('clients.hint')}</p>
      <div class="row middle">
        <code>${command}</code
        ><button type="button" class="quiet small" @click=${() => copy(command)}>${t('copy.copy')}</button>
      </div>
      <form
        novalidate
        data-form="attach"
        @submit=${(/** @type {SubmitEvent} */ event) => this.form.submit(event, ({ url }) => this.#attach(url.trim()))}
      >
        ${field(this.form, 'url', { label: t('clients.address'), placeholder: 'ws://127.0.0.1:…', width: 40, mono: true })}
        <button ?disabled=${this.form.busy}>${t('clients.connect')}</button>
        ${this.form.note('attach')}
      </form>`
  }

  /** @param {string[]} addresses */
  #connected(addresses) {
    return html`<p role="status" data-note="attached">${t('clients.connected')}</p>
      <ul class="mono">
        ${addresses.map((address) => html`<li>${address}</li>`)}
      </ul>
      ${broker() === 'kafka' ? '' : html`<p class="hint">${t('clients.queuePorts')}</p>`}
      <div class="row middle">
        <button type="button" @click=${() => copy(addresses.join())}>${t('copy.copy')}</button>
        <button type="button" class="quiet" data-do="detach" @click=${() => app.source.cluster.detach()}>
          ${t('clients.disconnect')}
        </button>
      </div>`
  }

  /** @param {string} url */
  async #attach(url) {
    try {
      await app.source.cluster.attach(url)
      this.form.set('url', '')
    } catch (error) {
      throw error.code === 'EADDRINUSE'
        ? new Error(t('clients.portInUse', { port: String(error.port) }), { cause: error })
        : error
    }
  }
}
customElements.define('tabmq-clients', Clients)
