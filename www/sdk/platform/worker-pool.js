// Browsers download a worker's file again for each new worker, which fails offline and after a site update. So a page
// that can't start workers from a blob starts them in advance, and reuses them. Elsewhere the pool stays empty.
import { startWorker, storageRule } from './browser.js'
import { within } from './waiting.js'
import { startsOffline } from './workers.js'

/** The time in which a worker must become idle before it is terminated, in ms. */
const IDLE_WAIT_MS = 5000

/** @typedef {import('../cluster/workers.js').BrokerWorker} PoolWorker */

export class WorkerPool {
  #url
  #trust
  #refuses

  /**
   * Those that are not terminated, idle or not.
   * @type {Set<PoolWorker>}
   */
  #living = new Set()

  /**
   * Those that have run come first: a later download may be of another build.
   * @type {Promise<PoolWorker>[]}
   */
  #idle = []

  #loading = 0
  #size = 0
  #filled = Promise.resolve()
  #isClosed = false
  #refill = () => (this.#filled = this.#filled.then(() => this.#fill()).catch(() => {}))

  /**
   * @param {string | URL | undefined} url
   * @param {typeof import('./workers.js').trusted} [trust]
   * @param {() => boolean} [refuses] see `startWorker`
   */
  constructor(url, trust, refuses) {
    this.#url = url
    this.#trust = trust
    this.#refuses = refuses
  }

  get keepsWorkers() {
    const isNode = storageRule.default === 'memory'
    return !isNode && !this.#isClosed && !startsOffline(this.#url)
  }

  /**
   * Starts so many workers in all, and one to replace a crashed one. Only `take` reports failures.
   * @param {number} count
   */
  async reserve(count) {
    if (!this.keepsWorkers) return
    this.#size = count + 1
    globalThis.addEventListener('online', this.#refill)
    await this.#refill()
  }

  /**
   * @param {string} name of a new worker
   * @returns {Promise<PoolWorker>}
   */
  async take(name) {
    for (let next; (next = this.#idle.shift());) {
      const worker = await next
      if (!this.#living.has(worker)) continue
      this.#refill()
      return worker
    }
    return this.#start(name)
  }

  /**
   * Keeps a worker for reuse, or terminates it.
   * @param {PoolWorker} worker
   * @param {() => Promise<void>} [makeIdle]
   */
  release(worker, makeIdle = async () => {}) {
    if (!this.keepsWorkers) return void worker.terminate()
    const idle = within(IDLE_WAIT_MS, makeIdle(), Error).catch(() => worker.terminate())
    this.#idle.unshift(idle.then(() => worker))
  }

  close() {
    this.#isClosed = true
    globalThis.removeEventListener?.('online', this.#refill)
    for (const idle of this.#idle.splice(0)) idle.then((worker) => worker.terminate())
  }

  async #fill() {
    const missing = () => (this.keepsWorkers ? this.#size - this.#living.size - this.#loading : 0)
    const add = async () => {
      const worker = await this.#start('tabmq')
      if (this.keepsWorkers) this.#idle.push(Promise.resolve(worker))
      else worker.terminate()
    }
    // The first one shows whether the page allows blobs.
    if (missing() > 0) await add()
    await Promise.all(Array.from({ length: missing() }, add))
  }

  /**
   * @param {string} name
   * @returns {Promise<PoolWorker>}
   */
  async #start(name) {
    this.#loading++
    const worker = await startWorker(this.#url, name, this.#trust, this.#refuses).finally(() => this.#loading--)
    const terminate = worker.terminate.bind(worker)
    worker.terminate = () => {
      this.#living.delete(worker)
      terminate()
    }
    this.#living.add(worker)
    return worker
  }
}
