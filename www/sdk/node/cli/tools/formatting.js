// Formats a record as a line of output.
import { headerNamesOf } from '../../../base/index.js'
import { decoderOf, membersOf, originMembersOf, shownOf, undecoded } from './decoding.js'
import { escapedJson, forOutput, warn } from './output.js'
import { wrong } from './usage.js'

/**
 * @typedef {import('../../../index.js').KafkaMessage} Message
 * @typedef {import('./decoding.js').Decoded} Decoded
 * @typedef {object} Source
 * @property {string} topic
 * @property {number} partition
 * @property {string} timestampType
 *
 * @typedef {(source: Source, message: Message, key: Decoded, value: Decoded) => Uint8Array[]} Layout
 */

/**
 * @param {import('./consume.js').Values} values
 * @param {import('./properties.js').Properties} properties
 */
export async function formatterOf(values, properties) {
  if (values.formatter && !/\b(Default|Avro|Protobuf|JsonSchema)MessageFormatter$/.test(values.formatter))
    wrong(
      `--formatter: must be Kafka's default one, or Confluent's for a schema. For committed offsets, run: tabmq groups --describe --all-groups`,
    )
  if (values.json && values.formatter?.endsWith('DefaultMessageFormatter'))
    warn('--formatter has no effect beside --json')
  /** @param {'key' | 'value'} part */
  const open = (part) =>
    values.json || properties.isOn(`print.${part}`, part === 'value') ? decoderOf(part, values, properties) : undecoded
  const decodeKey = await open('key')
  const decodeValue = await open('value')
  const layout = values.json ? jsonLayout : textLayout(properties)
  /**
   * @param {Source} source
   * @param {Message} message
   */
  return async (source, message) => {
    const key = await decodeKey(message.key, lastOf(message.headers.__key_schema_id))
    const value = await decodeValue(message.value, lastOf(message.headers.__value_schema_id))
    if (key.error || value.error) {
      const place = `offset ${message.offset} of ${source.topic}-${source.partition}`
      for (const [part, { error }] of Object.entries({ key, value }))
        if (error) warn(`the ${part} at ${place} can't be decoded: ${error}`)
      if (values['skip-message-on-error']) return []
    }
    return layout(source, message, key, value)
  }
}

/** @param {Message['headers'][string]} header */
const lastOf = (header) => (Array.isArray(header) ? header.at(-1) : header) ?? undefined

/** @param {Message} message */
function headersOf({ headers }) {
  const valuesByName = new Map(Object.entries(headers).map(([name, all]) => [name, [all].flat().values()]))
  return headerNamesOf(headers).map((name) => ({ name, bytes: valuesByName.get(name)?.next().value ?? null }))
}

/** @type {Layout} */
function jsonLayout({ topic, partition }, message, key, value) {
  const headers = headersOf(message).map(
    (header) => `{"key":${JSON.stringify(header.name)},${membersOf('value', header)}}`,
  )
  const place = `"topic":${JSON.stringify(topic)},"partition":${partition},"offset":${message.offset},"timestamp":${message.timestamp}`
  const origins = originMembersOf('key', key) + originMembersOf('value', value)
  const line = `{${place},${membersOf('key', key)},${membersOf('value', value)},"headers":[${headers}]${origins}}`
  return [Buffer.from(`${escapedJson(line)}\n`)]
}

/**
 * The format of Kafka's DefaultMessageFormatter.
 * @param {import('./properties.js').Properties} properties
 * @returns {Layout}
 */
function textLayout(properties) {
  /**
   * @param {string} name
   * @param {string} fallback
   */
  const bytesOf = (name, fallback) => Buffer.from(properties.exact(name) ?? fallback)
  const fieldSeparator = bytesOf('key.separator', '\t')
  const lineSeparator = bytesOf('line.separator', '\n')
  const headerSeparator = bytesOf('headers.separator', ',')
  const nullLiteral = bytesOf('null.literal', 'null')
  const idSeparator = properties.isOn('print.schema.ids') && bytesOf('schema.id.separator', '\t')
  // As in Confluent's formatter, a key with one of Kafka's deserializers has no column for an id.
  const hasPlainKey = !/^$|Avro|Protobuf|JsonSchema/.test(
    properties.isOn('print.key') ? (properties.text('key.deserializer') ?? '') : '',
  )

  /** @param {Decoded} decoded */
  const contents = (decoded, isPlain = false) =>
    idSeparator && !isPlain
      ? [shownOf(decoded) ?? nullLiteral, idSeparator, Buffer.from(String(decoded.schemaId ?? nullLiteral))]
      : [shownOf(decoded) ?? nullLiteral]

  /** @type {Record<string, Layout>} */
  const fields = {
    timestamp: ({ timestampType }, { timestamp }) => [Buffer.from(`${timestampType}:${timestamp}`)],
    partition: ({ partition }) => [Buffer.from(`Partition:${partition}`)],
    offset: (_, { offset }) => [Buffer.from(`Offset:${offset}`)],
    headers(_, message) {
      const pieces = headersOf(message).flatMap((one) => [
        headerSeparator,
        forOutput(Buffer.from(`${one.name}:`)),
        shownOf(one) ?? nullLiteral,
      ])
      return [pieces.length > 0 ? Buffer.concat(pieces.slice(1)) : Buffer.from('NO_HEADERS')]
    },
    key: (_, _message, key) => contents(key, hasPlainKey),
    value: (_, _message, _key, value) => contents(value),
  }

  const printed = Object.entries(fields).flatMap(([name, field]) =>
    properties.isOn(`print.${name}`, name === 'value') ? field : [],
  )
  return (...record) => {
    const pieces = []
    for (const field of printed)
      pieces.push(...field(...record), field === printed.at(-1) ? lineSeparator : fieldSeparator)
    return pieces
  }
}
