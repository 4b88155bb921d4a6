// Records and acknowledgements on their way through a picture.
import { html, render } from 'lit'
import { css } from '../../kit/css.js'
import { isStill } from './lines.js'
import { laneClass } from './names.js'

/**
 * @typedef {import('../../lab/types.js').Node} Node
 * @typedef {object} Flight
 * @property {Node} from
 * @property {Node} to
 * @property {number} record at a broker, the way ends at this record, or at the end of its lane
 * @property {number | null} lane its partition
 * @property {'record' | 'ack' | 'lost'} kind
 * @property {string} [label]
 * @property {boolean} [isOwn]
 * @typedef {Flight & { progress: number }} ActiveFlight progress: from 0 to 1
 */

/**
 * Where a flight begins or ends, on the screen.
 * @param {Element} picture
 * @param {Node} node
 * @param {Flight} flight
 */
function pointOf(picture, node, { record, lane }) {
  const head = picture.querySelector(`[data-node="${CSS.escape(String(node))}"]`)
  const card = head?.closest('.pic-broker, .pic-client') ?? head
  const track = card?.querySelector(`[data-partition="${lane}"]`)
  const cells = track?.querySelectorAll('.pic-cell')
  const exact = card?.querySelector(`[data-record="${record}"], [data-copied="${record}"]`)
  const last = cells?.[cells.length - 1]
  const row = track?.lastElementChild ?? card?.querySelector('.pic-received')
  const box = (exact ?? last ?? row ?? head)?.getBoundingClientRect()
  if (!box || !card) return null
  const y = box.y + box.height / 2
  const { left, right } = card.getBoundingClientRect()
  if (exact || !row) return { x: box.x + box.width / 2, y, left, right }
  const end = row.getBoundingClientRect().right - box.width / 2
  const x = last ? Math.min(box.right + box.width / 2, end) : box.x + Math.min(box.width / 2, 36)
  return { x, y, left, right }
}

/**
 * Both ends, measured from the corner of `layer`.
 * @param {Element} picture
 * @param {Element} layer
 * @param {Flight} flight
 */
function wayOf(picture, layer, flight) {
  const a = pointOf(picture, flight.from, flight)
  const b = pointOf(picture, flight.to, flight)
  const { x, y } = layer.getBoundingClientRect()
  if (!a || !b) return null
  // An acknowledgement stays between the cards, where it covers no text.
  if (flight.kind === 'ack' && b.right > a.left) return null
  if (flight.kind === 'ack') [a.x, b.x] = [a.left, b.right]
  return (/** @type {number} */ progress) =>
    `translate(${a.x - x + (b.x - a.x) * progress}px, ${a.y - y + (b.y - a.y) * progress}px) translate(-50%, -50%)`
}

const classOf = (/** @type {Flight} */ { kind, lane, isOwn }) =>
  `pic-flight ${kind} ${laneClass(lane)} ${isOwn ? 'own' : ''}`
const textOf = (/** @type {Flight} */ { kind, label = '' }) => (kind === 'ack' ? '✓' : label)

/**
 * Draws flights where they are on a clock that may be paused.
 * @param {Element} picture
 * @param {HTMLElement} layer
 * @param {ActiveFlight[]} flights
 */
export function drawFlights(picture, layer, flights) {
  const drawn = flights.map((flight) => {
    const way = wayOf(picture, layer, flight)
    return way && html`<i class=${classOf(flight)} ${css({ transform: way(flight.progress) })}>${textOf(flight)}</i>`
  })
  render(drawn, layer)
}

/**
 * Moves a chip along its way. Resolves when it has arrived.
 * @param {Element} picture
 * @param {HTMLElement} layer
 * @param {Flight} flight
 * @param {number} ms
 */
export async function fly(picture, layer, flight, ms) {
  const way = !isStill() && !document.hidden && wayOf(picture, layer, flight)
  if (!way) return
  const chip = Object.assign(document.createElement('i'), {
    className: classOf(flight),
    textContent: textOf(flight),
    dir: 'auto',
  })
  layer.append(chip)
  chip.animate({ transform: [way(0), way(1)] }, { duration: ms, easing: 'ease-in-out', fill: 'forwards' })
  // An animation does not finish in a tab that is hidden meanwhile; a timer does.
  await new Promise((resolve) => setTimeout(resolve, ms))
  chip.remove()
}
