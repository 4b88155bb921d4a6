// Reasons and errors as data, as in src/base/coded.rs. The page has a text for each code in www/js/i18n/*/errors.js;
// its tests find the codes by the calls of `coded`.

/** @typedef {import('../events.js').Coded} Coded */

/** The most characters of an error's message, and how many of each end stay of a longer one. */
const MESSAGE_MAX = 2000
const END_LENGTH = 300

/**
 * Cuts the middle out of a text that quotes a huge input. Its ends say what is wrong.
 * @param {string} text
 */
export const shortened = (text) =>
  text?.length > MESSAGE_MAX
    ? `${text.slice(0, END_LENGTH)}…${text.slice(-END_LENGTH)}`.replace(/\p{Surrogate}/gu, '')
    : text

/**
 * @param {string} code stable, unlike the sentence
 * @param {string} template the English sentence, with a `{name}` for each value
 * @param {Record<string, unknown>} [given] `cause` is an error, a Coded or a sentence; the others become texts
 * @returns {Coded}
 */
export function coded(code, template, { cause, ...given } = {}) {
  const values = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, shortened(String(value))]))
  const inner = cause === undefined ? undefined : codedOf(cause)
  const text = template.replace(/\{(\w+)\}/g, (_, name) => (name === 'cause' ? String(inner?.text) : values[name]))
  return { code, values, text: shortened(text), ...(inner && { cause: inner }) }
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
  return error?.coded ?? { code: 'other', values: {}, text: shortened(String(error?.message ?? reason)) }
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
