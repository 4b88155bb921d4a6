// How many records a share consumer reserves: as many as its program handles in 50 ms. A fast program needs many in
// each fetch. A slow one must not reserve more than it works on: other members could have done these records, and Kafka
// counts each stop as one of their few deliveries. Only the program's own time counts, not that of the fetches.

const WINDOW_MS = 50
/** Kafka's default of `share.partition.max.record.locks`: a partition gives no more at once. */
const RECORDS_MAX = 2000

/** Measures how fast the program handles records, and derives the size of the next fetch from that. */
export class Pace {
  /** The records that were handled in the last `WINDOW_MS` of the program's time, and how long they took. */
  #records = 0
  #ms = 0
  #fetched = 0

  /**
   * The program has handled records.
   * @param {number} ms how long that took
   */
  handled(ms, records = 1) {
    const room = Math.max(0, WINDOW_MS - ms)
    const keptShare = this.#ms > room ? room / this.#ms : 1
    this.#records = (room > 0 ? this.#records * keptShare : 0) + records
    this.#ms = this.#ms * keptShare + ms
  }

  /**
   * A fetch has ended.
   * @param {number} records how many it brought
   */
  fetched(records) {
    this.#fetched = records
  }

  /** @param {number} concurrency how many records the program handles at the same time */
  records(concurrency) {
    const perWindow = this.#records && Math.floor((concurrency * WINDOW_MS * this.#records) / this.#ms)
    // A few fast records prove little, so the first fetches grow in steps: 1, 3, 27.
    return Math.min(perWindow, 3 * this.#fetched ** 2, RECORDS_MAX)
  }
}
