// The places that are folded into a card: for retries, for dead letters, and a subscriber's own queue.
/** @import { Backlog, Edge, Node } from './types.js' */

/** @type {(edge: Edge) => Backlog} */
export const heldAt = ({ to, own }) =>
  own ?? to.backlog ?? { count: to.stored ?? 0, isPartial: to.stored === undefined }

/**
 * Those that have a line on the card. One that has not been needed has none.
 * @param {Node} node
 */
export const sidesOf = ({ folded }) =>
  folded.filter((edge) => {
    const { count, isPartial } = heldAt(edge)
    const { totals } = edge.to
    // Retries come and go, and the map should keep still.
    const wasUsed = edge.side === 'retry' && (!totals || [...totals.values()].some(Boolean))
    return edge.side === 'queue' || count || isPartial || wasUsed || edge.isOnRoute
  })
