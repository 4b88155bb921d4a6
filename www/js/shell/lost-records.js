// A notice above every view while the cluster has lost records, until the user accepts the loss.
import { html } from 'lit'
import { View } from '../kit/view.js'
import { app } from '../app.js'
import { t } from '../i18n/index.js'
import { attempt } from '../kit/toasts.js'

const SHOWN_MAX = 5

/** @param {{ topic: string, partition: number, from: number | string, to: number | string | null }} range */
export const missingText = ({ topic, partition, from, to }) =>
  to === null
    ? t('start.salvaged.end', { topic, partition, from: String(from) })
    : t('start.salvaged.gap', { topic, partition, from: String(from), last: String(Number(to) - 1) })

/** The notice that the cluster has lost records. */
class LostRecords extends View {
  static slices = ['brokers']

  render() {
    const losses = app.store?.model.losses ?? []
    if (losses.length === 0) return ''
    return html`<section class="full-storage" role="alert" data-lost>
      <p><b>${t('lost.title')}</b> ${t('lost.text')}</p>
      <ul>
        ${losses.slice(0, SHOWN_MAX).map((loss) => html`<li>${missingText(loss)}</li>`)}
        ${losses.length > SHOWN_MAX ? html`<li>${t('lost.more', { more: losses.length - SHOWN_MAX })}</li>` : ''}
      </ul>
      <p>
        <button
          type="button"
          data-do="accept-loss"
          @click=${() => attempt(t('lost.accept'), async () => app.source.acceptLoss?.())}
        >
          ${t('lost.accept')}
        </button>
      </p>
    </section>`
  }
}
customElements.define('tabmq-lost-records', LostRecords)
