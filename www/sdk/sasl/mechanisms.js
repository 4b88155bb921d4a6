// The client's side of the SASL mechanisms PLAIN (RFC 4616) and SCRAM (RFC 5802, RFC 7677). login.js carries their tokens.
import { TabmqOptionError, anything, check } from '../base/index.js'

/** Kafka's minimum: with fewer iterations, a false broker would get a proof that is cheap to crack. */
const ITERATIONS_MIN = 4096
/** About a second of computing. Kafka itself stores at most 16,384. */
const ITERATIONS_MAX = 1000000
/** The longest user name or password, in characters. */
const TEXT_MAX = 32768

/**
 * `logIn` passes its tokens to `exchange`, which resolves with the broker's, and rejects if the broker can't be trusted.
 * Only that function has the password, so no object shows it when it is printed.
 * @typedef {(token: string) => Promise<string>} Exchange
 * @typedef {{ name: string, logIn: (exchange: Exchange) => Promise<unknown> }} Mechanism
 */

export const utf8 = (/** @type {string} */ text) => new TextEncoder().encode(text)
const base64 = (/** @type {Uint8Array} */ bytes) => btoa(String.fromCharCode(...bytes))

/** Checks kafkajs's option `sasl`. @param {unknown} given @returns {Mechanism} */
export function mechanismOf(given) {
  if (typeof given !== 'object') throw new TabmqOptionError('sasl', 'must be { mechanism, username, password }')
  const table = { mechanism: anything, username: anything, password: anything, authorizationIdentity: anything }
  const { mechanism, username, password, authorizationIdentity } = check(given, {
    ...table,
    // kafkajs adds it to the object that it is given.
    authenticationProvider: anything,
  })
  const name = String(mechanism).toUpperCase()
  if (!/^(PLAIN|SCRAM-SHA-(256|512))$/.test(name))
    throw new TabmqOptionError('sasl.mechanism', "must be 'plain', 'scram-sha-256' or 'scram-sha-512'")
  const texts = { username, password, ...(authorizationIdentity && { authorizationIdentity }) }
  for (const [option, text] of Object.entries(texts))
    if (typeof text !== 'string' || !text || text.length > TEXT_MAX || text.includes('\0'))
      throw new TabmqOptionError(`sasl.${option}`, `must be a text of 1 to ${TEXT_MAX} characters, without NUL`)
  if (authorizationIdentity && name !== 'PLAIN')
    console.warn('tabmq: sasl.authorizationIdentity has no effect with SCRAM')
  return {
    name,
    logIn:
      name === 'PLAIN'
        ? (exchange) => exchange([authorizationIdentity || '', username, password].join('\0'))
        : scram(name.slice('SCRAM-'.length), username, password),
  }
}

/**
 * As in Kafka, the password is used as its UTF-8, without SASLprep.
 * @param {string} hash @param {string} username @param {string} password @returns {Mechanism['logIn']}
 */
function scram(hash, username, password) {
  const { subtle } = crypto
  if (!subtle) throw new TabmqOptionError('sasl', 'SCRAM needs a page from https or localhost')
  const hmac = async (/** @type {BufferSource} */ secret, /** @type {string} */ text) => {
    const key = await subtle.importKey('raw', secret, { name: 'HMAC', hash }, false, ['sign'])
    return new Uint8Array(await subtle.sign('HMAC', key, utf8(text)))
  }
  const derive = async (/** @type {string} */ salt64, /** @type {number} */ iterations) => {
    const key = await subtle.importKey('raw', utf8(password), 'PBKDF2', false, ['deriveBits'])
    const salt = Uint8Array.from(atob(salt64), (character) => character.charCodeAt(0))
    return subtle.deriveBits({ name: 'PBKDF2', hash, salt, iterations }, key, Number(hash.slice('SHA-'.length)))
  }
  /** All brokers name the same salt, so the slow step is done once. @type {[string, Promise<ArrayBuffer>] | undefined} */
  let cached
  return async (exchange) => {
    const nonce = base64(crypto.getRandomValues(new Uint8Array(24)))
    const clientFirst = `n=${username.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}`
    const serverFirst = await exchange(`n,,${clientFirst}`)
    const [, nonces, salt, count] = /^r=([^,]+),s=([\w+/=]+),i=(\d+)(,|$)/.exec(serverFirst) ?? []
    if (!nonces?.startsWith(nonce)) throw new Error("the broker's challenge is not one for this login")
    const iterations = Number(count)
    if (iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX)
      throw new Error(`the broker wants ${iterations} iterations, not ${ITERATIONS_MIN} to ${ITERATIONS_MAX}`)
    if (cached?.[0] !== `${salt},${count}`) cached = [`${salt},${count}`, derive(salt, iterations)]
    const salted = await cached[1]
    // "biws" is the header "n,," in base64: no channel binding.
    const clientFinal = `c=biws,r=${nonces}`
    const signed = [clientFirst, serverFirst, clientFinal].join()
    const clientKey = await hmac(salted, 'Client Key')
    const signature = await hmac(await subtle.digest(hash, clientKey), signed)
    const expected = base64(await hmac(await hmac(salted, 'Server Key'), signed))
    const serverFinal = await exchange(`${clientFinal},p=${base64(clientKey.map((byte, at) => byte ^ signature[at]))}`)
    if (serverFinal.startsWith('e=')) throw new Error(serverFinal.slice(2))
    if (serverFinal.split(',')[0] !== `v=${expected}`) throw new Error("the broker's signature is wrong")
  }
}
