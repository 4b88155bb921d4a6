// Helpers for the tests of file formats.
import { RowReader } from '../../../www/js/formats/rows.js'

/**
 * All rows of a file, and what else the reading found. skipped: the named lines of each cause.
 * @param {string} name
 * @param {string | Uint8Array} content
 * @param {import('../../../www/js/formats/rows.js').Options} [options]
 */
export async function read(name, content, options) {
  const reading = new RowReader(new File([/** @type {BlobPart} */ (content)], name), options)
  const rows = []
  for await (const part of reading.parts()) for (const row of part.rows) rows.push(row)
  const skipped = Object.fromEntries(
    [...reading.skipped].map(([cause, { first }]) => [cause, first.map(({ line }) => line)]),
  )
  return { values: rows.map((row) => row.value), rows, renamed: reading.renamed, skipped, reading }
}

/**
 * Why a file is refused: the key of the message, and the line.
 * @type {(...given: Parameters<typeof read>) => Promise<unknown>}
 */
export async function refusal(name, content, options) {
  try {
    const { values } = await read(name, content, options)
    return `taken: ${values.join(' ').slice(0, 200)}`
  } catch (error) {
    if (error.name !== 'ParseError') throw error
    return [error.code, error.line]
  }
}
