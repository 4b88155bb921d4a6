// Shows keys, values and headers: as text if they are text, else as hex.
import { laidOut } from '../../formats/json-text.js'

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

/** Converts any bytes to text, for searching. @param {Uint8Array | null} bytes */
export const loosely = (bytes) => (bytes === null ? '' : lenient.decode(bytes))

/** `00 1f` @param {Uint8Array} bytes */
export const asHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')

/** True if the text is a JSON object or list. @param {string} text */
function isJson(text) {
  if (!/^\s*[[{]/.test(text)) return false
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** One line of a value. @param {Uint8Array | null} bytes @returns {string | null} */
export function preview(bytes) {
  if (bytes === null) return null
  const cut = bytes.subarray(0, PREVIEW_BYTES)
  // The cut may be within a character.
  const text =
    asText(cut) ??
    (bytes.length > PREVIEW_BYTES
      ? (asText(cut.subarray(0, PREVIEW_BYTES - 3)) ??
        asText(cut.subarray(0, PREVIEW_BYTES - 2)) ??
        asText(cut.subarray(0, PREVIEW_BYTES - 1)))
      : null)
  return (text ?? `0x ${asHex(cut.subarray(0, 32))}`).replace(/\s+/g, ' ') + (bytes.length > PREVIEW_BYTES ? '…' : '')
}

/** @typedef {'json' | 'text' | 'hex'} Shape */

/** The shapes of values that were shown before, because large ones take time. @type {WeakMap<Uint8Array, Shape[]>} */
const known = new WeakMap()

/** The ways in which a value can be shown, the best one first. @param {Uint8Array} bytes @returns {Shape[]} */
export function forms(bytes) {
  const found = known.get(bytes) ?? formsOf(asText(bytes))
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
export const headersOf = (headers) =>
  Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((one) => /** @type {[string, Uint8Array | null]} */ ([name, one ?? null])),
  )

/** False for -1, which is no timestamp, and for those beyond the dates of JavaScript. @param {number} timestamp */
export const isDate = (timestamp) => timestamp >= 0 && timestamp <= 8.64e15
