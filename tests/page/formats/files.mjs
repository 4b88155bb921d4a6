// Helpers for the tests of file formats.
import { rowsOf } from '../../../www/js/formats/rows.js'

/** All rows of a file, and its other properties. @param {string} name @param {string | Uint8Array} content @param {any} [options] */
export async function read(name, content, options) {
  const values = []
  let renamed = []
  const rows = []
  for await (const part of rowsOf(new File([/** @type {any} */ (content)], name), options)) {
    rows.push(...part.rows)
    values.push(...part.rows.map((row) => row.value))
    renamed = part.renamed
  }
  return { values, rows, renamed }
}

/** Why a file is refused: the key of the message, and the line. @param {string} name @param {string | Uint8Array} content @param {any} [options] */
export async function refusal(name, content, options) {
  try {
    const { values } = await read(name, content, options)
    return `taken: ${values.join(' ').slice(0, 200)}`
  } catch (error) {
    if (error.name !== 'ParseError') throw error
    return [error.code, error.line]
  }
}
