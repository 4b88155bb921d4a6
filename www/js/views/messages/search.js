// Searches messages for a text. It finds what is stored, and also what the page shows instead: JSON without its escapes
// and laid out, and bytes as hex. Runs without a browser.
import { laidOut } from '../../formats/json-text.js'
import { asInteger, asText, fromHex, headersOf, looksLikeJson, loosely, readable, withLetters } from './bytes.js'
import { composed } from './filter.js'

/**
 * Without case. In lower case, Greek's sigma would depend on its place in the word.
 * @param {string} text
 */
const folded = (text) => composed(text).toLowerCase().replaceAll('ς', 'σ')
/** @param {string} text */
const singleSpaced = (text) => text.replace(/\s+/g, ' ')

/**
 * @param {string} text
 * @returns {import('./filter.js').Test}
 */
export function containing(text) {
  const wanted = singleSpaced(folded(text))
  const hasSpace = wanted.includes(' ')
  const hex = fromHex(text)
  /** @param {string} whole */
  const has = (whole) => (hasSpace ? singleSpaced(folded(whole)) : folded(whole)).includes(wanted)
  /** @param {Uint8Array | null} bytes */
  function isIn(bytes) {
    const stored = loosely(bytes)
    if (has(stored) || (bytes && asInteger(bytes) === wanted)) return true
    if (looksLikeJson(stored)) {
      const hasEscapes = stored.includes('\\')
      if (hasEscapes && (has(readable(stored)) || has(withLetters(stored)))) return true
      // Laying out is slow, and changes only spaces and escapes.
      if (((hasSpace && /[,:{}[\]]/.test(wanted)) || (hasEscapes && wanted.includes('\\'))) && has(laidOut(stored)))
        return true
    }
    return Boolean(bytes && hex?.length && includes(bytes, hex) && asText(bytes) === null)
  }
  const isAmong = (/** @type {import('./filter.js').Row['headers']} */ all) =>
    headersOf(all).some(([name, one]) => has(name) || isIn(one))
  return ({ key, value, headers, properties = {}, texts = [], stored }) =>
    isIn(value) ||
    isIn(key) ||
    isAmong(headers) ||
    Object.values(properties).some(isIn) ||
    texts.some(has) ||
    Boolean(stored && (isIn(stored.value) || isIn(stored.key)))
}

/**
 * @param {Uint8Array} whole
 * @param {Uint8Array} part
 */
function includes(whole, part) {
  for (let at = whole.indexOf(part[0]); at >= 0; at = whole.indexOf(part[0], at + 1))
    if (part.every((byte, next) => whole[at + next] === byte)) return true
  return false
}
