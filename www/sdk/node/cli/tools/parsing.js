// Makes a message of a line of input.
import { wrong } from './usage.js'

/**
 * @typedef {import('./encoding.js').Encode} Encode
 * @typedef {{ key: Uint8Array | null, value: Uint8Array | null, headers?: [string, Uint8Array | null][] }} Message
 * @typedef {(line: Buffer, encoders: { key?: Encode, value?: Encode }) => Message} Parse
 */

const utf8 = new TextDecoder('utf-8', { fatal: true })

/** @param {Uint8Array | null} bytes @param {Encode} [encode] */
export const encoded = (bytes, encode) => (bytes && encode ? encode(utf8.decode(bytes)) : bytes)

/** The format of Kafka's LineMessageReader. @param {import('./properties.js').Properties} properties @returns {Parse} */
export function textParser(properties) {
  const isLenient = properties.isOn('ignore.error')
  /** Makes a function that gives what is before the separator, and the rest. @param {string} name @param {string} fallback */
  function splitter(name, fallback, isOptional = isLenient) {
    const text = (properties.exact(name) ?? fallback) || wrong(`${name}: must not be empty`)
    const separator = Buffer.from(text)
    return /** @returns {[Buffer | null, Buffer]} */ (/** @type {Buffer} */ bytes) => {
      const at = bytes.indexOf(separator)
      if (at < 0 && !isOptional) throw new Error(`it lacks the ${name} ${JSON.stringify(text)}`)
      return at < 0 ? [null, bytes] : [bytes.subarray(0, at), bytes.subarray(at + separator.length)]
    }
  }
  const whole = /** @returns {[null, Buffer]} */ (/** @type {Buffer} */ bytes) => [null, bytes]
  const splitKey = properties.isOn('parse.key') ? splitter('key.separator', '\t') : whole
  const [splitHeaders, splitHeader, splitName] = properties.isOn('parse.headers')
    ? [
        splitter('headers.delimiter', '\t'),
        splitter('headers.separator', ',', true),
        splitter('headers.key.separator', ':'),
      ]
    : [whole, whole, whole]
  const marker = properties.exact('null.marker')
  const orNull = (/** @type {Buffer | null} */ bytes) =>
    marker !== undefined && bytes?.toString() === marker ? null : bytes

  /** @param {Buffer | null} rest */
  function headersOf(rest) {
    /** @type {Message['headers']} */ const headers = []
    while (rest?.length) {
      const [first, others] = splitHeader(rest)
      const [name, value] = splitName(first ?? others)
      headers.push([String(name ?? value), name && orNull(value)])
      rest = first && others
    }
    return headers
  }
  return (line, encoders) => {
    const [headers, rest] = splitHeaders(line)
    const [key, value] = splitKey(rest)
    return {
      key: encoded(orNull(key), encoders.key),
      value: encoded(orNull(value), encoders.value),
      headers: headers ? headersOf(orNull(headers)) : undefined,
    }
  }
}

/** The format that `--json` prints. @type {Parse} */
export function parseJson(line, encoders) {
  const text = utf8.decode(line)
  const record = JSON.parse(text)
  if (record?.value === undefined && record?.valueBase64 === undefined) throw new Error('it has no "value"')
  const { headers = [] } = record
  if (
    !Array.isArray(headers) ||
    !headers.every((one) => typeof one?.key === 'string' && typeof (one.value ?? '') === 'string')
  )
    throw new Error('"headers" must be a list such as [{"key":"a","value":"b"}]')

  /** @param {Record<string, unknown>} object @param {string} name @param {Encode} [encode] */
  function bytesOf(object, name, encode) {
    const { [name]: plain = null, [`${name}Base64`]: base64, [`${name}SchemaId`]: schemaId } = object
    if (base64 !== undefined) {
      const bytes = Buffer.from(String(base64), 'base64')
      if (bytes.toString('base64') !== base64) throw new Error(`"${name}Base64" is not base64`)
      return bytes
    }
    if (schemaId !== undefined && !encode)
      throw new Error(`its ${name} was decoded. Name a schema for it, or read it without a registry`)
    if (plain === null && schemaId === undefined) return null
    if (encode) return encode(memberText(text, name))
    return Buffer.from(typeof plain === 'string' ? plain : memberText(text, name))
  }
  return {
    key: bytesOf(record, 'key', encoders.key),
    value: bytesOf(record, 'value', encoders.value),
    headers: headers.map((header) => [header.key, bytesOf(header, 'value')]),
  }
}

/** A member as it was written, because JSON.parse rounds numbers. @param {string} json a valid object @param {string} name */
function memberText(json, name) {
  let [found, depth, isQuoted, start, colon] = ['null', 0, false, json.indexOf('{') + 1, 0]
  for (const { 0: token, index } of json.matchAll(/\\.|["{}[\]:,]/g)) {
    if (token === '"') isQuoted = !isQuoted
    if (isQuoted) continue
    if (depth === 1 && token === ':') colon = index
    if (depth === 1 && ',}'.includes(token)) {
      if (JSON.parse(json.slice(start, colon)) === name) found = json.slice(colon + 1, index).trim()
      start = index + 1
    }
    if ('{['.includes(token)) depth++
    if ('}]'.includes(token)) depth--
  }
  return found
}
