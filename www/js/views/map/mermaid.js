// The map as a Mermaid flowchart. It needs no browser.

/** @typedef {import('./types.js').Node} Node */

/**
 * The brackets around each kind of node.
 * @type {Record<Node['kind'], [string, string]>}
 */
const SHAPES = { service: ['([', '])'], exchange: ['{{', '}}'], topic: ['[', ']'], queue: ['[', ']'] }

/**
 * Mermaid reads a label as HTML and Markdown, so signs become entity codes.
 * @param {string} text
 */
const quoted = (text) => `"${text.replace(/[^\p{L}\p{N} .,-]/gu, (char) => `#${char.codePointAt(0)};`) || ' '}"`

/**
 * All connected cards, with the places that are folded into them.
 * @param {import('./graph.js').Graph} graph
 */
export function mermaidOf(graph) {
  const cards = [...graph.nodes.values()]
  const edges = [
    ...[...graph.edges.values()].flatMap((edge) =>
      edge.queue
        ? [
            { ...edge, to: edge.queue },
            { ...edge, from: edge.queue, keys: [] },
          ]
        : edge,
    ),
    ...cards.flatMap(({ folded }) => folded.filter(({ side }) => side !== 'queue')),
  ]
  const nodes = [...new Set(edges.flatMap(({ from, to }) => [from, to]))]
  const ids = new Map(nodes.map((node, index) => [node, `n${index + 1}`]))
  const lines = [
    ...nodes.map((node) => `${ids.get(node)}${SHAPES[node.kind].join(quoted(node.name))}`),
    ...edges.map(({ from, to, side, keys }) => {
      const label = keys.length ? `|${quoted(keys.join(', '))}|` : ''
      return `${ids.get(from)} ${side ? '-.->' : '-->'}${label} ${ids.get(to)}`
    }),
  ]
  return `flowchart LR\n${lines.map((line) => `  ${line}\n`).join('')}`
}
