// Counts what the instances of one service report.
import { Meter } from '../state/meter.js'

export class Tally {
  /** @type {Record<'inputs' | 'outputs', Meter[]>} */ meters = { inputs: [], outputs: [] }
  /** @type {import('./types.js').Counts} */
  counts = { sent: 0, completed: 0, repeated: 0, failed: 0, deadLettered: 0, dropped: 0, runaway: 0 }

  /** @param {import('./types.js').Report} report */
  add(report) {
    if (report.type === 'interrupted' || report.type === 'refused') return
    if ('input' in report) this.#meter('inputs', report.input).add(performance.now(), report.count)
    if (report.type === 'stored') this.#meter('outputs', report.output).add(performance.now(), report.count)
    else this.counts[report.type] += report.count
  }

  /** One of its completions has turned out to be a repeat. */
  repeated() {
    this.counts.completed--
    this.counts.repeated++
  }

  /** @param {'inputs' | 'outputs'} side @param {number} index @returns {import('./types.js').Flow} */
  flow(side, index) {
    const meter = this.#meter(side, index)
    return { total: meter.total, perSecond: meter.perSecond(performance.now()) }
  }

  /** @param {'inputs' | 'outputs'} side @param {number} index */
  #meter(side, index) {
    return (this.meters[side][index] ??= new Meter())
  }
}
