// The HTTP port through which tests in any language control the cluster. It is on loopback, a request must name this
// machine as its host, and it must not come from a page: any site can make a browser send requests here.
import { Servers } from '../../ports/bind.js'
import { isLocalName, nameIn } from '../../ports/hosts.js'
import { hostInUrl } from '../../ports/kafka/index.js'
import { decodeText } from '../../../text.js'
import { Security, checkSecurity } from '../../security/index.js'
import { Download } from './download.js'

export const CONTROL_HOST = '127.0.0.1'
const JSON_BYTES_MAX = 1 << 16
const CONNECTIONS_MAX = 1000

/**
 * @typedef {Object} Call
 * @property {number[]} ids the numbers in the path
 * @property {URLSearchParams} query
 * @property {AbortSignal} signal aborted when the client has gone
 * @property {import('node:http').IncomingMessage} request
 * @property {Download['send']} download answers with a .zip
 * @property {<T>() => Promise<T>} json the options in the body, which may be empty. It refuses a query
 * @property {(...names: string[]) => Promise<Record<string, boolean>>} switches the options that are true or false,
 *   from the query or the body. It refuses all others
 * @typedef {Record<string, (call: Call) => unknown>} Routes by method and path, as in `POST /brokers/ID/kill`
 */

/** An answer other than 200. */
export class HttpError extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message)
    this.status = status
  }
}

/** The answer to a request that has created something: an empty object, and a path in the Location header. */
export class CreatedResponse {
  /** @param {string} path */
  constructor(path) {
    this.path = path
  }

  toJSON() {
    return {}
  }
}

/**
 * The status for the errors of the package that the request has caused.
 * @type {Record<string, number>}
 */
const STATUS = { TabmqOptionError: 400, TabmqFileError: 400, TabmqSnapshotError: 400 }

/**
 * Resolves with the port's URL.
 * @param {Routes} routes
 * @param {{ port: number, admit: Admit } & Parameters<typeof checkSecurity>[0]} options
 */
export async function openControlPort(routes, { port, admit, tls }) {
  const checked = checkSecurity({ tls })
  const security = new Security(checked)
  /** @type {import('node:http').RequestListener} */
  async function respond(request, response) {
    const clientGone = new AbortController()
    response.on('close', () => clientGone.abort())
    response.setHeader('cache-control', 'no-store').setHeader('x-content-type-options', 'nosniff')
    const [status, result] = await answer(routes, request, response, clientGone.signal, admit).then(
      (result) => [200, result ?? {}],
      (error) => [error.status ?? STATUS[error.name] ?? 500, { error: error.message }],
    )
    // The rest of a refused body is dropped, so that the client gets the answer.
    request.resume()
    if (response.headersSent) return
    const body = `${JSON.stringify(result)}\n`
    response.writeHead(status, {
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(body),
      ...(result instanceof CreatedResponse && { location: result.path }),
      ...(status === 401 && { 'www-authenticate': 'Basic realm="tabmq"' }),
    })
    response.end(body)
  }
  const servers = new Servers(() => {
    const server = security.createHttpServer({ headersTimeout: 10000 }, respond)
    server.maxConnections = CONNECTIONS_MAX
    return server
  })
  return `${security.scheme('http')}://${hostInUrl(CONTROL_HOST, checked.tls, isLocalName)}:${await servers.open(CONTROL_HOST, port)}`
}

/** @typedef {ReturnType<typeof import('./logins.js').controlLogins>} Admit */

/**
 * @param {Routes} routes
 * @param {import('node:http').IncomingMessage} request
 * @param {import('node:http').ServerResponse} response
 * @param {AbortSignal} signal
 * @param {Admit} admit
 */
async function answer(routes, request, response, signal, admit) {
  const { host = '', origin, authorization = '', 'sec-fetch-site': site = 'none' } = request.headers
  if (!isLocalName(nameIn(host)))
    throw new HttpError(403, 'This host name is not admitted. Use 127.0.0.1 or localhost.')
  if (origin !== undefined || site !== 'none') throw new HttpError(403, "Web pages can't use this port.")
  const [path, search] = (request.url ?? '').split(/\?(.*)/)
  await admit(authorization, `${request.method} ${path}`)

  const pattern = path.replace(/\/\d{1,9}(?=\/|$)/g, '/ID')
  const names = Object.keys(routes)
  const name = `${request.method} ${pattern}`
  if (!names.includes(name) || path.includes('/ID')) {
    const others = names.filter((other) => other.endsWith(` ${pattern}`) && other !== name)
    throw others.length > 0
      ? new HttpError(405, `Use ${others.join(' or ')}.`)
      : new HttpError(404, `There are: ${names.join(', ')}.`)
  }

  const query = new URLSearchParams(search)
  const body = async () => objectIn(await bodyOf(request, JSON_BYTES_MAX))
  return routes[name]({
    ids: (path.match(/\d+/g) ?? []).map(Number),
    query,
    signal,
    request,
    download: (take) => new Download(response).send(take),
    async json() {
      if (query.size > 0) throw new HttpError(400, 'Give the options as JSON in the body, not in the query.')
      return body()
    },
    switches: async (...names) => switchesIn([...query, ...Object.entries(await body())], names),
  })
}

/**
 * Reads parameters that are true or false, and refuses unknown ones.
 * @param {[name: string, value: unknown][]} given
 * @param {string[]} names
 */
export function switchesIn(given, names) {
  /** @type {Record<string, boolean>} */
  const switches = {}
  for (const [name, value] of given) {
    const known = names.length > 0 ? `The only parameter is ${names.join(', ')}.` : 'This request has no parameters.'
    if (!names.includes(name)) throw new HttpError(400, `${name} is unknown. ${known}`)
    const isOn = value === true || value === 'true'
    if (!isOn && value !== false && value !== 'false') throw new HttpError(400, `${name} must be true or false.`)
    if (switches[name] === !isOn) throw new HttpError(400, `${name} is given as both true and false.`)
    switches[name] = isOn
  }
  return switches
}

/**
 * Makes a route refuse all parameters before it acts.
 * @param {Routes[string]} route
 * @returns {Routes[string]}
 */
export const withoutParameters = (route) => (call) => call.switches().then(() => route(call))

/** @param {Uint8Array} bytes */
function objectIn(bytes) {
  let value
  try {
    value = JSON.parse(decodeText(bytes) || '{}')
  } catch (error) {
    throw new HttpError(400, `The body is not JSON: ${error.message}`)
  }
  if (value === null || typeof value !== 'object' || Array.isArray(value))
    throw new HttpError(400, 'The body must be a JSON object.')
  return value
}

/**
 * The rest of a body that is too large is read and dropped, so that the client gets the answer.
 * @param {import('node:http').IncomingMessage} request
 * @param {number} bytesMax
 */
async function bodyOf(request, bytesMax) {
  /** @type {Buffer[]} */
  const chunks = []
  let length = 0
  for await (const chunk of request) {
    length += chunk.length
    if (length <= bytesMax) chunks.push(chunk)
  }
  if (length > bytesMax) throw new HttpError(413, `The body has more than ${bytesMax} bytes.`)
  return Buffer.concat(chunks)
}
