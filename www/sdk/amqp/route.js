// This tab's route to the queue server. The router in the cluster's owner (tabs/queue-router.js) names one tab as the
// host. This file follows those changes, and runs the server while this tab is the host.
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
  #hostTab

  /** @type {Host | null} */
  #host = null

  /**
   * The messages that wait until there is a host.
   * @type {{ message: ToHost, port: MessagePort | undefined }[]}
   */
  #pendingMessages = []

  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #hostTimer
  /** @type {Map<number, (response: ApiResponse) => void>} */
  #calls = new Map()
  #lastCallId = 0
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
      this.#setHostTab(undefined)
      if (hasOwner) link.post({ type: 'join' })
    })
    link.post({ type: 'join' })
  }

  /** False until the cluster's owner has named a host. */
  get hasHost() {
    return this.#hostTab !== undefined
  }

  /**
   * @param {import('./messages.js').Incoming} message
   * @param {MessagePort} [port]
   */
  #handleMessage(message, port) {
    switch (message.type) {
      case 'route':
        this.#setHostTab(message.host)
        return this.#host?.route(message.mode, message.step)
      case 'unavailable':
        return this.#on.state({ state: 'failed', reason: message.reason })
      case 'dropped':
        this.#setHostTab(undefined)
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
  #setHostTab(host) {
    if (host === this.#hostTab || this.#isClosed) return

    if (this.#hostTab !== undefined) {
      this.#hostTab = undefined
      this.#host?.end({ cleanly: false })
      this.#host = null
      this.#failPending('the tab that ran the queue server is gone: the request may or may not have taken effect')
      this.#on.state({ state: 'loading', reason: 'the tab that ran it is gone' })
      this.#on.lost()
    }

    this.#hostTab = host
    if (host === undefined) return
    if (host === this.#link.tab) this.#host = new Host(this.#link, this.#settings)
    clearTimeout(this.#hostTimer)
    this.#on.greet()
    for (const { message, port } of this.#pendingMessages.splice(0)) this.post(message, port)
  }

  /**
   * Sends a message to the host, as soon as there is one.
   * @param {ToHost} message
   * @param {MessagePort} [port]
   */
  post(message, port) {
    if (this.#hostTab === undefined) {
      if (this.#pendingMessages.push({ message, port }) > 1) return
      // Joining again makes the process that runs the cluster retry loading the server.
      this.#link.post({ type: 'join' })
      const late = () => this.#failPending(`no tab has run the queue server for ${HOST_WAIT_MS / 1000} s`)
      this.#hostTimer = setTimeout(late, HOST_WAIT_MS)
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
    const id = ++this.#lastCallId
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
  #failPending(reason) {
    clearTimeout(this.#hostTimer)
    for (const { port } of this.#pendingMessages.splice(0)) if (port) refuse(port)
    for (const respond of [...this.#calls.values()]) respond(unavailable(reason))
  }

  /**
   * Leaves the router. If this tab runs the server, another tab takes over.
   * @param {{ cleanly: boolean }} how
   */
  async close(how) {
    this.#isClosed = true
    this.#unwatch()
    // The worker closes its connections itself, after the last bytes for their clients.
    if (!(await this.#host?.end(how))) this.#on.lost()
    this.#failPending('the queues are closed')
    this.#link.receive = (_, port) => port && refuse(port)
    this.#link.post({ type: 'leave' })
  }
}
