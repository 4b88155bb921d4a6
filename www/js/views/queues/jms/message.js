// A message in Inspect, with the headers of JMS.
import { html } from 'lit'
import { dateTime, t } from '../../../i18n/index.js'
import { clipped } from '../../../kit/parts.js'
import { facts } from '../inspector.js'
import { BODY_MAX, LINE_MAX } from '../pages.js'

/**
 * @typedef {{ id: string, destination: string, died_in: string | null, persistent: boolean, priority: number,
 *   redelivered: boolean, timestamp: number, expiration: number, due: number | null, correlation_id: string | null,
 *   reply_to: string | null, type: string | null, class: string, properties: Record<string, unknown>, payload: string,
 *   payload_encoding: string, payload_bytes: number }} Message
 */

/** The latest time that a `Date` can have, in ms. A client may send any number. */
const TIME_MAX = 8.64e15

/** @param {number} ms since the Unix epoch */
export const timeOf = (ms) => (Math.abs(ms) <= TIME_MAX ? dateTime(ms) : String(ms))

/** @param {Message} one */
export function message(one) {
  const { payload, payload_encoding: encoding, payload_bytes: bytes, properties, died_in: diedIn } = one
  const headers = Object.entries({
    JMSMessageID: one.id,
    JMSDestination: one.destination,
    JMSDeliveryMode: one.persistent ? 'PERSISTENT' : 'NON_PERSISTENT',
    JMSPriority: one.priority,
    JMSTimestamp: one.timestamp ? timeOf(one.timestamp) : null,
    JMSExpiration: one.expiration ? timeOf(one.expiration) : null,
    JMSCorrelationID: one.correlation_id,
    JMSReplyTo: one.reply_to,
    JMSType: one.type,
  }).filter(([, value]) => value !== null)
  const { JMSXGroupID: group } = properties
  return html`<details>
    <summary>
      <bdi>${clipped(payload, LINE_MAX) || '␣'}</bdi>
      ${typeof group === 'string' ? html`<code>${clipped(group, LINE_MAX)}</code>` : ''}
      ${diedIn ? html`<span class="tag warn">${t('activemq.diedIn', { name: clipped(diedIn, LINE_MAX) })}</span>` : ''}
      ${one.redelivered ? html`<span class="tag">${t('queues.redelivered')}</span>` : ''}
    </summary>
    <pre tabindex="0" dir="auto">${clipped(payload, BODY_MAX)}</pre>
    <p class="note">
      ${t('activemq.body', { kind: one.class, size: { bytes } })} ${encoding === 'base64' ? '(base64)' : ''}
    </p>
    ${
      Object.keys(properties).length
        ? html`<h3>${t('queues.properties')}</h3>
            ${facts(properties)}`
        : ''
    }
    <h3>${t('queues.headerTable')}</h3>
    ${facts(Object.fromEntries(headers))}
  </details>`
}
