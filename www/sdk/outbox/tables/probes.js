// Tells a change that is at fault from an outage: it tries later changes while the first one is stuck.
import { isRejection } from '../../base/index.js'
import { absorb } from './intake.js'
import { Pause } from './pause.js'

/** @import { Item } from './tables.js' */

/** The least time between two rounds, in ms. A probe that meets the end of an outage changes the order. */
const REST_MS = 1000

/** The probes of one term. */
export class Probes {
  #parts
  #rest
  /** What the rounds have found for the stuck change with this id. */
  #stuck = { id: '', lastPlace: 0, isOvertaken: false, refused: new Set() }

  /** @param {import('./term.js').Parts} parts */
  constructor(parts) {
    this.#parts = parts
    this.#rest = new Pause(parts.changed, parts.signal)
  }

  /**
   * True if a change was written since the last round. It should not wait for the stuck one's long pause.
   * @param {string} id
   */
  haveNews(id) {
    return id === this.#stuck.id && !this.#rest.isOn && this.#lastPlace > this.#stuck.lastPlace
  }

  get #lastPlace() {
    return Math.max(...this.#parts.tables.all.map(({ placedTo }) => placedTo))
  }

  /**
   * True once after the server has accepted a probe. The stuck change is tried again before that counts against it.
   * @param {string} id
   */
  hasOvertaken(id) {
    const { isOvertaken } = this.#stuck
    this.#stuck.isOvertaken = false
    return isOvertaken && id === this.#stuck.id
  }

  /** Notes that the stuck change is tried, so that the same news wake it only once. */
  noteTry() {
    if (!this.#rest.isOn) this.#stuck.lastPlace = this.#lastPlace
  }

  /**
   * Resolves with true if the server has accepted a later change. One that it refuses stays in its place, because it
   * may only lack the stuck one.
   * @param {string} id the stuck change
   * @param {(item: Item) => Promise<{ error: Error } | undefined>} request
   */
  async run(id, request) {
    const { host, tables, signal, maySend } = this.#parts
    if (this.#stuck.id !== id) this.#stuck = { id, lastPlace: 0, isOvertaken: false, refused: new Set() }
    if (this.#rest.isOn) return false
    const stuck = this.#stuck
    stuck.lastPlace = this.#lastPlace
    /** @type {Set<string>} */
    const failed = new Set()

    // The next changes in order, until one fails too. Then the newest of those that were tried least.
    for (let failures = 0; failures < 2;) {
      await absorb(host, tables, signal)
      const skips = (/** @type {Item} */ { change }) => stuck.refused.has(change.id) || failed.has(change.id)
      const probe = this.#choose(id, skips, failures > 0)
      if (!probe || !maySend()) break
      const { id: probeId, key } = probe.change
      const isCorrection = probe.table === tables.find(id)?.table && key !== null && key === tables.find(id)?.change.key
      const failure = await request(probe)
      if (!failure) return (stuck.isOvertaken = true)
      if (isRejection(failure.error)) stuck.refused.add(probeId)
      else if (failed.add(probeId) && !isCorrection) failures++
    }
    this.#rest.begin(REST_MS)
    return false
  }

  /**
   * @param {string} id
   * @param {(item: Item) => boolean} skips
   * @param {boolean} isNewest
   * @returns {Item | undefined}
   */
  #choose(id, skips, isNewest) {
    const { tables } = this.#parts
    const stuck = tables.find(id)
    if (!stuck) return undefined
    const correction = stuck.table.entryOf(stuck.change)?.changes.at(-1) ?? stuck.change
    if (correction !== stuck.change && !skips({ ...stuck, change: correction })) return { ...stuck, change: correction }

    /** @type {Item | undefined} */
    let newest
    for (const item of tables.waiting()) {
      const { table, change } = item
      if (change.id === id || skips(item) || (table.entryOf(change)?.changes[0] ?? change) !== change) continue
      if (!isNewest) return item
      if (change.tries <= (newest?.change.tries ?? Infinity)) newest = item
    }
    return newest
  }
}
