// The button that each Play shows for its presets: `<tabmq-presets broker="rabbitmq"></tabmq-presets>`. When a preset
// has been set up, it dispatches a bubbling `preset` event, whose detail is an `AppliedPreset`. The presets load on
// demand.
// An address such as `#/map?preset=saga` chooses one.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { route } from '../../kit/router.js'
import { toast } from '../../kit/toasts.js'
import { View } from '../../kit/view.js'

/**
 * @typedef {object} AppliedPreset
 * @property {string} id
 * @property {string} [topic] Kafka's topic to show
 * @property {string} [vhost] RabbitMQ's virtual host to show
 * @property {() => string} hint a sentence on what to try
 */

/** The element `<tabmq-presets>`, which opens the choice of presets. */
class PresetMenu extends View {
  static properties = { broker: {} }

  constructor() {
    super()
    /** @type {'kafka' | 'rabbitmq' | 'activemq'} */
    this.broker = 'kafka'
  }

  render() {
    return html`<button
      type="button"
      class="small"
      data-do="presets"
      aria-haspopup="dialog"
      @click=${() => this.#open()}
    >
      ${t('play.presets')}
    </button>`
  }

  updated() {
    const id = route().query.get('preset')
    if (!id || !this.isConnected) return
    // Neither a reload nor Back may start it again.
    history.replaceState(history.state, '', location.hash.split('?')[0])
    this.#open(id)
  }

  /** @param {string} [id] */
  async #open(id) {
    // Play may draw this element again while a preset is set up.
    const view = this.closest('.view')
    const chooser = await import('./chooser.js').catch(() => toast(t('start.files'), 'bad'))
    const detail = await chooser?.choosePreset(this.broker, id)
    if (detail) (this.isConnected ? this : view)?.dispatchEvent(new CustomEvent('preset', { bubbles: true, detail }))
  }
}
customElements.define('tabmq-presets', PresetMenu)
