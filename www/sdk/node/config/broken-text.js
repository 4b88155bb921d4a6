// Config files may have bytes that are not text, as long as nothing uses them. Such bytes become a mark that stands for
// their file and line. The parsers pass it on like any letter, and `withoutBroken` refuses a result that has one.
// An ASCII byte counts as itself even inside a character of Shift-JIS, as it does for a container's shell.
import { inspect } from 'node:util'
import { textOf } from '../../base/index.js'

/** The marks are Unicode's last plane, which is for private use. */
const FIRST_MARK = 0x100000
const MARK = /[\u{100000}-\u{10fffd}]/gu
const MARKS_MAX = 0xfffe

/** The file and line of each mark. The first one stands for those that get no mark of their own. */
const places = ['a file: a line']
/** @type {Map<string, number>} */
const indexes = new Map()
/**
 * The first place with a mark that the present reading has used.
 * @type {string | undefined}
 */
let used

/**
 * Lets `textOf` accept any bytes, except for those of a binary file.
 * @type {import('../../base/text.js').WithoutComments}
 */
export const anyBytes = (text) => (text.includes('\0') ? text : '')

/**
 * Decodes a file, with marks. Throws if it is binary.
 * @param {string} path
 * @param {Uint8Array} bytes
 * @param {string} [declared] the encoding that its format names
 */
export const markedTextOf = (path, bytes, declared) => withMarks(path, textOf(bytes, anyBytes, declared))

/**
 * @param {string} path
 * @param {string} text with U+FFFD for the bytes that are not text
 */
export function withMarks(path, text) {
  if (!text.includes('\ufffd')) return text
  const lines = text.split('\n').map((line, at) =>
    line.replaceAll('\ufffd', () => {
      const place = `${path}: line ${at + 1}`
      if (!indexes.has(place) && places.length < MARKS_MAX) indexes.set(place, places.push(place) - 1)
      return String.fromCodePoint(FIRST_MARK + (indexes.get(place) ?? 0))
    }),
  )
  return lines.join('\n')
}

/** @param {unknown} value */
const shown = (value) =>
  typeof value === 'string' ? value : inspect(value, { depth: null, maxArrayLength: null, maxStringLength: null })

/**
 * The file and line of the first mark in a value of any shape.
 * @param {unknown} value
 */
export function brokenPlaceIn(value) {
  if (indexes.size === 0) return undefined
  return shown(value)
    .match(MARK)
    ?.map((mark) => places[Number(mark.codePointAt(0)) - FIRST_MARK])
    .find(Boolean)
}

/**
 * Makes `withoutBroken` refuse the files if this value has a mark. It is for what decides something without being in
 * the result. It doesn't throw, because many callers go on after an error.
 * @param {unknown} value
 */
export function use(value) {
  used ??= brokenPlaceIn(value)
}

/**
 * Returns what `read` makes of the files. Throws if that, a warning or a value given to `use` has a mark.
 * @template T
 * @param {(warn: (sentence: string) => void) => T} read synchronous
 * @param {(sentence: string) => void} warn
 */
export function withoutBroken(read, warn) {
  used = undefined
  try {
    const result = read((sentence) => (brokenPlaceIn(sentence) ? use(sentence) : warn(sentence)))
    use(result)
    if (!used) return result
  } catch (error) {
    use(error.message)
    if (!used) throw error
  }
  throw new Error(`${used} has a character that is damaged or not UTF-8. Save the text as UTF-8`)
}
