// Reasons and errors as data, as in src/base/coded.rs. The page has a text for each code in www/js/i18n/*/errors.js;
// its tests find the codes by the calls of `coded`.

/** @typedef {import('../events.js').Coded} Coded */

/**
 * @param {string} code stable, unlike the sentence
 * @param {string} template the English sentence, with a `{name}` for each value
 * @param {Record<string, unknown>} [given] `cause` is an error, a Coded or a sentence; the others become texts
 * @returns {Coded}
 */
export function coded(code, template, { cause, ...given } = {}) {
  const values = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value)]))
  const inner = cause === undefined ? undefined : codedOf(cause)
  const text = template.replace(/\{(\w+)\}/g, (_, name) => (name === 'cause' ? String(inner?.text) : values[name]))
  return { code, values, text, ...(inner && { cause: inner }) }
}

/**
 * @param {unknown} value
 * @returns {value is Coded}
 */
export const isCoded = (value) => typeof Object(value).text === 'string' && typeof Object(value).code === 'string'

/**
 * @param {unknown} reason an error, a Coded or a sentence
 * @returns {Coded}
 */
export function codedOf(reason) {
  if (isCoded(reason)) return reason
  const error = /** @type {{ coded?: Coded, message?: string } | undefined} */ (reason)
  return error?.coded ?? { code: 'other', values: {}, text: String(error?.message ?? reason) }
}

/**
 * The two fields of an event that say why. Both are present even without a reason, so that they replace earlier ones.
 * @param {unknown} why
 */
export function because(why) {
  const reason = why === undefined ? undefined : codedOf(why)
  return { reason: reason?.text, coded: reason }
}

/**
 * True for a reason why a broker did not start that concerns only its own storage.
 * @param {Coded} [reason]
 */
export const isOfStorage = (reason) =>
  ['storageNotOpened', 'storageNotRead', 'storageLate'].includes(reason?.code ?? '')
