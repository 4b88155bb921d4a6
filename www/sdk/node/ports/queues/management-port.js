// The HTTP port of the management API and the inspector. The queue server checks the login and answers;
// this file keeps web sites out.
// Everybody knows the password of guest, and any site can make a browser send requests to this machine. So the port is
// on loopback, a request must name this machine as its host, and it must not come from another origin's page.
import { availableParallelism, totalmem } from 'node:os'
import { Servers } from '../bind.js'
import { MANAGEMENT_HOST, isLocalName, nameIn } from '../hosts.js'
import { bodyOf, limitedServer, loginOf } from '../http.js'
import { Inspector, plainText } from '../page/inspector.js'
import { decodeText } from '../../../text.js'

const API_POINTER =
  'This is the RabbitMQ-compatible management API of tabmq. Begin with /api/overview. Unless you have set users, log in as guest with the password guest.'
const INSPECTOR_POINTER = 'Open this address in a browser to inspect the queues.'
const NO_INSPECTOR =
  'The inspector needs brokers that run in this process. With tabmq attach, use the tab that runs the cluster. With --journal, there is only the API. If Kafka has an authorizer, or a login from a compose file, use --ui or cluster.ui().'
/**
 * What RabbitMQ serves beside its API, by the first part of the path.
 * @type {Map<string, string>}
 */
const NOT_SERVED = new Map([
  ['metrics', 'tabmq has no Prometheus plugin. Use an exporter that reads the management API.'],
  ['cli', 'tabmq does not serve rabbitmqadmin. Install it from its own releases.'],
])

/** @typedef {import('../page/inspector.js').HttpResponse} HttpResponse */

/** The HTTP server of one management port. */
export class ManagementPort {
  #request
  #servers
  #scheme
  #listeners
  #inspector

  /**
   * @param {import('../../../net/queue-tunnel.js').QueueServer['request']} request rejects if no server answers
   * @param {import('../../security/index.js').Security} security
   * @param {{ listeners: import('./queue-ports.js').Listener[], inspector?:
   *   import('../page/inspector.js').InspectorLink }} process `listeners` always lists all open ports
   */
  constructor(request, security, { listeners, inspector }) {
    this.#request = request
    this.#listeners = listeners
    this.#inspector = inspector && new Inspector(inspector, (header) => this.#isAdministrator(header))
    this.#scheme = security.scheme('http')
    this.#servers = new Servers(() => this.#createServer(security))
  }

  /** @param {import('../../security/index.js').Security} security */
  #createServer(security) {
    /** @type {import('node:http').ServerOptions} */
    const options = {
      // Node would hand over the socket for any header Upgrade, and Java's HttpClient offers HTTP/2 that way.
      shouldUpgradeCallback: ({ headers }) => /^websocket$/i.test(headers.upgrade ?? ''),
    }
    const server = limitedServer(security, options, (request, response) => this.#serve(request, response))
    return server.on('upgrade', (request, socket, head) => {
      // An error needs no handling, because a `close` event follows it.
      socket.on('error', () => {})
      if (this.#inspector && !this.#checkHostAndOrigin(request))
        return void this.#inspector.upgrade(request, socket, head)
      socket.end('HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n', () => socket.destroy())
    })
  }

  /**
   * @param {import('node:http').IncomingMessage} request
   * @param {import('node:http').ServerResponse} response
   */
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

  /**
   * Resolves with the port's number.
   * @param {number} port 0 for a free one
   */
  open(port) {
    return this.#servers.open(MANAGEMENT_HOST, port)
  }

  async close() {
    const closed = this.#servers.close()
    this.#inspector?.close()
    await closed
  }

  /**
   * @param {import('node:http').IncomingMessage} request
   * @returns {HttpResponse | undefined}
   */
  #checkHostAndOrigin({ headers: { host = '', origin } }) {
    if (!isLocalName(nameIn(host)))
      return refusal(403, 'forbidden', 'This host name is not admitted. Use 127.0.0.1 or localhost.')
    if (origin !== undefined && origin !== `${this.#scheme}://${host}`)
      return refusal(403, 'forbidden', "Pages can't use this port. In a page, call api() of openQueues().")
  }

  /**
   * @param {import('node:http').IncomingMessage} request
   * @returns {Promise<HttpResponse>}
   */
  async #answer(request) {
    const { method = '', url = '', headers } = request
    const rejection = this.#checkHostAndOrigin(request)
    if (rejection) return rejection
    if (/^\/api\/?(\?|$)/.test(url)) return plainText(200, API_POINTER)
    if (!url.startsWith('/api/')) return this.#answerOutsideApi(request)

    // A request without a login is never passed on: the queue server would trust it as one from its own program.
    const login = loginOf(headers.authorization ?? '')
    if (!login) return { status: 401, body: '' }
    let body
    try {
      body = decodeText(await fileOf(await bodyOf(request), headers['content-type']))
    } catch (error) {
      return refusal(400, 'bad_request', error.message)
    }

    // The reason for closing a connection is a header in RabbitMQ's API.
    const path = withParameters(url, { tabmq_host: JSON.stringify(this.#hostInfo()), reason: headers['x-reason'] })
    const answer = await this.#request({ method: method === 'HEAD' ? 'GET' : method, path, body, login })
    // The queue server returns a new binding's location in the body, but RabbitMQ sends it as a header.
    if (answer.status !== 201 || !answer.body) return answer
    return { status: 201, body: '', headers: { location: JSON.parse(answer.body).location } }
  }

  /**
   * @param {import('node:http').IncomingMessage} request
   * @returns {HttpResponse | Promise<HttpResponse>}
   */
  #answerOutsideApi({ method, url = '', headers: { accept = '', authorization = '' } }) {
    const [, firstSegment] = url.split(/[/?]/)
    const reason = NOT_SERVED.get(firstSegment)
    if (reason) return refusal(404, 'Object Not Found', reason)
    // Readiness checks expect 200 here without a login. Java's HttpURLConnection asks for HTML and GIFs.
    const isBrowser = accept.includes('text/html') && !accept.includes('image/gif')
    if (firstSegment === '' && !(isBrowser && this.#inspector))
      return plainText(200, `${API_POINTER}\n${this.#inspector ? INSPECTOR_POINTER : NO_INSPECTOR}`)
    if (!this.#inspector || (method !== 'GET' && method !== 'HEAD'))
      return refusal(404, 'Object Not Found', 'The paths of the management API begin with /api/.')
    return this.#inspector.answer(url, authorization)
  }

  /**
   * True if the header holds an administrator's login. Undefined if no queue server can tell.
   * @param {string} authorization
   */
  async #isAdministrator(authorization) {
    const login = loginOf(authorization)
    if (!login) return false
    const answer = await this.#request({ method: 'GET', path: '/api/whoami', body: '', login }).catch(() => null)
    if (!answer || answer.status >= 500) return undefined
    return answer.status === 200 && JSON.parse(answer.body).tags.includes('administrator')
  }

  /** What only this process knows, for src/queues/management/request/host.rs. */
  #hostInfo() {
    const node = {
      os_pid: String(process.pid),
      uptime: Math.round(process.uptime() * 1000),
      processors: availableParallelism(),
      mem_used: process.memoryUsage.rss(),
      mem_limit: totalmem(),
    }
    return { listeners: this.#listeners, node }
  }
}

/**
 * @param {number} status
 * @param {string} error
 * @param {string} reason
 * @returns {HttpResponse}
 */
const refusal = (status, error, reason) => ({ status, body: JSON.stringify({ error, reason }) })

/**
 * Adds query parameters before the client's own, so that they take precedence.
 * @param {string} url
 * @param {Record<string, unknown>} parameters
 */
function withParameters(url, parameters) {
  const [, path, query] = /^([^?]*)\??(.*)$/s.exec(url) ?? []
  const defined = Object.entries(parameters).filter(([, value]) => value !== undefined)
  return `${path}?${defined.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&')}&${query}`
}

/**
 * The field `file` of a form, as `curl -F` sends it; any other body as it is.
 * @param {Buffer} body
 */
async function fileOf(body, type = '') {
  if (!/^multipart\/form-data/i.test(type)) return body
  const form = new Response(new Uint8Array(body), { headers: { 'content-type': type } }).formData()
  const file = (await form.catch(() => null))?.get('file')
  if (!file) throw new Error("The body must be a form with the field 'file'")
  return Buffer.from(typeof file === 'string' ? new TextEncoder().encode(file).buffer : await file.arrayBuffer())
}
