// Decides how long a wait goes on for doubtful work (findings.js).

/** @import { DoubtfulWork } from './findings.js' */

/** How long a wait goes on without progress, in ms. */
export const PATIENCE_MS = {
  /** For a consumer that has probably stopped on purpose. It is still enough time to open the next connection. */
  short: 1000,
  /** For a consumer that has probably failed, or is busy. After 5 s, Jest and Vitest would fail the test. */
  long: 4000,
  /** For a Kafka consumer that has committed before, and may do so only every 5 s. */
  commit: 7000,
  /** For a service that has cancelled its consumer to shut down, and still has messages. */
  shutdown: 20_000,
}

/** The most pieces of doubtful work that are remembered as given up. */
const GIVEN_UP_MAX = 1000

/** Tracks for one wait how long each piece of doubtful work has made no progress, and gives up on it in time. */
export class StallTimer {
  #givenUp
  #limitMs
  #isFirstPoll = true

  /**
   * The doubtful work of the last poll, each with its last progress and the time of that.
   * @type {Map<string, { progress: string, since: number }>}
   */
  #watched = new Map()

  /**
   * @param {Map<string, string>} givenUp the episode in which a wait has given up on each doubt. The waits of a cluster
   *   share it, so that only the first one loses time
   * @param {number | undefined} timeout the wait's option. Without it, the test may have only its runner's default time
   */
  constructor(givenUp, timeout) {
    this.#givenUp = givenUp
    this.#limitMs = Math.max(PATIENCE_MS.long, (timeout ?? 0) / 2)
  }

  /**
   * Returns the doubtful work that is still worth waiting for.
   * @param {Map<string, DoubtfulWork>} doubts
   * @param {number} now by the brokers' clock, because a test may fake its own
   */
  stillAwaited(doubts, now) {
    const watched = new Map()
    const awaited = []

    for (const [key, doubt] of doubts) {
      const { progress, episode = progress, patienceMs, idleMs } = doubt
      const before = this.#watched.get(key)
      // Work that another wait has given up on is skipped, unless this wait is already watching it.
      if (!before && this.#givenUp.get(key) === episode) continue

      // A doubt that appears in a later poll is itself a sign of life.
      const since = before?.progress === progress ? before.since : now - (this.#isFirstPoll ? idleMs : 0)
      watched.set(key, { progress, since })

      if (now - since < Math.min(patienceMs, this.#limitMs)) awaited.push(doubt)
      else this.#giveUp(key, episode)
    }

    this.#watched = watched
    this.#isFirstPoll = false
    return awaited
  }

  /**
   * @param {string} key
   * @param {string} episode
   */
  #giveUp(key, episode) {
    if (this.#givenUp.size >= GIVEN_UP_MAX) this.#givenUp.clear()
    this.#givenUp.set(key, episode)
  }
}
