// Decides whether an attempt has failed, and converts its error into the form in which it is stored.
import { isRejection, messageOf } from '../base/index.js'
import { judge } from '../delivery/index.js'
import { fieldsOf } from './frames.js'

const TEXT_LENGTH_MAX = 4000
const CAUSES_MAX = 3
/**
 * The 4xx statuses that `strictResponses` retries: Unauthorized, Proxy Authentication Required, Request Timeout,
 * Misdirected Request, Too Early, Too Many Requests.
 */
const TEMPORARY_STATUSES = [401, 407, 408, 421, 425, 429]

/** @type {import('../delivery/answer.js').Policy} */
const DEFAULT_POLICY = { name: 'The handler', isFinal: () => false }
/** @type {import('../delivery/answer.js').Policy} */
const STRICT_POLICY = {
  ...DEFAULT_POLICY,
  isFinal: (status) => status >= 400 && status < 500 && !TEMPORARY_STATUSES.includes(status),
}

/** @typedef {import('../delivery/answer.js').Failure} Failure */
/**
 * How an attempt has ended: with a failure, or with the handler's result.
 * @typedef {Failure | { result: unknown }} Outcome
 */

/**
 * Runs the handler, and judges its result. A job need not call a server, so it is done unless that shows a failure.
 * @param {() => unknown} run
 * @param {boolean} isStrict the option `strictResponses`
 * @returns {Promise<Outcome>}
 */
export async function outcomeOf(run, isStrict) {
  let result
  const verdict = await judge(async () => (result = await run()), isStrict ? STRICT_POLICY : DEFAULT_POLICY)
  return typeof verdict === 'string' ? { result } : verdict
}

/** @param {unknown} error */
export const isFinal = (error) => Boolean(safely(() => isRejection(error)))

/**
 * True if an error or its cause is an abort, for which axios has its own name, or the reason of this signal.
 * @param {Error} error
 * @param {AbortSignal} [signal]
 */
export const isAbort = (error, signal) =>
  [error, safely(() => error.cause)].some(
    (one) =>
      ['AbortError', 'CanceledError'].includes(textOf(one, 'name')) || (signal?.aborted && one === signal.reason),
  )

/**
 * @param {Failure} failure
 * @param {number} attempts
 */
export function failureNote({ error, status }, attempts) {
  const stack = textOf(error, 'stack').slice(0, TEXT_LENGTH_MAX)
  return { attempts, stack, status, ...serializeError(error, CAUSES_MAX) }
}

/**
 * @param {unknown} error
 * @param {number} causesLeft
 * @returns {{ name: string, message: string, cause?: object }}
 */
function serializeError(error, causesLeft) {
  const name = (textOf(error, 'name') || 'Error').slice(0, TEXT_LENGTH_MAX)
  const message = messageOf(error).slice(0, TEXT_LENGTH_MAX)
  const cause = causesLeft > 0 ? safely(() => Object(error).cause) : undefined
  return { name, message, ...(cause != null && { cause: serializeError(cause, causesLeft - 1) }) }
}

/** @param {string | null} note */
export const attemptsIn = (note) => Number(note && fieldsOf(note).attempts) || 0

/** @param {string | null} note */
export const errorIn = (note) => deserializeError(fieldsOf(note), CAUSES_MAX)

/**
 * @param {Record<string, unknown>} fields
 * @param {number} causesLeft
 * @returns {Error}
 */
function deserializeError(
  { name = 'Error', message = 'The job has become a dead letter', stack, status, cause },
  causesLeft,
) {
  const error = new Error(
    messageOf(message),
    cause && causesLeft > 0 ? { cause: deserializeError(Object(cause), causesLeft - 1) } : {},
  )
  return Object.assign(error, { name, stack: stack || `${messageOf(name)}: ${error.message}` }, status && { status })
}

/**
 * @param {unknown} error
 * @param {string} key
 */
const textOf = (error, key) => safely(() => String(Object(error)[key] ?? '')) ?? ''

/**
 * A handler may throw anything, even a value whose getters throw.
 * @template T
 * @param {() => T} read
 */
function safely(read) {
  try {
    return read()
  } catch {
    return undefined
  }
}
