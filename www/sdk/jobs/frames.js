// Encodes the requests and decodes the responses of the jobs' protocol. src/queues/server/jobs/frame.rs is the server's
// side.
import { uint32At } from '../amqp/index.js'

const LENGTHS_BYTES = 8

/**
 * A call to the server. Which fields it has depends on `op`.
 * @typedef {object} Request
 * @property {string} op
 * @property {number} [call]
 * @property {string} [name]
 * @property {string} [id]
 * @property {string[]} [ids]
 * @property {number} [tag] identifies a delivery to the server that has made it
 * @property {number} [added] the job's number in the order of adding, which it keeps when it moves
 * @property {number} [state]
 * @property {number[]} [known]
 * @property {number} [count]
 * @property {number} [delay]
 * @property {string} [note] a text that depends on `op`: the client's name, a job's options or failure as JSON, its
 *   progress, or why its result was dropped
 * @property {string} [contentType]
 * @property {string} [files] the token of the job's files, if they are stored apart
 * @property {boolean} [hasPieces]
 * @property {boolean} [isRepeat]
 * @property {boolean} [listens]
 * @property {number} [status]
 * @property {number} [backoff]
 * @property {Pause} [pause]
 *
 * @typedef {object} Pause
 * @property {number} revision
 * @property {boolean} isManual
 * @property {number | null} status
 * @property {number} leftMs
 */

/**
 * A job as the server sends it.
 * @typedef {object} Delivery
 * @property {'job'} type
 * @property {number} call
 * @property {string} id
 * @property {number} tag
 * @property {number} added
 * @property {string} contentType
 * @property {string} [files]
 * @property {string | null} options
 * @property {string | null} failure
 * @property {number} interruptions
 * @property {Uint8Array} body
 */

/**
 * One job in a list, as the array that the server sends.
 * @typedef {[added: number, message: number, state: number, progress: string]} Row
 * @typedef {Delivery | { type: 'counts', counts: number[] } | { type: 'cancelled', tag: number } | { type: 'reset' }
 *   | { type: 'claimed', added: number, tag: number } | { type: 'kept', id: string } | ({ type: 'pause' } & Pause)
 *   | { type: 'progress' | 'failed', id: string, note: string }
 *   | { type: 'done', id: string, note: string, status: number | null, body: Uint8Array }} ServerEvent
 * @typedef {ServerEvent | { type: 'reply', call: number, ok: boolean }
 *   | { type: 'refusal', call: number, reason: string }
 *   | { type: 'rows', call: number, rows: Row[], total: number } | { type: 'unused', call: number, ids: string[] }
 *   | { type: 'ping' }} Response
 */

const encoder = new TextEncoder()
const decoder = new TextDecoder()
let scratch = new Uint8Array(1024)

/**
 * A frame without its body. The next call overwrites it.
 * @param {Request} request
 * @param {number} bodyBytes
 */
export function headOf(request, bodyBytes) {
  const json = JSON.stringify(request)
  if (scratch.length < LENGTHS_BYTES + 3 * json.length) scratch = new Uint8Array(LENGTHS_BYTES + 3 * json.length)
  const { written } = encoder.encodeInto(json, scratch.subarray(LENGTHS_BYTES))
  const lengths = new DataView(scratch.buffer)
  lengths.setUint32(0, written)
  lengths.setUint32(4, bodyBytes)
  return scratch.subarray(0, LENGTHS_BYTES + written)
}

/** @param {Uint8Array} bytes which begin with a frame */
export const frameLength = (bytes) => LENGTHS_BYTES + uint32At(bytes, 0) + uint32At(bytes, 4)

/**
 * Returns a function that cuts a stream of bytes into frames.
 * @param {(response: Response) => void} onResponse
 * @returns {(chunk: ArrayBuffer) => void}
 */
export function frameReader(onResponse) {
  /** @type {Uint8Array[]} */
  let chunks = []
  let size = 0
  let needed = LENGTHS_BYTES
  return (chunk) => {
    chunks.push(new Uint8Array(chunk))
    size += chunk.byteLength
    if (size < needed) return

    let rest = chunks.length > 1 ? new Uint8Array(size) : chunks[0]
    if (chunks.length > 1) chunks.reduce((at, part) => (rest.set(part, at), at + part.length), 0)
    while (rest.length >= (needed = LENGTHS_BYTES)) {
      const lengths = new DataView(rest.buffer, rest.byteOffset)
      const bodyAt = LENGTHS_BYTES + lengths.getUint32(0)
      needed = bodyAt + lengths.getUint32(4)
      if (rest.length < needed) break
      const response = JSON.parse(decoder.decode(rest.subarray(LENGTHS_BYTES, bodyAt)))
      if (response.type === 'job' || response.type === 'done') response.body = rest.subarray(bodyAt, needed)
      rest = rest.subarray(needed)
      onResponse(response)
    }
    chunks = rest.length > 0 ? [rest] : []
    size = rest.length
  }
}

/**
 * The fields of a header that should be JSON, but may be from any client.
 * @param {string | null} note
 * @returns {Record<string, unknown>}
 */
export function fieldsOf(note) {
  try {
    return Object(JSON.parse(note ?? '{}'))
  } catch {
    return {}
  }
}
