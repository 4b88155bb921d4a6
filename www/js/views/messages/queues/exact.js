// A message of the queue server, with the exact type and digits of each header. Runs without a browser.
import { fromBase64, fromExact, toBase64 } from '../../../formats/base64.js'
import { asHex, fromHex } from '../bytes.js'
import { ENCODING_HEADER, compressionNamed } from '../compressed.js'

/**
 * @typedef {import('../../../formats/base64.js').Exact} Text
 * @typedef {[name: Text, type: string, value: unknown]} Header
 * @typedef {object} Content
 * @property {Text} exchange
 * @property {Text} routing_key
 * @property {Record<string, Text | number>} properties
 * @property {Header[] | null} headers
 * @property {string} payload base64; only the beginning, if it has fewer than `payload_bytes`
 * @property {number} payload_bytes
 * @property {boolean} [has_sections] it came over AMQP 1.0, and this is its form for 0-9-1
 * @property {[start: number, end: number]} [text] where the content is, in a body that is an AMQP 1.0 string or binary
 * @property {boolean} [is_binary] that value is a binary
 * @property {string} [json] a whole body that is any other value of AMQP 1.0, or a map or a stream of JMS
 * @typedef {Content & { id: number, state: 'ready' | 'pending' | 'unacked', delivered_before: boolean,
 *   expires_at: number | null }} QueuedMessage
 */

/**
 * The range of each type of integer, by AMQP's name.
 * @type {Record<string, [bigint, bigint]>}
 */
export const INTEGERS = {
  long: [-(2n ** 63n), 2n ** 63n - 1n],
  signedint: [-(2n ** 31n), 2n ** 31n - 1n],
  short: [-32768n, 32767n],
  byte: [-128n, 127n],
  unsignedint: [0n, 2n ** 32n - 1n],
  unsignedshort: [0n, 65535n],
  unsignedbyte: [0n, 255n],
  timestamp: [0n, 2n ** 64n - 1n],
}
export const TYPES = [
  'longstr',
  'bool',
  ...Object.keys(INTEGERS),
  'double',
  'float',
  'decimal',
  'binary',
  'array',
  'table',
  'void',
]
/** @type {Record<string, string>} */
const NAMES = { longstr: 'string', bool: 'boolean', signedint: 'int', binary: 'bytes', void: 'null' }

/**
 * A type as programmers call it.
 * @param {string} type
 */
export const typeName = (type) => NAMES[type] ?? type.replace('unsigned', 'unsigned ')

/**
 * Bytes that are not UTF-8 are shown as hex.
 * @param {Text | number} text
 */
export const plain = (text) => (typeof text === 'object' ? `0x ${asHex(fromExact(text))}` : String(text))

/** @type {WeakMap<Content, Uint8Array>} */
const bodies = new WeakMap()

/** @param {Content} content */
export function bodyOf(content) {
  const body = bodies.get(content) ?? fromBase64(content.payload)
  bodies.set(content, body)
  return body
}

/** @type {WeakMap<Content, Uint8Array>} */
const texts = new WeakMap()

/**
 * The body as it is shown, and its full size. An AMQP 1.0 or JMS value is shown without its wire encoding.
 * @param {Content} content
 */
export function shownBody(content) {
  const { json, text } = content
  if (!json && !text) return { bytes: bodyOf(content), size: content.payload_bytes }
  const bytes = texts.get(content) ?? (text ? bodyOf(content).subarray(...text) : new TextEncoder().encode(json))
  texts.set(content, bytes)
  return { bytes, size: text ? text[1] - text[0] : bytes.length }
}

/**
 * True if a body has the encoding of AMQP 1.0 or OpenWire, and so no schema.
 * @param {Content} content
 */
export const isValue = (content) =>
  Boolean(content.json) ||
  content.properties.type === 'amqp-1.0' ||
  ['map', 'stream'].includes(String(headerOf(content, 'x-jms-body')?.[2]))

/**
 * Encodes bytes as an AMQP 1.0 string value, or as a binary value.
 * @param {Uint8Array} text
 */
export function stringValue(text, isBinary = false) {
  const body = new Uint8Array(8 + text.length)
  body.set([0x00, 0x53, 0x77, isBinary ? 0xb0 : 0xb1])
  new DataView(body.buffer).setUint32(4, text.length)
  body.set(text, 8)
  return body
}

/** @param {Content} content */
export const isCut = (content) => bodyOf(content).length < content.payload_bytes

/**
 * @param {Content} content
 * @param {string} name
 */
export const headerOf = ({ headers }, name) => headers?.find(([headerName]) => headerName === name)

/** @param {Content} content */
export const compressionIn = ({ properties, headers }) =>
  compressionNamed(properties.content_encoding ?? headers?.find(([name]) => ENCODING_HEADER.test(plain(name)))?.[2])

/**
 * A value with all its digits. Arrays and tables are JSON.
 * @param {string} type
 * @param {unknown} value
 * @returns {string}
 */
export function textOf(type, value) {
  if (type === 'longstr') return plain(/** @type {Text} */ (value))
  if (type === 'binary') return asHex(fromBase64(String(value)))
  if (type === 'array')
    return `[${/** @type {[string, unknown][]} */ (value).map(([type, one]) => jsonOf(type, one)).join(', ')}]`
  if (type === 'table') {
    const member = (/** @type {Header} */ [name, type, one]) => `${JSON.stringify(plain(name))}: ${jsonOf(type, one)}`
    return `{${/** @type {Header[]} */ (value).map(member).join(', ')}}`
  }
  if (type !== 'decimal') return String(value)
  const [scale, number] = /** @type {[number, number]} */ (value)
  const digits = String(number).padStart(scale + 1, '0')
  return scale ? `${digits.slice(0, -scale)}.${digits.slice(-scale)}` : digits
}

/**
 * @param {string} type
 * @param {unknown} value
 */
function jsonOf(type, value) {
  const text = textOf(type, value)
  const isText = type === 'longstr' || type === 'binary' || /^-?(inf|nan)/i.test(text)
  return isText ? JSON.stringify(text) : text
}

/**
 * A value as the user edits it. Arrays and tables keep the types of their members.
 * @param {string} type
 * @param {unknown} value
 */
export const editedText = (type, value) =>
  type === 'array' || type === 'table' ? JSON.stringify(value) : type === 'void' ? '' : textOf(type, value)

/**
 * The reverse of `editedText`. Returns undefined if the text is not a value of the type.
 * @param {string} type
 * @param {string} given
 */
export function valueOf(type, given) {
  const text = given.trim()
  if (type === 'longstr') return given
  if (type === 'void') return null
  if (type === 'bool') return text === 'true' ? true : text === 'false' ? false : undefined
  if (Object.hasOwn(INTEGERS, type)) {
    const [min, max] = INTEGERS[type]
    if (!/^[-+]?\d{1,20}$/.test(text) || BigInt(text) < min || BigInt(text) > max) return undefined
    return max > 2n ** 32n ? String(BigInt(text)) : Number(text)
  }
  if (type === 'float' || type === 'double')
    return /^([-+]?((\d+\.?\d*|\.\d+)(e[-+]?\d+)?|inf(inity)?)|nan)$/i.test(text) ? text : undefined
  if (type === 'decimal') {
    const [, whole, fraction = ''] = /^(\d+)(?:\.(\d{1,255}))?$/.exec(text) ?? []
    return whole && Number(whole + fraction) < 2 ** 32 ? [fraction.length, Number(whole + fraction)] : undefined
  }
  if (type === 'binary') {
    const bytes = fromHex(text)
    return bytes ? toBase64(bytes) : undefined
  }
  try {
    const members = JSON.parse(text)
    const length = type === 'table' ? 3 : 2
    return members.every((/** @type {string[]} */ one) => one.length === length && TYPES.includes(one[length - 2]))
      ? members
      : undefined
  } catch {
    return undefined
  }
}

/**
 * A header's value for Kafka, and for a search: its bytes, or its text.
 * @param {string} type
 * @param {unknown} value
 */
const headerBytes = (type, value) =>
  type === 'void'
    ? null
    : type === 'binary'
      ? fromBase64(String(value))
      : fromExact(type === 'longstr' ? /** @type {Text} */ (value) : textOf(type, value))

/**
 * What a search or a filter sees of a message.
 * @param {Content} content
 * @param {import('../viewer.js').Fact[]} properties the properties, as they are shown
 * @returns {import('../filter.js').Row}
 */
export function rowOf(content, properties) {
  const { exchange, routing_key, headers, properties: basicProperties } = content
  return {
    key: fromExact(routing_key),
    value: shownBody(content).bytes,
    // Of two headers with one name, the first counts.
    headers: Object.fromEntries(
      (headers ?? []).map(([name, type, one]) => [plain(name), headerBytes(type, one)]).reverse(),
    ),
    properties: Object.fromEntries(properties.map(({ name, text }) => [name, fromExact(text ?? '')])),
    exchange: plain(exchange),
    timestamp: basicProperties.timestamp === undefined ? null : Number(basicProperties.timestamp) * 1000,
    texts: [plain(exchange)],
  }
}

/** @typedef {{ queue: string, reason: string, count: number, time: number }} Death time: seconds since the epoch */

/**
 * The entries of `x-death`, the latest first. A client may send anything under this name.
 * @param {Content} content
 */
function deathEntriesOf(content) {
  const [, type, entries] = headerOf(content, 'x-death') ?? []
  if (type !== 'array') return []
  return /** @type {[string, Header[]][]} */ (entries)
    .filter(([type]) => type === 'table')
    .map(([, table]) => Object.fromEntries(table.map(([name, , value]) => [plain(name), value])))
    .filter(({ queue, reason }) => typeof queue === 'string' && typeof reason === 'string')
}

/**
 * @param {Content} content
 * @returns {Death[]}
 */
export const deathsOf = (content) =>
  deathEntriesOf(content).map(({ queue, reason, count, time }) => ({
    queue: String(queue),
    reason: String(reason),
    count: Number(count) || 1,
    time: Number(time),
  }))

/**
 * True if this death only ended a message's delay in a retry queue. Dead-lettering removed its expiration, so if it
 * were sent back to that queue, it would never leave again.
 * @param {Record<string, unknown>} death
 */
const isRetryDelay = (death) =>
  death.reason === 'expired' && 'original-expiration' in death && String(death.queue).endsWith('.retry')

/**
 * True if a retry would leave the message stuck in a retry queue, as with the dead letters of 0.5.0's services.
 * @param {Content} content
 */
export const wouldStrand = (content) => deathEntriesOf(content).slice(0, 1).some(isRetryDelay)

/**
 * The queue to which a retry returns a dead letter of AMQP.
 * @param {Content} content
 */
export function failedIn(content) {
  const [latest] = deathEntriesOf(content)
  return latest && !isRetryDelay(latest) ? String(latest.queue) : undefined
}

/**
 * A dead letter of AMQP as it was first published, without the death headers. Returns null for any other message.
 * @param {Content} content
 * @returns {Content | null}
 */
export function beforeDeaths(content) {
  if (!failedIn(content)) return null
  const { exchange, 'routing-keys': keys } = deathEntriesOf(content).findLast((death) => !isRetryDelay(death)) ?? {}
  const key = Array.isArray(keys) && Array.isArray(keys[0]) ? keys[0][1] : null
  if (typeof exchange !== 'string' || typeof key !== 'string') return null
  const headers = content.headers?.filter(([name]) => !/^x-(death$|(first|last)-death-)/.test(plain(name))) ?? null
  return { ...content, exchange, routing_key: key, headers }
}
