// Decides whether a server has accepted a job or an outbox's records, by what the program's function resolves with or
// throws. In doubt, they count as not accepted: the server can recognize a duplicate by its id, but deleted work is
// lost. docs/browser/outbox.md has the rules.
import { RejectError, isRejection, messageOf, tagOf } from '../base/index.js'
import { storableBody } from './body.js'
import { isError, isList, isObject, nestedOutcomes } from './nested.js'
import { isPage } from './page.js'
import { HttpResponse } from './response.js'
import { waitOf } from './retry-after.js'

const MULTI_STATUS = 207
/** The most characters of a server's reason that an error repeats. */
const REASON_LENGTH_MAX = 1000

/**
 * Why the work is not accepted.
 * @typedef {Object} Failure
 * @property {Error} error a RejectError if it never will be
 * @property {boolean} [isAnswer] true if a server has answered
 * @property {number} [status] the status of that answer
 * @property {number} [waitMs] what the server has asked for with Retry-After
 */

/**
 * `unknown`: the result, such as `undefined` or a parsed body, shows neither an acceptance nor a failure.
 * @typedef {'accepted' | 'unknown' | Failure} Verdict
 */

/**
 * What the caller decides for itself.
 * @typedef {Object} Policy
 * @property {string} name the name of the program's function, for errors
 * @property {(status: number) => boolean} isFinal true if no retry can help after this status
 * @property {boolean} [explains] gives each error the `status` and the `body` of the server's answer
 * @property {boolean} [isBody] set by this file while it judges a response's JSON, which has no promises
 */

/**
 * Calls the program's function, and judges its result. Never rejects.
 * @param {() => unknown} run
 * @param {Policy} policy
 * @param {Set<unknown>} [seen] the lists and nested values so far, because a result may contain itself
 * @returns {Promise<Verdict>}
 */
export async function judge(run, policy, seen) {
  try {
    const result = await run()
    return isObject(result) ? await judgeObject(result, policy, seen) : judgePrimitive(result)
  } catch (error) {
    return judgeThrown(error, policy)
  }
}

/**
 * @param {unknown} result
 * @returns {Verdict}
 */
function judgePrimitive(result) {
  if (result === false) return { error: new Error('The result is false') }
  return result === true ? 'accepted' : 'unknown'
}

/**
 * @param {Record<string, unknown>} result
 * @param {Policy} policy
 * @param {Set<unknown>} seen
 * @returns {Promise<Verdict>}
 */
async function judgeObject(result, policy, seen = new Set()) {
  if (isError(result)) return judgeThrown(result, policy)
  if (isList(result)) return seen.has(result) ? 'unknown' : judgeAll([...result.values()], policy, seen.add(result))

  const response = HttpResponse.of(result)
  if (response) {
    const failure = await failureOfResponse(response, result, policy, seen)
      .then((found) => found && explained(found, response, result, policy))
      .finally(() => response.release())
    if (failure) return failure
    seen.add(result.response)
  }

  const { status, ok, error } = result
  // A result of Promise.allSettled.
  if (status === 'rejected' && 'reason' in result) return judgeThrown(result.reason, policy)
  if (status === 'fulfilled' && 'value' in result) return judge(() => result.value, policy, seen)
  // Many libraries resolve with `{ data, error }` instead of throwing.
  // PHP's empty `error` is a list.
  if (error && typeof error !== 'function' && !(Array.isArray(error) && error.length === 0))
    return judgeThrown((error === true && reasonIn(result)) || error, policy)
  if (hasErrors(result)) return judgeThrown(result.errors[0], policy)
  if (ok === false) return { error: new Error(`The result has ok: false${suffixOf(reasonIn(result))}`) }

  // A library's `data` is the body that it has parsed.
  const isWrapper = error === null && 'data' in result
  const refusal = isWrapper || (response && result.response) ? await failureInBody(result.data, policy, seen) : null
  if (refusal) return response ? explained(refusal, response, result, policy) : refusal

  // What is nested can show a failure, but no acceptance: a field beside it may stand for a request that has failed.
  const nested = tagOf(result) === 'Object' && !HttpResponse.ofClient(result) ? nestedOutcomes(result, seen) : []
  const verdict = nested.length > 0 ? await judgeAll(nested, policy, seen) : 'unknown'
  if (typeof verdict !== 'string') return verdict
  return response || ok === true || isWrapper ? 'accepted' : 'unknown'
}

/**
 * True for GraphQL's errors, which come without `data` if the request as a whole has failed. A summary such as
 * `{ imported: 9, errors: ['line 3'] }` is not that.
 * @param {Record<string, unknown>} result
 * @returns {result is { errors: unknown[] }}
 */
function hasErrors(result) {
  const { errors } = result
  if (!Array.isArray(errors) || errors.length === 0) return false
  return 'data' in result || 'message' in Object(errors[0]) || Object.keys(result).length === 1
}

/**
 * Judges the results of several requests, which may still be promises. The worst one decides.
 * @param {unknown[]} results
 * @param {Policy} policy
 * @param {Set<unknown>} seen
 * @returns {Promise<Verdict>}
 */
async function judgeAll(results, policy, seen) {
  const objects = results.filter(isObject)
  const ofObjects = await (policy.isBody
    ? judgeRows(objects, policy, seen)
    : Promise.all(objects.map((one) => judge(() => one, policy, seen))))
  // A long list of numbers must not cost a promise each.
  const verdicts = ofObjects.concat(results.filter((one) => !isObject(one)).map(judgePrimitive))
  const failures = verdicts.filter((verdict) => typeof verdict !== 'string')
  if (failures.length > 0) return failures.reduce((worst, one) => (weight(one) > weight(worst) ? one : worst))
  return verdicts.length > 0 && !verdicts.includes('unknown') ? 'accepted' : 'unknown'
}

/**
 * Judges the rows of a body in turn, up to the first one that needs a retry. They may be too many for Promise.all.
 * @param {unknown[]} rows
 * @param {Policy} policy
 * @param {Set<unknown>} seen
 */
async function judgeRows(rows, policy, seen) {
  /** @type {Verdict[]} */
  const verdicts = []
  for (const row of rows) {
    const verdict = await judge(() => row, policy, seen)
    verdicts.push(verdict)
    if (typeof verdict !== 'string' && !isRejection(verdict.error)) break
  }
  return verdicts
}

/**
 * Ranks the failures of one call. The longest wait wins, and a refusal wins only if nothing else has failed.
 * @param {Failure} failure
 */
const weight = ({ error, waitMs = 0 }) => (isRejection(error) ? -1 : waitMs)

/**
 * @param {HttpResponse} response
 * @param {Record<string, unknown>} result the response, or the library's object around it
 * @param {Policy} policy
 * @param {Set<unknown>} seen
 * @returns {Promise<Failure | null>}
 */
async function failureOfResponse(response, result, policy, seen) {
  const { status } = response
  let reason = reasonIn(result)
  if (status === 0) {
    const causes = "a network error, a redirect, or mode 'no-cors'"
    return { error: new Error(`The answer can't be read (status 0), as after ${causes}${suffixOf(reason)}`) }
  }

  const waitMs = waitIn(response)
  const failure = (/** @type {string} */ message, isRefusal = false) => ({
    error: isRefusal && waitMs === undefined ? new RejectError(message) : new Error(message),
    isAnswer: true,
    status,
    waitMs,
  })

  const answered = describeStatus(response)
  // After 301, 302 and 303 the request is a GET without its body, and a response does not tell which redirect it was.
  if (response.isRedirected)
    return failure(`The request was redirected, perhaps to a login, so the status ${status} is no acceptance`)
  if (status === MULTI_STATUS) return failure(`${answered}. ${policy.name} must read which parts it has accepted`)
  const isSuccess = status >= 200 && status < 300
  if (!isSuccess && !policy.isFinal(status)) return failure(answered + suffixOf(reason))

  let body
  try {
    body = await response.body({ isExplanation: policy.explains && !isSuccess })
  } catch (error) {
    // Half an answer is none: the network or a stop has cut it off.
    const message = `${answered}, but its body can't be read: ${messageOf(error)}`
    return { error: new Error(message, { cause: error }), status, waitMs }
  }
  // supabase-js has no headers, and makes a page the message of its error.
  if (isPage(response, body?.text ?? (reason || undefined)))
    return failure(`${answered} with a page of HTML, perhaps of a login or a captive portal`)
  reason = reasonIn(body?.json) || reason
  if (!isSuccess) return failure(answered + suffixOf(reason), true)

  const refusal = await failureInBody(body?.json, { ...policy, isBody: true }, seen)
  if (!refusal) return null
  const message = `${answered}, but its body is a refusal${suffixOf(refusal.error.message)}`
  return { ...failure(message, isRejection(refusal.error)), status: refusal.status ?? status }
}

/**
 * Judges a parsed body like a result. Its response has shown the acceptance, so only a failure counts.
 * @param {unknown} json
 * @param {Policy} policy
 * @param {Set<unknown>} seen
 */
async function failureInBody(json, policy, seen) {
  if (isObject(json) && seen.has(json)) return null
  if (!isList(json)) seen.add(json)
  const verdict = await judge(() => json, policy, seen)
  return typeof verdict === 'string' ? null : verdict
}

/**
 * The server's own words in a body or in a library's result, or ''.
 * @param {unknown} value
 */
function reasonIn(value) {
  const { detail, message, error, errors } = Object(value)
  const reasons = [detail, message, error?.message, error?.detail, error, errors?.[0]?.message]
  return reasons.find((one) => typeof one === 'string') ?? ''
}

/** @param {string} reason */
const suffixOf = (reason) => reason && `: ${reason.slice(0, REASON_LENGTH_MAX)}`

/**
 * Gives a failure's error the server's answer. The program's own fields stay, and so does a frozen error.
 * @param {Failure} failure
 * @param {HttpResponse} response
 * @param {unknown} result the response, or the library's object or error around it
 * @param {Policy} policy
 */
async function explained(failure, response, result, policy) {
  if (!policy.explains || !response.status) return failure
  const { error, status = response.status } = failure
  const add = (/** @type {string} */ name, /** @type {unknown} */ value) =>
    value === undefined || Reflect.get(error, name) !== undefined || Reflect.set(error, name, value)
  try {
    add('status', status)
    add('body', (await response.explanation()) ?? parsedBodyIn(result))
  } catch {
    // A program's getters and setters may throw.
  }
  return failure
}

/**
 * Some libraries use the body up, and keep it as their result's `error` or their error's `data`.
 * @param {unknown} result
 */
function parsedBodyIn(result) {
  const { error, data } = Object(result)
  const body = isError(result) ? data : error
  return body && ['Object', 'Array', 'String'].includes(tagOf(body)) ? storableBody(body) : undefined
}

/**
 * @param {unknown} value
 * @param {Policy} policy
 */
async function judgeThrown(value, policy) {
  const failure = failureOfThrown(value)
  const response = failure.status && HttpResponse.of(value)
  return response ? explained(failure, response, value, policy) : failure
}

/**
 * Turns a thrown value into a failure. It is retried whatever its status, unless it is a RejectError.
 * @param {unknown} value
 * @returns {Failure}
 */
function failureOfThrown(value) {
  if (value === undefined || value === null) return { error: new Error('A promise was rejected without a reason') }
  try {
    const response = HttpResponse.of(value)
    response?.release()
    const httpDetails = response?.status ? { isAnswer: true, status: response.status, waitMs: waitIn(response) } : {}
    const { name, message } = Object(value)
    if (isError(value) && typeof message === 'string') return { error: value, ...httpDetails }

    const reason = message ? '' : reasonIn(value)
    const text = response && !message ? describeStatus(response) + suffixOf(reason) : reason || messageOf(value)
    const error = new Error(text, { cause: value })
    return { error: Object.assign(error, typeof name === 'string' && { name }), ...httpDetails }
  } catch {
    // A program may throw anything, even a value whose getters throw.
    return { error: new Error(messageOf(value)) }
  }
}

/** @param {HttpResponse} response */
const waitIn = (response) => waitOf(response.header('retry-after'), response.header('date'))

/** @param {HttpResponse} response */
const describeStatus = ({ status, statusText }) => `The server answered ${status} ${statusText}`.trim()
