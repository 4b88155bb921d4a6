// The option `sasl`, and the one step of a login that the host computes: SCRAM's salted password.
import { TabmqOptionError, anything, check } from '../base/index.js'

/** The longest user name or password, in characters. */
const TEXT_MAX = 32768
/** The most salted passwords that are cached. The brokers of a cluster usually name the same salt. */
const SALTS_MAX = 64

/**
 * Only the functions have the password, so no object shows it when it is printed.
 * @typedef {typeof import('../tabmq.js').SaslLoginHost} LoginClass
 * @typedef {object} Credentials
 * @property {string} mechanism
 * @property {(Login: LoginClass, seed: Uint8Array) => InstanceType<LoginClass>} begin
 * @property {(salt: Uint8Array, iterations: number) => Promise<Uint8Array>} saltedPassword
 */

/**
 * Checks kafkajs's option `sasl`.
 * @param {unknown} given
 * @returns {Credentials}
 */
export function credentialsOf(given) {
  if (typeof given !== 'object') throw new TabmqOptionError('sasl', 'must be { mechanism, username, password }')
  const rules = { mechanism: anything, username: anything, password: anything, authorizationIdentity: anything }
  const { mechanism, username, password, authorizationIdentity } = check(given, {
    ...rules,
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
  if (name !== 'PLAIN' && !crypto.subtle)
    throw new TabmqOptionError('sasl', 'SCRAM needs a page from https or localhost')
  return {
    mechanism: name,
    begin: (Login, seed) =>
      new Login(name, username, name === 'PLAIN' ? password : '', authorizationIdentity || '', seed),
    saltedPassword: passwordSalter(name.slice('SCRAM-'.length), password),
  }
}

/**
 * WebCrypto runs PBKDF2 on another thread, so a high iteration count does not freeze a page. All connections share the
 * result. As in Kafka, the password is used as its UTF-8, without SASLprep.
 * @param {string} hash
 * @param {string} password
 * @returns {Credentials['saltedPassword']}
 */
function passwordSalter(hash, password) {
  /**
   * The salted passwords, by iterations and salt.
   * @type {Map<string, Promise<Uint8Array>>}
   */
  const cache = new Map()
  /** @type {Credentials['saltedPassword']} */
  const derive = async (salt, iterations) => {
    const { subtle } = crypto
    const key = await subtle.importKey('raw', new TextEncoder().encode(password), 'PBKDF2', false, ['deriveBits'])
    const algorithm = { name: 'PBKDF2', hash, salt: new Uint8Array(salt), iterations }
    return new Uint8Array(await subtle.deriveBits(algorithm, key, Number(hash.slice('SHA-'.length))))
  }
  return (salt, iterations) => {
    const key = `${iterations}:${salt}`
    const salted = cache.get(key) ?? derive(salt, iterations)
    if (!cache.has(key) && cache.size === SALTS_MAX) cache.clear()
    cache.set(key, salted)
    return salted
  }
}
