// What becomes of a job that fails while the browser is offline. It keeps its attempts, and is delayed again and again
// until the network is back. The queue server stores that delay, so it outlasts a reload and occupies no worker.
import { isOffline } from '../delivery/index.js'

/** The shortest delay, in ms. */
const DELAY_MS = 2000
/** Each delay writes its job again, so many or large jobs take turns: this many ms each, and 1 ms for so many bytes. */
const TURN_MS = 100
const BYTES_PER_MS = 250
/** A browser may be wrong about being offline, so the handler still runs this often, in ms. */
const PROBE_MS = 60_000
/** A browser can fail a request before it reports that it is offline. It gets this long to do so, in ms. */
const NOTICE_MS = 300
/** So that many failures don't hold up a worker, it waits for that report at most this often, in ms. */
const NOTICE_EVERY_MS = 1500

/** The waits of one worker. */
export class OfflineWaits {
  /**
   * When each job has last failed offline, in ms since the Unix epoch, by its `added`. Another worker finds that out
   * by running the job once.
   * @type {Map<number, number>}
   */
  #failedAt = new Map()

  #nextTurn = -Infinity
  #noticeAt = -Infinity
  /** @type {Promise<unknown> | undefined} */
  #notice

  /** @param {number} added identifies a job that has just failed offline */
  failed(added) {
    this.#failedAt.set(added, Date.now())
  }

  /**
   * True if a job's handler should not run yet.
   * @param {number} added
   */
  awaitsNetwork(added) {
    return isOffline() && Math.abs(Date.now() - (this.#failedAt.get(added) ?? NaN)) < PROBE_MS
  }

  /** Forgets the jobs and their turns. */
  clear() {
    this.#failedAt.clear()
    this.#nextTurn = -Infinity
  }

  /**
   * The delay of a job that waits for the network, in ms.
   * @param {number} bytes the size of its data
   */
  delayFor(bytes) {
    const now = performance.now()
    const turn = Math.max(this.#nextTurn, now + DELAY_MS)
    this.#nextTurn = turn + TURN_MS + bytes / BYTES_PER_MS
    return Math.round(turn - now)
  }

  /** Resolves when the browser would have reported a loss of the network that has just failed a request. */
  async noticed() {
    if (globalThis.navigator?.onLine && performance.now() - this.#noticeAt > NOTICE_EVERY_MS) {
      this.#noticeAt = performance.now()
      this.#notice = new Promise((resolve) => setTimeout(resolve, NOTICE_MS))
    }
    await this.#notice
  }
}
