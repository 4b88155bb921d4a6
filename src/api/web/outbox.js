// The package's outbox in the form that outbox/ binds.

/** @import { Cluster, Upstream, UpstreamOptions, UpstreamState } from '../../../www/sdk/index.js' */

export class OutboxHandle {
  #stopping = new AbortController()
  #hasStopped = false
  /**
   * One for each stream of states.
   * @type {Set<() => void>}
   */
  #wakes = new Set()
  /** @type {Upstream} */
  outbox

  /**
   * @param {Cluster} cluster
   * @param {UpstreamOptions} options
   */
  constructor(cluster, options) {
    const { signal } = this.#stopping
    this.ready = cluster.upstream({ ...options, signal }).then((outbox) => void (this.outbox = outbox))
    cluster.closed.addEventListener('abort', () => this.#stopping.abort(cluster.closed.reason), { signal })
    /** Resolves when `send` and `pull` are called no more. */
    this.stopped = this.#untilStopped()
  }

  async #untilStopped() {
    await new Promise((resolve) => this.#stopping.signal.addEventListener('abort', resolve))
    // The caller of the start gets its error.
    await this.ready.catch(() => {})
    await this.outbox?.stop()
    this.#hasStopped = true
    for (const wake of this.#wakes) wake()
  }

  /**
   * @param {() => void} wake
   * @returns {import('./clients.js').Queue}
   */
  states(wake) {
    /** @type {UpstreamState | undefined} */
    let last
    const unlisten = this.outbox.subscribe(wake)
    this.#wakes.add(wake)
    return {
      take: () => {
        const state = this.outbox.getSnapshot()
        if (state !== last) return (last = state)
        return this.#hasStopped ? null : undefined
      },
      close: () => {
        unlisten()
        this.#wakes.delete(wake)
      },
    }
  }

  /** Also ends a start that is under way. */
  stop() {
    this.#stopping.abort()
  }
}
