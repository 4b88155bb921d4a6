// The properties of a message, as a user types them: `a=1, b=2`.
import { t } from '../../../i18n/index.js'
import { clipped } from '../../../kit/parts.js'

export { headersOf as propertiesOf } from '../dialogs.js'

/** Headers that STOMP itself needs. */
const RESERVED = ['destination', 'receipt', 'transaction', 'content-length']
const SHOWN_MAX = 40

/** @type {import('../../../kit/field.js').Rule} */
export function propertyList(/** @type {string} */ text) {
  for (const pair of text.split(',').filter((one) => one.trim())) {
    const name = pair.split('=')[0].trim()
    if (!name || !pair.includes('=')) return t('activemq.wrongProperty', { text: clipped(pair.trim(), SHOWN_MAX) })
    if (RESERVED.includes(name)) return t('activemq.reservedProperty', { name })
  }
  return ''
}
