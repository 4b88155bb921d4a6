// A message as JMS has it. The queue server keeps what AMQP has no property for in headers that begin with `x-jms-`.
import { dateTime } from '../../../i18n/index.js'
import { isDate } from '../bytes.js'
import { headerOf, plain, textOf } from './exact.js'

/** @typedef {import('./exact.js').Content} Content */

const DEFAULT_PRIORITY = 4
/** @type {Record<string, string>} */
const CLASSES = {
  ...{ none: 'Message', text: 'TextMessage', 'no-text': 'TextMessage', bytes: 'BytesMessage' },
  ...{ map: 'MapMessage', object: 'ObjectMessage', stream: 'StreamMessage' },
}

/**
 * True for a header that holds JMS's own data, and so is not one of the message's properties.
 * @param {import('./exact.js').Header} header
 */
export const isReserved = ([name]) => plain(name).startsWith('x-jms-')

/**
 * @param {Content} content
 * @param {string} name
 */
export function headerText(content, name) {
  const header = headerOf(content, name)
  return header && textOf(header[1], header[2])
}

/**
 * @param {string} name
 * @param {string} kind the kind of a name without a scheme
 */
const qualified = (name, kind) => (/^(temp-)?(queue|topic):\/\//.test(name) ? name : `${kind}://${name}`)

/**
 * A message's destination, such as `queue://orders`.
 * @param {Content} content
 */
export const destinationOf = ({ exchange, routing_key }) => qualified(plain(routing_key), exchange ? 'topic' : 'queue')

/**
 * The destination of a dead letter before it was dead-lettered.
 * @param {Content} content
 */
export function diedIn(content) {
  const original = headerOf(content, 'originalExpiration') && headerText(content, 'x-jms-original-destination')
  return original && qualified(original, 'queue')
}

/**
 * A message's JMS class, such as `TextMessage`, or '' for a message of another protocol.
 * @param {Content} content
 */
export function classOf(content) {
  const kind = headerText(content, 'x-jms-body') ?? ''
  return Object.hasOwn(CLASSES, kind) ? CLASSES[kind] : ''
}

/** @param {number} ms since the Unix epoch. A client may send any number */
export const timeOf = (ms) => (isDate(ms) ? dateTime(ms) : String(ms))

/**
 * The header fields of JMS.
 * @param {Content} content
 * @param {number} id
 * @returns {import('../viewer.js').Fact[]}
 */
function jmsFields(content, id) {
  const { message_id, delivery_mode, priority, timestamp, correlation_id, reply_to, type } = content.properties
  const sentAt = Number(headerText(content, 'x-jms-timestamp') ?? Number(timestamp) * 1000)
  const expiresAt = Number(headerText(content, 'x-jms-expiration'))
  return Object.entries({
    JMSMessageID: message_id || `ID:tabmq:1:${Math.floor(id / 65536)}:${id % 65536}`,
    JMSDestination: destinationOf(content),
    JMSDeliveryMode: delivery_mode === 2 ? 'PERSISTENT' : 'NON_PERSISTENT',
    JMSPriority: Math.min(9, Number(priority ?? DEFAULT_PRIORITY)),
    JMSTimestamp: sentAt ? timeOf(sentAt) : undefined,
    JMSExpiration: expiresAt > 0 ? timeOf(expiresAt) : undefined,
    JMSCorrelationID: correlation_id ?? headerText(content, 'x-jms-correlation-id'),
    JMSReplyTo: reply_to ? qualified(plain(reply_to), 'queue') : undefined,
    JMSType: type ?? headerText(content, 'x-jms-type'),
  }).flatMap(([name, value]) => (value === undefined ? [] : [{ name, text: plain(value) }]))
}

/**
 * AMQP's properties, or the header fields of JMS.
 * @param {Content} content
 * @param {{ id: number, jms?: boolean }} ref
 */
export const fieldsOf = (content, { id, jms }) =>
  jms
    ? jmsFields(content, id)
    : Object.entries(content.properties).map(([name, value]) => ({ name, text: plain(value) }))
