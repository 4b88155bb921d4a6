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

/**
 * True if a job's handler should not run yet.
 * @param {unknown} offlineAt when its last attempt has failed offline, in ms since the Unix epoch
 */
export const awaitsNetwork = (offlineAt) => isOffline() && Math.abs(Date.now() - Number(offlineAt)) < PROBE_MS

/** The waits of one worker. */
export class OfflineWaits {
  #nextTurn = -Infinity
  #noticeAt = -Infinity
  /** @type {Promise<unknown> | undefined} */
  #notice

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
