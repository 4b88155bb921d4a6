// Shows keys, values and headers: as text if they are text, else as hex.
import { laidOut, withoutEscapes } from '../../formats/json-text.js'
import { printable } from '../picture/captions.js'

const strict = new TextDecoder('utf-8', { fatal: true })
const lenient = new TextDecoder()
/** The most bytes that are shown in a row. */
const PREVIEW_BYTES = 200
/** The most bytes of one value that are shown. */
export const SHOWN_BYTES = 64 * 1024

/** @param {Uint8Array} bytes @returns {string | null} null for what is no text */
export function asText(bytes) {
  try {
    const text = strict.decode(bytes)
    // eslint-disable-next-line no-control-regex
    return /[\u0000-\u0008\u000e-\u001f]/.test(text) ? null : text
  } catch {
    return null
  }
}

/** As `asText`, for bytes that may end within a character. @param {Uint8Array} bytes */
export const startAsText = (bytes) =>
  asText(bytes) ?? asText(bytes.subarray(0, -1)) ?? asText(bytes.subarray(0, -2)) ?? asText(bytes.subarray(0, -3))

/** Converts any bytes to text, for searching. @param {Uint8Array | null} bytes */
export const loosely = (bytes) => (bytes === null ? '' : lenient.decode(bytes))

/** `00 1f` @param {Uint8Array} bytes */
export const asHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')

/** The reverse of `asHex`, with any spacing. Null if the text is not hex. @param {string} text */
export function fromHex(text) {
  const digits = text.replace(/^\s*0x|\s+/g, '')
  if (digits.length % 2 || /[^\da-f]/i.test(digits)) return null
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16))
}

/** True if a text begins as JSON does. A string counts only if it has escapes to resolve. @param {string} text */
export const looksLikeJson = (text) => /^\s*[[{]/.test(text) || (/^\s*"/.test(text) && text.includes('\\'))

/** A text as a person reads it: in JSON, `\uc11c` is 서. @param {string} text */
export const readable = (text) => (text.includes('\\') && looksLikeJson(text) ? withoutEscapes(text) : text)

/** @param {string} text */
function isJson(text) {
  if (!looksLikeJson(text)) return false
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Binary data with many words shows them, with a dot for the bytes between. @param {Uint8Array} bytes */
function binaryPreview(bytes) {
  const text = loosely(bytes)
  const words = text.match(/[\p{L}\p{N} ]{4,}/gu)?.join('') ?? ''
  return words.length * 4 > bytes.length ? printable(text) : `0x ${asHex(bytes.subarray(0, 32))}`
}

/** One line of a value. @param {Uint8Array | null} bytes @param {number} [size] of the whole value @returns {string | null} */
export function preview(bytes, size = bytes?.length ?? 0) {
  if (bytes === null) return null
  const cut = bytes.subarray(0, PREVIEW_BYTES)
  const text = size > cut.length ? startAsText(cut) : asText(cut)
  const line = text === null ? binaryPreview(cut) : withLetters(text)
  return line.replace(/\s+/g, ' ') + (size > cut.length ? '…' : '')
}

/**
 * Binary data of 4 or 8 bytes as the number that one of Java's serializers has most likely written; else null.
 * @param {Uint8Array | null} bytes
 * @returns {{ text: string, type: 'Integer' | 'Long' | 'Float' | 'Double' } | null}
 */
export function asNumber(bytes) {
  if (!bytes || (bytes.length !== 4 && bytes.length !== 8) || asText(bytes) !== null) return null
  const view = new DataView(bytes.buffer, bytes.byteOffset)
  // Counts, ids and times are tiny or huge when their bits are read as a float.
  const isOrdinary = (/** @type {number} */ float) => Math.abs(float) >= 1e-6 && Math.abs(float) < 1e12
  if (bytes.length === 8) {
    const double = view.getFloat64(0)
    return isOrdinary(double)
      ? { text: String(double), type: 'Double' }
      : { text: String(view.getBigInt64(0)), type: 'Long' }
  }
  // Integers near a billion are ordinary as floats too, but have many digits then.
  const float = view.getFloat32(0)
  const short = Number(float.toPrecision(5))
  const isFloat = isOrdinary(float) && Math.fround(short) === float
  return isFloat ? { text: String(short), type: 'Float' } : { text: String(view.getInt32(0)), type: 'Integer' }
}

/** As `asNumber`, for the list's column of values. Four bytes may well be other data, unless their number is small. @param {Uint8Array | null} value */
export function valueAsNumber(value) {
  const number = asNumber(value)
  return number?.type === 'Integer' && Math.abs(Number(number.text)) > 0xffff ? null : number
}

/** @param {Uint8Array | null} key */
export const keyPreview = (key) => asNumber(key)?.text ?? preview(key)

/** The column beside hex: one character for each byte. @param {Uint8Array} bytes */
export const asAscii = (bytes) => lenient.decode(bytes.map((byte) => (byte >= 0x20 && byte < 0x7f ? byte : 0x2e)))

/** Resolves only JSON's escapes of characters beyond ASCII, so that it is still JSON. @param {string} text */
export const withLetters = (text) =>
  looksLikeJson(text)
    ? text.replace(/\\\\|\\u(?!00[0-7])[\da-fA-F]{4}/g, (one) => (one[1] === 'u' ? withoutEscapes(one) : one))
    : text

/** @typedef {'json' | 'text' | 'hex'} Shape */

/** The shapes of values that were shown before, because large ones take time. @type {WeakMap<Uint8Array, Shape[]>} */
const known = new WeakMap()

/**
 * The ways in which a value can be shown, the best one first.
 * @param {Uint8Array} bytes @param {boolean} [isCut] they may end within a character @returns {Shape[]}
 */
export function forms(bytes, isCut = false) {
  const found = known.get(bytes) ?? formsOf(isCut ? startAsText(bytes) : asText(bytes))
  known.set(bytes, found)
  return found
}

/** @param {string | null} text @returns {Shape[]} */
function formsOf(text) {
  if (text === null) return ['hex']
  return isJson(text) ? ['json', 'text', 'hex'] : ['text', 'hex']
}

/** @param {Uint8Array} bytes @param {Shape} form @param {number} [bytesMax] the rest is left out */
export function shown(bytes, form, bytesMax = SHOWN_BYTES) {
  const cut = bytes.subarray(0, bytesMax)
  if (form === 'hex') return hexLines(cut)
  // An incomplete character at the cut is left out as well.
  const text = new TextDecoder().decode(cut, { stream: bytes.length > bytesMax })
  return form === 'json' ? laidOut(text) : text
}

/** @param {Uint8Array} bytes */
function hexLines(bytes) {
  const lines = []
  for (let at = 0; at < bytes.length; at += 16) lines.push(asHex(bytes.subarray(at, at + 16)))
  return lines.join('\n')
}

/**
 * The headers as pairs of name and value. A name may appear more than once.
 * @param {Record<string, Uint8Array | Uint8Array[] | null | undefined>} headers @returns {[string, Uint8Array | null][]}
 */
export function headersOf(headers) {
  /** @type {[string, Uint8Array | null][]} */
  const pairs = []
  for (const [name, values] of Object.entries(headers))
    for (const one of Array.isArray(values) ? values : [values]) pairs.push([name, one ?? null])
  return pairs
}

/** False for -1, which is no timestamp, and for those beyond the dates of JavaScript. @param {number} timestamp */
export const isDate = (timestamp) => timestamp >= 0 && timestamp <= 8.64e15
