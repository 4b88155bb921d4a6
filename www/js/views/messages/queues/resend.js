// "Edit and resend" for a message of RabbitMQ's or ActiveMQ's clients.
import { html } from 'lit'
import { toBase64 } from '../../../formats/base64.js'
import { t } from '../../../i18n/index.js'
import { field, needed, wholeNumber } from '../../../kit/field.js'
import { Data, resend } from '../resend.js'
import { storedBody } from '../../schemas/queue-previews.js'
import { publish } from './api.js'
import { INTEGERS, TYPES, beforeDeaths, bodyOf, editedText, plain, stringValue, typeName, valueOf } from './exact.js'
import { classOf, destinationOf, diedIn, headerText, isReserved } from './jms.js'

/**
 * @typedef {import('./exact.js').Content} Content
 * @typedef {import('./exact.js').Header} Header
 */

const SHORT_BYTES_MAX = 255
/**
 * AMQP's properties that are numbers, with their types.
 * @type {Record<string, string>}
 */
const NUMBERS = { delivery_mode: 'unsignedbyte', priority: 'unsignedbyte', timestamp: 'timestamp' }
const AMQP_PROPERTIES = [
  ...['content_type', 'content_encoding', 'delivery_mode', 'priority', 'correlation_id', 'reply_to', 'expiration'],
  ...['message_id', 'timestamp', 'type', 'user_id', 'app_id'],
]
/**
 * The header fields of JMS that a sender chooses, by AMQP's names.
 * @type {Record<string, string>}
 */
const JMS_FIELDS = {
  priority: 'JMSPriority',
  correlation_id: 'JMSCorrelationID',
  reply_to: 'JMSReplyTo',
  type: 'JMSType',
}
const JMS_TYPES = ['longstr', 'bool', 'long', 'signedint', 'short', 'byte', 'double', 'float']
/** What describes the first sending of a message of JMS, and not the message. */
const OF_ONE_SENDING = ['x-jms-timestamp', 'x-jms-expiration', 'x-jms-due', 'x-jms-original-destination']

/**
 * Throws what is wrong.
 * @param {string} type
 * @param {string} text
 */
function parsed(type, text) {
  const value = valueOf(type, text)
  if (value !== undefined) return value
  if (Object.hasOwn(INTEGERS, type)) {
    const [min, max] = INTEGERS[type].map(String)
    throw new Error(t('form.whole', { min, max }))
  }
  throw new Error(
    type === 'binary' ? t('messages.wrongHex') : t(`messages.wrongValue.${type === 'float' ? 'double' : type}`),
  )
}

/** @param {string} text */
const tooLong = (text) =>
  new TextEncoder().encode(text).length > SHORT_BYTES_MAX ? t('messages.tooLong', { max: SHORT_BYTES_MAX }) : ''

/**
 * The reserved headers for a new sending, whose time to live begins again.
 * @param {Content} content
 * @returns {Header[]}
 */
export function jmsHeaders(content) {
  const [sentAt, expiresAt] = ['timestamp', 'expiration'].map((name) => Number(headerText(content, `x-jms-${name}`)))
  const kept = (content.headers ?? []).filter(
    (header) => isReserved(header) && !OF_ONE_SENDING.includes(plain(header[0])),
  )
  if (!(sentAt > 0 && expiresAt > sentAt)) return kept
  return [
    ...kept,
    ['x-jms-expiration', 'long', String(Math.min(Date.now() + expiresAt - sentAt, Number.MAX_SAFE_INTEGER))],
  ]
}

/**
 * @param {{ vhost: string, jms?: boolean, queues: string[] }} place
 * @param {Content} [original] without it, the user writes a new message for the first queue
 */
export async function resendMessage(place, original) {
  const { vhost, jms = false, queues } = place
  /** @type {Content} */
  const shown = original ?? {
    exchange: '',
    routing_key: queues[0],
    properties: { delivery_mode: 2 },
    headers: null,
    payload: '',
    payload_bytes: 0,
  }
  // Sent as it is, a dead letter would go straight back to the dead-letter queue.
  const content = (!jms && beforeDeaths(shown)) || shown
  const part = { name: 'value', label: t('messages.body'), ...storedBody(place, content) }
  const body = original ? await Data.of(part) : new Data(part)
  if (!original) body.encoder.preferred = [`${queues[0]}-value`]
  const names = jms ? ['delivery_mode', ...Object.keys(JMS_FIELDS)] : AMQP_PROPERTIES
  const [, kind = 'queue', name = ''] = /^([\w-]+):\/\/(.*)$/s.exec(diedIn(content) || destinationOf(content)) ?? []
  /** @type {Record<string, string>} */
  const values = {
    ...Object.fromEntries(names.map((name) => [name, plain(content.properties[name] ?? '')])),
    ...(jms ? { kind, name } : { exchange: plain(content.exchange), key: plain(content.routing_key) }),
  }
  const rows = (content.headers ?? [])
    .filter((header) => !jms || !isReserved(header))
    .map((original) => ({
      name: plain(original[0]),
      type: original[1],
      text: editedText(original[1], original[2]),
      original,
    }))
  const types = TYPES.filter((type) => !jms || JMS_TYPES.includes(type) || rows.some((row) => row.type === type))
  /** @type {(name: string) => import('../../../kit/field.js').Rule} */
  const ruleOf = (name) => (text, now) => {
    if (text === values[name] || text === '') return ''
    if (!Object.hasOwn(NUMBERS, name)) return tooLong(text)
    return wholeNumber(0, name === 'timestamp' ? Number.MAX_SAFE_INTEGER : jms ? 9 : 255)(text, now)
  }

  /** @param {Record<string, string>} now */
  function propertiesOf(now) {
    const properties = { ...content.properties }
    for (const name of names.filter((name) => now[name] !== values[name])) {
      if (now[name] === '') delete properties[name]
      else if (!Object.hasOwn(NUMBERS, name)) properties[name] = now[name]
      else properties[name] = /** @type {string | number} */ (parsed(NUMBERS[name], String(Number(now[name]))))
    }
    return properties
  }

  /** @param {import('../../../kit/field.js').Form} form */
  const target = (form) =>
    jms
      ? html`${field(form, 'kind', { label: t('messages.headerType'), type: 'select', options: [...new Set(['queue', 'topic', kind])] })}
        ${field(form, 'name', { label: t('messages.destination'), width: 24 })}`
      : html`${field(form, 'exchange', { label: t('messages.exchange'), placeholder: t('queues.defaultExchange') })}
        ${field(form, 'key', { label: t('messages.routingKey'), mono: true, width: 24 })}`
  /**
   * @param {import('../../../kit/field.js').Form} form
   * @param {string} name
   */
  const property = (form, name) =>
    jms && name === 'delivery_mode'
      ? field(form, name, {
          ...{ label: 'JMSDeliveryMode', type: 'select' },
          options: [
            { value: '2', label: 'PERSISTENT' },
            { value: values[name] === '2' ? '1' : values[name], label: 'NON_PERSISTENT' },
          ],
        })
      : field(form, name, { label: jms ? JMS_FIELDS[name] : name, mono: true, width: 20 })

  return resend({
    title: original ? undefined : t('schemas.sendJson'),
    values,
    rules: {
      ...Object.fromEntries([...names, ...(jms ? [] : ['exchange', 'key'])].map((name) => [name, ruleOf(name)])),
      ...(jms && { name: needed() }),
    },
    data: [body],
    headers: {
      label: t(jms ? 'messages.properties' : 'records.headers'),
      rows,
      types: types.map((value) => ({ value, label: typeName(value) })),
      parse: (name, type, text) => /** @type {Header} */ ([name, type, parsed(type, text)]),
      renamed: ([, type, value], name) => /** @type {Header} */ ([name, type, value]),
    },
    fields: (form, headers) =>
      html`${content === shown ? '' : html`<p class="note">${t('messages.asPublished')}</p>`}
        ${content.has_sections ? html`<p class="note">${t('messages.losesSections')}</p>` : ''}
        ${content.json ? html`<p class="note">${t(classOf(content) === 'BytesMessage' ? 'messages.valueAsBytes' : 'messages.valueAsText')}</p>` : ''}
        <div class="row">${target(form)}</div>
        ${body.view(form, 'textarea')} ${headers}
        <details data-more="properties">
          <summary>${t(jms ? 'records.headers' : 'messages.properties')}</summary>
          <div class="row">${names.map((name) => property(form, name))}</div>
        </details>`,
    async send(now, own) {
      const bytes = body.bytes(now) ?? new Uint8Array()
      const isEdited = bytes !== part.bytes
      // Encoded JSON is a BytesMessage, whatever the original was.
      const kind = body.encoder.hasOtherSchema ? 'bytes' : content.json && isEdited && 'text'
      /** @type {Header[]} */
      const kinds = kind ? [['x-jms-body', 'longstr', kind]] : []
      const reserved = jms ? [...jmsHeaders(content).filter(([name]) => name !== kinds[0]?.[0]), ...kinds] : []
      // RabbitMQ's view has the kind among the other headers.
      if (kind && !jms) own = own.map((one) => (one[0] === 'x-jms-body' ? kinds[0] : one))
      // A message without a body would lose the new one.
      const isBodiless = (/** @type {Header} */ [name, , kind]) =>
        name === 'x-jms-body' && bytes.length > 0 && (kind === 'none' || kind === 'no-text')
      const headers = [
        ...own,
        ...reserved.map((one) => (isBodiless(one) ? /** @type {Header} */ ([one[0], one[1], 'text']) : one)),
      ]
      const properties = propertiesOf(now)
      const isValue = (content.text || content.json) && properties.type === 'amqp-1.0'
      if (kind === 'text' && properties.content_type === content.properties.content_type) delete properties.content_type
      const edited = isValue ? stringValue(bytes, content.is_binary || body.encoder.isOn) : bytes
      const isSame = !isEdited && (!content.text || isValue)
      const { routed } = await publish(vhost, {
        exchange: now.exchange === values.exchange ? content.exchange : now.exchange,
        routing_key: now.key === values.key ? content.routing_key : now.key,
        ...(jms && { destination: `${now.kind}://${now.name}` }),
        properties,
        headers: headers.length || content.headers ? headers : null,
        payload: toBase64(isSame ? bodyOf(content) : edited),
      })
      if (jms) return { text: t('messages.resentTo', { destination: `${now.kind}://${now.name}` }) }
      return { text: t(routed ? 'messages.resent' : 'messages.resentUnroutable'), isBad: !routed }
    },
  })
}
