// In the cluster's owner: decides which tab hosts the queue server, and passes the messages between that tab and the
// others (amqp/messages.d.ts). The host is the first of the tabs that have opened the queues. The owner may be none of
// them, and then loads no other code of the queues.
import { KafkaJSNonRetriableError } from '../base/index.js'
import { within } from '../platform/index.js'
import { Heartbeat } from './heartbeat.js'

/** The router's name in its own requests. */
const ROUTER = 'router'
/** The longest wait for the answer to a poll, in ms. */
const POLL_WAIT_MS = 2000

/** @typedef {import('../amqp/messages.js').HoldResult} HoldResult */
/**
 * Passes a message to one tab that has opened the queues.
 * @typedef {(message: import('../amqp/messages.js').Incoming, port?: MessagePort) => void} Deliver
 */

/** The tabs that have opened the queues, and which of them is the host. */
export class QueueRouter {
  /**
   * By name, in the order in which they have joined.
   * @type {Map<string, Deliver>}
   */
  #tabs = new Map()

  /** @type {string | undefined} */
  #host
  /** @type {Heartbeat | undefined} */
  #heartbeat
  /** @type {{ tab: string, mode: import('../amqp/messages.js').HoldMode | undefined } | undefined} */
  #hold

  /**
   * The holds that wait for the current one to end.
   * @type {[tab: string, wake: (_?: unknown) => void][]}
   */
  #waitingHolds = []

  /**
   * Takes the host's answer to the route with the number `#step`.
   * @type {((result: HoldResult) => void) | undefined}
   */
  #resolveHold

  #step = 0
  /** @type {Map<number, (response: import('../amqp/messages.js').ApiResponse) => void>} */
  #ownRequests = new Map()
  #lastRequestId = 0
  #ownerTab
  #open
  #isBusy
  #isOpening = false

  /**
   * @param {string} ownerTab the owner's name
   * @param {(() => Promise<unknown>) | undefined} open opens the queues in the owner. If it is given, no other tab
   *   hosts
   * @param {(tab: string) => Promise<boolean>} [isBusy] true if it is running jobs
   */
  constructor(ownerTab, open, isBusy = async () => false) {
    this.#isBusy = isBusy
    this.#ownerTab = ownerTab
    this.#open = open
  }

  /** True if a tab runs the server. */
  get hasHost() {
    return this.#host !== undefined
  }

  /** True if a tab other than the owner runs the server. */
  get isHostedElsewhere() {
    return this.#host !== undefined && this.#host !== this.#ownerTab
  }

  /**
   * Handles a message of a tab.
   * @param {string} from
   * @param {Deliver} deliver sends a message to that tab
   * @param {import('../amqp/messages.js').Outgoing} message
   * @param {MessagePort} [port]
   */
  take(from, deliver, message, port) {
    if (from === this.#host) this.#heartbeat?.answered()
    if (message.type === 'join') {
      this.#tabs.set(from, deliver)
      this.#announceRoute()
    } else if (message.type === 'leave') this.#leave(from)
    else if (message.type === 'done') {
      if (from === this.#host && message.step === this.#step) this.#resolveHold?.(message.result)
    } else if (message.type === 'response' && message.to === ROUTER) {
      if (from === this.#host) this.#ownRequests.get(message.id)?.(message.response)
    } else if ('to' in message) {
      if (from === this.#host) this.#tabs.get(message.to)?.(message)
    } else if (message.type !== 'pong') {
      if (this.#host) this.#tabs.get(this.#host)?.({ ...message, from }, port)
      else port?.postMessage(null)
    }
  }

  /**
   * A tab has ended, or has closed the cluster.
   * @param {string} tab
   */
  gone(tab) {
    this.#leave(tab)
    this.#waitingHolds = this.#waitingHolds.filter(([waiter]) => waiter !== tab)
    this.hold(tab)
  }

  /**
   * Holds the server after all earlier holds, or without a mode releases this tab's hold. Resolves when the host has
   * done so.
   * @param {string} tab
   * @param {import('../amqp/messages.js').HoldMode} [mode]
   * @returns {Promise<HoldResult>}
   */
  async hold(tab, mode) {
    if (mode) while (this.#hold) await new Promise((resolve) => this.#waitingHolds.push([tab, resolve]))
    else if (this.#hold?.tab !== tab || !this.#hold.mode) return {}

    this.#hold = { tab, mode }
    this.#step++
    this.#resolveHold?.({})
    /** @type {HoldResult} */
    const result = await new Promise((resolve) => {
      this.#resolveHold = resolve
      this.#announceRoute()
    })

    if (!mode) {
      this.#hold = undefined
      this.#announceRoute()
      for (const [, wake] of this.#waitingHolds.splice(0)) wake()
    }
    return result
  }

  /**
   * Asks the server for its progress (src/queues/server/progress.rs). Undefined if no tab has opened the queues.
   * @param {Pick<import('../waits/progress.js').ProgressRequest, 'topic' | 'exchange'>} target
   * @returns {Promise<import('../amqp/messages.js').ApiResponse | undefined>}
   */
  async progress(target) {
    if (this.#tabs.size === 0 && !this.#isOpening) return undefined
    return this.#askForWait('progress', target)
  }

  /**
   * Resolves when the server considers the next poll of `drained` or `waitFor` due.
   * @param {import('../waits/progress.js').TurnRequest} question
   */
  nextTurn(question) {
    return this.#askForWait('nextTurn', question)
  }

  /**
   * @param {string} path
   * @param {object} question
   * @returns {Promise<import('../amqp/messages.js').ApiResponse>}
   */
  #askForWait(path, question) {
    const id = ++this.#lastRequestId
    const answer = new Promise((resolve) => this.#ownRequests.set(id, resolve))
    this.#tabs.get(this.#host ?? '')?.({
      type: 'request',
      from: ROUTER,
      id,
      method: 'GET',
      path,
      body: JSON.stringify(question),
    })
    return within(POLL_WAIT_MS, answer, Error)
      .catch(() => ({ status: 503, body: JSON.stringify({ reason: 'the queue server does not answer' }) }))
      .finally(() => this.#ownRequests.delete(id))
  }

  /**
   * Lets the server delete all messages (src/queues/server/emptying.rs). One that a test has killed is started first.
   * @param {import('../messages.js').LogStart[]} starts
   */
  async empty(starts) {
    await this.#askHost({ type: 'start', id: ++this.#lastRequestId })

    const request = { method: 'POST', path: 'empty', body: JSON.stringify(starts) }
    const { status, body } = await this.#askHost({ type: 'request', id: ++this.#lastRequestId, ...request })
    if (status !== 204)
      throw new KafkaJSNonRetriableError(`reset could not empty the queues: ${JSON.parse(body).reason}`)
  }

  /**
   * @param {Extract<import('../amqp/messages.js').ToHost, { id: number }>} message
   * @returns {Promise<import('../amqp/messages.js').ApiResponse>}
   */
  #askHost(message) {
    const answer = new Promise((resolve) => this.#ownRequests.set(message.id, resolve))
    this.#tabs.get(this.#host ?? '')?.({ ...message, from: ROUTER })
    return answer.finally(() => this.#ownRequests.delete(message.id))
  }

  /** This tab no longer owns the cluster. */
  end() {
    this.#tabs.clear()
    this.#announceRoute()
    if (this.#hold) this.hold(this.#hold.tab)
  }

  /** @param {string} tab */
  #leave(tab) {
    if (!this.#tabs.delete(tab)) return
    this.#announceRoute()
    if (this.#host) this.#tabs.get(this.#host)?.({ type: 'left', tab })
  }

  #announceRoute() {
    const tabs = this.#tabs
    const host = (this.#host = [...tabs.keys()].find((tab) => !this.#open || tab === this.#ownerTab))
    for (const deliver of tabs.values()) deliver({ type: 'route', host, mode: this.#hold?.mode, step: this.#step })
    this.#heartbeat?.stop()
    if (!host) {
      this.#resolveHold?.({})
      if (tabs.size > 0) this.#openHere()
    } else if (host !== this.#ownerTab && (tabs.size > 1 || this.#hold)) {
      const deliver = /** @type {Deliver} */ (tabs.get(host))
      const onSilent = () => {
        deliver({ type: 'dropped' })
        this.#leave(host)
      }
      this.#heartbeat = new Heartbeat(() => deliver({ type: 'ping' }), onSilent, { isBusy: () => this.#isBusy(host) })
    }
  }

  /**
   * Opens the queues in the owner. A failed attempt sends `leave` to the router, and `#isOpening` keeps that from
   * starting another attempt.
   */
  #openHere() {
    if (!this.#open || this.#isOpening) return
    this.#isOpening = true
    this.#open()
      .catch(({ message }) => this.#tabs.forEach((deliver) => deliver({ type: 'unavailable', reason: message })))
      .finally(() => (this.#isOpening = false))
  }
}
