// Reads a file as records: a table (CSV, TSV), JSON, or lines of text. Each line is a record, the header, or is reported
// as skipped; an error names its line. Files may have any length, because only the current row is kept.
import { Table } from './csv.js'
import { layoutOf } from './csv-layout.js'
import { textOf } from './encoding.js'
import { JsonValues, jsonRow } from './json.js'
import { ParseError, ROW_CHARS_MAX, lineEnds } from './parse-error.js'

/** The number of characters from which the format and a table's layout are detected. */
const SAMPLE_CHARS = 256 * 1024
/** The most skipped rows that are named for each cause, and the most characters of each. */
const [NAMED_MAX, NAMED_CHARS] = [5, 80]

/**
 * A row, which becomes a record.
 * @typedef {object} Row
 * @property {string} value the record's value, with the file's own text
 * @property {string[]} columns
 * @property {(column: string) => string | null} textOf a column's text; null if its value is null or missing
 *
 * @typedef {object} Parser
 * @property {(text: string, at: number, line: number, last: boolean) => number} next reads the row or token at `at`.
 *   Returns its end, or -1 if it needs more text
 * @property {(line: number) => void} [end]
 *
 * @typedef {'table' | 'json' | 'lines'} Format
 * @typedef {'blank' | 'above' | 'below' | 'cells' | 'outside'} Cause
 *
 * @typedef {object} Options each one replaces what is detected
 * @property {string} [encoding]
 * @property {Format} [format]
 * @property {boolean} [hasHeader] of a table
 * @property {string} [list] the path of the list whose entries are the records; '' for the whole JSON object
 * @property {AbortSignal} [signal]
 * @property {number} [sliceBytes]
 */

/** One reading of a file. Its fields are complete when `parts` has ended. */
export class Reading {
  #file
  #options
  /** @type {Format | undefined} */ format
  /** @type {boolean | undefined} */ hasHeader
  /** @type {string | undefined} */ list
  /** The lists in a file that is one JSON object. @type {import('./json.js').List[]} */ lists = []
  /** The new names of columns whose name was taken. @type {string[]} */ renamed = []
  /** @type {Map<Cause, { count: number, first: { line: number, text: string }[] }>} */ skipped = new Map()
  /** The rows that `parts` has not yielded yet. @type {Row[]} */ rows = []

  /** @param {File} file @param {Options} [options] */
  constructor(file, options = {}) {
    this.#file = file
    this.#options = options
    this.format = options.format
  }

  /** The rows in groups, with the number of bytes read so far. */
  async *parts() {
    let isEmpty = true
    for await (const bytes of this.#feed(await this.#parser())) {
      isEmpty &&= this.rows.length === 0
      yield { rows: this.rows.splice(0), bytes }
    }
    if (isEmpty) throw new ParseError(this.hasHeader ? 'onlyHeader' : 'noRow', 0)
  }

  /** @param {Cause} cause @param {number} line @param {string} text */
  skip(cause, line, text) {
    const rows = this.skipped.get(cause) ?? { count: 0, first: [] }
    this.skipped.set(cause, rows)
    if (rows.count++ < NAMED_MAX) rows.first.push({ line, text: text.slice(0, NAMED_CHARS).trim() })
  }

  /** @returns {Promise<Parser>} */
  async #parser() {
    let sample = ''
    for await (const { text } of textOf(this.#file, this.#options)) if ((sample += text).length > SAMPLE_CHARS) break
    const isCut = sample.length > SAMPLE_CHARS
    sample = sample.slice(0, SAMPLE_CHARS)
    const ending = this.#file.name.toLowerCase().split('.').pop() ?? ''
    this.format ??= formatOf(ending, sample, isCut)
    if (this.format === 'lines') return this.#lines((value) => ({ value, columns: [], textOf: () => null }))
    if (this.format === 'table') {
      const layout = layoutOf(sample, isCut)
      this.hasHeader = this.#options.hasHeader ?? layout.hasHeader
      return new Table({ ...layout, hasHeader: this.hasHeader }, this)
    }
    const [isList, isNamedLines] = [sample.trimStart().startsWith('['), /^(jsonl|ndjson)$/.test(ending)]
    if (isList && !isNamedLines) return new JsonValues((this.list = '.'), this)
    const survey = new JsonValues(null, this)
    try {
      for await (const _ of this.#feed(survey)) if (survey.second) break
    } catch (error) {
      // The reading itself reports it, with the better cause.
      if (!(error instanceof ParseError)) throw error
    }
    if (survey.second === 'nextLine') return this.#lines(jsonRow)
    if (isList) return new JsonValues((this.list = '.'), this)
    if (!survey.second) this.lists = survey.lists
    const [longest] = this.lists.filter(({ hasObjects }) => hasObjects).sort((a, b) => b.count - a.count)
    this.list = this.#options.list ?? (isNamedLines ? '' : (longest?.path ?? ''))
    return new JsonValues(this.list, this)
  }

  /** @param {(text: string, line: number) => Row} rowOf @returns {Parser} */
  #lines(rowOf) {
    const LINE = /([^\r\n]*)(\r\n?|\n)?/y
    return {
      next: (text, at, line, last) => {
        LINE.lastIndex = at
        const [all, row, end] = LINE.exec(text) ?? ['', '']
        if (!end && !last) return -1
        if (row.length > ROW_CHARS_MAX) throw new ParseError('tooLong', line)
        if (row.trim() === '') this.skip('blank', line, '')
        else this.rows.push(rowOf(row, line))
        return at + all.length
      },
    }
  }

  /** Gives the whole file to a parser, and yields the number of bytes after each slice. @param {Parser} parser */
  async *#feed(parser) {
    let [rest, line, wanted] = ['', 1, 0]
    for await (const { text, bytes, last } of textOf(this.#file, this.#options)) {
      rest += text
      if (rest.length < wanted && !last) continue
      // An LF may follow a CR at the end.
      const ready = !last && rest.endsWith('\r') ? rest.slice(0, -1) : rest
      let at = 0
      for (let end; at < ready.length && (end = parser.next(ready, at, line, last)) >= 0; at = end)
        line += lineEnds(ready, at, end)
      if (ready.length - at > ROW_CHARS_MAX) throw new ParseError('tooLong', line)
      rest = rest.slice(at)
      // An unfinished row is tried again at twice its length, so that its cost is linear.
      wanted = Math.min(2 * rest.length, ROW_CHARS_MAX)
      if (last) parser.end?.(line)
      yield bytes
    }
  }
}

/** @param {string} ending of the file's name @param {string} sample @param {boolean} isCut @returns {Format} */
function formatOf(ending, sample, isCut) {
  if (/^(.*json|jsonl)$/.test(ending) || /^\s*(\[\s*)?\{\s*["}]/.test(sample)) return 'json'
  if (/^[ct]sv$/.test(ending)) return 'table'
  // Spreadsheets save tables with tabs as .txt. Commas are common in any text, and so is indenting by tabs.
  const { delimiter, isRegular } = layoutOf(sample, isCut)
  return delimiter === '\t' && isRegular && /[^\t\r\n]\t/.test(sample) ? 'table' : 'lines'
}
