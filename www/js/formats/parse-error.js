/** The reason why a file can't be read, and the line. `produce.unread.<code>` is its text in the catalogue. */
export class ParseError extends Error {
  /**
   * @param {string} code @param {number} line from 1; 0 for the file as a whole
   * @param {Record<string, any>} [params] of the sentence
   */
  constructor(code, line, params = {}) {
    super(`line ${line}: ${code} ${Object.values(params).join(' ')}`.trim())
    this.name = 'ParseError'
    this.code = code
    this.line = line
    this.params = params
  }
}

/**
 * The maximum length of a row in characters. No topic accepts records that large, and without a limit, a quote that is
 * never closed would consume the whole file.
 */
export const ROW_CHARS_MAX = 16 << 20

/** How often a text has a character. @param {string} character @param {string} text */
export function countOf(character, text) {
  let count = 0
  for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1)) count++
  return count
}
