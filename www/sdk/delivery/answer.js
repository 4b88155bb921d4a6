// Decides whether a server has accepted a job or an outbox's records, by what the program's function resolves with or
// throws. In doubt, they count as not accepted: the server can recognize a duplicate by its id, but deleted work is
// lost. docs/browser/outbox.md has the rules.
import { RejectError, isRejection, messageOf, tagOf } from '../base/index.js'
import { isError, isList, isObject, nestedOutcomes } from './nested.js'
import { BEGINNING, HttpResponse } from './response.js'
import { waitOf } from './retry-after.js'

/**
 * The statuses with which others than the endpoint serve their pages: captive portals, bot checks, the fallbacks of
 * single-page apps, and proxies that refuse a header, such as too large a cookie.
 */
const PAGE_STATUSES = [200, 202, 203, 400]
const MULTI_STATUS = 207
/** Express, Flask and PHP call a plain "OK" text/html, so the body decides. A page in UTF-16 has zero bytes. */
const MARKUP = /<[a-z!?/\0]/i
/** The strings of JSON may contain tags, but those of a whole page count anywhere. */
const JSON_START = /^\s*[{["]/
const PAGE_TAG = /<(!doctype|html|head|body|meta|script|form)\b/i
/** A body of at most this many bytes is not an HTML page. */
const SHORT_BYTES = 32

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
 * @property {boolean} failsOnFalse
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
    return isObject(result) ? await judgeObject(result, policy, seen) : judgePrimitive(result, policy)
  } catch (error) {
    return failureOfThrown(error)
  }
}

/**
 * @param {unknown} result
 * @param {Policy} policy
 * @returns {Verdict}
 */
function judgePrimitive(result, { name, failsOnFalse }) {
  if (result === false && failsOnFalse) return { error: new Error(`${name} resolved with false`) }
  return result === true ? 'accepted' : 'unknown'
}

/**
 * @param {Record<string, unknown>} result
 * @param {Policy} policy
 * @param {Set<unknown>} seen
 * @returns {Promise<Verdict>}
 */
async function judgeObject(result, policy, seen = new Set()) {
  if (isError(result)) return failureOfThrown(result)
  if (isList(result)) return seen.has(result) ? 'unknown' : judgeAll([...result.values()], policy, seen.add(result))

  const response = HttpResponse.of(result)
  if (response) {
    seen.add(result.response)
    response.release()
    const failure = await failureOfResponse(response, policy)
    if (failure) return failure
  }

  const { status, ok, error, errors } = result
  // A result of Promise.allSettled.
  if (status === 'rejected' && 'reason' in result) return failureOfThrown(result.reason)
  if (status === 'fulfilled') return judge(() => result.value, policy, seen)
  // Many libraries resolve with `{ data, error }` instead of throwing.
  if (error && typeof error !== 'function') return failureOfThrown(error)
  // GraphQL's form of the same.
  if ('data' in result && Array.isArray(errors) && errors.length > 0) return failureOfThrown(errors[0])
  if (ok === false) return { error: new Error(`${policy.name} resolved with ok: false`) }

  // What is nested can show a failure, but no acceptance: a field beside it may stand for a request that has failed.
  const nested = tagOf(result) === 'Object' && !HttpResponse.ofClient(result) ? nestedOutcomes(result, seen) : []
  const verdict = nested.length > 0 ? await judgeAll(nested, policy, seen) : 'unknown'
  if (typeof verdict !== 'string') return verdict
  return response || ok === true || (error === null && 'data' in result) ? 'accepted' : 'unknown'
}

/**
 * Judges the results of several requests, which may still be promises. The worst one decides.
 * @param {unknown[]} results
 * @param {Policy} policy
 * @param {Set<unknown>} seen
 * @returns {Promise<Verdict>}
 */
async function judgeAll(results, policy, seen) {
  const ofObjects = await Promise.all(results.filter(isObject).map((one) => judge(() => one, policy, seen)))
  // A long list of numbers must not cost a promise each.
  const verdicts = ofObjects.concat(results.filter((one) => !isObject(one)).map((one) => judgePrimitive(one, policy)))
  const failures = verdicts.filter((verdict) => typeof verdict !== 'string')
  if (failures.length > 0) return failures.reduce((worst, one) => (weight(one) > weight(worst) ? one : worst))
  return verdicts.length > 0 && !verdicts.includes('unknown') ? 'accepted' : 'unknown'
}

/**
 * Ranks the failures of one call. The longest wait wins, and a refusal wins only if nothing else has failed.
 * @param {Failure} failure
 */
const weight = ({ error, waitMs = 0 }) => (isRejection(error) ? -1 : waitMs)

/**
 * @param {HttpResponse} response
 * @param {Policy} policy
 * @returns {Promise<Failure | null>}
 */
async function failureOfResponse(response, { name, isFinal }) {
  const { status } = response
  if (status === 0)
    return { error: new Error("The answer can't be read (status 0): a network error, a redirect, or mode 'no-cors'") }

  const waitMs = waitIn(response)
  const failure = (/** @type {string} */ message, isRefusal = false) => ({
    error: isRefusal ? new RejectError(message) : new Error(message),
    isAnswer: true,
    status,
    waitMs,
  })

  const answered = describeStatus(response)
  // After 301, 302 and 303 the request is a GET without its body, and a response does not tell which redirect it was.
  if (response.isRedirected)
    return failure(`The request was redirected, perhaps to a login, so the status ${status} is no acceptance`)
  if (status === MULTI_STATUS) return failure(`${answered}. ${name} must read which parts it has accepted`)
  if (status >= 200 && status < 300)
    return (await isPage(response))
      ? failure(`${answered} with a page of HTML, perhaps of a login or a captive portal, which is no acceptance`)
      : null
  return failure(answered, isFinal(status) && waitMs === undefined && !(await isPage(response)))
}

/** @param {HttpResponse} response */
async function isPage(response) {
  const isHtml = /^\s*(text\/html|application\/xhtml\+xml)/i.test(response.header('content-type'))
  if (!isHtml || !PAGE_STATUSES.includes(response.status)) return false
  if (response.header('refresh')) return true

  const beginning = await response.beginning()
  if (beginning === null) return !(Number(response.header('content-length') || NaN) <= SHORT_BYTES)
  if (beginning.trim() === '') return beginning.length >= BEGINNING
  return (JSON_START.test(beginning) ? PAGE_TAG : MARKUP).test(beginning)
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

    const error = new Error(response && !message ? describeStatus(response) : messageOf(value), { cause: value })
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
