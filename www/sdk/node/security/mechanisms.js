// The server's side of PLAIN (RFC 4616) and SCRAM (RFC 5802). The refusals have Kafka's words.
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { SCRAMS, digest, hmac } from './users.js'

/**
 * The answer to a client's message: a challenge with the step for the next message, or the last token, or a refusal.
 * @typedef {{ token: string, next?: Step } | { refusal: string }} Outcome
 * @typedef {(message: string) => Outcome} Step
 * @typedef {import('./users.js').Users} Users
 */

export const MECHANISMS = ['PLAIN', ...SCRAMS.map(({ name }) => name)]

const OTHER_IDENTITY = {
  refusal: 'Authentication failed: Client requested an authorization id that is different from username',
}
const CLIENT_FIRST = /^n,(?:a=([^,]+))?,((?:m=[^,]+,)?n=([^,]+),r=([!-+\--~]+)(,.*)?)$/s
const CLIENT_FINAL = /^(c=[^,]*,r=([^,]+)(?:,.*)?),p=([A-Za-z0-9+/=]+)$/s

/** Null for an unknown mechanism. @param {string} mechanism @param {Users} users @returns {Step | null} */
export function firstStepOf(mechanism, users) {
  if (mechanism === 'PLAIN') return (message) => plain(message, users)
  const scram = SCRAMS.find(({ name }) => name === mechanism)
  return scram ? (message) => challenge(message, scram, users) : null
}

/** @param {string} message @param {Users} users @returns {Outcome} */
function plain(message, users) {
  const fields = message.split('\0', 4)
  if (fields.length !== 3) return { refusal: `Invalid SASL/PLAIN response: expected 3 tokens, got ${fields.length}` }
  const [identity, name, password] = fields
  if (name === '') return { refusal: 'Authentication failed: username not specified' }
  if (password === '') return { refusal: 'Authentication failed: password not specified' }
  if (!users.check(name, password)) return { refusal: 'Authentication failed: Invalid username or password' }
  return identity === '' || identity === name ? { token: '' } : OTHER_IDENTITY
}

/** @param {string} message @param {import('./users.js').Scram} scram @param {Users} users @returns {Outcome} */
function challenge(message, scram, users) {
  const invalid = {
    refusal: `Authentication failed during authentication due to invalid credentials with SASL mechanism ${scram.name}`,
  }
  const [, identity, bare, escaped, clientNonce, extensions = ''] = CLIENT_FIRST.exec(message) ?? []
  // There are no delegation tokens.
  if (!bare || /=(?!2C|3D)/.test(escaped) || /,tokenauth=true(,|$)/i.test(extensions)) return invalid
  const name = escaped.replaceAll('=2C', ',').replaceAll('=3D', '=')
  const credential = users.credentials.get(name)?.get(scram)
  if (!credential) return invalid
  if (identity !== undefined && identity !== escaped) return OTHER_IDENTITY
  const nonce = clientNonce + randomBytes(18).toString('hex')
  const token = `r=${nonce},s=${credential.salt.toString('base64')},i=${credential.iterations}`

  /** @type {Step} */
  function verify(final) {
    const [, withoutProof, echoed, encodedProof] = CLIENT_FINAL.exec(final) ?? []
    // Only the end, as in Kafka: librdkafka before 2.6.1 sends its own nonce twice.
    if (!credential || !echoed?.endsWith(nonce)) return invalid
    const { storedKey, serverKey } = credential.keys()
    const signed = `${bare},${token},${withoutProof}`
    const signature = hmac(scram.hash, storedKey, signed)
    const clientKey = Buffer.from(encodedProof, 'base64').map((byte, at) => byte ^ signature[at])
    if (!timingSafeEqual(digest(scram.hash, clientKey), storedKey)) return invalid
    return { token: `v=${hmac(scram.hash, serverKey, signed).toString('base64')}` }
  }
  return { token, next: verify }
}
