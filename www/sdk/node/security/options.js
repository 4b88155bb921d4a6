// The options `users` and `tls`. No error has a password or a key in it.
import { X509Certificate, createPrivateKey } from 'node:crypto'
import { TabmqOptionError } from '../../base/index.js'
import { pemTextOf } from '../config/text-files.js'

const USERS_MAX = 1000
/** The longest name, in bytes of UTF-8: AMQP's limit. */
const NAME_BYTES_MAX = 255
const PASSWORD_BYTES_MAX = 1024

/**
 * The checked options, in a form that can be sent to another thread.
 * @typedef {object} SecurityOptions
 * @property {[name: string, password: string][]} [users]
 * @property {Tls} [tls]
 */
/**
 * In PEM. With `ca`, each client needs a certificate that one of those has signed.
 * @typedef {object} Tls
 * @property {string} cert
 * @property {string} key
 * @property {string} [ca]
 * @property {boolean} [isCertificateOptional] a client may also come without one
 * @property {string} [mappingRules] Kafka's `ssl.principal.mapping.rules`
 * @property {string} [ciphers]
 */

/**
 * True for a plain object. It compares the tag, because a test runner's objects have other prototypes.
 * @param {unknown} value
 */
const isObject = (value) => Object.prototype.toString.call(value) === '[object Object]'
/** @param {unknown} value */
const isPem = (value) => typeof value === 'string' || ArrayBuffer.isView(value)

export const SECURITY_OPTIONS = {
  /** @type {import('../../base/options.js').Rule<Record<string, string> | undefined>} */
  users: {
    check: (v) => v === undefined || (isObject(v) && Object.values(v).every((one) => typeof one === 'string')),
    want: 'an object with the password of each user, as in { app: "secret" }',
  },
  /** @type {import('../../base/options.js').Rule<{ cert: Pem, key: Pem } | undefined>} */
  tls: {
    check: (v) => v === undefined || (isObject(v) && Object.keys(v).length === 2 && isPem(v.cert) && isPem(v.key)),
    want: '{ cert, key }, each as the text or the bytes of a PEM file',
  },
}

/** @typedef {string | ArrayBufferView} Pem */

/**
 * Throws TabmqOptionError for `users` or `tls`.
 * @param {{ users?: Record<string, string>, tls?: { cert: Pem, key: Pem, ca?: string } }} given the options, as
 *   SECURITY_OPTIONS has passed them
 * @returns {SecurityOptions}
 */
export function checkSecurity({ users, tls }) {
  return {
    users: users && checkUsers(Object.entries(users)),
    tls: tls && { ...tls, ...checkPair(pemText(tls.cert), pemText(tls.key)) },
  }
}

/** @param {[string, string][]} users */
function checkUsers(users) {
  const refusal = (/** @type {string} */ reason) => new TabmqOptionError('users', reason)
  // PLAIN separates its fields with NUL, and HTTP's basic authentication with a colon.
  const fits = (/** @type {string} */ text, /** @type {number} */ max) =>
    text !== '' && Buffer.byteLength(text) <= max && !text.includes('\0')
  if (users.length === 0 || users.length > USERS_MAX) throw refusal(`must have 1 to ${USERS_MAX} users`)
  for (const [name, password] of users) {
    if (!fits(name, NAME_BYTES_MAX) || name.includes(':'))
      throw refusal(`a name must have 1 to ${NAME_BYTES_MAX} bytes, without a colon or NUL`)
    if (!fits(password, PASSWORD_BYTES_MAX))
      throw refusal(`the password of ${name} must have 1 to ${PASSWORD_BYTES_MAX} bytes, without NUL`)
  }
  return users
}

/**
 * @param {string} cert
 * @param {string} key
 */
function checkPair(cert, key) {
  const certificate = parsed(() => new X509Certificate(cert), 'the certificate must be PEM: "BEGIN CERTIFICATE"')
  // The empty passphrase keeps OpenSSL from asking for one on the terminal.
  const privateKey = parsed(
    () => createPrivateKey({ key, passphrase: '' }),
    'the key must be a private key in PEM, without a passphrase',
  )
  if (!certificate.checkPrivateKey(privateKey)) throw new TabmqOptionError('tls', "the key is not the certificate's")
  parsed(
    () => process.getBuiltinModule('node:tls').createSecureContext({ cert, key }),
    'OpenSSL refuses the certificate or its key',
  )
  return { cert, key }
}

/**
 * @template T
 * @param {() => T} parse
 * @param {string} reason
 */
function parsed(parse, reason) {
  try {
    return parse()
  } catch (error) {
    throw new TabmqOptionError('tls', error.code ? `${reason} (${error.code})` : reason)
  }
}

/** @param {Pem} pem */
function pemText(pem) {
  try {
    return typeof pem === 'string' ? pem : pemTextOf(Buffer.from(pem.buffer, pem.byteOffset, pem.byteLength))
  } catch (error) {
    throw new TabmqOptionError('tls', `the certificate and the key must be in PEM format, but ${error.message}`)
  }
}
