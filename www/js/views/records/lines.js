// Records as the lines of a file. Runs without a browser.
//
// JSON Lines is exact. A key, a value or a header's value is null, a string with its UTF-8 text, or `{ "base64": … }`.
// JSON in a value stays a string, so that no reader rounds its numbers.
// CSV is for spreadsheets. Null is an empty cell, bytes that are no text are `base64:…`, and the headers are JSON.
import { headersOf, isDate } from './bytes.js'
import { markerOf } from './control.js'

/** @typedef {import('./reader.js').Row} Row */

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
/** A spreadsheet runs a cell that begins like this as a formula (CWE-1236). */
const FORMULA = /^(?:[\t\r\n]|\s*[=+\-@＝＋－＠])/
/** A multiple of 3, so that the parts of base64 need no padding. */
const PART_BYTES = 3 * 4096

/** @param {Uint8Array | null} bytes @returns {string | { base64: string } | null} */
function exact(bytes) {
  try {
    return bytes && utf8.decode(bytes)
  } catch {
    let base64 = ''
    for (let at = 0; bytes && at < bytes.length; at += PART_BYTES)
      base64 += btoa(String.fromCharCode(...bytes.subarray(at, at + PART_BYTES)))
    return { base64 }
  }
}

/** @param {Row} row */
const fieldsOf = ({ partition, offset, timestamp, key, value, headers, batch }) => ({
  partition,
  offset,
  timestamp,
  key: exact(key),
  value: exact(value),
  headers: headersOf(headers).map(([name, one]) => ({ key: name, value: exact(one) })),
  ...(batch.transactional && { producerId: batch.producerId }),
  ...(batch.control && { marker: markerOf(key) ?? 'control' }),
})

/** @param {ReturnType<typeof exact>} data */
function cell(data) {
  if (data === null) return ''
  const text = typeof data === 'string' ? data : `base64:${data.base64}`
  return `"${FORMULA.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`
}

/** By the file's extension. @type {Record<string, { type: string, head: string, line: (row: Row) => string }>} */
export const FORMATS = {
  jsonl: { type: 'application/jsonl', head: '', line: (row) => `${JSON.stringify(fieldsOf(row))}\n` },
  csv: {
    type: 'text/csv',
    // Without the byte order mark, Excel does not read UTF-8.
    head: '\ufeffpartition,offset,timestamp,key,value,headers,marker\r\n',
    line(row) {
      const { partition, offset, timestamp, key, value, headers, marker } = fieldsOf(row)
      const time = isDate(timestamp) ? new Date(timestamp).toISOString() : ''
      const data = marker ? [null, null, null] : [key, value, headers.length ? JSON.stringify(headers) : null]
      return `${[partition, offset, time, ...data.map(cell), marker].join(',')}\r\n`
    },
  },
}
