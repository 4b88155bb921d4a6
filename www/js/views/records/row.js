// A record as one line of a list.
import { html, nothing } from 'lit'
import { dateTime, number, t, time } from '../../i18n/index.js'
import { headersOf, isDate, keyPreview, preview } from '../messages/bytes.js'
import { jsonOf } from '../messages/columns.js'
import { previewOf, schemaTag } from '../schemas/previews.js'
import { markerOf } from './control.js'

/** @typedef {ReturnType<typeof brief>} Brief */

/**
 * A key and a value as a list shows them.
 * @param {{ key: Uint8Array | null, value: Uint8Array | null }} row @param {(import('../schemas/previews.js').Preview | undefined)[]} previews of both
 */
export const textsOf = (row, [key, value]) => ({
  key: keyPreview(key?.bytes ?? row.key),
  value: preview(value?.bytes ?? row.value, value?.size),
  json: jsonOf(value?.bytes ?? row.value, value?.size),
  tags: [key, value].map((one) => (one?.state === 'decoded' ? undefined : one)),
})

/**
 * What a list keeps of a record.
 * @param {import('./reader.js').Row} row @param {import('../schemas/decode.js').DecodedParts} decoded
 */
export const brief = ({ partition, offset, timestamp, key, value, headers, batch }, decoded) => ({
  partition,
  offset,
  timestamp,
  ...textsOf(
    { key, value },
    [decoded.key, decoded.value].map((one) => one && previewOf(one)),
  ),
  headers: headersOf(headers).length,
  control: batch.control,
  marker: batch.control ? markerOf(key) : null,
  /** The producer's id, if the record belongs to a transaction. */
  transaction: batch.transactional && !batch.control ? batch.producerId : null,
})

/** @param {import('../messages/columns.js').Columns} fields */
export const columns = (fields) =>
  html`<div class="record-row record-head" aria-hidden="true">
    <span>${t('topics.partition')}</span><span>${t('records.offset')}</span><span>${t('records.time')}</span
    ><span>${t('record.key')}</span>${fields.head(t('record.value'))}
  </div>`

/** @param {Brief} row @param {'commit' | 'abort' | 'open' | null} outcome of the record's transaction @param {unknown} fields their cells */
export function line(
  { partition, offset, timestamp, key, value, headers, control, marker, transaction, tags },
  outcome,
  fields,
) {
  const tag = control ? t('records.control') : outcome ? t(`records.tx.${outcome}`) : transaction === null ? '' : 'tx'
  const count = html`<b class="tag" title=${t('records.headerCount', { count: headers })}>+${headers}</b> `
  return html`<div class="record-row">
    <span>${partition}</span><span>${number(offset)}</span
    ><span title=${isDate(timestamp) ? dateTime(timestamp) : nothing}
      >${isDate(timestamp) ? time(timestamp) : '–'}</span
    >
    <span class=${key === null || marker ? 'none' : ''}
      >${schemaTag(tags[0])}<bdi>${marker ? '–' : (key ?? 'null')}</bdi></span
    >
    <span class=${value === null ? 'none' : ''}
      >${fields}${tag ? html`<b class="tag">${tag}</b> ` : ''}${headers ? count : ''}${schemaTag(tags[1])}<bdi
        >${marker ? t(`records.marker.${marker}`) : (value ?? 'null')}</bdi
      ></span
    >
  </div>`
}
