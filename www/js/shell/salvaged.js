// Saves what is readable of a cluster that does not open, and says what the file lacks.
import { html } from 'lit'
import { download } from '../download.js'
import { explain, t } from '../i18n/index.js'
import { salvageLive } from '../source/live.js'
import { missingText } from './lost-records.js'

/**
 * Resolves with the report to show.
 * @param {string} cluster
 */
export async function downloadSalvaged(cluster) {
  // The browser may keep blobs on disk.
  /** @type {Blob[]} */
  const parts = []
  const { complete, topics, records, groups, missing, warnings } = await salvageLive({
    name: cluster,
    write: (bytes) => parts.push(new Blob([bytes.slice()])),
  })
  const name = `${cluster}-salvaged.zip`
  download(name, new Blob(parts))
  const losses = [...missing.map(missingText), ...warnings.map((coded) => explain({ coded }))]
  return html`<p>${t('start.salvaged', { name, topics, records, groups })}</p>
    <p><strong>${t(complete ? 'start.salvaged.complete' : 'start.salvaged.incomplete')}</strong></p>
    <ul>
      ${losses.map((loss) => html`<li>${loss}</li>`)}
    </ul>`
}
