// Inspect's dialog that sends a message with any of the headers of JMS, now or by a schedule.
import { html } from 'lit'
import { t } from '../../../i18n/index.js'
import { field, needed, wholeNumber } from '../../../kit/field.js'
import { openForm } from '../../../kit/form-dialog.js'
import { toast } from '../../../kit/toasts.js'
import { send } from '../../../queues/jms/clients.js'
import { isPlainName } from '../../../queues/jms/destination.js'
import { optionalNumber, shortText } from '../dialogs.js'
import { propertiesOf, propertyList } from './properties.js'

/** @typedef {import('../../../queues/jms/destination.js').Destination} Destination */

/** The fields that are headers as they are, with their names in STOMP. */
const HEADERS = {
  priority: 'priority',
  correlation: 'correlation-id',
  type: 'type',
  replyTo: 'reply-to',
  group: 'JMSXGroupID',
  delay: 'AMQ_SCHEDULED_DELAY',
  period: 'AMQ_SCHEDULED_PERIOD',
  repeat: 'AMQ_SCHEDULED_REPEAT',
  cron: 'AMQ_SCHEDULED_CRON',
}

/** @param {Record<string, string>} values */
async function work(values) {
  const { kind, body, properties, mode, ttl } = values
  const name = values.name.trim()
  const given = Object.entries(HEADERS).flatMap(([key, header]) =>
    values[key].trim() ? [[header, values[key].trim()]] : [],
  )
  await send(/** @type {Destination} */ ({ kind, name }), body, {
    ...propertiesOf(properties),
    ...Object.fromEntries(given),
    ...(Number(ttl) > 0 && { expires: String(Date.now() + Number(ttl)) }),
    persistent: String(mode === 'PERSISTENT'),
  })
  toast(t('activemq.sent', { name }), 'good')
  return true
}

/** @param {import('../../../kit/field.js').Form} form */
function fields(form) {
  const text = (/** @type {string} */ name, /** @type {string} */ label, placeholder = '') =>
    field(form, name, { label, width: 16, placeholder })
  const integer = (/** @type {string} */ name, /** @type {string} */ label) =>
    field(form, name, { label, type: 'number', width: 10 })
  return html`<div class="row">
      ${field(form, 'kind', { label: t('queues.type'), type: 'select', options: ['queue', 'topic'].map((value) => ({ value, label: t(`queues.jms.${value}`) })) })}
      ${field(form, 'name', { label: t('activemq.destination') })}
    </div>
    ${field(form, 'body', { label: t('play.message'), type: 'textarea' })}
    ${field(form, 'properties', { label: t('activemq.propertyList'), mono: true, width: 30 })}
    <details data-more="headers">
      <summary>${t('queues.headerTable')}</summary>
      <div class="row">
        ${field(form, 'mode', { label: 'JMSDeliveryMode', type: 'select', options: ['PERSISTENT', 'NON_PERSISTENT'] })}
        ${integer('priority', 'JMSPriority')} ${integer('ttl', t('queues.ttl'))}
        ${text('correlation', 'JMSCorrelationID')} ${text('type', 'JMSType')}
        ${text('replyTo', 'JMSReplyTo', '/queue/…')} ${text('group', 'JMSXGroupID')}
      </div>
    </details>
    <details data-more="schedule">
      <summary>${t('activemq.schedule')}</summary>
      <div class="row">
        ${integer('delay', t('activemq.delay'))} ${integer('period', t('activemq.period'))}
        ${integer('repeat', t('activemq.repeat'))} ${text('cron', t('activemq.cron'), '0 * * * *')}
      </div>
    </details>`
}

/** @param {Destination} [to] */
export const askSend = (to = { kind: 'queue', name: '' }) =>
  openForm({
    title: () => t('activemq.sendTitle'),
    action: () => t('play.send'),
    values: {
      ...Object.fromEntries(Object.keys(HEADERS).map((key) => [key, ''])),
      ...{ ...to, body: '', properties: '', mode: 'PERSISTENT', priority: '4', ttl: '' },
    },
    rules: {
      name: (name, values) =>
        needed()(name, values) || shortText(name, values) || (isPlainName(name.trim()) ? '' : t('activemq.wrongName')),
      properties: propertyList,
      priority: wholeNumber(0, 9),
      ...{ ttl: optionalNumber(0), delay: optionalNumber(0), period: optionalNumber(0), repeat: optionalNumber(-1) },
    },
    fields,
    work,
  }).closed
