// Logs a connection in, below the Rust client, which knows nothing of SASL. The client's requests wait during a login.
//
// If the broker limits the session (KIP-368), the login is repeated before the first request in the last fifth of that
// time. Responses to earlier requests still pass meanwhile, so no request is lost or sent twice.
import { KafkaJSSASLAuthenticationError } from '../base/index.js'
import { clientPort } from '../net/index.js'
import { utf8 } from './mechanisms.js'

const [SASL_HANDSHAKE, SASL_AUTHENTICATE] = [17, 36]
const [UNSUPPORTED_SASL_MECHANISM, ILLEGAL_SASL_STATE] = [33, 34]
/** The correlation id of this file's requests. Java's client reserves it for SASL, too. */
const OWN_ID = 0x7fffffff
/** The length and the correlation id of a response. No request is shorter. */
const HEAD_BYTES = 8
/** The largest response of a login, in bytes. */
const RESPONSE_BYTES_MAX = 65536
/** Kafka takes one re-authentication a second. */
const SESSION_MS_MIN = 1000

/** @typedef {Pick<import('../node/ports/splice.js').PortLike, 'onmessage' | 'postMessage' | 'close'>} Port */

/**
 * Returns a port to use in the place of `broker`.
 * @param {Port} broker @param {import('./mechanisms.js').Mechanism} mechanism
 * @param {(error: KafkaJSSASLAuthenticationError, offered?: string[]) => void} refused is called before the connection
 *   is closed for that. offered: the broker's mechanisms, if it lacks this one
 */
export function loggingIn(broker, mechanism, refused) {
  const [requests, responses] = [new Frames(), new Frames()]
  /** The client's bytes that wait for the login. @type {ArrayBuffer[]} */ const waiting = []
  /** Gets the body of the response that the login waits for. @type {((body: Body) => void) | null} */ let answer = null
  /** When the next login is due, by `performance.now()`. 0 until the first one has succeeded. */
  let dueAt = 0
  let isLoggingIn = false
  let isClosed = false
  /** The login's bytes that `broker` has yet to report as taken. The client must not count them as its own. */
  let unreported = 0
  /** @type {string[] | undefined} */ let offered

  const client = clientPort((data) => {
    if (data === null) isClosed = true
    if (data === null || typeof data === 'number') return broker.postMessage(data)
    waiting.push(data)
    send()
  })
  client.close = () => broker.close()
  const hear = (/** @type {unknown} */ data) => client.onmessage?.(/** @type {MessageEvent} */ ({ data }))

  function hangUp() {
    if (isClosed) return
    isClosed = true
    broker.postMessage(null)
    hear(null)
  }

  function send() {
    while (!isLoggingIn && !isClosed) {
      const isDue = performance.now() >= dueAt
      requests.pass(
        () => isDue,
        (bytes) => broker.postMessage(bytes),
      )
      if (isDue && requests.rest.length > 0) return void logIn()
      const next = waiting.shift()
      if (!next) return
      requests.push(next)
    }
  }

  broker.onmessage = ({ data }) => {
    if (isClosed) return
    if (data === null) {
      isClosed = true
      return hear(null)
    }
    if (typeof data === 'number') {
      const own = Math.min(data, unreported)
      unreported -= own
      return hear(data - own)
    }
    responses.push(data)
    while (!isClosed) {
      // Nothing of a broker reaches the client before the first login has succeeded.
      responses.pass((id) => !dueAt || (id === OWN_ID && answer !== null), hear)
      const { rest } = responses
      if (rest.length < HEAD_BYTES) return
      const body = new Body(rest)
      const length = 4 + body.int(4)
      if (!answer || body.int(4) !== OWN_ID || length > RESPONSE_BYTES_MAX) return hangUp()
      if (rest.length < length) return
      responses.rest = rest.subarray(length)
      broker.postMessage(length)
      answer(new Body(rest.subarray(HEAD_BYTES, length)))
      answer = null
    }
  }

  /**
   * Sends version 1 of a request, which has one field. Stays pending if the connection is closed.
   * @param {number} api @param {number} width of the field's length, in bytes @param {string} text
   * @returns {Promise<Body>}
   */
  function ask(api, width, text) {
    const field = utf8(text)
    const head = [...int(4, 10 + width + field.length), ...int(2, api), ...int(2, 1), ...int(4, OWN_ID), ...int(2, 0)]
    const { buffer } = Uint8Array.from([...head, ...int(width, field.length), ...field])
    unreported += buffer.byteLength
    return new Promise((resolve) => {
      answer = resolve
      if (!isClosed) broker.postMessage(buffer)
    })
  }

  async function logIn() {
    isLoggingIn = true
    let sessionMs = 0
    try {
      const handshake = await ask(SASL_HANDSHAKE, 2, mechanism.name)
      const code = handshake.int(2)
      // This broker does not re-authenticate, or not yet. The client opens a new connection.
      if (code && dueAt) return hangUp()
      if (code === UNSUPPORTED_SASL_MECHANISM) {
        offered = []
        for (let left = handshake.int(4); left > 0; left--) offered.push(handshake.text(2).toLowerCase())
        throw new Error(`the broker offers only ${offered.join(', ')}`)
      }
      if (code) throw new Error(code === ILLEGAL_SASL_STATE ? 'this listener takes no login' : `error ${code}`)
      await mechanism.logIn(async (token) => {
        const body = await ask(SASL_AUTHENTICATE, 4, token)
        const [code, message] = [body.int(2), body.text(2)]
        if (code) throw new Error(message || `error ${code}`)
        const reply = body.text(4)
        sessionMs = body.int(8)
        return reply
      })
    } catch (error) {
      const message = `SASL ${mechanism.name} authentication failed: ${error.message}`
      refused(new KafkaJSSASLAuthenticationError(message), offered)
      return hangUp()
    }
    dueAt = performance.now() + (sessionMs ? Math.max(SESSION_MS_MIN, 0.8 * sessionMs) : Infinity)
    isLoggingIn = false
    send()
  }

  void logIn()
  return client
}

/** A number as `width` bytes, big-endian. @param {number} width @param {number} number */
const int = (width, number) => [24, 16, 8, 0].slice(-width).map((shift) => (number >> shift) & 255)

/** Reads the fields of a response. */
class Body {
  #bytes

  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.#bytes = bytes
  }

  /** @param {number} length */
  #take(length) {
    if (length > this.#bytes.length) throw new Error("the broker's answer is cut short")
    const taken = this.#bytes.subarray(0, length)
    this.#bytes = this.#bytes.subarray(length)
    return taken
  }

  /** Unsigned. @param {number} width in bytes */
  int(width) {
    return this.#take(width).reduce((number, byte) => number * 256 + byte, 0)
  }

  /** Empty for null. @param {number} width of its length, in bytes */
  text(width) {
    const length = this.int(width)
    return length === 256 ** width - 1 ? '' : new TextDecoder().decode(this.#take(length))
  }
}

/** Follows the frames in one direction of a connection, without waiting for their ends. */
class Frames {
  /** The bytes that have not passed. After `pass`, they begin with a frame. */
  rest = new Uint8Array()
  /** The bytes of a frame that has begun to pass, and that are still to come. */
  #left = 0

  /** @param {ArrayBuffer} chunk */
  push(chunk) {
    const { rest } = this
    this.rest = new Uint8Array(chunk)
    if (rest.length === 0) return
    const joined = new Uint8Array(rest.length + chunk.byteLength)
    joined.set(rest)
    joined.set(this.rest, rest.length)
    this.rest = joined
  }

  /**
   * Passes the bytes on, up to a frame that is to stop.
   * @param {(id: number) => boolean} stops gets the 4 bytes after a frame's length @param {(bytes: ArrayBuffer) => void} to
   */
  pass(stops, to) {
    const { rest } = this
    const view = new DataView(rest.buffer, rest.byteOffset)
    let at = this.#left
    while (at + HEAD_BYTES <= rest.length && !stops(view.getInt32(at + 4))) at += 4 + view.getUint32(at)
    const end = Math.min(at, rest.length)
    if (end === 0) return
    this.#left = at - end
    this.rest = rest.slice(end)
    to(end === rest.buffer.byteLength ? rest.buffer : rest.slice(0, end).buffer)
  }
}
