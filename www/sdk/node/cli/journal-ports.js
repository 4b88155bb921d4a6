// The ports of `npx tabmq --journal`. They are opened before the server fences another one, so that a busy port harms
// nobody, and a standby has them only while it is active.
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { openQueuePorts } from '../ports/queues/queue-ports.js'

/** The time for which a port in use is tried again, in ms. A server that ends, or another one's check, may have it. */
const BUSY_WAIT_MS = 1000
const RETRY_MS = 50

/** @typedef {import('../../net/queue-tunnel.js').QueueServer} QueueServer */
/** @typedef {import('../ports/splice.js').PortLike} PortLike */
/** @typedef {Parameters<typeof openQueuePorts>[1]} Options */
/**
 * @typedef {Error & { code?: string, port: number, option: `${import('../ports/queues/queue-ports.js').PortName}Port`
 *   }} ListenError
 */

/**
 * For ports that are opened only to see whether they are free.
 * @type {QueueServer}
 */
const NO_SERVER = {
  connect() {
    throw new Error('The queue server is starting.')
  },
  request: () => Promise.reject(new Error('The queue server is starting.')),
}

/** The ports of one `--journal` command, which open and close as its server becomes active or a standby. */
export class JournalPorts {
  #options
  /** @type {import('../ports/queues/queue-ports.js').QueuePorts | undefined} */
  #openPorts

  /**
   * Lets the clients in that have waited for the server.
   * @type {PromiseWithResolvers<QueueServer> | undefined}
   */
  #served

  /**
   * The last call. The next one waits for it.
   * @type {Promise<unknown>}
   */
  #lastChange = Promise.resolve()

  /** @param {Options} options */
  constructor(options) {
    this.#options = options
  }

  /** The URLs of the open ports. */
  get urls() {
    return this.#openPorts?.urls ?? {}
  }

  /**
   * Opens the ports for a moment, and rejects if one can't be opened.
   * @param {(port: number) => boolean} mayBeBusy
   * @returns {Promise<number[]>} the ports that are in use and that `mayBeBusy` allows
   */
  check(mayBeBusy) {
    return this.#serialized(async () => {
      const options = { ...this.#options }
      /** @type {number[]} */
      const busy = []
      for (;;) {
        try {
          await (await openWhenFree(NO_SERVER, options, mayBeBusy)).close()
          return busy
        } catch (caught) {
          const { code, port, option } = /** @type {ListenError} */ (caught)
          if (code !== 'EADDRINUSE' || !mayBeBusy(port)) throw caught
          busy.push(port)
          delete options[option]
        }
      }
    })
  }

  /** Opens the ports, unless they are open. Clients wait until `serve`. Resolves with a label that `portsIn` reads. */
  open() {
    return this.#serialized(async () => {
      if (!this.#openPorts) {
        this.#served = Promise.withResolvers()
        this.#openPorts = await openWhenFree(deferredServer(this.#served.promise), this.#options, () => false)
      }
      const ports = Object.values(this.#openPorts.urls).map((url) => /:(\d+)(\/ws)?$/.exec(url)?.[1])
      return `${hostname()} (${ports.length > 1 ? 'ports' : 'port'} ${ports.join(', ')})`
    })
  }

  /** @param {QueueServer} server */
  serve(server) {
    this.#served?.resolve(server)
  }

  close() {
    return this.#serialized(async () => {
      const open = this.#openPorts
      this.#openPorts = undefined
      this.#served?.resolve(NO_SERVER)
      await open?.close()
    })
  }

  /**
   * @template T
   * @param {() => Promise<T>} change
   */
  #serialized(change) {
    const result = this.#lastChange.then(change)
    this.#lastChange = result.catch(() => {})
    return result
  }
}

/**
 * Finds the label that `open` returns in a text, and returns its ports.
 * @param {string} text
 */
export const portsIn = (text) => /\(ports? ([\d, ]+)\)/.exec(text)?.[1].split(', ').map(Number)

/**
 * @param {QueueServer} server
 * @param {Options} options
 * @param {(port: number) => boolean} mayBeBusy true for a port that is not worth retrying
 */
async function openWhenFree(server, options, mayBeBusy) {
  for (let waited = 0; ; waited += RETRY_MS) {
    try {
      return await openQueuePorts(server, options)
    } catch (error) {
      if (error.code !== 'EADDRINUSE' || mayBeBusy(error.port) || waited >= BUSY_WAIT_MS) throw error
    }
    await sleep(RETRY_MS)
  }
}

/**
 * Returns a stand-in whose connections and requests wait until the real server is there.
 * @param {Promise<QueueServer>} served
 * @returns {QueueServer}
 */
function deferredServer(served) {
  /** @type {QueueServer | undefined} */
  let ready
  served.then((server) => (ready = server))
  return {
    connect: (name, protocol) =>
      ready?.connect(name, protocol) ?? deferredPort(served.then((server) => server.connect(name, protocol))),
    request: async (request) => (await served).request(request),
  }
}

/**
 * Returns a stand-in that buffers messages until the real port is there. The buffer is bounded, because a socket is
 * paused after a window of bytes.
 * @param {Promise<PortLike>} pendingPort
 */
function deferredPort(pendingPort) {
  /** @type {PortLike | undefined} */
  let connectedPort
  /** @type {((port: PortLike) => void)[]} */
  const calls = []
  const call = (/** @type {(typeof calls)[number]} */ work) =>
    void (connectedPort ? work(connectedPort) : calls.push(work))
  /** @type {PortLike} */
  const port = {
    onmessage: null,
    postMessage: (data, transfer) => call((to) => to.postMessage(data, transfer)),
    close: () => call((to) => to.close()),
  }
  pendingPort.then(
    (connected) => {
      connectedPort = connected
      connected.onmessage = (event) => port.onmessage?.(event)
      for (const work of calls.splice(0)) work(connected)
    },
    () => port.onmessage?.({ data: null }),
  )
  return port
}
