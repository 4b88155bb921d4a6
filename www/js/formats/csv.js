// Parses CSV with a header, slice by slice. A slice may end anywhere, even within the header or a quoted line break. Cells
// stay texts. Papa gets only whole rows whose quotes are right: on others its work grows with the square of their length.
import Papa from 'papaparse'
import { ParseError, ROW_CHARS_MAX, countOf } from './parse-error.js'

/** The number of characters from which the delimiter and the line breaks are detected. */
const SAMPLE_CHARS = 64 * 1024
/** A spreadsheet has at most 16,384. */
const COLUMNS_MAX = 100_000
/** Longer runs of blanks are cut in the sample. With a wrong delimiter Papa reads a run again for each quote before it. */
const [BLANKS, BLANKS_MAX] = [/[^\S\n]+/g, 512]

/**
 * @typedef {{ delimiter: string, linebreak: string, hint: boolean }} CsvFormat hint: the first line is Excel's `sep=;`
 */

/** @param {string} sample the file's beginning @returns {CsvFormat} */
export function csvFormatOf(sample) {
  const hint = /^sep=(.)\r?\n/i.exec(sample)
  const { delimiter, linebreak } = Papa.parse(
    sample.replace(BLANKS, (run) => run.slice(0, BLANKS_MAX)),
    { preview: 20, skipEmptyLines: 'greedy' },
  ).meta
  return { delimiter: hint?.[1] ?? delimiter, linebreak: linebreak === '\r' ? '\r' : '\n', hint: hint !== null }
}

/** A row that becomes a record. Its cells have the names of the header. */
class CsvRow {
  #header
  #cells

  /** @param {Header} header @param {string[]} cells */
  constructor(header, cells) {
    this.#header = header
    this.#cells = cells
  }

  get columns() {
    return this.#header.names
  }

  /** The JSON text is written by hand, because an object would put a column named "2" before one named "b". */
  get value() {
    return `{${this.#header.keys.map((key, at) => key + JSON.stringify(this.#cells[at])).join(',')}}`
  }

  /** @param {string} column @returns {string | null} */
  textOf(column) {
    return this.#cells[this.#header.names.indexOf(column)] ?? null
  }
}

/**
 * @typedef {{ names: string[], keys: string[], line: number }} Header keys: the text that begins each member of a JSON
 *   object
 */

/** Parses rows from slices of text that may be cut anywhere. */
export class CsvRows {
  #format
  /** @type {Header | null} */ #header = null
  /** The line number of the next row. */ #line = 1
  /** @type {CsvRow[]} */ #rows = []
  /** The beginning of the row that has not ended, and the number of its cells. */
  #open = ''
  #cells = 1
  /** Where in a cell the text has ended. `closed`: behind a quote that may end it. @type {'start' | 'plain' | 'quoted' | 'closed' | 'padded'} */
  #place = 'start'
  /** Columns that were renamed, because another column has the same name. @type {string[]} */ renamed = []

  /** @param {CsvFormat} format */
  constructor(format) {
    this.#format = format
  }

  /** @param {string} text @param {boolean} last */
  take(text, last) {
    const { delimiter, linebreak: newline } = this.#format
    if (last) text += newline
    const { end, fault } = this.#scan(text)
    if (end > 0) {
      // Papa would remove a byte order mark from the first row.
      const { data } = Papa.parse(newline + this.#open + text.slice(0, end), { delimiter, newline })
      this.#open = ''
      for (const cells of data.slice(1, -1)) this.#row(cells)
    }
    this.#open += text.slice(end)
    if (fault) throw new ParseError(fault, this.#line, fault === 'columns' ? { max: COLUMNS_MAX } : {})
    if (last && this.#open) throw new ParseError('openQuote', this.#line)
    return this.#rows.splice(0)
  }

  /**
   * Finds the end of the last whole row, and what is wrong with the row after it.
   * @param {string} text @returns {{ end: number, fault?: string }}
   */
  #scan(text) {
    const { delimiter, linebreak } = this.#format
    let [end, full] = [0, ROW_CHARS_MAX - this.#open.length]
    for (let at = 0; at < text.length; at++) {
      const character = text[at]
      const place = this.#place
      if (character === linebreak && place !== 'quoted') {
        ;[end, full, this.#cells, this.#place] = [at + 1, at + 1 + ROW_CHARS_MAX, 1, 'start']
        continue
      }
      // The \r of a line break does not count.
      if (at > full || (at === full && character !== '\r')) return { end, fault: 'tooLong' }
      if (place === 'quoted') this.#place = character === '"' ? 'closed' : place
      else if (character === delimiter) {
        if (++this.#cells > COLUMNS_MAX) return { end, fault: 'columns' }
        this.#place = 'start'
      } else if (character === '"' && (place === 'start' || place === 'closed')) this.#place = 'quoted'
      else if (place === 'start' || place === 'plain') this.#place = 'plain'
      else if (character.trim() === '') this.#place = 'padded'
      else return { end, fault: 'strayQuote' }
    }
    return { end }
  }

  /** @param {string[]} cells */
  #row(cells) {
    const line = this.#line
    const { linebreak, hint } = this.#format
    for (const cell of cells) this.#line += countOf(linebreak, cell)
    this.#line++
    // Windows ends lines with \r\n. Files that were edited there may have both kinds of line breaks.
    const end = cells.length - 1
    if (linebreak === '\n' && cells[end].endsWith('\r')) cells[end] = cells[end].slice(0, -1)
    // Spreadsheets save empty rows as delimiters only.
    if (cells.every((cell) => cell.trim() === '') || (hint && line === 1)) return
    if (!this.#header) {
      this.#header = this.#headerOf(cells, line)
      return
    }
    const wanted = this.#header.names.length
    // Spreadsheets also make every row as wide as the widest one.
    while (cells.length > wanted && cells[cells.length - 1].trim() === '') cells.pop()
    if (cells.length !== wanted)
      throw new ParseError('cells', line, { found: cells.length, count: wanted, header: this.#header.line })
    this.#rows.push(new CsvRow(this.#header, cells))
  }

  /** @param {string[]} cells @param {number} line @returns {Header} */
  #headerOf(cells, line) {
    while (cells.length > 1 && cells[cells.length - 1].trim() === '') cells.pop()
    const taken = new Set(cells)
    /** The last number that each name has got. @type {Map<string, number>} */
    const numbers = new Map()
    const names = cells.map((name) => {
      let number = numbers.get(name)
      numbers.set(name, 0)
      if (number === undefined) return name
      while (taken.has(`${name}_${++number}`));
      numbers.set(name, number)
      this.renamed.push(`${name}_${number}`)
      return `${name}_${number}`
    })
    return { names, keys: names.map((name) => `${JSON.stringify(name)}:`), line }
  }
}

/** Detects the format of a CSV file, and then parses its rows. */
export class Csv {
  #sample = ''
  /** @type {CsvRows | null} */ #rows = null
  kind = 'csv'

  get renamed() {
    return this.#rows?.renamed ?? []
  }

  /** @param {string} text @param {boolean} last */
  take(text, last) {
    if (this.#rows) return this.#rows.take(text, last)
    this.#sample += text
    if (this.#sample.length < SAMPLE_CHARS && !last) return []
    this.#rows = new CsvRows(csvFormatOf(this.#sample))
    return this.#rows.take(this.#sample, last)
  }
}
