// Where the cards and lines are. Lengths are in em, so the font size scales the map.
import { Graph, layout } from '@dagrejs/dagre'
import { sum } from './graph.js'
import { narrowed } from './narrow.js'
import { sidesOf } from './sides.js'

/**
 * @typedef {import('./types.js').Node} Node
 * @typedef {import('./types.js').Edge} Edge
 * @typedef {import('./types.js').Point} Point
 * @typedef {import('./types.js').Layout} Layout
 * @typedef {Map<Node, { width: number, height: number }>} Sizes
 */

/** The range of the font size, in rem. A map that is still too wide scrolls. */
const SCALE_MIN = 0.87
const SCALE_MAX = 1.2
/** From the width `WIDE`, in rem, or next to the viewer, the map shrinks to `SCALE_TIGHT` before it turns downwards. */
const SCALE_TIGHT = 0.7
const WIDE = 70
/** Below this width, in rem, a map grows downwards instead of scrolling. */
const NARROW = 40
/** A map that is higher than this, in rem, gets a smaller font. */
const HEIGHT = 24
/** The length of an arrow's tip. */
const TIP = 0.5
/** The room next to a line, for a step's number. */
const LINE_MARGIN = 0.8

/** A name wraps beyond `WRAP_WIDTH`, in em. A part without a separator may be as wide as `NAME_WIDTH`. */
const WRAP_WIDTH = 12
const NAME_WIDTH = 17
const NAME_ROWS = 3

/**
 * Estimates a text's width in em, for bold text in a wide font.
 * @param {string} text
 */
const widthOf = (text) =>
  sum(
    [...text].map((char) =>
      char > '\u2e7f' || /[mwMW]/.test(char) ? 1.05 : /[A-Z]/.test(char) ? 0.8 : /[ijlt.]/.test(char) ? 0.45 : 0.69,
    ),
  )

/**
 * The rows of a name, which wraps after dots and the like.
 * @param {string} name
 */
export function rowsOf(name) {
  const rows = ['']
  for (const part of name.split(/(?<=[._:/ -])/)) {
    const row = rows[rows.length - 1]
    if (row && rows.length < NAME_ROWS && widthOf(row + part) > WRAP_WIDTH) rows.push(part)
    else rows[rows.length - 1] += part
  }
  return rows
}

/**
 * The largest font size, in em, at which a name fits into a card of this width.
 * @param {string} name
 * @param {number} width
 */
export const nameSizeMax = (name, width) => (rowsOf(name).length > 1 ? 1 : (width - 2.1) / widthOf(name))

/**
 * @param {Node} node
 * @param {number} lines below its face
 */
function sizeOf({ kind, name }, lines) {
  const [width, height] = kind === 'service' ? [9.6, 4.4] : kind === 'exchange' ? [8.8, 5] : [9.6, 5.8]
  const rows = rowsOf(name)
  const nameWidth = Math.min(NAME_WIDTH, Math.max(...rows.map(widthOf)))
  return {
    width: Math.max(lines ? 11 : width, nameWidth + (kind === 'exchange' ? 2.8 : 2.1)),
    height: height + (rows.length - 1) * 1.3 + lines * 1.9,
  }
}

/** Lays a map out again only when its shape has changed. */
export class Layouts {
  #shape = ''

  /**
   * The layouts that were made for this shape, by direction and width.
   * @type {Map<string, Layout>}
   */
  #cache = new Map()

  /**
   * Lays the map out from left to right, or downwards if that fits the width better.
   * @param {Node[]} nodes
   * @param {Edge[]} edges
   * @param {number} room the width, in rem
   * @param {{ linesOf?: (node: Node) => unknown[] }} [options] linesOf: a card's further lines
   */
  fit(nodes, edges, room, { linesOf = () => [] } = {}) {
    const sizes = new Map(nodes.map((node) => [node, sizeOf(node, sidesOf(node).length + linesOf(node).length)]))
    const shape = JSON.stringify([[...sizes.values()], edges.map(({ id, keys }) => [id, keys])])
    if (shape !== this.#shape) this.#cache.clear()
    this.#shape = shape

    let best = this.#cached('across', () => layOut(sizes, edges, false))
    if (room >= WIDE && best.width * SCALE_TIGHT <= room && room < best.width * SCALE_MIN)
      return { ...best, scale: room / best.width }
    if (best.width * SCALE_MIN > room) {
      const down = this.#cached('down', () => layOut(sizes, edges, true))
      if (down.width < best.width) best = down
    }
    if (best.width * SCALE_MIN > room && room < NARROW) {
      const wide = best
      const width = Math.floor(room / SCALE_MIN)
      best = this.#cached(`down ${width}`, () => layOutNarrow(sizes, edges, width) ?? wide)
    }
    return { ...best, scale: Math.max(SCALE_MIN, Math.min(SCALE_MAX, room / best.width, HEIGHT / best.height)) }
  }

  /**
   * @param {string} name
   * @param {() => Layout} make
   */
  #cached(name, make) {
    const layout = this.#cache.get(name) ?? make()
    this.#cache.set(name, layout)
    return layout
  }
}

/**
 * Scales a layout down to make room for the viewer.
 * @type {<Fitted extends Layout & { scale: number }>(layout: Fitted, room: number) => Fitted}
 */
export const shrunk = (layout, room) => ({
  ...layout,
  scale: Math.min(layout.scale, Math.max(SCALE_TIGHT, room / layout.width)),
})

/**
 * True if an edge has a label, or runs next to an opposite edge that has one. Dagre then keeps the two apart.
 * @param {Edge} edge
 * @param {Edge[]} edges
 */
const needsRoom = (edge, edges) =>
  edge.keys.length > 0 || edges.some(({ from, to, keys }) => from === edge.to && to === edge.from && keys.length)

/**
 * @param {Sizes} sizes
 * @param {Edge[]} edges
 * @param {boolean} isDown
 * @param {Map<Edge, number>} [spans] how many ranks an edge must span, if that is more than one
 */
function arrange(sizes, edges, isDown, spans) {
  const nodes = [...sizes.keys()]
  const graph = new Graph()
  // Lines that fan out need room to bend.
  const fan = Math.max(...nodes.map((node) => edges.filter(({ from, to }) => from === node || to === node).length))
  const [ranksep, nodesep] = isDown ? [2.6, 1.2] : [Math.max(3.4, Math.min(9, fan * 0.8)), 1.5]
  graph.setGraph({
    rankdir: isDown ? 'TB' : 'LR',
    ranksep,
    nodesep,
    edgesep: 1,
    marginx: isDown ? 0.6 : 1.4,
    marginy: 1.4,
  })

  // Dagre breaks a cycle where its search first returns, so the search begins at the sources.
  for (const node of nodes.toSorted((a, b) => Math.sign(a.ins.length) - Math.sign(b.ins.length)))
    graph.setNode(node.id, { ...sizes.get(node) })
  for (const edge of edges) {
    const width = Math.min(9, edge.keys.join(', ').length * 0.55 + 1)
    const label = needsRoom(edge, edges) && { width, height: 1.5, labelpos: 'c' }
    graph.setEdge(edge.from.id, edge.to.id, { ...label, minlen: spans?.get(edge) ?? 1 })
  }

  layout(graph)
  return graph
}

/**
 * @param {Sizes} sizes
 * @param {Edge[]} edges
 * @param {boolean} isDown
 * @returns {Layout}
 */
function layOut(sizes, edges, isDown) {
  const nodes = [...sizes.keys()]
  if (!nodes.length) return { isDown, width: 1, height: 1, boxes: new Map(), lines: new Map() }
  const graph = arrange(sizes, edges, isDown)

  // Dagre's size leaves out a line that passes the cards on the outside.
  const [across, size] = /** @type {['x', 'width'] | ['y', 'height']} */ (isDown ? ['x', 'width'] : ['y', 'height'])
  /** @type {Point[]} */
  const bends = edges.flatMap(({ from, to }) => graph.edge(from.id, to.id).points)
  const shift = Math.max(0, ...bends.map((bend) => LINE_MARGIN - bend[across]))
  graph.graph()[size] = shift + Math.max(graph.graph()[size], ...bends.map((bend) => bend[across] + LINE_MARGIN))
  for (const point of [...bends, ...nodes.map(({ id }) => graph.node(id))]) point[across] += shift
  return traceLines(graph, edges, isDown)
}

/**
 * Lays the map out downwards, within a width in em. Returns null if that is not possible.
 * @param {Sizes} sizes
 * @param {Edge[]} edges
 * @param {number} width
 */
function layOutNarrow(sizes, edges, width) {
  const graph = narrowed((spans) => arrange(sizes, edges, true, spans), edges, width)
  return graph && traceLines(graph, edges, true)
}

/**
 * Draws the lines through the points that dagre has found.
 * @param {Graph} graph
 * @param {Edge[]} edges
 * @param {boolean} isDown
 * @returns {Layout}
 */
function traceLines(graph, edges, isDown) {
  /** @type {Layout['boxes']} */
  const boxes = new Map(graph.nodes().map((/** @type {string} */ id) => [id, graph.node(id)]))
  /**
   * Swaps the axes of a downward layout, so that the lines can always be computed from left to right.
   * @param {Point} point
   */
  const turned = ({ x, y }) => (isDown ? { x: y, y: x } : { x, y })
  /** @type {(x: number, y: number) => string} */
  const coordinates = (x, y) => (isDown ? [y, x] : [x, y]).map((one) => one.toFixed(2)).join(' ')
  /** @type {Layout['lines']} */
  const lines = new Map()

  for (const edge of edges) {
    const { id, from, to } = edge
    const a = graph.node(from.id)
    const b = graph.node(to.id)
    /** @type {Point[]} */
    const between = graph.edge(from.id, to.id).points.slice(1, -1)
    const middle = graph.edge(from.id, to.id).middle ?? between[between.length >> 1] ?? a
    const sign = turned(b).x > turned(a).x ? 1 : -1
    /**
     * Where a line meets a card. A line that leads backwards is offset, so that it runs next to the forward ones.
     * @type {(box: typeof a, side: number, gap: number) => Point}
     */
    const port = (box, side, gap) => ({
      x: turned(box).x + side * ((isDown ? box.height : box.width) / 2 + gap),
      y: turned(box).y + (sign > 0 ? 0 : turned(middle).y < turned(box).y ? -1.3 : 1.3),
    })

    const end = port(b, -sign, TIP + 0.1)
    const points = [port(a, sign, 0), ...(between.length > 1 || needsRoom(edge, edges) ? between.map(turned) : []), end]
    const steps = points.map(({ x, y }, index) => {
      const last = points[index - 1]
      return last
        ? `C${coordinates((last.x + x) / 2, last.y)} ${coordinates((last.x + x) / 2, y)} ${coordinates(x, y)}`
        : `M${coordinates(x, y)}`
    })
    const tip = `M${coordinates(end.x, end.y - 0.3)} ${coordinates(end.x + sign * TIP, end.y)} ${coordinates(end.x, end.y + 0.3)}z`
    const halfway = turned({ x: (points[0].x + end.x) / 2, y: (points[0].y + end.y) / 2 })
    lines.set(id, { path: steps.join(''), tip, middle: points.length > 2 ? middle : halfway })
  }
  const { width, height } = graph.graph()
  return { isDown, width, height, boxes, lines }
}
