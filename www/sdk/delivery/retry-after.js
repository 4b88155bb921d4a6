// The header Retry-After (RFC 9110, 10.2.3): seconds, or a date.

/** A longer wait is cut to this, in ms: 31 days. */
export const WAIT_MAX_MS = 31 * 86_400_000

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
/** RFC 9110, 5.6.7. `Date.parse` would take "soon 1" for a date, and the second form for local time. */
const DATES = [
  /^\w+, (?<day>\d\d?)[ -](?<month>\w{3})[ -](?<year>\d{4}|\d\d) (?<time>\d\d:\d\d:\d\d) (?:GMT|UTC|\+0000)$/,
  /^\w{3} (?<month>\w{3}) +(?<day>\d\d?) (?<time>\d\d:\d\d:\d\d) (?<year>\d{4})$/,
]

/**
 * The time to wait in ms; undefined if the header is missing or invalid.
 * @param {string} retryAfter
 * @param {string} date the response's Date header. If it is there, a wrong clock on this machine does no harm
 */
export function waitOf(retryAfter, date) {
  // A header that a proxy has repeated arrives as a list.
  const isSeconds = retryAfter.split(',').every((one) => /^\d+(\.\d+)?$/.test(one.trim()))
  const ms = isSeconds
    ? 1000 * retryAfter.split(',').reduce((most, one) => Math.max(most, Number(one)), 0)
    : timeOf(retryAfter) - (timeOf(date) || Date.now())
  return Number.isNaN(ms) ? undefined : Math.min(Math.max(0, Math.ceil(ms)), WAIT_MAX_MS)
}

/**
 * In ms since the Unix epoch; NaN if the text is no date.
 * @param {string} text
 */
function timeOf(text) {
  const fields = DATES.map((form) => form.exec(text.trim())?.groups).find(Boolean)
  if (!fields || !MONTHS.includes(fields.month)) return NaN
  const [hour, minute, second] = fields.time.split(':').map(Number)
  let year = Number(fields.year)
  if (fields.year.length === 2) year += year + 2000 > new Date().getUTCFullYear() + 50 ? 1900 : 2000
  return Date.UTC(year, MONTHS.indexOf(fields.month), Number(fields.day), hour, minute, second)
}
