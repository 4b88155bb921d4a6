// Shared code of the three kinds of programs. A user's text only ever becomes a string literal, except for a handler.
import { js } from '../../../commands/quoting.js'
import { isLong } from '../../../formats/exact-json.js'

/** @typedef {string | false | 0 | null | undefined | Lines} Line a line that is not a string is left out */
/** @typedef {Line[]} Lines */

/**
 * A value as JavaScript.
 * @param {unknown} value
 */
export const literal = (value) => visible(js(value))

/**
 * Escapes the characters that an editor would hide or obey.
 * @param {string} code
 */
export const visible = (code) =>
  code.replace(
    /[\u007f-\u009f\u2028-\u202e\u2066-\u2069\ufeff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

/**
 * @param {Lines} lines
 * @returns {string[]}
 */
const flat = (lines) =>
  lines.flatMap((line) => (Array.isArray(line) ? flat(line) : typeof line === 'string' ? line : []))

/** @param {Lines} lines */
const indented = (...lines) => flat(lines).map((line) => line && `  ${line}`)

/**
 * Joins paragraphs of lines.
 * @param {Lines} paragraphs
 */
export const program = (...paragraphs) =>
  `${paragraphs
    .map((paragraph) => flat([paragraph]).join('\n'))
    .filter(Boolean)
    .join('\n\n')}\n`

/**
 * A block after its first line.
 * @param {string} head
 * @param {Lines} lines
 */
export const block = (head, lines, tail = '}') => [head, indented(lines), tail]

/**
 * One line, or two if it is long.
 * @param {string} head
 * @param {string} rest
 */
export const wrapped = (head, rest) => (head.length + rest.length > 110 ? [head, indented(rest)] : `${head} ${rest}`)

/**
 * An expression that does what `fill` (services/model.js) does: `'task ' + n`.
 * @param {string} template
 */
export function filledIn(template, { n = 'n', body = "'{body}'" } = {}) {
  const parts = template.split(/\{(n|body|[\p{L}\d .-]+(?:\|[\p{L}\d .-]+)+)\}/u).map((part, at, all) => {
    // A number needs a string before it.
    if (at % 2 === 0) return (part || (at === 0 && (all[1] ?? 'n') === 'n')) && literal(part)
    const words = part.split('|')
    return part === 'n' ? n : part === 'body' ? body : `${literal(words)}[(${n} - 1) % ${words.length}]`
  })
  return parts.filter(Boolean).join(' + ')
}

/**
 * A plain `__proto__` would set the prototype.
 * @param {string} key
 */
const nameOf = (key) =>
  key === '__proto__' ? `[${literal(key)}]` : /^[A-Za-z_$][\w$]*$/.test(key) ? key : literal(key)

/**
 * An object literal of expressions, without those that are not strings. One that is its own name may be a spread.
 * @param {Record<string, Line>} fields
 */
export function object(fields) {
  const entries = Object.entries(fields).filter(([, code]) => typeof code === 'string' && code)
  return entries.length
    ? `{ ${entries.map(([key, code]) => (key === code && (nameOf(key) === key || key.startsWith('...')) ? key : `${nameOf(key)}: ${code}`)).join(', ')} }`
    : '{}'
}

/**
 * Like `object`, but false without fields.
 * @param {Record<string, Line>} fields
 */
export const objectIfAny = (fields) => object(fields) !== '{}' && object(fields)

/**
 * amqplib's way to write an integer that a number would round.
 * @param {unknown} value
 * @returns {unknown}
 */
function withLongs(value) {
  if (isLong(value)) return { '!': 'long', value: value.rawJSON }
  if (value === null || typeof value !== 'object') return value
  if (Array.isArray(value)) return value.map(withLongs)
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withLongs(one)]))
}

/**
 * The values of a table as expressions.
 * @param {object} table
 */
export const literals = (table) =>
  Object.fromEntries(Object.entries(table).map(([name, value]) => [name, literal(withLongs(value))]))

/**
 * An AMQP table. Null for one without entries.
 * @param {object} table
 */
export const unlessEmpty = (table) => (Object.keys(table).length ? literal(withLongs(table)) : null)
