// The queue server, for the thread that serves its ports. Connections and requests go straight to the server's thread,
// through an acceptor (`ToAcceptor` in amqp/messages.d.ts). Each run of the server has its own.
import { checkRequest, refuse, unavailable } from '../../../amqp/index.js'
import { hangUp } from '../../runtime/message-ports.js'

/** The time in which the last bytes and responses of a server that has ended arrive on their own channels, in ms. */
const LAST_MESSAGES_MS = 100

/** @typedef {import('../../../amqp/messages.js').ApiResponse} ApiResponse */

/** Passes connections and requests to the current run of the queue server. */
export class DirectQueues {
  /**
   * The running server, or the response while there is none. Null while clients wait.
   * @type {Run | ApiResponse | null}
   */
  #target = null

  /**
   * The runs, by the number of their acceptor.
   * @type {Map<number, Run>}
   */
  #runs = new Map()

  /** @type {((target: Run | ApiResponse) => void)[]} */
  #waiting = []

  /**
   * Sets where new connections and requests go.
   * @param {MessagePort | ApiResponse | null} target an acceptor, or as `#target`
   * @param {number} run the acceptor's number
   */
  use(target, run) {
    const next = target && 'postMessage' in target ? new Run(target) : /** @type {ApiResponse | null} */ (target)
    this.#target = next
    if (next instanceof Run) this.#runs.set(run, next)
    if (next) for (const work of this.#waiting.splice(0)) work(next)
  }

  /**
   * Ends a run, because the server no longer reads its acceptor.
   * @param {number} run
   */
  release(run) {
    const ended = this.#runs.get(run)
    this.#runs.delete(run)
    if (ended === this.#target) this.#target = null
    setTimeout(() => ended?.end(), LAST_MESSAGES_MS)
  }

  /** @type {import('../../../net/queue-tunnel.js').QueueServer['connect']} */
  connect(name, protocol) {
    const { port1: client, port2: end } = new MessageChannel()
    /** @type {Set<MessagePort> | undefined} */
    let runClients
    const close = client.close.bind(client)
    let isClosed = false
    client.close = () => {
      isClosed = true
      runClients?.delete(client)
      close()
    }
    this.#withTarget((target) => {
      if (!(target instanceof Run)) return refuse(end)
      if (!isClosed) runClients = target.clients.add(client)
      target.post({ type: 'accept', name, protocol, end }, [end])
    })
    return client
  }

  /** @type {import('../../../net/queue-tunnel.js').QueueServer['request']} */
  async request(given) {
    const request = checkRequest(given)
    return new Promise((resolve) =>
      this.#withTarget((target) => resolve(target instanceof Run ? target.request(request) : target)),
    )
  }

  /** @param {(target: Run | ApiResponse) => void} work runs at once, or after a reset or restore */
  #withTarget(work) {
    if (this.#target) work(this.#target)
    else this.#waiting.push(work)
  }
}

/** One acceptor, with the connections and requests that have passed through it. */
class Run {
  /** @type {Set<MessagePort>} */
  clients = new Set()
  /** @type {Map<number, (response: ApiResponse) => void>} */
  #requests = new Map()
  #lastRequest = 0
  #acceptor

  /** @param {MessagePort} acceptor */
  constructor(acceptor) {
    this.#acceptor = acceptor
    acceptor.onmessage = ({ data }) => {
      // `data` is null from a server that has ended before its start.
      this.#requests.get(data?.id)?.(data.response)
      this.#requests.delete(data?.id)
    }
  }

  /**
   * @param {import('../../../amqp/messages.js').ToAcceptor} message
   * @param {MessagePort[]} [transfer]
   */
  post(message, transfer = []) {
    this.#acceptor.postMessage(message, transfer)
  }

  /**
   * @param {import('../../../amqp/messages.js').ApiRequest} request
   * @returns {Promise<ApiResponse>}
   */
  request(request) {
    const id = ++this.#lastRequest
    this.post({ type: 'request', id, ...request })
    return new Promise((resolve) => this.#requests.set(id, resolve))
  }

  /** Ends the connections and requests that the server has left open. */
  end() {
    this.#acceptor.close()
    for (const client of [...this.clients]) hangUp(client)
    for (const respond of this.#requests.values()) respond(unavailable('the queue server has ended'))
  }
}
