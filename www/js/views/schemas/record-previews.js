// Decodes the records of which a picture knows only the place and the label.
import { Reader } from '../records/reader.js'
import { partOf } from './decode.js'
import { previewing } from './previews.js'

/** @typedef {Parameters<typeof partOf>[1]} Record */

const TIMEOUT_MS = 2000

/** @param {import('./labels.js').RecordContext} place */
const fetchRecord = ({ topic, partition, offset }) =>
  new Reader(topic, AbortSignal.timeout(TIMEOUT_MS)).get({ partition, offset: Number(offset) })

/**
 * @param {import('./labels.js').RecordContext} place
 * @param {string} label
 * @param {'key' | 'value'} part
 * @param {Record} [known]
 */
export const recordPreview = (place, label, part, known) =>
  previewing([part, place.topic, place.partition, place.offset, label].join(' '), async () => {
    const record = known ?? (await fetchRecord(place))
    return record ? partOf(place.topic, record, part) : undefined
  })
