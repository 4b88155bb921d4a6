// Warns a user who sends plain text to a topic whose consumers expect a schema.
import { html } from 'lit'
import { until } from 'lit/directives/until.js'
import { addTexts, t } from '../../i18n/index.js'
import { subjects } from './registry.js'

await addTexts('schemas')

/**
 * @param {string} topic
 * @param {{ key?: unknown, value?: unknown }} plain truthy for the parts that are sent as text
 */
export function plainWarning(topic, plain) {
  const warningOf = (/** @type {Set<string>} */ names) => {
    const found = Object.entries(plain).filter(([part, isPlain]) => isPlain && names.has(`${topic}-${part}`))
    const subject = found.map(([part]) => `${topic}-${part}`).join(', ')
    return subject && html`<p class="note warn" role="status" data-plain>${t('schemas.sendsPlain', { subject })}</p>`
  }
  return until(subjects().then(warningOf, () => ''))
}
