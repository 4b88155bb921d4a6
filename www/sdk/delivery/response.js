// One shape for the HTTP responses of fetch, XMLHttpRequest, node:http, and the libraries on top of them. They are
// recognized by their fields, because they may come from another realm or a polyfill.
import { EXPLANATION_MS, readBody, storableBody } from './body.js'

/** The time in which the program may begin to read a body, in ms. After that it would only block a connection. */
const BODY_KEPT_MS = 1000
const NO_CONTENT = 204

/**
 * The JSON of the responses whose body has been read.
 * @type {WeakMap<object, unknown>}
 */
const jsonOf = new WeakMap()

/**
 * The fields that this file reads. Each library has some of them.
 * @typedef {Object} ResponseFields
 * @property {unknown} [status]
 * @property {unknown} [statusCode]
 * @property {unknown} [statusText]
 * @property {unknown} [statusMessage]
 * @property {unknown} [ok]
 * @property {unknown} [redirected]
 * @property {unknown[]} [redirects]
 * @property {unknown[]} [redirectUrls]
 * @property {{ history?: unknown[] }} [context]
 * @property {{ url?: unknown, baseURL?: unknown }} [config]
 * @property {{ responseURL?: string, res?: { responseUrl?: string } }} [request]
 * @property {Record<string, unknown> & { get?: (name: string) => unknown }} [headers]
 * @property {(name: string) => string | null} [getResponseHeader]
 * @property {unknown} [data]
 * @property {unknown} [text]
 * @property {unknown} [response]
 * @property {unknown} [body]
 * @property {boolean} [bodyUsed]
 * @property {() => ResponseFields} [clone]
 */

/** A response of any of these libraries, behind one interface. */
export class HttpResponse {
  #response
  /** @type {ReturnType<typeof readBody> | undefined} */
  #reading

  /**
   * The response that a value is, or has as its `response`, as the errors of axios and ky do. Null for other values.
   * @param {unknown} value
   */
  static of(value) {
    // The `response` of an XMLHttpRequest is its body.
    const { response, getResponseHeader } = Object(value)
    const found = [!getResponseHeader && response, value].map(Object).find(isResponse)
    return found ? new HttpResponse(found) : null
  }

  /**
   * The same, but only for what an HTTP client has made. A parsed body may have a `status` too.
   * @param {unknown} value
   */
  static ofClient(value) {
    const { headers, getResponseHeader, request } = Object(value)
    return headers?.get || getResponseHeader || request ? HttpResponse.of(value) : null
  }

  /** @param {ResponseFields} given */
  constructor(given) {
    this.#response = given
    this.status = Number(statusOf(given))
    this.statusText = String(given.statusText ?? given.statusMessage ?? '')
  }

  /**
   * The value of a header, or '' if it is missing.
   * @param {string} name in lower case
   */
  header(name) {
    const { headers } = this.#response
    if (typeof headers?.get === 'function') return String(headers.get(name) ?? '')
    const found = Object.entries(headers ?? {}).find(([one]) => one.toLowerCase() === name)?.[1]
    return String(found ?? this.#response.getResponseHeader?.(name) ?? '')
  }

  get isRedirected() {
    const { redirected, redirects, redirectUrls, context, config, request } = this.#response
    if (redirected === true || redirects?.length || redirectUrls?.length) return true
    if ((context?.history?.length ?? 0) > 1) return true
    // axios reports no redirects, only the final URL, so that is compared with the URL that was requested.
    const finalUrl = request?.responseURL ?? request?.res?.responseUrl
    return Boolean(finalUrl) && typeof config?.url === 'string' && !isAddressOf(String(finalUrl), config)
  }

  /**
   * Reads the body as far as is needed, and leaves it for the program. Rejects if it does not arrive.
   * @param {import('./body.js').Reading} [reading]
   */
  async body(reading) {
    const body = await (this.#reading ??= readBody(this.#source(), this.header('content-type'), reading))
    jsonOf.set(this.#response, body?.json)
    return body
  }

  /** The body as an error shows it: parsed, or as text. Undefined if it is empty, late or large. Never rejects. */
  async explanation() {
    const body = await this.body({ waitMs: EXPLANATION_MS, isExplanation: true }).catch(() => undefined)
    return body && !body.isCut ? storableBody('json' in body ? body.json : body.text || undefined) : undefined
  }

  /** The JSON that `body` has found, also through another HttpResponse of the same response. */
  get json() {
    return jsonOf.get(this.#response)
  }

  /** The body in the form that the library has, or undefined if the program has taken it. */
  #source() {
    const given = this.#response
    if (given.body === null || this.status === NO_CONTENT) return ''
    if (given.getResponseHeader) return given.response ?? given.text
    if (given.bodyUsed) return undefined
    const stream = this.#stream
    if (typeof stream.getReader === 'function') {
      if (stream.locked) return undefined
      if (given.clone) return given.clone().body
      // axios's fetch adapter has a stream in `data`.
      const [kept, copy] = stream.tee()
      given[Object.hasOwn(given, 'data') ? 'data' : 'body'] = kept
      return copy
    }
    if (stream.readableFlowing !== undefined) return stream.readableFlowing === null ? stream : undefined
    return typeof given.text === 'string' ? given.text : this.#content
  }

  get #content() {
    const given = this.#response
    // node-fetch has a getter for `data` that only warns.
    return Object.hasOwn(given, 'data') ? given.data : given.body
  }

  /** Frees the connection, unless the program reads the body soon. A browser opens only six to a server. */
  release() {
    if (typeof this.#stream.cancel !== 'function' && this.#stream.readableFlowing === undefined) return
    const timer = setTimeout(() => {
      const stream = this.#stream
      if (stream.readableFlowing === null) destroy(stream)
      else if (stream.locked === false) stream.cancel().catch(() => {})
    }, BODY_KEPT_MS)
    timer.unref?.()
  }

  /**
   * The body, which may be a web stream, a Node stream, or neither.
   * @returns {ReadableStream & import('node:stream').Readable}
   */
  get #stream() {
    return Object(this.#content ?? this.#response)
  }
}

/** @param {ResponseFields} given */
const statusOf = ({ status, statusCode }) => (typeof status === 'number' ? status : statusCode)

/**
 * The parsed body of a response may have a `status`, too, and 0 often means success there. So a bare number counts only
 * if it is one of HTTP's errors, as in the problem details of RFC 9457.
 * @param {ResponseFields} given
 */
function isResponse(given) {
  const status = statusOf(given)
  if (typeof status !== 'number') return false
  if (given.headers || given.ok === false) return true
  if (typeof given.statusText === 'string' && (status >= 100 || given.statusText === '')) return true
  return (status >= 400 && status < 600) || (given.ok === true && status >= 200 && status < 300)
}

/**
 * True if axios has asked for this address. A slash at the end counts: servers add one by a 301, which makes a GET.
 * @param {string} address
 * @param {{ url?: unknown, baseURL?: unknown }} config
 */
function isAddressOf(address, config) {
  const url = String(config.url)
  const base = String(config.baseURL ?? '')
  const isAbsolute = /^([a-z][a-z\d+.-]*:)?\/\//i.test(url) || base === ''
  const requested = isAbsolute ? url : url === '' ? base : `${base.replace(/\/+$/, '')}/${url.replace(/^\/+/, '')}`
  const found = new URL(address)
  const pageUrl = globalThis.document?.baseURI ?? globalThis.location?.href
  const { host, pathname } = new URL(requested, pageUrl ?? found.origin)
  // Without a page, the beginning of a relative address is not known.
  const hasFullPath = pageUrl !== undefined || URL.canParse(requested)
  return host === found.host && (hasFullPath ? found.pathname === pathname : found.pathname.endsWith(pathname))
}

/** @param {import('node:stream').Readable} stream */
const destroy = (stream) => void stream.on('error', () => {}).destroy()
