// Saves all records of a list, or all that match, as a file.
import { html } from 'lit'
import { openDialog } from '../../kit/dialog.js'
import { download } from '../../download.js'
import { t } from '../../i18n/index.js'
import { FORMATS } from './lines.js'
import { Reader } from './reader.js'
import { scannerOf } from './search.js'

/** The most characters of a file. The browser holds all of it until it is saved. */
const CHARS_MAX = 1e9

/**
 * Asks for the format, and saves.
 * @param {import('../../kit/job.js').Job} job
 * @param {{ topic: string, ranges: () => import('./merge.js').Range[], missing: () => string, newestFirst: boolean,
 *   test: import('./filter.js').Test | null }} list missing: the sentence about partitions that can't be read
 */
export async function save(job, { topic, ranges: rangesNow, missing, newestFirst, test }) {
  const format = await openDialog({
    title: () => t(test ? 'records.saveMatches' : 'records.saveAll'),
    body: ({ close }) =>
      Object.entries({ jsonl: 'JSON Lines', csv: 'CSV' }).map(
        ([format, name]) =>
          html`<div class="choice">
            <button type="button" data-format=${format} @click=${() => close(format)}>${name}</button>
            <p>${t(`records.format.${format}`)}</p>
          </div>`,
      ),
  }).closed
  if (!format) return
  const { type, head, line } = FORMATS[format]
  const [ranges, left] = [rangesNow(), missing()]
  await job.run(t('records.saving'), async ({ signal, progress }) => {
    let [count, chars] = [0, 0]
    const keep = (/** @type {import('./reader.js').Row} */ row) => {
      const text = !test || test(row) ? line(row) : null
      if ((chars += text?.length ?? 0) > CHARS_MAX)
        throw new Error(t('records.tooLarge', { size: { bytes: CHARS_MAX } }))
      return text
    }
    const parts = [new Blob([head])]
    for await (const { kept } of scannerOf(new Reader(topic, signal), ranges).scan(
      ranges,
      newestFirst,
      keep,
      progress,
    )) {
      count += kept.length
      parts.push(new Blob(kept))
    }
    signal.throwIfAborted()
    const file = new Blob(parts)
    // File systems allow 255 bytes, and a topic's name may have 249.
    const name = `${topic.slice(0, 200)}.${format}`
    download(name, file, type)
    return `${t('records.saved', { count, name, size: { bytes: file.size } })} ${left}`.trim()
  })
}
