// The notice above every view of a Kafka cluster that tabmq does not run.
import { html } from 'lit'
import { app } from '../app.js'
import { t } from '../i18n/index.js'
import { lasting } from '../views/last-known.js'

export function kafkaNote() {
  const silence = app.store?.sources.owner()
  const { trouble: reason } = /** @type {import('../source/kafka.js').KafkaSource} */ (app.source)
  return html`<p class="elsewhere" role="status" data-note="kafka">
    <span>${silence ? t('kafka.trouble', { reason }) : t('kafka.real')}</span> ${silence ? lasting(silence.since) : ''}
  </p>`
}
