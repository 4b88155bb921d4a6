// Bytes as base64, as files and the queue server's API have them.

/** A multiple of 3, so that the parts need no padding. */
const PART_BYTES = 3 * 4096

/** @param {Uint8Array} bytes */
export function toBase64(bytes) {
  let text = ''
  for (let at = 0; at < bytes.length; at += PART_BYTES)
    text += btoa(String.fromCharCode(...bytes.subarray(at, at + PART_BYTES)))
  return text
}

/**
 * Throws if the text is not base64.
 * @param {string} text
 */
export function fromBase64(text) {
  const binary = atob(text)
  const bytes = new Uint8Array(binary.length)
  for (let at = 0; at < binary.length; at++) bytes[at] = binary.charCodeAt(at)
  return bytes
}

/** @typedef {string | { base64: string }} Exact bytes in JSON: their UTF-8 text if they are one, else base64 */

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const encoder = new TextEncoder()

/**
 * @param {Uint8Array} bytes
 * @returns {Exact}
 */
export function toExact(bytes) {
  try {
    return utf8.decode(bytes)
  } catch {
    return { base64: toBase64(bytes) }
  }
}

/** @param {Exact} exact */
export const fromExact = (exact) => (typeof exact === 'string' ? encoder.encode(exact) : fromBase64(exact.base64))
