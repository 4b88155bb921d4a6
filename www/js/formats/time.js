// Parses times as people write them, or copy them from a log.

/** @type {Record<string, number>} */
const UNITS_MS = { s: 1000, m: 60000, h: 3600000, d: 86400000 }
/**
 * The units of numbers since 1970, by their maximum number of digits: seconds, milliseconds, microseconds, nanoseconds.
 */
const SINCE_1970 = [
  { digits: 11, perMs: 0.001 },
  { digits: 14, perMs: 1 },
  { digits: 17, perMs: 1e3 },
  { digits: 20, perMs: 1e6 },
]

/**
 * Converts a date, a number since 1970 or a time ago like `-5m` to ms since the epoch. Null if the text is not a time.
 * @param {string} text
 * @param {number} now
 * @returns {number | null}
 */
export function readTime(text, now) {
  const at = Math.floor(momentOf(text.trim(), now))
  // Records have no times before 1970.
  return Number.isNaN(new Date(at).getTime()) ? null : Math.max(0, at)
}

/**
 * @param {string} text
 * @param {number} now
 */
function momentOf(text, now) {
  const ago = /^-(\d+(?:\.\d+)?)\s*([smhd])$/.exec(text)
  if (ago) return now - Number(ago[1]) * UNITS_MS[ago[2]]
  if (/^\d{10,}$/.test(text))
    return Number(text) / (SINCE_1970.find(({ digits }) => text.length <= digits)?.perMs ?? NaN)
  return /^\d{4}-\d{2}-\d{2}/.test(text) ? Date.parse(text.replace(' ', 'T')) : NaN
}
