// The WebSocket through which pages join `npx tabmq`. A page needs the address, which ends with a secret token, and
// must come from an origin that is allowed: any site can try to open a WebSocket to this machine.
// The request must also name this machine as its host: a site can let its own name point here (DNS rebinding).
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { TabmqListenError, inUrl } from '../../../base/index.js'
import { MESSAGE_BYTES_MAX, REFUSED, shortened } from '../../../net/index.js'
import { listenBeside } from '../bind.js'
import { EVERYWHERE, admitsHost, admitsOrigin, nameIn, originOf } from '../hosts.js'

/** A page that has not answered for this time is gone, in ms. */
const SILENCE_MS = 20000
/** The time in which a page must agree that its connection closes, in ms. A frozen page does not. */
const CLOSE_WAIT_MS = 1000
/** The most pages that are connected at the same time. */
export const PAGES_MAX = 100
/** The most TCP connections, also those that load the page's files or have not said what they want. */
const SOCKETS_MAX = 1000

/** The options of a WebSocket server for pages. */
export const PAGE_SOCKETS = { maxPayload: MESSAGE_BYTES_MAX, closeTimeout: CLOSE_WAIT_MS }

/** The server that checks the token and the origin of a page, and accepts its WebSocket. */
export class PageEndpoint {
  #command
  #host
  #origins
  #onPage
  #onRefused
  #answer
  #token = ''
  #pageCount = 0

  /**
   * Two servers, because `listenBeside` may need a second one.
   * @type {import('node:http').Server[]}
   */
  #httpServers = []

  #port = 0
  /** @type {import('ws').WebSocketServer} */
  #server

  /**
   * @param {{ command: 'attach' | 'pipe' | 'ui', host: string, origins: string[], onPage: (socket:
   *   import('ws').WebSocket) => void, onRefused: (sentence: string) => void, answer?:
   *   import('node:http').RequestListener }} parts
   *   - `origins`: the sites that may join, besides the sites on this machine
   *   - `onPage`: gets the WebSocket of each page that may join
   *   - `answer`: answers requests that are not for a WebSocket
   */
  constructor({
    command,
    host,
    origins,
    onPage,
    onRefused,
    answer = (_, response) => void response.writeHead(426).end(),
  }) {
    this.#command = command
    this.#host = host
    this.#origins = origins.map(originOf)
    this.#onPage = onPage
    this.#onRefused = onRefused
    this.#answer = answer
    this.renew()
  }

  /** Makes a new address. The old one is refused from now on. */
  renew() {
    this.#token = randomBytes(16).toString('hex')
  }

  /** @param {number} port 0 for a free one */
  async open(port) {
    // These modules are imported here, so that a command without pages does not load them.
    const [{ createServer }, { WebSocketServer }] = await Promise.all([import('node:http'), import('ws')])
    this.#server = new WebSocketServer({ ...PAGE_SOCKETS, noServer: true })
    const [first, second] = (this.#httpServers = [this.#addHandlers(createServer()), this.#addHandlers(createServer())])
    await once(first.listen(port, this.#host), 'listening').catch((error) => {
      throw new TabmqListenError(this.#host, port, error)
    })
    this.#port = /** @type {import('node:net').AddressInfo} */ (first.address()).port
    await listenBeside(first, second, this.#host, port)
  }

  /** @param {import('node:http').Server} http */
  #addHandlers(http) {
    http.maxConnections = SOCKETS_MAX
    http.on('request', (request, response) => {
      const sentence = this.#objectionToHost(request.headers.host)
      if (sentence === null) return this.#answer(request, response)
      response.writeHead(403, { 'content-type': 'text/plain; charset=utf-8' }).end(`tabmq: ${sentence}\n`)
    })
    http.on('upgrade', (request, stream, head) =>
      this.#server.handleUpgrade(request, stream, head, (socket) => {
        // An error needs no handling, because a `close` event follows it.
        socket.on('error', () => {})
        const sentence = this.#objectionToHost(request.headers.host) ?? this.#objection(request)
        if (sentence === null) return this.#admit(socket)
        this.#onRefused(sentence)
        socket.close(REFUSED, shortened(sentence))
      }),
    )
    return http.on('error', () => {})
  }

  /** Disconnects all pages. */
  close() {
    for (const socket of this.#server.clients) socket.close(1001)
    // Connections with an incomplete request are closed too, because they would keep the process alive.
    for (const http of this.#httpServers) http.close().closeAllConnections()
  }

  /** The address for a page. */
  get url() {
    const host = EVERYWHERE.includes(this.#host) ? '127.0.0.1' : inUrl(this.#host)
    return `ws://${host}:${this.#port}/${this.#command}/${this.#token}`
  }

  /**
   * The address of the page that `answer` serves.
   * @param {string} parameter that gets the token
   */
  pageUrl(parameter) {
    return `http://${new URL(this.url).host}/?${parameter}=${this.#token}`
  }

  /** Why a request with this Host header is refused; null if it is not. */
  #objectionToHost(host = '') {
    if (admitsHost(host, this.#host, this.#origins)) return null
    return `this host name is not admitted: use the printed address, or start it with --host ${nameIn(host) || 'NAME'}`
  }

  /**
   * Why a page may not join; null if it may.
   * @param {import('node:http').IncomingMessage} request
   */
  #objection({ headers: { host, origin }, url = '' }) {
    // Programs other than browsers send no origin, and a page that this server has served has the origin `http://HOST`.
    if (origin !== undefined && origin !== `http://${host}` && !admitsOrigin(origin, this.#origins))
      return this.#command === 'ui'
        ? 'only a page that comes from this machine may join'
        : `start it with --origin ${origin} to admit this page`
    const given = Buffer.from(url)
    const wanted = Buffer.from(`/${this.#command}/${this.#token}`)
    if (given.length !== wanted.length || !timingSafeEqual(given, wanted))
      return 'this address has been used or is too old: enter the last one that was printed'
    return this.#pageCount >= PAGES_MAX ? `${PAGES_MAX} pages are connected already` : null
  }

  /** @param {import('ws').WebSocket} socket */
  #admit(socket) {
    keepAlive(socket)
    this.#pageCount++
    socket.on('close', () => this.#pageCount--)
    this.#onPage(socket)
  }
}

/**
 * Pings a page, and ends its connection when it stops answering.
 * @param {import('ws').WebSocket} socket
 */
export function keepAlive(socket) {
  let hasAnswered = true
  const pingTimer = setInterval(() => {
    if (!hasAnswered) return socket.terminate()
    hasAnswered = false
    socket.ping()
  }, SILENCE_MS / 2)
  socket.on('pong', () => (hasAnswered = true))
  socket.on('close', () => clearInterval(pingTimer))
}

/**
 * Why a page's WebSocket was closed.
 * @param {number} code
 * @param {string} reason
 */
export function whyClosed(code, reason) {
  if (reason) return reason
  return code === 1001 ? 'it was closed or reloaded' : 'its connection broke off'
}
