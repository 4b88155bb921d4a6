// Parses JSON: a list of objects, or one object per line. A record's value is the object's own text.
import { isDeeperThan, oneLine, textAt } from './json-text.js'
import { ParseError, ROW_CHARS_MAX, countOf } from './parse-error.js'

/** Of the objects and lists in a row. */
const DEPTH_MAX = 10_000

const newlines = (/** @type {string} */ text) => countOf('\n', text)

/** An object that becomes a record. */
class JsonRow {
  #parsed

  /** @param {string} text @param {Record<string, any>} parsed */
  constructor(text, parsed) {
    this.value = text
    this.#parsed = parsed
  }

  get columns() {
    return Object.keys(this.#parsed)
  }

  /** @param {string} column @returns {string | null} */
  textOf(column) {
    const value = Object.hasOwn(this.#parsed, column) ? this.#parsed[column] : null
    return value === null || typeof value === 'string' ? value : textAt(this.value, [column])
  }
}

/**
 * @param {string} text @param {number} line where it begins
 * @param {string} otherwise what is wrong with a value that is no object @param {any} [params]
 */
function rowOf(text, line, otherwise, params) {
  if (text.trim().length > ROW_CHARS_MAX) throw new ParseError('tooLong', line)
  if (isDeeperThan(DEPTH_MAX, text)) throw new ParseError('tooDeep', line, { max: DEPTH_MAX })
  let parsed
  try {
    parsed = JSON.parse(text)
  } catch (error) {
    throw new ParseError('json', line + linesBefore(text, error.message), { why: error.message })
  }
  if (parsed === null || typeof parsed !== 'object' || Array.isArray(parsed))
    throw new ParseError(otherwise, line, params)
  return new JsonRow(oneLine(text.trim()), parsed)
}

/**
 * Counts the lines before the error. Engines name its place as `position N` or `line N`. Returns 0 without either.
 * @param {string} text @param {string} message
 */
function linesBefore(text, message) {
  const line = /line (\d+)/.exec(message)
  if (line) return Number(line[1]) - 1
  const position = /position (\d+)/.exec(message)
  return position ? newlines(text.slice(0, Number(position[1]))) : 0
}

/** Parses one object per line. */
class JsonLines {
  #rest = ''
  #line = 0
  #begun = false

  /** @param {string} text @param {boolean} last */
  take(text, last) {
    this.#rest += text
    if (this.#rest.length > ROW_CHARS_MAX && !text.includes('\n')) throw new ParseError('tooLong', this.#line + 1)
    if (!last && !text.includes('\n')) return []
    const lines = this.#rest.split('\n')
    this.#rest = (last ? '' : lines.pop()) ?? ''
    const rows = []
    for (const line of lines) {
      this.#line++
      const text = line.trim()
      if (text === '') continue
      // This is one object over several lines, or something else.
      if (!this.#begun && !text.endsWith('}')) throw new ParseError('noList', this.#line)
      this.#begun = true
      rows.push(rowOf(line, this.#line, 'noObject'))
    }
    return rows
  }
}

/** Parses the entries of one list. Each entry is found by its brackets, and parsed by itself. */
class JsonList {
  #rest = ''
  /** The line number of the first character of `#rest`. */
  #line = 1
  #at = 0
  #start = -1
  #depth = 0
  #quoted = false
  #entries = 0
  #begun = false
  #ended = false

  /** @param {string} text @param {boolean} last */
  take(text, last) {
    const all = this.#rest + text
    /** @type {JsonRow[]} */
    const rows = []
    let done = 0
    const entry = (/** @type {number} */ end) => {
      const part = all.slice(this.#start, end)
      const line = this.#line + newlines(all.slice(done, this.#start))
      this.#line = line + newlines(part)
      this.#start = -1
      this.#entries++
      done = end
      rows.push(rowOf(part, line, 'entryNoObject', { entry: this.#entries }))
    }
    const here = (/** @type {number} */ at) => this.#line + newlines(all.slice(done, at))
    for (; this.#at < all.length; this.#at++) {
      const at = this.#at
      const character = all[at]
      if (this.#quoted) {
        if (character === '\\') this.#at++
        else if (character === '"') this.#quoted = false
        continue
      }
      if (character === ' ' || character === '\n' || character === '\r' || character === '\t') continue
      if (this.#ended) throw new ParseError('afterList', here(at))
      if (!this.#begun) {
        this.#begun = true
        continue
      }
      const closes = character === ']' || character === '}'
      if (this.#depth === 0 && (character === ',' || character === ']')) {
        if (this.#start >= 0) entry(at)
        else if (character === ',' || this.#entries > 0)
          throw new ParseError('noEntry', here(at), { before: character })
        this.#ended = character === ']'
        continue
      }
      if (this.#start < 0) this.#start = at
      if (character === '"') this.#quoted = true
      else if (character === '{' || character === '[') this.#depth++
      else if (closes && this.#depth > 0) this.#depth--
    }
    if (last && !this.#ended) throw new ParseError('openList', here(all.length))
    const kept = this.#start >= 0 ? this.#start : all.length
    this.#line = here(kept)
    this.#rest = all.slice(kept)
    if (this.#rest.length > ROW_CHARS_MAX) throw new ParseError('tooLong', this.#line)
    this.#at -= kept
    if (this.#start >= 0) this.#start = 0
    return rows
  }
}

/**
 * Chooses the format by the first character, not by the file's name: mongoexport and GH Archive use `.json` for one
 * object per line, too.
 */
export class Json {
  #head = ''
  /** @type {JsonLines | JsonList | null} */ #rows = null
  /** @type {string[]} */ renamed = []

  get kind() {
    return this.#rows instanceof JsonList ? 'list' : 'lines'
  }

  /** @param {string} text @param {boolean} last */
  take(text, last) {
    if (this.#rows) return this.#rows.take(text, last)
    this.#head += text
    const first = text.trimStart()[0]
    if (first === undefined && this.#head.length > ROW_CHARS_MAX) throw new ParseError('tooLong', 1)
    if (first === undefined) return []
    this.#rows = first === '[' ? new JsonList() : new JsonLines()
    return this.#rows.take(this.#head, last)
  }
}
