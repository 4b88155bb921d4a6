// Converts a handler's result into what the `done` event reports.
import { messageOf } from '../base/index.js'
import { HttpResponse } from '../delivery/index.js'
import { split } from './data.js'

/** @import { Body } from './data.js' */
/** @import { JobDone } from '../jobs.js' */

const BYTES_MAX = 1 << 20
/** How long the event waits for the body of a response, in ms. */
const BODY_WAIT_MS = 3000
/** Many servers don't declare their JSON. */
const MAY_BE_JSON = /json|^\s*text\/(plain|html)|^$/i

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/**
 * A handler may return anything, so a result that can't be sent does not fail its job. The note says why it can't.
 * @param {unknown} result
 * @returns {{ body?: Body, note?: string, status?: number, reading?: Promise<Body | undefined> }} `reading`:
 *   resolves with the body of a response
 */
export function encodeResult(result) {
  try {
    if (result === undefined) return {}
    const response = HttpResponse.ofClient(result)
    if (!response) return { body: encoded(result) }
    const status = response.status >= 0 && response.status < 1000 ? Math.trunc(response.status) : 0
    const reading = jsonOf(Object(result), response).then((json) => (json === undefined ? json : encoded(json)))
    return { status, reading: reading.catch(() => undefined) }
  } catch (error) {
    // The server takes no lone surrogates.
    return { note: decoder.decode(encoder.encode(messageOf(error).slice(0, 1000))) }
  }
}

/**
 * @param {{ id: string, note: string, status: number | null, body: Uint8Array }} event
 * @returns {JobDone}
 */
export function doneEvent({ id, note, status, body }) {
  if (note) return { id, result: undefined, error: new Error(`The job is done, but its result was dropped. ${note}`) }
  const json = body.length > 0 ? JSON.parse(decoder.decode(body)) : undefined
  return status === null ? { id, result: json } : { id, result: undefined, response: { status, body: json } }
}

/** @param {unknown} result */
function encoded(result) {
  const { json, views, files } = split(result, 'result')
  if (views.length + files.length > 0) throw new Error('result: must be JSON, without bytes and files')
  const bytes = encoder.encode(json)
  if (bytes.length <= BYTES_MAX) return { parts: [bytes], size: bytes.length }
  throw new Error(`result: has ${bytes.length} bytes, but can have at most ${BYTES_MAX} (1 MiB)`)
}

/**
 * @param {Partial<Response & XMLHttpRequest & { data: unknown }>} given by fetch, XMLHttpRequest or a library
 * @param {HttpResponse} response
 * @returns {Promise<unknown>}
 */
async function jsonOf(given, response) {
  if (!MAY_BE_JSON.test(response.header('content-type'))) return undefined
  if (given.clone && given.body?.getReader) return JSON.parse(await textOf(given.clone()))
  // node-fetch has a getter for `data` that only warns.
  const body = given.getResponseHeader ? given.response : Object.hasOwn(given, 'data') ? given.data : given.body
  if (typeof body !== 'string') return Object(body).pipe || body === null ? undefined : body
  return body.length <= BYTES_MAX ? JSON.parse(body) : undefined
}

/**
 * The text of the body, or '' if it is too long or arrives too slowly.
 * @param {Response} response
 */
async function textOf({ body }) {
  const reader = /** @type {ReadableStream<Uint8Array<ArrayBuffer>>} */ (body).getReader()
  const streamDecoder = new TextDecoder()
  let text = ''
  let isLate = false
  const cancel = () => void reader.cancel().catch(() => {})
  const timer = setTimeout(() => {
    isLate = true
    cancel()
  }, BODY_WAIT_MS)
  try {
    for (let size = 0; size <= BYTES_MAX;) {
      const { done, value } = await reader.read()
      if (done) return isLate ? '' : text + streamDecoder.decode()
      text += streamDecoder.decode(value, { stream: true })
      size += value.length
    }
    return ''
  } finally {
    clearTimeout(timer)
    cancel()
  }
}
