// Fits a downward map into a narrow screen. Dagre has no limit of width, so cards move to further rows, and each row is
// squeezed.
/** @import { Graph as DagreGraph } from '@dagrejs/dagre' */
/** @import { Edge, Point } from './types.js' */

/**
 * A card, or a point at which a line crosses the row.
 * @typedef {object} Item
 * @property {Point} point dagre's own, so that a change moves it
 * @property {number} width with the gap to its neighbours
 * @property {string} [id] the id of a card
 * @property {Edge} [labelled] the edge of a label
 */

/** In em: between two cards or labels, and the room of a line. */
const CARD_GAP = 0.9
const LINE_WIDTH = 0.9
/** Each move lays the map out again. One that needs more scrolls instead. */
const MOVES_MAX = 12
const EDGES_MAX = 30

/**
 * Lays a map out within a width. Returns null if it can't be made that narrow.
 * @param {(spans: Map<Edge, number>) => DagreGraph} arrange lays the map out so that each of these edges spans at least
 *   that many rows
 * @param {Edge[]} edges
 * @param {number} width in em
 */
export function narrowed(arrange, edges, width) {
  /** @type {Map<Edge, number>} */
  const spans = new Map()

  for (let moves = 0; moves <= MOVES_MAX && edges.length <= EDGES_MAX; moves++) {
    const graph = arrange(spans)
    const rows = rowsOf(graph, edges)
    const tooWide = rows.find((row) => widthOf(row) > width)
    if (!tooWide) {
      squeeze(graph, rows, width)
      for (const edge of edges) straighten(graph, edge, rows)
      return graph
    }

    const longer = edgesToLengthen(graph, edges, tooWide)
    if (!longer.length) return null
    for (const edge of longer) spans.set(edge, (spans.get(edge) ?? 1) + 1)
  }
  return null
}

/** @param {Item[]} row */
const widthOf = (row) => row.reduce((sum, { width }) => sum + width, 0)

/**
 * The rows from the top down, each from left to right. The rows between those of cards hold the lines' labels.
 * @param {DagreGraph} graph
 * @param {Edge[]} edges
 */
function rowsOf(graph, edges) {
  /** @type {string[]} */
  const ids = graph.nodes()
  /** @type {Item[]} */
  const items = ids.map((id) => ({ id, point: graph.node(id), width: graph.node(id).width + CARD_GAP }))
  for (const edge of edges) {
    const { points, y: labelY, width: labelWidth } = graph.edge(edge.from.id, edge.to.id)
    for (const point of points.slice(1, -1))
      items.push(
        point.y === labelY ? { point, width: labelWidth + CARD_GAP, labelled: edge } : { point, width: LINE_WIDTH },
      )
  }

  const levels = [...new Set(items.map(({ point }) => point.y))].sort((a, b) => a - b)
  return levels.map((y) => items.filter(({ point }) => point.y === y).sort((a, b) => a.point.x - b.point.x))
}

/**
 * The edges to lengthen so that one card leaves a row. It chooses the card with the fewest edges, since that moves the
 * fewest others with it. A label moves with the card below it.
 * @param {DagreGraph} graph
 * @param {Edge[]} edges
 * @param {Item[]} row
 */
function edgesToLengthen(graph, edges, row) {
  const levelOf = (/** @type {string} */ id) => graph.node(id).y
  const edgesOf = (/** @type {string} */ id) => edges.filter(({ from, to }) => from.id === id || to.id === id)
  const lowerEndOf = (/** @type {Edge} */ { from, to }) => (levelOf(from.id) > levelOf(to.id) ? from.id : to.id)

  const cards = row.flatMap(({ id }) => id ?? [])
  const movable = cards.length > 1 ? cards : row.flatMap(({ labelled }) => (labelled ? lowerEndOf(labelled) : []))
  const [card] = movable.toReversed().sort((a, b) => edgesOf(a).length - edgesOf(b).length)
  if (!card) return []

  const above = edgesOf(card).filter((edge) => lowerEndOf(edge) === card)
  // A card that nothing above leads to moves up instead.
  return above.length ? above : edgesOf(card)
}

/**
 * @param {DagreGraph} graph
 * @param {Item[][]} rows
 * @param {number} width
 */
function squeeze(graph, rows, width) {
  const factor = width / graph.graph().width

  for (const row of rows) {
    let left = 0
    let rest = widthOf(row)
    for (const item of row) {
      const wanted = item.point.x * factor - item.width / 2
      const start = Math.min(Math.max(wanted, left), width - rest)
      item.point.x = start + item.width / 2
      left = start + item.width
      rest -= item.width
    }
  }

  graph.graph().width = width
}

/**
 * Leads a line straight past each row of cards. In a squeezed row, a curve would cut their corners.
 * @param {DagreGraph} graph
 * @param {Edge} edge
 * @param {Item[][]} rows
 */
function straighten(graph, { from, to }, rows) {
  const line = graph.edge(from.id, to.id)
  /** @type {Point[]} */
  const points = line.points
  const direction = Math.sign(graph.node(to.id).y - graph.node(from.id).y)
  line.middle = points[points.length >> 1]

  line.points = points.flatMap((point, at) => {
    if (at === 0 || at === points.length - 1) return point
    const row = rows.find((one) => one[0].point.y === point.y) ?? []
    const height = Math.max(0, ...row.map(({ id }) => (id ? graph.node(id).height : 0)))
    if (height) return [-direction, direction].map((side) => ({ x: point.x, y: point.y + (side * height) / 2 }))
    if (point.y === line.y) return point

    // Between two rows it bends by itself. The point only remains as a place for a step's number.
    point.x = (points[at - 1].x + points[at + 1].x) / 2
    return []
  })
}
