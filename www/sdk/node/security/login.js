// The SASL login of one Kafka connection (KIP-43, KIP-152).
//
// The client may send ApiVersions once. Then it names a mechanism in SaslHandshake, and sends that mechanism's messages:
// each in a SaslAuthenticate after version 1 of the handshake, and as a bare frame after version 0. Anything else ends
// the connection.
import { isRefusal, refusalOf, withPortApis } from './api-versions.js'
import { MECHANISMS, firstStepOf } from './mechanisms.js'
import { API, ERROR, Writer, openRequest } from './wire.js'

/** The frame for the client, if any, and whether the connection ends. @typedef {{ frame?: Buffer, ends?: boolean }} Answer */

export class Login {
  #users
  #hasVersions = false
  #isBare = false
  /** Null before the handshake. @type {import('./mechanisms.js').Step | null} */ #step = null
  isDone = false

  /** @param {import('./users.js').Users} users */
  constructor(users) {
    this.#users = users
  }

  /** True for an ApiVersions that the broker is to answer. @param {Buffer} frame */
  asksVersions(frame) {
    return !this.#step && !this.#hasVersions && frame.readInt16BE(4) === API.apiVersions
  }

  /** Throws a RangeError for a malformed request. @param {Buffer} frame @param {Buffer} versions @returns {Answer} */
  answer(frame, versions) {
    if (this.asksVersions(frame)) {
      this.#hasVersions = !isRefusal(versions)
      return { frame: withPortApis(frame, versions) }
    }
    if (!this.#step) return this.#handshake(openRequest(frame))
    if (this.#isBare) {
      const outcome = this.#advance(this.#step, frame.subarray(4))
      return 'refusal' in outcome
        ? { ends: true }
        : { frame: new Writer(false).raw(Buffer.from(outcome.token)).frame() }
    }
    if (frame.readInt16BE(4) === API.apiVersions) return { frame: refusalOf(frame, ERROR.illegalSaslState), ends: true }
    const request = openRequest(frame)
    if (request.key === API.saslHandshake) return { frame: outOfTurn(request), ends: true }
    if (request.key !== API.saslAuthenticate) return { ends: true }
    const outcome = this.#advance(this.#step, request.from.bytes())
    if ('token' in outcome) return { frame: authenticateResponse(request, ERROR.none, '', outcome.token) }
    return { frame: authenticateResponse(request, ERROR.saslAuthenticationFailed, outcome.refusal), ends: true }
  }

  /** @param {import('./wire.js').Request} request @returns {Answer} */
  #handshake({ key, version, from, to }) {
    if (key !== API.saslHandshake) return { ends: true }
    this.#step = firstStepOf(from.string(), this.#users)
    this.#isBare = version === 0
    to.int(2, this.#step ? ERROR.none : ERROR.unsupportedSaslMechanism).array(MECHANISMS, (name) => to.string(name))
    return { frame: to.frame(), ends: !this.#step }
  }

  /** @param {import('./mechanisms.js').Step} step @param {Buffer} message */
  #advance(step, message) {
    const outcome = step(message.toString())
    if ('refusal' in outcome) return outcome
    if (outcome.next) this.#step = outcome.next
    else this.isDone = true
    return outcome
  }
}

/** The response to a request of SASL after the login, or on a port without users. @param {import('./wire.js').Request} request */
export function outOfTurn(request) {
  const { key, to } = request
  if (key === API.saslHandshake) return to.int(2, ERROR.illegalSaslState).int(4, 0).frame()
  const reason = 'SaslAuthenticate request received after successful authentication'
  return authenticateResponse(request, ERROR.illegalSaslState, reason)
}

/** @param {import('./wire.js').Request} request @param {number} code @param {string} reason */
function authenticateResponse({ version, to }, code, reason, token = '') {
  to.int(2, code).string(reason).bytes(Buffer.from(token))
  // The session's lifetime: it has no end.
  if (version >= 1) to.raw(Buffer.alloc(8))
  return to.tags().frame()
}
