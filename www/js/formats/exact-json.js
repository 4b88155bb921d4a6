// JSON in which 64-bit integers stay exact. One beyond 2^53 is a `JSON.rawJSON`, which `JSON.stringify` writes as its
// digits.

/** @typedef {{ readonly rawJSON: string }} Long */

/** Older browsers lack these, and round such integers. */
const { rawJSON, isRawJSON } =
  /** @type {{ rawJSON?: (text: string) => Long, isRawJSON?: (value: unknown) => boolean }} */ (JSON)

/**
 * True for the digits of a signed 64-bit integer.
 * @param {string} text
 */
export const fitsLong = (text) => /^(0|-?[1-9]\d{0,18})$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text)

/**
 * Undefined unless these are the digits of a 64-bit integer that a number might round.
 * @param {string} text
 */
export const longOf = (text) => (fitsLong(text) && !Number.isSafeInteger(Number(text)) ? rawJSON?.(text) : undefined)

/**
 * @param {unknown} value
 * @returns {value is Long}
 */
export const isLong = (value) => isRawJSON?.(value) ?? false

/**
 * The text of a string, a number, a boolean or a `Long`.
 * @param {unknown} value
 */
export const spelled = (value) => (isLong(value) ? value.rawJSON : String(value))

/**
 * @param {string} _
 * @param {unknown} value
 * @param {{ source?: string }} [context]
 */
const revive = (_, value, context) => (typeof value === 'number' && longOf(context?.source ?? '')) || value

/**
 * False if `JSON.parse` surely keeps all integers of this JSON.
 * @param {string} text
 */
export const mayRound = (text) => /\d{16}/.test(text)

/**
 * As `JSON.parse`.
 * @param {string} text
 */
export const parseExact = (text) => JSON.parse(text, mayRound(text) ? revive : undefined)
