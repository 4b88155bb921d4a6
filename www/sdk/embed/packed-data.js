// Data in a module, as a string literal: gzipped, and then written with 13 bits in every two characters.
// That is 8% smaller than base64, which matters for the Lab's wasm. The first character says how many bytes are
// padding.

/** The digits are the characters from `#` to `~` without the backslash, so that a literal needs no escapes. */
const BASE = 91
const FIRST = 35
const BACKSLASH = 92
const PAIR_BITS = 13

const codeOf = (/** @type {number} */ digit) => FIRST + digit + (FIRST + digit < BACKSLASH ? 0 : 1)
const digitOf = (/** @type {number} */ code) => code - FIRST - (code < BACKSLASH ? 0 : 1)
const bytesIn = (/** @type {number} */ pairs) => Math.floor((pairs * PAIR_BITS) / 8)

/**
 * For the build.
 * @param {Uint8Array} gzipped
 */
export function toBase91(gzipped) {
  const pairs = Math.ceil((gzipped.length * 8) / PAIR_BITS)
  const codes = new Uint8Array(2 * pairs)
  for (let pair = 0, at = 0, buffer = 0, bits = 0; pair < pairs; pair++, bits -= PAIR_BITS, buffer >>= PAIR_BITS) {
    for (; bits < PAIR_BITS; bits += 8) buffer |= (gzipped[at++] ?? 0) << bits
    const value = buffer % 2 ** PAIR_BITS
    codes[2 * pair] = codeOf(Math.floor(value / BASE))
    codes[2 * pair + 1] = codeOf(value % BASE)
  }
  return `${bytesIn(pairs) - gzipped.length}${new TextDecoder().decode(codes)}`
}

/**
 * Decodes and decompresses.
 * @param {string} text
 * @returns {Response}
 */
export function unpack(text) {
  const bytes = new Uint8Array(bytesIn((text.length - 1) / 2))
  for (let from = 1, at = 0, buffer = 0, bits = 0; from < text.length; from += 2) {
    buffer |= (digitOf(text.charCodeAt(from)) * BASE + digitOf(text.charCodeAt(from + 1))) << bits
    for (bits += PAIR_BITS; bits >= 8; bits -= 8, buffer >>= 8) bytes[at++] = buffer
  }
  const gzipped = new Response(bytes.subarray(0, bytes.length - Number(text[0])))
  return new Response(gzipped.body?.pipeThrough(new DecompressionStream('gzip')))
}
