// Parses a line of input into a message for a queue.
import { bytesOfProperties } from './amqp-properties.js'
import { bufferOf } from './output.js'
import { encoded, fieldReporter, fieldsOfPart, otherFields, parseJson } from './parsing.js'

/**
 * @import { OutgoingMessage } from '../../migrate/rabbitmq/publisher.js'
 * @import { Encoder } from './encoding.js'
 * @import { Note } from './input.js'
 * @import { Line } from './parsing.js'
 * @import { Properties } from './properties.js'
 * @typedef {{ encoder?: Encoder, properties: Properties, queue: string, username: string, bytesMax: number }} Sender
 *   `bytesMax`: of a message's properties
 */

const TRANSIENT = 1
const PERSISTENT = 2
/** RabbitMQ's limit of ten years. */
const EXPIRATION_MS_MAX = 315_360_000_000
/** These say where a message was read. */
const ORIGIN_FIELDS = ['exchange', 'routingKey', 'redelivered']

/**
 * @param {boolean} isJson
 * @param {Sender} sender
 * @returns {(line: Buffer, note: Note) => OutgoingMessage}
 */
export function messageParser(isJson, sender) {
  const { encoder, properties, queue } = sender
  const defaults = {
    exchange: '',
    key: Buffer.from(queue),
    isMandatory: true,
    properties: propertiesOf({}, sender, []),
  }
  const report = fieldReporter()
  return (line, note) => {
    const json = isJson ? parseJson(line, note, { value: encoder }, properties) : undefined
    const body = json ? json.value : encoded(line, note, encoder)
    if (!body) throw new Error("a queue's message can't be null")
    if (!json) return { ...defaults, body: bufferOf(body) }

    const { record } = json
    const origin = ORIGIN_FIELDS.every((name) => name in record) ? ORIGIN_FIELDS : []
    const propertyFields = isTable(record.properties) ? ['properties', 'propertyTypes'] : []
    const ignored = otherFields(record, [...fieldsOfPart(record, 'value', encoder), ...origin, ...propertyFields])
    const message = { ...defaults, body: bufferOf(body), properties: propertiesOf(record, sender, ignored) }
    report(ignored, note)
    if (isTable(record.properties)) warnOfPossibleLoss(record.properties, ignored, note)
    return message
  }
}

/**
 * Input that was written for 0.6.0 may have these fields without meaning them, because that release sent only the body.
 * @param {Line} properties
 * @param {string[]} ignored
 * @param {Note} note
 */
function warnOfPossibleLoss({ expiration = null, deliveryMode }, ignored, note) {
  if (expiration !== null && !ignored.includes('properties.expiration'))
    note('the message is dropped when it expires. To keep it, remove properties.expiration')
  if (deliveryMode === TRANSIENT)
    note('the message is not persistent, so a restart can lose it. To keep it, remove properties.deliveryMode')
}

/**
 * @param {unknown} value
 * @returns {value is Line}
 */
const isTable = (value) => typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * @param {Line} record
 * @param {Sender} sender
 * @param {string[]} ignored gets the names of what is left out
 */
function propertiesOf(record, { username, bytesMax }, ignored) {
  const given = isTable(record.properties) ? { ...record.properties } : {}
  /**
   * @param {Line} table
   * @param {string} name
   */
  function drop(table, name, path = 'properties') {
    if ((table[name] ?? null) !== null) ignored.push(`${path}.${name}`)
    delete table[name]
  }
  // The server would refuse these.
  if (given.userId !== username) drop(given, 'userId')
  if (given.replyTo === 'amq.rabbitmq.reply-to') drop(given, 'replyTo')
  if (!/^\d+$/.test(String(given.expiration)) || Number(given.expiration) > EXPIRATION_MS_MAX) drop(given, 'expiration')
  else given.expiration = String(given.expiration)
  if (![TRANSIENT, PERSISTENT].some((mode) => mode === given.deliveryMode)) drop(given, 'deliveryMode')
  given.deliveryMode ??= PERSISTENT
  // The server would send copies to the queues that these headers name.
  if (isTable(given.headers)) for (const name of ['CC', 'BCC']) drop(given.headers, name, 'properties.headers')
  else drop(given, 'headers')
  return bytesOfProperties(given, Object(record).propertyTypes, bytesMax, (name) => void ignored.push(name))
}
