// Stands between a client's socket and its connection to a broker, and answers the requests that concern users. Until the
// login no other request passes.
//
// For each such request the broker gets an ApiVersions with a correlation id of the port's own, and the port's answer takes
// the place of the broker's response. So responses keep their order, and a broker that is paused answers nothing. Further
// requests wait until the client has taken the answer.
import { randomInt } from 'node:crypto'
import { emptyRequest, withPortApis } from './api-versions.js'
import { Login, outOfTurn } from './login.js'
import { alterCredentials, describeCredentials } from './scram-apis.js'
import { CHOSEN_BYTES_MAX, Sieve } from './sieve.js'
import { API, VERSIONS, openRequest } from './wire.js'

/** The time from the connection's start to the end of the login, in ms. */
const LOGIN_MS = 10000
/** A refusal comes after this time, in ms: Kafka's default of connection.failed.authentication.delay.ms. */
const REFUSAL_DELAY_MS = 100
/** The shortest request: its length and a header without a client id, in bytes. */
const HEADER_BYTES = 14
/** When the port holds more bytes than this, it lets the socket be ahead by a whole request. */
const WIDEN_AT_BYTES = 64 * 1024

/** @typedef {import('../ports/splice.js').PortLike} PortLike */

/** The socket's end. It must report the bytes that it has taken. @implements {PortLike} */
export class Admission {
  /** @type {PortLike['onmessage']} */ onmessage = null
  #broker
  #users
  /** Null when no login is due. @type {Login | null} */ #login
  #requests = new Sieve((head) => this.#login !== null || head >> 16 === API.apiVersions || VERSIONS.has(head >> 16))
  #responses = new Sieve((correlationId) => correlationId === this.#asked?.correlationId)
  /** The request that waits for the broker. @type {{ frame: Buffer, correlationId: number } | null} */ #asked = null
  /** Bytes that the socket has still to take: of the broker's responses, and then of the port's answer. */
  #untaken = { passed: 0, own: 0 }
  #isWide = false
  #isEnded = false
  /** @type {NodeJS.Timeout | undefined} */ #timer

  /** @param {PortLike} broker @param {import('./users.js').Users} users @param {boolean} needsLogin */
  constructor(broker, users, needsLogin) {
    this.#broker = broker
    this.#users = users
    this.#login = needsLogin ? new Login(users) : null
    if (needsLogin) this.#timer = setTimeout(() => this.#end(), LOGIN_MS).unref()
    broker.onmessage = ({ data }) => this.#fromBroker(data)
  }

  /** @param {ArrayBuffer | number | null} data */
  postMessage(data) {
    if (data === null) this.#hangUp()
    else if (typeof data === 'number') this.#taken(data)
    else if (!this.#isEnded) {
      this.#requests.push(data)
      this.#read()
    }
  }

  close() {
    this.#broker.close()
  }

  #read() {
    while (!this.#isEnded && !this.#asked && this.#untaken.own === 0) {
      const piece = this.#requests.next()
      if (!piece) return this.#widen()
      if (piece.isChosen) this.#ask(piece.bytes)
      else if (this.#login) this.#end()
      else this.#toBroker(piece.bytes)
    }
  }

  /** The socket would be paused before the end of a large request that the port collects. */
  #widen() {
    if (this.#isWide || this.#requests.length < WIDEN_AT_BYTES) return
    this.#isWide = true
    this.#toSocket(CHOSEN_BYTES_MAX)
  }

  /** @param {Buffer} frame */
  #ask(frame) {
    const asksVersions = this.#login?.asksVersions(frame) ?? frame.readInt16BE(4) === API.apiVersions
    if (asksVersions && frame.length < HEADER_BYTES) return this.#end()
    const request = asksVersions ? Buffer.from(frame) : emptyRequest()
    // Clients count from 0.
    const correlationId = -randomInt(2, 2 ** 31)
    request.writeInt32BE(correlationId, 8)
    this.#asked = { frame, correlationId }
    // The broker reports the rest as read.
    this.#toSocket(frame.length - request.length)
    this.#toBroker(request)
  }

  /** @param {ArrayBuffer | number | null} data */
  #fromBroker(data) {
    if (data === null) return this.#end()
    if (typeof data === 'number') return this.#toSocket(data)
    this.#responses.push(data)
    for (let piece; !this.#isEnded && (piece = this.#responses.next());) {
      if (piece.isChosen && this.#asked) this.#respond(this.#asked.frame, piece.bytes)
      else {
        this.#untaken.passed += piece.bytes.length
        this.#toSocket(bufferOf(piece.bytes))
      }
    }
  }

  /** @param {Buffer} request @param {Buffer} versions the broker's response */
  #respond(request, versions) {
    this.#broker.postMessage(versions.length)
    this.#asked = null
    const { frame, ends } = this.#answer(request, versions)
    if (ends || !frame) return this.#refuse(frame)
    if (this.#login?.isDone) {
      this.#login = null
      clearTimeout(this.#timer)
    }
    this.#untaken.own = frame.length
    this.#toSocket(bufferOf(frame))
  }

  /** @param {Buffer} frame @param {Buffer} versions @returns {import('./login.js').Answer} */
  #answer(frame, versions) {
    try {
      if (this.#login) return this.#login.answer(frame, versions)
      if (frame.readInt16BE(4) === API.apiVersions) return { frame: withPortApis(frame, versions) }
      const request = openRequest(frame)
      if (request.key === API.describeScram) return { frame: describeCredentials(request, this.#users) }
      if (request.key === API.alterScram) return { frame: alterCredentials(request, this.#users) }
      return { frame: outOfTurn(request) }
    } catch {
      // As in Kafka, a malformed request ends its connection.
      return { ends: true }
    }
  }

  /** @param {number} bytes */
  #taken(bytes) {
    const passed = Math.min(bytes, this.#untaken.passed)
    this.#untaken.passed -= passed
    this.#broker.postMessage(passed)
    if (passed === bytes) return
    this.#untaken.own -= bytes - passed
    this.#read()
  }

  /** @param {Buffer} [frame] the last one for the client */
  #refuse(frame) {
    this.#isEnded = true
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => {
      if (frame) this.#toSocket(bufferOf(frame))
      this.#end()
    }, REFUSAL_DELAY_MS).unref()
  }

  #end() {
    this.#isEnded = true
    clearTimeout(this.#timer)
    this.#toSocket(null)
  }

  /** The socket is closed. A Produce without acks that has waited here is still served. */
  #hangUp() {
    if (!this.#login && !this.#isEnded)
      for (let piece; (piece = this.#requests.next());) if (!piece.isChosen) this.#toBroker(piece.bytes)
    this.#isEnded = true
    clearTimeout(this.#timer)
    this.#broker.postMessage(null)
  }

  /** @param {Buffer} bytes */
  #toBroker(bytes) {
    const buffer = bufferOf(bytes)
    this.#broker.postMessage(buffer, [buffer])
  }

  /** @param {ArrayBuffer | number | null} data */
  #toSocket(data) {
    this.onmessage?.({ data })
  }
}

/** An ArrayBuffer with only these bytes. @param {Buffer} bytes */
const bufferOf = (bytes) =>
  /** @type {ArrayBuffer} */ (bytes.length === bytes.buffer.byteLength ? bytes.buffer : new Uint8Array(bytes).buffer)
