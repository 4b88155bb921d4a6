// Refuses a message with an unknown field, such as `header`, whose content would be lost.
import { withOnly } from '../../base/index.js'

const FIELDS = ['key', 'value', 'headers', 'partition', 'timestamp']
/** What a record from tabmq's consumers, its outbox, kafkajs or NestJS has besides. Programs send such records on. */
const RECORD_FIELDS = [
  'topic',
  'offset',
  'magicByte',
  'attributes',
  'isControlRecord',
  'batchContext',
  'size',
  'crc',
  'id',
  'tries',
]

/** @param {unknown} message */
export function checkFields(message) {
  if (typeof message !== 'object') return
  // This runs for each record, so the usual message needs no allocation and no search.
  for (const name in message) {
    if (name === 'value' || name === 'key' || name === 'headers' || name === 'partition' || name === 'timestamp')
      continue
    const checked = /** @type {object} */ (message)
    const isRecord = 'offset' in checked || 'magicByte' in checked
    return void withOnly(checked, FIELDS, isRecord ? RECORD_FIELDS : [])
  }
}
