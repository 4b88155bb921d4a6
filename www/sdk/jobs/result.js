// Converts a handler's result into what the `done` event reports.
import { messageOf } from '../base/index.js'
import { HttpResponse } from '../delivery/index.js'
import { split } from './data.js'

/** @import { Body } from './data.js' */
/** @import { JobDone } from '../jobs.js' */

const BYTES_MAX = 1 << 20

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/**
 * A handler may return anything, so a result that can't be sent does not fail its job. The note says why it can't.
 * @param {unknown} result
 * @returns {{ body?: Body, note?: string, status?: number }}
 */
export function encodeResult(result) {
  /** @type {number | undefined} */
  let status
  try {
    const response = HttpResponse.ofClient(result)
    if (response) status = response.status >= 0 && response.status < 1000 ? Math.trunc(response.status) : 0
    const value = response ? response.json : result
    return { status, body: value === undefined ? value : encoded(value) }
  } catch (error) {
    if (status !== undefined) return { status }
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
