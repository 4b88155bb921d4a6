// A notice above every view while the storage of a broker does not answer.
import { html } from 'lit'
import { View } from '../kit/view.js'
import { app } from '../app.js'
import { reasonOf, t } from '../i18n/index.js'

/** The notice that a broker's storage does not answer. */
class StalledStorage extends View {
  static slices = ['brokers']

  render() {
    const stalled = [...(app.store?.stalled ?? [])]
    if (stalled.length === 0) return ''
    return html`<section class="full-storage" role="alert" data-stalled>
      <p><b>${t('stalled.title')}</b> ${t('stalled.text')}</p>
      <ul>
        ${stalled.map(([id, event]) => html`<li>${t('stalled.broker', { id, reason: reasonOf(event) })}</li>`)}
      </ul>
    </section>`
  }
}
customElements.define('tabmq-stalled-storage', StalledStorage)
