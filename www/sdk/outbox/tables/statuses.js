// What the HTTP statuses mean for a change. A failure without an answer has none, or 0.

export const NOT_FOUND = 404
export const CONFLICT = 409
export const GONE = 410
export const PRECONDITION_FAILED = 412
/** From here on a status is typical of an outage. */
export const BAD_GATEWAY = 502
const GATEWAY_TIMEOUT = 504
export const SERVER_ERROR = 500

/** After these refusals the server may have another row, which the user should see. */
export const CONFLICTS = [CONFLICT, GONE, PRECONDITION_FAILED]
/** These statuses are about the session, never about a change. */
export const OF_SESSION = [401, 429]

/** True if the server may have applied a change in spite of this failure. */
export const mayBeApplied = (status = 0) =>
  status < 400 || [SERVER_ERROR, BAD_GATEWAY, GATEWAY_TIMEOUT].includes(status)
