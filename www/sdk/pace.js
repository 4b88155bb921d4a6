// How many records a share consumer reserves: as many as its program has taken in the last moment. A fast program needs
// many in each fetch. A slow one must not reserve more than it works on: other members could have done these records,
// and each stop would count as one of their few deliveries.

const MOMENT_MS = 50
/** Java's default of `max.poll.records`. */
const RECORDS_MAX = 500

export class Pace {
  /** When the program took each record of the last moment. @type {number[]} */ #times = []

  /** The program has taken a record. @param {number} now in ms */
  took(now) {
    if (this.#times.push(now) > RECORDS_MAX) this.#times.shift()
  }

  /** @param {number} now in ms */
  records(now) {
    while (this.#times[0] < now - MOMENT_MS) this.#times.shift()
    return this.#times.length
  }
}
