// The wasm and the workers of the queue server. A tab loads them when it opens the queues, because it may have no
// network when it becomes the host.
import { WorkerPool, moduleAt } from '../platform/index.js'

/** @import { BrokerWorker } from '../cluster/workers.js' */

/** A wasm's memory never shrinks, so a worker whose server has needed more than this is not kept. */
const KEPT_BYTES_MAX = 32 << 20

/** Loads the server's wasm module, and keeps workers ready to run it. */
export class ServerFiles {
  /** False until `openQueues` has succeeded. Until then, its caller gets the error of a missing file. */
  isRetried = false

  /**
   * The worker of the server that a reset has ended.
   * @type {BrokerWorker | undefined}
   */
  #idleWorker

  #isClosed = false

  /**
   * @param {import('./messages.js').Link} link
   * @param {import('./options.js').Options} options
   */
  constructor(link, { wasmUrl, workerUrl }) {
    this.module = () => moduleAt(wasmUrl)
    this.pool = new WorkerPool(workerUrl, link.trusted, link.refusesBlobs)
  }

  /** Never rejects: without the files, a tab can still use the server of another one. */
  load() {
    return Promise.allSettled([this.module(), this.pool.reserve(1)])
  }

  /** A worker for a new server. */
  async take() {
    const kept = this.#idleWorker
    this.#idleWorker = undefined
    return kept ?? this.pool.take('tabmq queues')
  }

  /**
   * Keeps an idle worker for the next server, because a new one would take longer than all the rest of a reset.
   * @param {BrokerWorker} worker
   * @param {number} memoryBytes
   */
  keep(worker, memoryBytes) {
    if (this.#isClosed || this.#idleWorker || memoryBytes > KEPT_BYTES_MAX) this.pool.release(worker)
    else this.#idleWorker = worker
  }

  close() {
    this.#isClosed = true
    this.#idleWorker?.terminate()
    this.pool.close()
  }
}
