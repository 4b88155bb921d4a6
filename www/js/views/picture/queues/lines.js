// The lines between the cards of the picture of queues. Messages fly along the same curves.
import { render, svg } from 'lit'

/**
 * @typedef {{ from: string, to: string, kind: string }} Line the nodes at its ends, and its classes
 * @typedef {[x: number, y: number]} Point
 * @typedef {DOMRect & { band: number }} Box `band`: the height of a plain row of cards
 */

/** How far a line between two exchanges swings out, and how far above a queue's foot its dead letters leave, in px. */
const SWING = 30
const FOOT = 14

/**
 * Measures the cards by their nodes, from the corner of `layer`.
 * @param {Element} picture
 * @param {Element} layer
 */
export function measure(picture, layer) {
  const origin = layer.getBoundingClientRect()
  const style = getComputedStyle(layer)
  const band = parseFloat(style.getPropertyValue('--band')) * parseFloat(style.fontSize)
  const cards = new Map([...picture.querySelectorAll('[data-node]')].map((one) => [one.getAttribute('data-node'), one]))
  return (/** @type {string} */ node, part = '') => {
    const card = cards.get(node)
    const inner = part ? card?.querySelector(part)?.getBoundingClientRect() : null
    const box = inner?.height ? inner : card?.getBoundingClientRect()
    if (!box) return undefined
    // Lines meet in the middle of a binding that is only a dot.
    const inset = card?.matches('.qp:not(.large, .narrow) .qp-key.all') ? box.width / 2 : 0
    const isPointed = card?.matches('.qp-producer, .qp-exchange')
    const { x, y, width, height } = box
    return Object.assign(new DOMRect(x - origin.x + inset, y - origin.y, width - 2 * inset, height), {
      band: isPointed ? Infinity : band,
    })
  }
}

/**
 * @param {DOMRect} box
 * @returns {Point}
 */
export const middle = ({ x, y, width, height }) => [x + width / 2, y + height / 2]

/**
 * Cards are aligned at their tops, so a line meets a high card near its top too.
 * @param {Box} box
 */
const portOf = ({ y, height, band }) => y + Math.min(height, band) / 2

/**
 * The four points of the Bézier curve from one card to another.
 * @param {Box} a
 * @param {Box} b
 * @returns {Point[]}
 */
export function curve(a, b) {
  const y1 = portOf(a)
  const y2 = portOf(b)
  const points = (/** @type {number[]} */ ...all) =>
    [0, 2, 4, 6].map((at) => /** @type {Point} */ ([all[at], all[at + 1]]))
  const half = (a.right + b.left) / 2
  if (a.right <= b.left + 1) return points(a.right, y1, half, y1, half, y2, b.left, y2)
  if (b.right > a.left) return points(a.left, y1, a.left - SWING, y1, b.left - SWING, y2, b.left, y2)
  // Dead letters go back, and enter their exchange from above or below, where no binding is. They stay right of other
  // exchanges.
  const start = a.bottom - FOOT
  const [end, outside] = start < b.top ? [b.top, b.top - SWING / 2] : [b.bottom, b.bottom + SWING / 2]
  return points(a.left, start, b.right + SWING, start, b.right + SWING, outside, b.right - FOOT, end)
}

/**
 * @param {Point[]} points the points of a curve
 * @param {number} share from 0 to 1
 * @returns {Point}
 */
export function pointOn(points, share) {
  if (points.length === 1) return points[0]
  const between = points.slice(1).map(([x, y], at) => {
    const [x0, y0] = points[at]
    return /** @type {Point} */ ([x0 + (x - x0) * share, y0 + (y - y0) * share])
  })
  return pointOn(between, share)
}

/**
 * @param {Element} picture
 * @param {SVGElement} canvas
 * @param {Line[]} lines
 */
export function drawLines(picture, canvas, lines) {
  const boxOf = measure(picture, canvas)
  const paths = lines.map(({ from, to, kind }) => {
    const a = boxOf(from)
    const b = boxOf(to)
    if (!a || !b) return ''
    const points = curve(a, b)
    const [start, ...rest] = points.map((point) => point.map(Math.round).join(' '))
    return svg`<path class=${kind} d="M${start}C${rest.join(' ')}"></path>${kind.startsWith('dead') ? arrowhead(points, kind) : ''}`
  })
  render(paths, /** @type {HTMLElement} */ (/** @type {Element} */ (canvas)))
}

/**
 * An arrowhead for a line of dead letters, which go against the direction of all other lines.
 * @param {Point[]} points
 * @param {string} kind
 */
function arrowhead(points, kind) {
  const [x0, y0] = pointOn(points, 0.92)
  const [x, y] = points[3]
  const degrees = (Math.atan2(y - y0, x - x0) * 180) / Math.PI
  return svg`<polygon class=${kind} points="0,0 -11,-5 -11,5" transform="translate(${x} ${y}) rotate(${degrees})"></polygon>`
}
