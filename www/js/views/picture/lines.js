// The lines of a picture: who writes to a lane, and who reads it. A line is seen to drop and to return.
import { homeOf } from './brokers.js'
import { laneClass, partitionName } from './names.js'

/**
 * @typedef {{ from: string, to: string, kind: string }} Line the selectors of its left and right end, and its classes
 */

const FADE_MS = 400
/** More lines than these can't be told apart. */
const LINES_MAX = 60

export const isStill = () => matchMedia('(prefers-reduced-motion: reduce)').matches

/**
 * @param {import('../../lab/types.js').Scene} scene
 * @param {import('./route.js').RecordRoute} [open]
 * @returns {Line[]}
 */
export function linesOf(scene, open) {
  const lines = scene.partitions.flatMap((known) => {
    const lane = `[data-lane="${CSS.escape(`${homeOf(scene, known)}/${partitionName(known)}`)}"]`
    const onRoute = open?.topic === known.topic && open.partition === known.partition ? open.clients : []
    const taken = (/** @type {string} */ name, /** @type {string | null} */ group = null) =>
      onRoute.some((one) => one.name === name && one.group === group) ? ' selected' : ''
    // A form among the producers is marked with `data-writes`.
    const form =
      known.leader === null ? [] : [{ from: '.pic-producers [data-writes]', to: lane, kind: `writes${taken('page')}` }]
    const own = scene.clients.flatMap(({ name, id = name, topic, group, state, partitions }) => {
      const client = `.pic-client:has([data-node="${CSS.escape(id)}"])`
      const isUp = state === 'running' && known.leader !== null
      if (topic !== known.topic) return []
      if (group === null) return isUp ? [{ from: client, to: lane, kind: `writes${taken(name)}` }] : []
      const kind = `reads ${laneClass(known.partition)} ${isUp ? '' : 'broken'}${taken(name, group)}`
      return partitions.includes(known.partition) ? [{ from: lane, to: client, kind }] : []
    })
    return [...form, ...own]
  })
  const reading = lines.filter(({ kind }) => kind !== 'writes')
  return lines.length > LINES_MAX ? reading.slice(0, LINES_MAX) : lines
}

/**
 * A line ends at the side of a card, at the height of the element.
 * @param {Element | null} element
 */
function boxOf(element) {
  const card = element?.closest('.pic-broker, .pic-client') ?? element
  if (!element || !card) return null
  const { left, right } = card.getBoundingClientRect()
  const { y, height } = element.getBoundingClientRect()
  return { left, right, y, height }
}

/**
 * @param {Element} picture
 * @param {SVGElement} canvas
 * @param {Line[]} lines
 */
export function drawLines(picture, canvas, lines) {
  const origin = canvas.getBoundingClientRect()
  const paths = new Map(
    [...canvas.querySelectorAll(':scope > :not(.dropped)')].map((path) => [path.getAttribute('data-line'), path]),
  )
  // All boxes are measured first, so that the layout is computed once.
  const measured = lines.map((line) => [line.from, line.to].map((end) => boxOf(picture.querySelector(end))))
  lines.forEach(({ from, to, kind }, index) => {
    const [a, b] = measured[index]
    if (!a || !b) return
    const [x1, y1] = [a.right - origin.x, a.y + a.height / 2 - origin.y].map(Math.round)
    const [x2, y2] = [b.left - origin.x, b.y + b.height / 2 - origin.y].map(Math.round)
    const key = `${from} ${to}`
    const path = paths.get(key) ?? canvas.appendChild(document.createElementNS('http://www.w3.org/2000/svg', 'path'))
    paths.delete(key)
    const middle = (x1 + x2) / 2
    const d = `M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${x2} ${y2}`
    for (const [name, value] of Object.entries({ d, class: kind, 'data-line': key }))
      if (path.getAttribute(name) !== value) path.setAttribute(name, value)
  })
  for (const path of paths.values()) {
    path.classList.add('dropped')
    setTimeout(() => path.remove(), isStill() ? 0 : FADE_MS)
  }
}
