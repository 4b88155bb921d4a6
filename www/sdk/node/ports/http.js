// Shared parts of the HTTP ports: limits and basic authentication.
import { createHash, timingSafeEqual } from 'node:crypto'

/** The largest body of a request, in bytes: RabbitMQ's default. */
const BODY_BYTES_MAX = 10_000_000
/** The most connections at the same time. */
const CONNECTIONS_MAX = 1000
/** In ms: for the head of a request, for all of it, between two checks of these, and for an unused connection. */
const TIMEOUTS = {
  headersTimeout: 10000,
  requestTimeout: 30000,
  connectionsCheckingInterval: 1000,
  keepAliveTimeout: 60000,
}
/** A connection that neither sends nor takes a byte for this time is closed, in ms. */
const SILENCE_MS = 120000

/**
 * @typedef {object} Login
 * @property {string} user
 * @property {string} password
 */

/**
 * @param {import('../security/index.js').Security} security
 * @param {import('node:http').ServerOptions} options
 * @param {import('node:http').RequestListener} serve
 */
export function limitedServer(security, options, serve) {
  const server = security.createHttpServer({ ...TIMEOUTS, ...options }, serve)
  server.maxConnections = CONNECTIONS_MAX
  server.timeout = SILENCE_MS
  return server
}

/**
 * The user and password of basic authentication; null without them.
 * @param {string} header
 */
export function loginOf(header) {
  const [, encoded = ''] = /^basic +(\S+)$/i.exec(header) ?? []
  const [, user, password] = /^([^:]*):(.*)$/s.exec(Buffer.from(encoded, 'base64').toString()) ?? []
  return user === undefined ? null : { user, password }
}

export const digest = (/** @type {string} */ text) => createHash('sha256').update(text).digest()

/**
 * @param {[name: string, password: string, mechanism?: string][]} users
 * @param {Login} login
 */
export const isAmong = (users, { user, password }) =>
  users.some(([name, expected]) => name === user && timingSafeEqual(digest(expected), digest(password)))

/**
 * Rejects as soon as the body is too large. Its rest is read and dropped, so that the client gets the answer.
 * @param {import('node:http').IncomingMessage} request
 * @returns {Promise<Buffer>}
 */
export function bodyOf(request) {
  return new Promise((resolve, reject) => {
    /** @type {Buffer[]} */
    const chunks = []
    let length = 0
    request.on('data', (/** @type {Buffer} */ chunk) => {
      length += chunk.length
      if (length <= BODY_BYTES_MAX) return void chunks.push(chunk)
      chunks.length = 0
      reject(new Error('Exceeded HTTP request body size limit'))
    })
    request.on('end', () => resolve(Buffer.concat(chunks)))
    request.on('error', reject)
  })
}
