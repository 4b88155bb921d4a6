// The QR code of a link. Its encoder loads on demand.
import { html } from 'lit'
import { t } from '../i18n/index.js'

/** The code of a longer link is too fine for a phone's camera. */
const QR_MAX = 1200

/** @param {string} text */
export async function qrCode(text) {
  if (text.length > QR_MAX) throw new Error(t('present.tooLong', { max: QR_MAX }))
  const { data, size } = (await import('uqr')).encode(text, { border: 4 })
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')))
  return html`<svg class="present-code" viewBox="0 0 ${size} ${size}" role="img" aria-label=${t('present.code')}>
    <path d=${squares.join('')}></path>
  </svg>`
}
