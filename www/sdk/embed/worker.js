// A worker that queues messages until its script runs. It starts from a blob, or from a file if the CSP refuses blobs.
import { unpack } from './packed-data.js'

/**
 * @typedef {() => Promise<import('./types.js').WorkerScript>} Load
 * @typedef {object} Context
 * @property {(text: string) => string} blobUrl
 * @property {(url: string) => Worker} create
 * @property {AbortSignal} signal
 */

/** A stand-in for a `Worker` whose script is still loading. */
export class DeferredWorker {
  /** @type {((event: MessageEvent) => void) | null} */
  onmessage = null
  /** @type {((event: ErrorEvent) => void) | null} */
  onerror = null
  /** @type {Worker | undefined} */
  #worker

  /**
   * The messages that were posted before the script ran. Null once it runs.
   * @type {[unknown, Transferable[]][] | null}
   */
  #queue = []

  #ended = new AbortController()

  /**
   * @param {Load} load
   * @param {Context} context
   */
  constructor(load, context) {
    const { signal } = this.#ended
    if (context.signal.aborted) this.terminate()
    context.signal.addEventListener('abort', () => this.terminate(), { signal })
    this.#start(load, context).catch(
      ({ message }) => signal.aborted || this.onerror?.(new ErrorEvent('error', { message })),
    )
  }

  /**
   * @param {unknown} message
   * @param {Transferable[]} [transfer]
   */
  postMessage(message, transfer = []) {
    if (this.#queue) this.#queue.push([message, transfer])
    else this.#worker?.postMessage(message, transfer)
  }

  terminate() {
    this.#ended.abort()
    this.#worker?.terminate()
  }

  /**
   * @param {Load} load
   * @param {Context} context
   */
  async #start(load, { blobUrl, create }) {
    const { script, file, input } = await load()
    const [text, bytes] = await Promise.all([unpack(script).text(), input && unpack(input).arrayBuffer()])
    const worker = await this.#attempt(() => create(blobUrl(text)))
      .catch(() => this.#attempt(() => create(file().href)))
      .catch(() => {
        throw new Error("A worker could not be started. Allow worker-src blob: in the page's Content-Security-Policy")
      })
    worker.onmessage = (event) => this.onmessage?.(event)
    worker.onerror = (event) => this.onerror?.(event)
    if (bytes) worker.postMessage(bytes, [bytes])
    for (const [message, transfer] of this.#queue ?? []) worker.postMessage(message, transfer)
    this.#queue = null
  }

  /**
   * Starts a worker, and resolves with it on its first message. The build makes each script post one when it starts.
   * @param {() => Worker} create
   * @returns {Promise<Worker>}
   */
  #attempt(create) {
    return new Promise((resolve, reject) => {
      this.#ended.signal.throwIfAborted()
      const worker = (this.#worker = create())
      worker.onmessage = () => resolve(worker)
      worker.onerror = (event) => {
        event.preventDefault()
        worker.terminate()
        reject(event)
      }
    })
  }
}
