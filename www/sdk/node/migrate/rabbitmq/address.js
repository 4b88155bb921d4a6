// The URLs of a RabbitMQ target and of management APIs. No error quotes a URL, since it may have a password.
import { readFileSync } from 'node:fs'
import { TabmqOptionError } from '../../../base/index.js'
import { pemTextOf } from '../../config/text-files.js'

/**
 * @typedef {object} Login
 * @property {string} username
 * @property {string} password
 *
 * @typedef {object} Tls
 * @property {string} [ca]
 * @property {string} [cert]
 * @property {string} [key]
 * @property {string} [servername]
 *
 * @typedef {Login & { isSecure: boolean, host: string, port: number, vhost: string, tls: Tls, heartbeat: number,
 *   ignored: string[] }} Address `ignored`: the query parameters without an effect
 * @typedef {Login & { url: URL, tls: Tls }} ApiAddress
 */

const GUEST = { username: 'guest', password: 'guest' }
/** The query parameters of RabbitMQ's URI specification that name files, by Node's option. */
const FILES = /** @type {const} */ ({ ca: 'cacertfile', cert: 'certfile', key: 'keyfile' })
const PARAMETERS = [...Object.values(FILES), 'server_name_indication', 'heartbeat']
/** Also how soon the broker notices that a migration's machine is gone, and releases its lock. */
const HEARTBEAT_S = 30

/**
 * @param {string} given
 * @param {string} [ca] PEM
 * @returns {Address}
 */
export function addressOf(given, ca) {
  const url = urlOf('to', given, /^amqps?:$/, 'amqp://USER:PASSWORD@HOST:PORT/VHOST')
  const isSecure = url.protocol === 'amqps:'
  const query = url.searchParams
  /** @type {Tls} */
  const tls = ca === undefined ? {} : { ca }
  for (const option of /** @type {const} */ (['ca', 'cert', 'key'])) {
    const path = query.get(FILES[option])
    if (path !== null && !isSecure) throw new TabmqOptionError('to', `${FILES[option]} needs amqps://`)
    try {
      if (path !== null) tls[option] = pemTextOf(readFileSync(path))
    } catch (error) {
      throw new TabmqOptionError('to', `its ${FILES[option]} can't be read: ${error.message}`)
    }
  }
  const servername = query.get('server_name_indication')
  if (servername) tls.servername = servername
  const heartbeat = query.get('heartbeat') ?? String(HEARTBEAT_S)
  if (!/^\d{1,4}$/.test(heartbeat)) throw new TabmqOptionError('to', 'its heartbeat must be a number of seconds')
  return {
    ...(loginOf('to', url) ?? GUEST),
    isSecure,
    host: url.hostname.replace(/^\[|\]$/g, ''),
    port: Number(url.port) || (isSecure ? 5671 : 5672),
    vhost: decoded('to', url.pathname.slice(1)) || '/',
    tls,
    heartbeat: Number(heartbeat),
    ignored: [...query.keys()].filter((name) => !PARAMETERS.includes(name)),
  }
}

/**
 * `HOST:PORT`.
 * @param {Address} address
 */
export const shown = ({ host, port }) => `${inUrl(host)}:${port}`

/**
 * Where the management API usually is. Hosted brokers serve it on port 443. With an unusual AMQP port there is no
 * guess, because the usual port may then belong to another broker.
 * @param {Address} address
 * @returns {ApiAddress[]}
 */
export function usualApiAddresses({ isSecure, host, port, username, password, tls }) {
  if (port !== (isSecure ? 5671 : 5672)) return []
  const urls = isSecure ? [`https://${inUrl(host)}:15671`, `https://${inUrl(host)}`] : [`http://${inUrl(host)}:15672`]
  return urls.map((url) => ({ url: new URL(url), username, password, tls }))
}

/**
 * @param {string} option
 * @param {string} given
 * @param {Tls} tls
 * @param {Login} [login] if the URL has none
 * @returns {ApiAddress}
 */
export function apiAddressOf(option, given, tls, login = GUEST) {
  const url = urlOf(option, given, /^https?:$/, 'http://HOST:15672')
  const { username, password } = loginOf(option, url) ?? login
  return { url: new URL(url.origin + url.pathname.replace(/(\/api)?\/*$/, '/')), username, password, tls }
}

/**
 * Plain words for an error whose own text is OpenSSL's or the HTTP parser's.
 * @param {{ code?: unknown, message: string }} error
 */
export function transportReasonOf({ code, message }) {
  if (/wrong version number|packet length too long/.test(message)) return 'this port does not use TLS'
  return String(code).startsWith('HPE_') ? 'this port does not answer with HTTP' : undefined
}

const inUrl = (/** @type {string} */ host) => (host.includes(':') ? `[${host}]` : host)

/**
 * @param {string} option
 * @param {string} given
 * @param {RegExp} scheme
 * @param {string} example
 */
function urlOf(option, given, scheme, example) {
  const url = URL.canParse(given) ? new URL(given) : undefined
  // With an unescaped character in the password, a part of the password would pass for the host.
  if (url?.hostname && scheme.test(url.protocol) && !`${url.pathname}${url.search}${url.hash}`.includes('@')) return url
  throw new TabmqOptionError(option, `must be a URL such as ${example}, with special characters percent-encoded`)
}

/**
 * @param {string} option
 * @param {URL} url
 */
const loginOf = (option, { username, password }) =>
  username || password ? { username: decoded(option, username), password: decoded(option, password) } : undefined

/**
 * @param {string} option
 * @param {string} text
 */
function decoded(option, text) {
  try {
    return decodeURIComponent(text)
  } catch {
    throw new TabmqOptionError(option, 'has a % that begins no escape: write it as %25')
  }
}
