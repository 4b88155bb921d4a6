// Records and acks on their way through the picture.
import { render, svg } from 'lit'
import { laneClass } from './words.js'

/**
 * @typedef {import('../../lab/types.js').Node} Node
 * @typedef {object} Flight
 * @property {Node} from
 * @property {Node} to
 * @property {number} record at a broker, the way ends at this record if the broker has it
 * @property {number | null} lane its partition
 * @property {'record' | 'ack' | 'lost'} kind
 * @property {number} progress from 0 to 1
 */

/** A frame takes a few ms. While the clock runs it is drawn for at least this long, in real ms, so that the eye sees it. */
const SHOWN_MS = 350
/** A lost frame has no time of arrival. It is drawn for as long as others take, in the run's ms. */
const LOST_MS = 5

/** @param {import('../../lab/types.js').Sight} sight @param {number} speed 0 while the clock stands @returns {Flight[]} */
export function flightsOf({ flights, clock }, speed) {
  if (speed === Infinity) return []
  const carries = flights.filter(
    ({ kind, api, answers, records }) => kind === 'frame' && records.length && (api === 'Produce' || answers !== null),
  )
  return carries.flatMap(({ node, to, at, arrives, api, answers, records, lane, error }) => {
    // The clock shows the end of a ms, and the frame has left within it.
    const progress = (clock.now + 0.5 - at) / Math.max(arrives === null ? LOST_MS : arrives - at, SHOWN_MS * speed)
    const kind = arrives === null || error ? 'lost' : api === 'Produce' && answers !== null ? 'ack' : 'record'
    return progress < 1
      ? [
          {
            from: node,
            to,
            record: records[records.length - 1],
            lane,
            kind,
            progress: arrives === null ? progress / 2 : progress,
          },
        ]
      : []
  })
}

/** @param {HTMLElement} picture @param {Flight[]} flights */
export function drawFlights(picture, flights) {
  const pointOf = (/** @type {Node} */ node, /** @type {number} */ record) => {
    const head = picture.querySelector(`[data-node="${CSS.escape(String(node))}"]`)
    const box = (
      head?.closest('.pic-broker')?.querySelector(`[data-record="${record}"]`) ?? head
    )?.getBoundingClientRect()
    const { x, y } = picture.getBoundingClientRect()
    return box && { x: box.x - x + box.width / 2, y: box.y - y + box.height / 2 }
  }
  const drawn = flights.map(({ from, to, record, lane, kind, progress }) => {
    const [a, b] = [pointOf(from, record), pointOf(to, record)]
    if (!a || !b) return ''
    const [x, y] = [a.x + (b.x - a.x) * progress, a.y + (b.y - a.y) * progress]
    return svg`<g class="${kind} ${laneClass(lane)}"><line x1=${a.x} y1=${a.y} x2=${x} y2=${y}></line><circle cx=${x} cy=${y} r="5"></circle></g>`
  })
  render(drawn, /** @type {HTMLElement} */ (picture.querySelector('.pic-flights')))
}
