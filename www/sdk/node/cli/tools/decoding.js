// Decodes a key or value for printing, by one of Kafka's deserializers or by its schema.
import { isUtf8 } from 'node:buffer'
import { bufferOf, escapedJson, forOutput, say } from './output.js'
import { Registry } from './registry.js'
import { wrong } from './usage.js'

/**
 * @typedef {{ bytes: Uint8Array | null, json?: string, schemaId?: number | string, error?: string }} Decoded
 * @typedef {(bytes: Uint8Array | null, header?: Uint8Array) => Decoded | Promise<Decoded>} Decode
 */

/** @type {Record<string, [bytes: number, read: (buffer: Buffer) => unknown]>} */
const NUMBERS = {
  Short: [2, (buffer) => buffer.readInt16BE()],
  Integer: [4, (buffer) => buffer.readInt32BE()],
  Long: [8, (buffer) => buffer.readBigInt64BE()],
  Float: [4, (buffer) => asInJava(shortestFloat(buffer.readFloatBE()))],
  Double: [8, (buffer) => asInJava(buffer.readDoubleBE())],
}

/** @type {Decode} */
export const undecoded = (bytes) => ({ bytes })

/**
 * @param {'key' | 'value'} part @param {{ ca?: string, formatter?: string }} values
 * @param {import('./properties.js').Properties} properties @returns {Promise<Decode>}
 */
export async function decoderOf(part, values, properties) {
  const name = properties.text(`${part}.deserializer`)?.replace(/^.*\.|Deserializer$/g, '') ?? ''
  if (Object.hasOwn(NUMBERS, name)) return numberDecoder(name)
  if (['String', 'ByteArray', 'Bytes', 'UUID'].includes(name)) return undecoded
  if (name && !/^Kafka(Avro|Protobuf|JsonSchema)$/.test(name))
    wrong(
      `${properties.label(`${part}.deserializer`)}: must be Kafka's for text or a number, or Confluent's for a schema`,
    )
  if (name || properties.text('schema.registry.url') || /Avro|Protobuf|JsonSchema/.test(values.formatter ?? ''))
    return schemaDecoder(new Registry(values, properties))
  let mayHint = process.stdout.isTTY
  return (bytes) => {
    if (mayHint && bytes?.[0] === 0) {
      say(`A ${part} is binary. If it has a schema, add --registry URL to decode it.`)
      mayHint = false
    }
    return { bytes }
  }
}

/** @param {string} name @returns {Decode} */
function numberDecoder(name) {
  const [size, read] = NUMBERS[name]
  return (bytes) => {
    if (!bytes) return { bytes }
    if (bytes.length !== size) return { bytes, error: `${name} needs ${size} bytes, not ${bytes.length}` }
    const text = String(read(bufferOf(bytes)))
    // JSON lacks NaN and Infinity.
    return /\d/.test(text) ? { bytes, json: text } : { bytes: Buffer.from(text) }
  }
}

/** @param {Registry} registry @returns {Promise<Decode>} */
async function schemaDecoder(registry) {
  const codec = await registry.openCodec()
  return async (bytes, header) => {
    const ref = bytes && codec.refOf(bytes, header)
    if (!ref) return { bytes }
    const [schemaId] = Object.values(ref)
    try {
      return { bytes, schemaId, json: (await codec.load(ref)).decode(bytes, { header }) }
    } catch (error) {
      if (registry.failure) throw registry.failure
      return { bytes, schemaId, error: error.message }
    }
  }
}

/** @param {number} float */
function shortestFloat(float) {
  for (let digits = 1; digits <= 9; digits++) {
    const short = Number(float.toPrecision(digits))
    if (Object.is(Math.fround(short), float)) return short
  }
  return float
}

/** Java writes 1.0 and 1.0E7. @param {number} number */
function asInJava(number) {
  if (Object.is(number, -0)) return '-0.0'
  const isPlain = number === 0 || (Math.abs(number) >= 1e-3 && Math.abs(number) < 1e7)
  return (isPlain ? String(number) : number.toExponential().replace(/e\+?/, 'E')).replace(/^-?\d+(?=E|$)/, '$&.0')
}

/** For a line of text. @param {Decoded} decoded */
export const shownOf = ({ bytes, json }) =>
  json === undefined ? bytes && forOutput(bytes) : Buffer.from(escapedJson(json))

/** The members for a line of JSON. They stay text, so numbers keep every digit. @param {string} name @param {Decoded} decoded */
export function membersOf(name, { bytes, json, schemaId, error }) {
  let members
  if (json !== undefined || !bytes) members = `"${name}":${json ?? null}`
  else if (!error && isUtf8(bytes)) members = `"${name}":${JSON.stringify(bufferOf(bytes).toString())}`
  else members = `"${name}Base64":"${bufferOf(bytes).toString('base64')}"`
  if (schemaId !== undefined) members += `,"${name}SchemaId":${JSON.stringify(schemaId)}`
  return error ? `${members},"${name}Error":${JSON.stringify(error)}` : members
}
