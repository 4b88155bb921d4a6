// This tab's way to the queue server. It follows the router (tabs/queue-router.js), and runs the server while the
// router names this tab as the host.
import { stayAlive } from '../platform/index.js'
import { Host } from './host.js'
import { unavailable } from './protocol.js'
import { refuse } from './server-worker.js'

/** The time for which connections and requests wait while no tab runs the server, in ms. */
const HOST_WAIT_MS = 30000
/** The most characters of a body in one message. As JSON they take up to six times as many bytes. */
const PART_LENGTH = 32 << 10

/** @typedef {import('./messages.js').ToHost} ToHost */
/** @typedef {import('./messages.js').ApiResponse} ApiResponse */

/** Sends this tab's messages to the current host, which may be this tab itself. */
export class Route {
  #link
  #settings
  #on

  /**
   * The tab that runs the server.
   * @type {string | undefined}
   */
  #to

  /** @type {Host | null} */
  #host = null

  /**
   * What waits for a host.
   * @type {[ToHost, MessagePort | undefined][]}
   */
  #outbox = []

  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #outboxTimer
  /** @type {Map<number, (response: ApiResponse) => void>} */
  #calls = new Map()
  #lastCall = 0
  #unwatch
  #isClosed = false

  /**
   * @param {import('./messages.js').Link} link
   * @param {import('./server-worker.js').Settings} settings
   * @param {{ greet: () => void, state: (change: import('./messages.js').StateChange) => void,
   *   damage: (damage: import('../amqp.js').JournalDamage) => void,
   *   trace: (events: string) => void, lost: () => void }} on greet: there is a new host; lost: the connections to the
   *   server have ended without a word
   */
  constructor(link, settings, on) {
    this.#link = link
    this.#settings = settings
    this.#on = on
    link.receive = (message, port) => this.#handleMessage(message, port)
    this.#unwatch = link.watch((hasOwner) => {
      this.#follow(undefined)
      if (hasOwner) link.post({ type: 'join' })
    })
    link.post({ type: 'join' })
  }

  /** False until the cluster's owner has named a host. */
  get hasHost() {
    return this.#to !== undefined
  }

  /**
   * @param {import('./messages.js').Incoming} message
   * @param {MessagePort} [port]
   */
  #handleMessage(message, port) {
    switch (message.type) {
      case 'route':
        this.#follow(message.host)
        return this.#host?.route(message.mode, message.step)
      case 'unavailable':
        return this.#on.state({ state: 'failed', reason: message.reason })
      case 'dropped':
        this.#follow(undefined)
        return this.#link.post({ type: 'join' })
      case 'ping':
        return this.#link.post({ type: 'pong' })
      case 'left':
        return this.#host?.left(message.tab)
      case 'state':
        return this.#on.state({ state: message.state, reason: message.reason })
      case 'damage':
        return this.#on.damage(message.damage)
      case 'trace':
        return this.#on.trace(message.events)
      case 'response':
        return this.#calls.get(message.id)?.(message.response)
      case 'lost':
        return this.#on.lost()
      default:
        if (this.#host) this.#host.handleMessage(message, port)
        else if (port) refuse(port)
    }
  }

  /** @param {string | undefined} host */
  #follow(host) {
    if (host === this.#to || this.#isClosed) return
    if (this.#to !== undefined) {
      this.#to = undefined
      this.#host?.end({ cleanly: false })
      this.#host = null
      this.#giveUp('the tab that ran the queue server is gone: the request may or may not have taken effect')
      this.#on.state({ state: 'loading', reason: 'the tab that ran it is gone' })
      this.#on.lost()
    }
    this.#to = host
    if (host === undefined) return
    if (host === this.#link.tab) this.#host = new Host(this.#link, this.#settings)
    clearTimeout(this.#outboxTimer)
    this.#on.greet()
    for (const waiting of this.#outbox.splice(0)) this.post(...waiting)
  }

  /**
   * Sends a message to the host, as soon as there is one.
   * @param {ToHost} message
   * @param {MessagePort} [port]
   */
  post(message, port) {
    if (this.#to === undefined) {
      if (this.#outbox.push([message, port]) > 1) return
      // The process that has the cluster then tries again to load the server.
      this.#link.post({ type: 'join' })
      const late = () => this.#giveUp(`no tab has run the queue server for ${HOST_WAIT_MS / 1000} s`)
      this.#outboxTimer = setTimeout(late, HOST_WAIT_MS)
    } else if ('body' in message) {
      const { body } = message
      let at = 0
      for (; body.length - at > PART_LENGTH; at += PART_LENGTH)
        this.#link.post({ type: 'part', text: body.slice(at, at + PART_LENGTH) })
      this.#link.post({ ...message, body: body.slice(at) })
    } else this.#link.post(message, port)
  }

  /**
   * Resolves with status 503 if the host is gone first.
   * @param {{ type: 'kill' | 'start' } | ({ type: 'request' } & import('./messages.js').ApiRequest)} message
   * @returns {Promise<ApiResponse>}
   */
  call(message) {
    const id = ++this.#lastCall
    const done = stayAlive()
    return new Promise((resolve) => {
      this.#calls.set(id, (response) => {
        this.#calls.delete(id)
        done()
        resolve(response)
      })
      this.post({ ...message, id })
    })
  }

  /** @param {string} reason */
  #giveUp(reason) {
    clearTimeout(this.#outboxTimer)
    for (const [, port] of this.#outbox.splice(0)) if (port) refuse(port)
    for (const respond of [...this.#calls.values()]) respond(unavailable(reason))
  }

  /**
   * Leaves. If this tab runs the server, another tab does after it.
   * @param {{ cleanly: boolean }} how
   */
  async close(how) {
    this.#isClosed = true
    this.#unwatch()
    // The worker closes its connections itself, after the last bytes for their clients.
    if (!(await this.#host?.end(how))) this.#on.lost()
    this.#giveUp('the queues are closed')
    this.#link.receive = (_, port) => port && refuse(port)
    this.#link.post({ type: 'leave' })
  }
}
