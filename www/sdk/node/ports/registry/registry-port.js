// The HTTP port of the schema registry. It decides who gets in, and the registry answers.
import { ANONYMOUS, SCHEMAS_TOPIC, addressOf } from '../../../base/index.js'
import { decodeText } from '../../../text.js'
import { Security } from '../../security/index.js'
import { Servers, plain } from '../bind.js'
import { EVERYWHERE, admitsHost, originOf, refusalReason } from '../hosts.js'
import { bodyOf, limitedServer, loginOf } from '../http.js'
import { hostInUrl } from '../kafka/index.js'

/**
 * The time for which the verdict on a header holds, in ms. It is cached because checking a SCRAM login derives a key.
 */
const VERDICT_MS = 2000
const VERDICTS_MAX = 1000
const PREFLIGHT = {
  'access-control-allow-methods': 'GET, POST, PUT, DELETE',
  'access-control-allow-headers': 'authorization, *',
}

/**
 * @typedef {object} HttpResponse
 * @property {number} status
 * @property {string} body
 * @property {object} [headers]
 */
/**
 * Answers a request to the registry. It never rejects.
 * @typedef {(method: string, target: string, body: string) => HttpResponse | Promise<HttpResponse>} Serve
 */
/**
 * @typedef {object} ListenOptions
 * @property {string} host
 * @property {number} port
 * @property {string[]} [origins]
 * @property {import('../../security/options.js').Tls} [tls]
 */
/**
 * @typedef {object} Guard
 * @property {(login: import('../http.js').Login) => boolean | Promise<boolean | undefined>} [admits] undefined if it
 *   can't tell now. Without it, nobody has to log in
 * @property {boolean} [isLoginOptional] a request without a login is anonymous
 * @property {import('./schema-rights.js').MissingRight} [missingRight] asks Kafka's authorizer
 */

/**
 * Rejects with a TabmqListenError that has its `option`.
 * @param {Serve} serve
 * @param {ListenOptions} options
 * @param {Guard} [guard]
 */
export async function openRegistryPort(
  serve,
  { host, port, origins = [], tls },
  { admits, isLoginOptional, missingRight } = {},
) {
  const sites = origins.map(originOf)
  const cachedRefusalReason = cachedBriefly((key) => {
    const [name, origin] = key.split('\n')
    return refusalReason({ host: name, origin }, host, sites)
  })
  const isAdmitted = cachedBriefly((authorization) => {
    const login = loginOf(authorization)
    return login?.user && login.password ? admits?.(login) : false
  })

  /**
   * @param {import('node:http').IncomingMessage} request
   * @returns {Promise<HttpResponse>}
   */
  async function answer(request) {
    const { method = '', url = '', headers } = request
    if (method === 'OPTIONS') return { status: 200, body: '', headers: PREFLIGHT }
    const { authorization = '' } = headers
    const isAnonymous = !admits || (isLoginOptional && authorization === '')
    const verdict = isAnonymous || (await isAdmitted(authorization))
    if (verdict === undefined) return refusal(503, 'No broker could check this login.')
    if (!verdict)
      return {
        ...refusal(401, 'Unauthorized. Log in with basic authentication.'),
        headers: { 'www-authenticate': 'Basic realm="tabmq"' },
      }
    if (missingRight) {
      const user = isAnonymous ? ANONYMOUS : String(loginOf(authorization)?.user)
      const missing = await missingRight(user, plain(request.socket.remoteAddress), method, url)
      if (missing === undefined) return refusal(503, 'No broker could check the ACLs.')
      if (missing)
        return refusal(403, `Forbidden: User:${user} needs an ACL for ${missing} on the topic ${SCHEMAS_TOPIC}.`)
    }
    if (method === 'GET' || method === 'HEAD') return serve('GET', url, '')
    let bytes
    let body
    try {
      bytes = await bodyOf(request)
      body = decodeText(bytes)
    } catch (error) {
      return refusal(bytes ? 400 : 413, error.message)
    }
    return serve(method, url, body)
  }

  /** @type {import('node:http').RequestListener} */
  async function respond(request, response) {
    const { host: name = '', origin } = request.headers
    const reason = cachedRefusalReason(origin === undefined ? name : `${name}\n${origin}`)
    const { status, body, headers } = reason ? refusal(403, `Forbidden: ${reason}`) : await answer(request)
    response.writeHead(status, {
      'content-type': 'application/vnd.schemaregistry.v1+json',
      'content-length': Buffer.byteLength(body),
      'x-content-type-options': 'nosniff',
      ...(origin && !reason && { 'access-control-allow-origin': origin, vary: 'origin' }),
      ...headers,
    })
    response.end(body)
  }

  const security = new Security({ tls })
  const servers = new Servers(() => limitedServer(security, {}, respond))
  const bound = await servers.open(host, port).catch((error) => {
    throw Object.assign(error, { option: 'registryPort' })
  })
  const name = hostInUrl(EVERYWHERE.includes(host) ? '127.0.0.1' : host, tls, (one) => admitsHost(one, host, sites))
  return {
    url: `${security.scheme('http')}://${addressOf(name, bound)}`,
    close: () => void servers.close(),
  }
}

/**
 * @param {number} status
 * @param {string} message
 * @returns {HttpResponse}
 */
const refusal = (status, message) => ({ status, body: JSON.stringify({ error_code: status, message }) })

/**
 * @template T
 * @param {(header: string) => T} check
 * @returns {(header: string) => T}
 */
function cachedBriefly(check) {
  /** @type {Map<string, T>} */
  const verdicts = new Map()
  let expiresAt = 0
  return (header) => {
    if (performance.now() > expiresAt || verdicts.size >= VERDICTS_MAX) {
      verdicts.clear()
      expiresAt = performance.now() + VERDICT_MS
    }
    return verdicts.getOrInsertComputed(header, check)
  }
}
