// The messages of a queue as the lines of a file. formats/saved.js describes the formats. Runs without a browser.
import { toExact } from '../../../formats/base64.js'
import { COLUMNS, csvCell, csvHead } from '../../../formats/saved.js'
import { bodyOf, isCut } from './exact.js'

/** @typedef {import('./exact.js').Content} Content */

/**
 * @param {Content} content
 * @param {number} position
 */
const fieldsOf = (content, position) => ({
  position,
  exchange: content.exchange,
  key: content.routing_key,
  value: toExact(bodyOf(content)),
  headers: content.headers?.map(([key, type, value]) => ({ key, type, value })) ?? null,
  properties: content.properties,
  size: isCut(content) ? content.payload_bytes : undefined,
})

/**
 * @type {Record<import('../save.js').Format, { head: string, line: (content: Content, position: number) => string }>}
 */
export const QUEUE_FILES = {
  jsonl: { head: '', line: (content, position) => `${JSON.stringify(fieldsOf(content, position))}\n` },
  csv: {
    head: csvHead(COLUMNS.queued),
    line(content, position) {
      const { exchange, key, value, headers, properties, size } = fieldsOf(content, position)
      const data = [exchange, key, value, headers && JSON.stringify(headers), JSON.stringify(properties)]
      return `${[position, ...data.map(csvCell), size].join(',')}\r\n`
    },
  },
}
