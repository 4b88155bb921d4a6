// Reads as much of a response's body as shows whether it is JSON or an HTML page. Servers often declare a wrong type
// or none, so the bytes decide.
import { tagOf } from '../base/index.js'
import { BEGINNING, HTML_TYPE } from './page.js'

/** @import { Readable } from 'node:stream' */

/** A stream is read up to this many bytes. */
const BYTES_MAX = 16 << 20
/** The longest wait for a body, in ms. */
const WAIT_MS = 30_000
/** A body that only explains a failure gets this long, in ms, and may have this many bytes. */
export const EXPLANATION_MS = 1000
const EXPLANATION_BYTES = 64 << 10
const JSON_TYPE = /^[^;]*[/+]json\s*(;|$)/i
/** A stream of JSON values, which may have no end. */
const JSON_LINES_TYPE = /ndjson|jsonl|json-seq/i
const JSON_START = /^\s*[{[]/
/** Text that more bytes could make JSON. Blanks are trimmed first, because matching them here takes quadratic time. */
const MAY_BE_JSON = /^([{["]|([-\d.]*|[tfn][a-z]{0,4})\s*$)/

/**
 * @typedef {Object} Body
 * @property {string} text its beginning, or '' if it is JSON
 * @property {unknown} [json]
 * @property {boolean} [isCut] true if more text may follow
 */

/**
 * @typedef {object} Reading
 * @property {number} [waitMs]
 * @property {boolean} [isExplanation] reads on to the end of a short text
 */

/**
 * Resolves with the first `size` bytes or more, and with fewer only if the stream has ended. It resolves with
 * undefined if the program reads the stream.
 * @typedef {(size: number) => Promise<Uint8Array | string | undefined>} Peek
 */

/**
 * Resolves with undefined if the body can't be seen. Rejects if it is late, cut off or too long, because it may be a
 * refusal.
 * @param {unknown} source text, bytes, a parsed value, a Node stream, or a web stream that may be used up
 * @param {string} type the Content-Type
 * @param {Reading} [reading]
 * @returns {Promise<Body | undefined>}
 */
export async function readBody(source, type, { waitMs = WAIT_MS, isExplanation = false } = {}) {
  if (typeof source === 'string') return parsed(source, type)
  if (ArrayBuffer.isView(source) || tagOf(source) === 'ArrayBuffer')
    return parsed(new TextDecoder().decode(/** @type {ArrayBuffer} */ (source)), type)

  /** @type {ReadableStream<Uint8Array> & Readable} */
  const stream = Object(tagOf(source) === 'Blob' ? /** @type {Blob} */ (source).stream() : source)
  /** @type {(peek: Peek, giveUp: () => undefined) => Promise<Body | undefined>} */
  const read = async (peek, giveUp) => {
    const body = await readStream(peek, type, waitMs).catch((error) => {
      giveUp()
      throw error
    })
    if (!isExplanation || !body?.isCut) return body
    return (await inTime(readRest(peek), EXPLANATION_MS).catch(giveUp)) ?? body
  }
  if (stream.readableFlowing === null)
    return read(
      (size) => peekNode(stream, size),
      () => void stream.destroy(),
    )
  if (typeof stream.getReader !== 'function') return isParsed(source) ? { text: '', json: source } : undefined

  const reader = stream.getReader()
  // The cancel is deferred: if a clone is cancelled while Node's fetch aborts, fetch has an unhandled rejection.
  return read(peekerOf(reader), () => undefined).finally(() => setTimeout(() => reader.cancel().catch(() => {})))
}

/**
 * A copy of a body that can be stored and sent to other tabs, or undefined if it is too large or no JSON value.
 * @param {unknown} body
 * @returns {unknown}
 */
export function storableBody(body) {
  try {
    const json = JSON.stringify(body)
    return new TextEncoder().encode(json).length > EXPLANATION_BYTES ? undefined : JSON.parse(json)
  } catch {
    return undefined
  }
}

/** @param {unknown} value */
const isParsed = (value) => ['Object', 'Array', 'Number', 'Boolean'].includes(tagOf(value))

/**
 * @param {string} text a whole body
 * @param {string} type
 * @returns {Body}
 */
function parsed(text, type) {
  try {
    // `trim` also removes a byte order mark.
    return { text: '', json: JSON.parse(text.trim()) }
  } catch (error) {
    // Without a Content-Length, a body that was cut off ends like a whole one.
    if (JSON_TYPE.test(type) && JSON_START.test(text)) throw error
    return { text }
  }
}

/**
 * @param {Peek} peek
 * @param {string} type
 * @param {number} waitMs
 * @returns {Promise<Body | undefined>}
 */
function readStream(peek, type, waitMs) {
  // Server-sent events may be silent for ever.
  if (/^\s*text\/event-stream/i.test(type)) return Promise.resolve({ text: '' })
  return inTime(readEnough(peek, type), waitMs)
}

/**
 * @template T
 * @param {Promise<T>} reading
 * @param {number} ms
 * @returns {Promise<T>}
 */
const inTime = (reading, ms) =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`It has not arrived within ${ms} ms`)), ms)
    reading.then(resolve, reject).finally(() => clearTimeout(timer))
  })

/**
 * The whole of a text, if it is short.
 * @param {Peek} peek
 */
async function readRest(peek) {
  const bytes = await peek(EXPLANATION_BYTES + 1)
  if (bytes === undefined || bytes.length > EXPLANATION_BYTES) return undefined
  return { text: typeof bytes === 'string' ? bytes : new TextDecoder().decode(bytes) }
}

/**
 * @param {Peek} peek
 * @param {string} type
 */
async function readEnough(peek, type) {
  for (let size = 1; ;) {
    const bytes = await peek(size)
    if (bytes === undefined) return undefined
    const text = typeof bytes === 'string' ? bytes : new TextDecoder().decode(bytes, { stream: true })
    if (bytes.length < size) return parsed(text, type)
    if (bytes.length > BYTES_MAX && JSON_START.test(text) && !JSON_LINES_TYPE.test(type))
      throw new Error(`It may be JSON, and has over ${BYTES_MAX >> 20} MiB. Read it, and return true for a success`)

    const mayBePage = text.length < BEGINNING && (HTML_TYPE.test(type) || /^\s*</.test(text))
    if (bytes.length > BYTES_MAX || !(mayBePage || MAY_BE_JSON.test(text.trimStart()))) return { text, isCut: true }
    size = Math.min(2 * bytes.length, BYTES_MAX + 1)
  }
}

/**
 * @param {ReadableStreamDefaultReader<Uint8Array>} reader
 * @returns {Peek}
 */
function peekerOf(reader) {
  /** @type {Uint8Array[]} */
  const chunks = []
  let length = 0
  return async (size) => {
    while (length < size) {
      const { done, value } = await reader.read()
      if (done) break
      chunks.push(value)
      length += value.length
    }

    const bytes = new Uint8Array(length)
    let at = 0
    for (const chunk of chunks) {
      bytes.set(chunk, at)
      at += chunk.length
    }
    return bytes
  }
}

/**
 * A Node stream can't be cloned, so its bytes are put back at once.
 * @param {Readable} stream
 * @param {number} size
 * @returns {ReturnType<Peek>}
 */
function peekNode(stream, size) {
  if (stream.readableEnded || stream.readableFlowing || stream.listenerCount('readable') > 0)
    return Promise.resolve(undefined)

  return new Promise((resolve, reject) => {
    const settle = (/** @type {() => void} */ how) => {
      stream.off('readable', look).off('end', ended).off('error', broke).off('close', broke)
      how()
    }
    const ended = () => settle(() => resolve(''))
    const broke = () => settle(() => reject(new Error('The connection was closed')))
    function look() {
      if (stream.listenerCount('data') > 0 || stream.listenerCount('readable') > 1)
        return settle(() => resolve(undefined))
      const bytes = stream.read(size)
      if (bytes === null) return
      stream.unshift(bytes)
      settle(() => resolve(bytes))
    }

    if (stream.destroyed) return broke()
    stream.on('readable', look).on('end', ended).on('error', broke).on('close', broke)
    look()
  })
}
