// The rules for a call of `send`, for records and for tables: which answers are refusals, and the pause after others.
import { jittered, retryDelay } from '../base/index.js'

/**
 * The statuses that refuse a record itself: Bad Request, Conflict, Gone, Precondition Failed, Content Too Large,
 * Unprocessable Content. Any other may be about the session or the endpoint, and would give up all records.
 */
const REFUSALS = [400, 409, 410, 412, 413, 422]

/** @type {import('../delivery/answer.js').Policy} */
export const POLICY = { name: 'send', isFinal: (status) => REFUSALS.includes(status), explains: true }

/**
 * The pause after this many tries, in ms.
 * @param {import('./options.js').Options['retry']} retry
 * @param {number} tries
 */
export const backoffMs = ({ initialRetryTime, maxRetryTime, multiplier, factor }, tries) =>
  jittered(retryDelay(tries - 1, initialRetryTime, maxRetryTime, multiplier), factor)
