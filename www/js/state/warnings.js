// Tells the user about saved values that the page could not use or keep.
import { t } from '../i18n/index.js'
import { toast } from '../kit/toasts.js'

/** @type {Set<string>} */
const told = new Set()

/**
 * Shows each text only once, however many values it applies to.
 * @param {string} text
 */
export function warnOnce(text) {
  if (!told.has(text)) toast(text, 'bad')
  told.add(text)
}

export const warnOfDamage = () => warnOnce(t('share.damaged'))
