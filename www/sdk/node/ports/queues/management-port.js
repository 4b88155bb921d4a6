// The HTTP port of the management API. The queue server checks the login and answers; this file keeps sites out.
// Everybody knows the password of guest, and any site can make a browser send requests to this machine. So the port is
// on loopback, a request must name this machine as its host, and it must not come from another origin's page.
import { once } from 'node:events'
import { bind } from '../bind.js'
import { isLocalName, nameIn } from '../hosts.js'
import { jsonText } from '../../config/json-text.js'

/** The only address that the port has. */
export const MANAGEMENT_HOST = '127.0.0.1'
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

const POINTER = `This is the RabbitMQ-compatible management API of tabmq. Begin with /api/overview. Unless you have set users, log in as guest with the password guest.
For a page with the queues, start tabmq with --ui, or call cluster.ui().
`

/** @typedef {{ status: number, body: string, headers?: Record<string, string> }} Answer */

export class ManagementPort {
  #request
  #server
  #scheme

  /**
   * @param {import('../../../net/queue-tunnel.js').QueueServer['request']} request rejects if no server answers
   * @param {import('../../security/index.js').Security} security
   */
  constructor(request, security) {
    this.#request = request
    this.#scheme = security.scheme('http')
    this.#server = security.createHttpServer(TIMEOUTS, (request, response) => this.#serve(request, response))
    this.#server.maxConnections = CONNECTIONS_MAX
    this.#server.timeout = SILENCE_MS
  }

  /** @param {import('node:http').IncomingMessage} request @param {import('node:http').ServerResponse} response */
  async #serve(request, response) {
    const { status, body, headers } = await this.#answer(request).catch((error) =>
      refusal(503, 'service_unavailable', error.message),
    )
    response.writeHead(status, {
      'cache-control': 'no-cache',
      'x-content-type-options': 'nosniff',
      ...(body && { 'content-type': 'application/json' }),
      ...(status !== 204 && { 'content-length': Buffer.byteLength(body) }),
      ...(status === 401 && { 'www-authenticate': 'Basic realm="RabbitMQ Management"' }),
      ...headers,
    })
    response.end(body)
  }

  /** Resolves with the port's number. @param {number} port 0 for a free one */
  open(port) {
    return bind(this.#server, MANAGEMENT_HOST, port)
  }

  async close() {
    const closed = once(this.#server.close(), 'close')
    this.#server.closeAllConnections()
    await closed
  }

  /** @param {import('node:http').IncomingMessage} request @returns {Promise<Answer>} */
  async #answer(request) {
    const { method = '', url = '', headers } = request
    const { host = '', origin, authorization = '' } = headers
    if (!isLocalName(nameIn(host)))
      return refusal(403, 'forbidden', 'This host name is not admitted. Use 127.0.0.1 or localhost.')
    if (origin !== undefined && origin !== `${this.#scheme}://${host}`)
      return refusal(403, 'forbidden', "Pages can't use this port. In a page, call api() of openQueues().")
    if (/^\/(api\/?)?(\?|$)/.test(url))
      return { status: 200, body: POINTER, headers: { 'content-type': 'text/plain; charset=utf-8' } }
    if (!url.startsWith('/api/')) return refusal(404, 'Object Not Found', 'Not Found')
    // Never without a login: the queue server takes such a request for one of its own program.
    const login = loginOf(authorization)
    if (!login) return { status: 401, body: '' }
    let body
    try {
      body = jsonText(await bodyOf(request))
    } catch (error) {
      return refusal(400, 'bad_request', error.message)
    }
    const path = withReason(url, headers['x-reason'])
    const answer = await this.#request({ method: method === 'HEAD' ? 'GET' : method, path, body, login })
    // A new binding's address comes as the body.
    if (answer.status !== 201 || !answer.body) return answer
    return { status: 201, body: '', headers: { location: JSON.parse(answer.body).location } }
  }
}

/** @param {number} status @param {string} error @param {string} reason @returns {Answer} */
const refusal = (status, error, reason) => ({ status, body: JSON.stringify({ error, reason }) })

/** The user and password of basic authentication; null without them. @param {string} header */
function loginOf(header) {
  const [, encoded = ''] = /^basic +(\S+)$/i.exec(header) ?? []
  const [, user, password] = /^([^:]*):(.*)$/s.exec(Buffer.from(encoded, 'base64').toString()) ?? []
  return user === undefined ? null : { user, password }
}

/** The reason for closing a connection is a header in RabbitMQ's API. @param {string} url @param {unknown} reason */
function withReason(url, reason) {
  if (typeof reason !== 'string') return url
  return `${url}${url.includes('?') ? '&' : '?'}reason=${encodeURIComponent(reason)}`
}

/**
 * Rejects as soon as the body is too large. Its rest is read and dropped, so that the client gets the answer.
 * @param {import('node:http').IncomingMessage} request @returns {Promise<Buffer>}
 */
function bodyOf(request) {
  return new Promise((resolve, reject) => {
    /** @type {Buffer[]} */ const chunks = []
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
