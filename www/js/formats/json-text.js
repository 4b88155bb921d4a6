// Handles JSON as text. `JSON.parse` rounds numbers beyond 2^53, turns 1e400 into Infinity, and puts keys like "2"
// first. The functions here keep every digit of what is stored, shown and compared. Their texts must be valid for
// `JSON.parse`.

/**
 * @param {string} text
 * @param {number} at the index of the opening quote
 * @returns {number} after the closing one
 */
export function stringEnd(text, at) {
  for (let end = text.indexOf('"', at + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let escapes = 0
    while (text[end - 1 - escapes] === '\\') escapes++
    if (escapes % 2 === 0) return end + 1
  }
  return text.length
}

/**
 * The tokens of a text in order: brackets, commas, colons, strings, numbers and words.
 * @param {string} text
 */
export function* partsOf(text) {
  const other = /[^ \n\r\t,:{}[\]"]+/y
  for (let at = 0; at < text.length;) {
    const character = text[at]
    let end = at + 1
    if (character === ' ' || character === '\n' || character === '\r' || character === '\t') {
      at = end
      continue
    }
    if (character === '"') end = stringEnd(text, at)
    else if (!'{}[],:'.includes(character)) {
      other.lastIndex = at
      other.test(text)
      end = other.lastIndex
    }
    yield text.slice(at, end)
    at = end
  }
}

/**
 * True if objects and lists are nested more than `max` deep.
 * @param {number} max
 * @param {string} text need not be valid
 */
export function isDeeperThan(max, text) {
  if (text.length <= max) return false
  for (let at = 0, depth = 0; at < text.length; at++) {
    const character = text[at]
    if (character === '"') at = stringEnd(text, at) - 1
    else if (character === '}' || character === ']') depth--
    else if ((character === '{' || character === '[') && ++depth > max) return true
  }
  return false
}

/**
 * Puts a text on one line. A text that already is on one line is not changed.
 * @param {string} text
 */
export function oneLine(text) {
  return /[\r\n]/.test(text) ? [...partsOf(text)].join('') : text
}

/** The maximum indentation. Deeper values are not indented further. */
const INDENT_MAX = 40

/**
 * Formats a text for reading, like `JSON.stringify(…, null, 2)`. Escapes are shown as the characters that they stand
 * for.
 * @param {string} text may be cut anywhere
 */
export function laidOut(text) {
  let output = ''
  let depth = 0
  let previous = ''
  const line = () => `\n${'  '.repeat(Math.min(depth, INDENT_MAX))}`
  for (const part of partsOf(text)) {
    const opened = previous === '{' || previous === '['
    if (part === '}' || part === ']') {
      depth--
      if (!opened) output += line()
    } else if (opened || previous === ',') output += line()
    if (part === '{' || part === '[') depth++
    output += part.includes('\\') ? unescaped(part) : part
    if (part === ':') output += ' '
    previous = part
  }
  return output
}

/** @param {string} part a string */
function unescaped(part) {
  try {
    return JSON.stringify(JSON.parse(part))
  } catch {
    // The string is incomplete, because the text was cut.
    return part
  }
}

/**
 * The text of the value at a path; null if there is none. If a key occurs twice, the last one counts, as for
 * `JSON.parse`.
 * @param {string} text
 * @param {string[]} path names, and places in lists
 * @returns {string | null}
 */
export function textAt(text, path) {
  for (const step of path) {
    const within = memberText(text, step)
    if (within === null) return null
    text = within
  }
  return text
}

/**
 * @param {string} text
 * @param {string} name
 */
function memberText(text, name) {
  let depth = 0
  let isList = false
  let index = 0
  /**
   * The current key at depth 1, after its colon.
   * @type {string | null}
   */
  let key = null
  let previous = ''
  let value = ''
  /** @type {string | null} */
  let found = null

  const endMember = () => {
    if (value !== '' && (isList ? String(index) : key) === name) found = value
    value = ''
    key = null
    index++
  }

  for (const part of partsOf(text)) {
    const closes = part === '}' || part === ']'
    if (depth === 0) {
      if (part !== '{' && part !== '[') return null
      isList = part === '['
      depth = 1
      continue
    }
    if (depth === 1 && (part === ',' || closes)) {
      endMember()
      if (closes) return found
      continue
    }
    if (depth === 1 && !isList && key === null) {
      if (part === ':') key = JSON.parse(previous)
      previous = part
      continue
    }
    if (part === '{' || part === '[') depth++
    else if (closes) depth--
    value += part
  }
  return found
}

/** @type {Record<string, string>} */
const ESCAPED = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' }

/**
 * Replaces each escape with the character that it stands for.
 * @param {string} text need not be valid
 */
export const withoutEscapes = (text) =>
  text.replace(/\\(?:u([\da-fA-F]{4})|(.))/g, (_, code, character) =>
    code ? String.fromCharCode(parseInt(code, 16)) : (ESCAPED[character] ?? character),
  )
