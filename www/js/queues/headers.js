// Headers as a user types them: `size=big, version=2, zip="01234", note="a, b"`.
import { longOf, spelled } from '../formats/exact-json.js'
import { addTexts, t } from '../i18n/index.js'
import { LIMITS, byteLength } from './setup-check.js'

await addTexts('queues-build')

/** @typedef {import('./types.js').Headers} Headers */

/** One pair and the comma after it. A name or a value is either a JSON string or bare. */
const PAIR = /\s*("(?:[^"\\]|\\.)*"|[^=,"][^=,]*)\s*=\s*("(?:[^"\\]|\\.)*"|(?:[^,"\s][^,]*)?)\s*(?:,[\s,]*|$)/y
const SHOWN_MAX = 40
const TEXT_MAX = 10_000

/**
 * Parses a bare value. It is a number only if that keeps its spelling, so `007` and `1.50` stay strings.
 * @param {string} word
 */
function typedValue(word) {
  if (word === 'true' || word === 'false') return word === 'true'
  return longOf(word) ?? (String(Number(word)) === word && Number.isFinite(Number(word)) ? Number(word) : word)
}

/**
 * A bare value that reads as a number, `true` or `false` has that type.
 * @param {string} text
 * @returns {Headers}
 * @throws with a sentence for the user
 */
export function parseHeaders(text) {
  if (text.length > TEXT_MAX) throw new Error(t('queues.long', { max: TEXT_MAX }))
  const rest = text.replace(/^[\s,]+/, '')
  /** @type {[string, Headers[string]][]} */
  const pairs = []
  for (let at = 0; at < rest.length; at = PAIR.lastIndex) {
    const syntaxError = () =>
      new Error(
        t('build.wrongHeader', {
          text: rest
            .slice(at, at + SHOWN_MAX)
            .split(',')[0]
            .trim(),
        }),
      )
    /**
     * @param {string} word
     * @returns {string}
     */
    const unquoted = (word) => {
      try {
        return JSON.parse(word)
      } catch {
        throw syntaxError()
      }
    }
    PAIR.lastIndex = at
    const [, left = '', right = ''] = PAIR.exec(rest) ?? []
    const name = left.startsWith('"') ? unquoted(left) : left.trim()
    if (!name) throw syntaxError()
    const value = right.startsWith('"') ? unquoted(right) : typedValue(right.trim())
    if (Math.max(byteLength(name), byteLength(spelled(value))) > LIMITS.headerBytes)
      throw new Error(t('build.longHeader', { max: LIMITS.headerBytes }))
    pairs.push([name, value])
  }
  if (pairs.length > LIMITS.headers) throw new Error(t('build.manyHeaders', { max: LIMITS.headers }))
  return Object.fromEntries(pairs)
}

/**
 * Like `parseHeaders`, but all values are strings, because STOMP has no other type.
 * @param {string} text
 */
export const parseProperties = (text) =>
  Object.fromEntries(Object.entries(parseHeaders(text)).map(([name, value]) => [name, spelled(value)]))

/**
 * The reverse of `parseHeaders`, or with `isTyped: false` of `parseProperties`.
 * @param {Headers} headers
 */
export function formatHeaders(headers, { isTyped = true } = {}) {
  const isBare = (/** @type {string} */ text) => text === text.trim() && !/^"|[,\n\r]/.test(text)
  const nameOf = (/** @type {string} */ name) => (isBare(name) && !name.includes('=') ? name : JSON.stringify(name))
  const valueOf = (/** @type {Headers[string]} */ value) =>
    typeof value === 'string' && isBare(value) && (!isTyped || typedValue(value) === value)
      ? value
      : JSON.stringify(value)
  return Object.entries(headers)
    .map(([name, value]) => `${nameOf(name)}=${valueOf(value)}`)
    .join(', ')
}

/**
 * @param {string} text
 * @returns {string} why it can't be read; '' if it can
 */
export function headersFault(text) {
  try {
    parseHeaders(text)
    return ''
  } catch (error) {
    return error.message
  }
}
