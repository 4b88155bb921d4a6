// The QR code of a link. Its encoder loads on demand.
import { html } from 'lit'
import { t } from '../i18n/index.js'

/** The code of a longer link is too fine for a phone's camera. */
const QR_MAX = 1200

/**
 * The code, or a note that says why there is none.
 * @param {string} text
 */
export const qrCode = (text) =>
  drawn(text).catch((error) => html`<p class="note">${t('present.noCode', { reason: error.message })}</p>`)

/** @param {string} text */
async function drawn(text) {
  if (text.length > QR_MAX) throw new Error(t('present.tooLong', { max: QR_MAX }))
  const { data, size } = (await import('uqr')).encode(text, { border: 4 })
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')))
  return html`<svg class="present-code" viewBox="0 0 ${size} ${size}" role="img" aria-label=${t('present.code')}>
    <path d=${squares.join('')}></path>
  </svg>`
}
