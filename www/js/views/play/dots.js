// The dots in the live picture. Each repeats a step from the journal, slowly enough for the eye.
import { drawFlights } from '../lab/flights.js'
import { clientId, recordId } from './scene.js'

const FLIGHT_MS = 400
const DOTS_MAX = 24
/** An older step is not repeated, as after a pause. */
const FRESH_MS = 1000
/** The kinds of steps that are drawn, and how many flights each waits, so that the dots keep the order of the steps. @type {Record<string, number>} */
const TURNS = { sent: 0, copied: 1, acked: 2, delivered: 2 }

export class Dots {
  /** One for each way. @type {Map<string, Omit<import('../lab/flights.js').Flight, 'progress'> & { begin: number }>} */
  #dots = new Map()
  #seen = 0
  #frame = 0

  /**
   * @param {HTMLElement} picture @param {import('../../lab/types.js').Scene} scene
   * @param {import('../../state/ledger/journal.js').Journal} journal
   */
  launch(picture, { partitions }, journal) {
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return
    const oldest = Date.now() - FRESH_MS
    for (const { kind, book, who, group, to: end } of journal.since(
      this.#seen,
      ({ kind, at }) => kind in TURNS && at > oldest,
    )) {
      const lane = partitions.find(({ topic, partition }) => topic === book.topic && partition === book.partition)
      const way = `${kind} ${group} ${who} ${book.partition}`
      // While two brokers act as leader, the page does not know which of them a client talks to.
      if (!lane || lane.leader === null || book.claimants.size > 1) continue
      if (this.#dots.has(way) || this.#dots.size >= DOTS_MAX) continue
      const other = typeof who === 'number' ? who : clientId({ name: who, group })
      const [from, to] = kind === 'sent' ? [other, lane.leader] : [lane.leader, other]
      const begin = performance.now() + TURNS[kind] * FLIGHT_MS
      const record = recordId(book.partition, end - 1)
      this.#dots.set(way, { from, to, record, lane: book.partition, kind: kind === 'acked' ? 'ack' : 'record', begin })
    }
    // The way of a record that has left its lane ends at the lane's beginning.
    for (const { partition, first } of partitions)
      for (const dot of this.#dots.values())
        if (dot.lane === partition) dot.record = Math.max(dot.record, recordId(partition, first))
    this.#seen = journal.count
    if (!this.#frame) this.#draw(picture)
  }

  clear() {
    this.#dots.clear()
  }

  /** @param {HTMLElement} picture */
  #draw(picture) {
    this.#frame = requestAnimationFrame((now) => {
      for (const [way, { begin }] of this.#dots) if (now > begin + FLIGHT_MS) this.#dots.delete(way)
      const flights = [...this.#dots.values()].map((dot) => ({ ...dot, progress: (now - dot.begin) / FLIGHT_MS }))
      drawFlights(
        picture,
        flights.filter(({ progress }) => progress >= 0),
      )
      this.#frame = 0
      if (flights.length) this.#draw(picture)
    })
  }
}
