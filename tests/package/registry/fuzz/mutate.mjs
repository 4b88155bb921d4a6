// Seeded changes to texts and bytes.
import { EDGES } from './seeds.mjs'

const BYTES = [[0], [1], [2], [127], [128], [255], [254, 255, 255, 255, 15], [...Array(9).fill(255), 1]]
const classOf = (token) => [/^"/, /^-?\d/, /^\w/].findIndex((start) => start.test(token))

/**
 * @param {(bound: number) => number} below
 * @param {string[]} words
 */
export function mutator(below, words) {
  const pick = (items) => items[below(items.length)]

  /** Removes, moves or repeats a run of items. */
  function reshape(items) {
    const start = below(items.length)
    const run = items.splice(start, 1 + below(12))
    const at = below(2) ? start : below(items.length)
    return [
      ...items.slice(0, at),
      ...Array(pick([0, 0, 1, 2, 2, 150]))
        .fill(run)
        .flat(),
      ...items.slice(at),
    ]
  }

  function bytes(input) {
    let items = [...input]
    do {
      if (below(4) === 0) items = reshape(items)
      else items.splice(below(items.length), 1, ...(below(2) ? pick(BYTES) : [below(256)]))
    } while (below(3) === 0)
    return Buffer.from(items)
  }

  /** Replaces or removes a part of JSON, which keeps it valid. */
  function graft(json) {
    const root = JSON.parse(json)
    const places = (it) =>
      it instanceof Object ? Object.keys(it).flatMap((key) => [[it, key], ...places(it[key])]) : []
    const all = places(root)
    const [target, key] = pick(all)
    const [source, name] = pick(all)
    target[below(2) ? key : name] = below(4) ? structuredClone(source[name]) : undefined
    return JSON.stringify(root)
  }

  function text(input) {
    if (below(10) === 0) return bytes(Buffer.from(input)).toString()
    if (below(3) === 0 && input.startsWith('{"')) return graft(input)
    let tokens = input.match(/"(?:\\.|[^"\\])*"|\/\*|\*\/|[\w.-]+|\S/g)
    const pool = [...tokens, ...words, ...EDGES]
    do {
      const at = pick([...tokens.keys()].filter((i) => classOf(tokens[i]) >= 0))
      if (below(5) === 0 || at === undefined) tokens = reshape(tokens)
      else tokens[at] = pick(below(5) ? pool.filter((it) => classOf(it) === classOf(tokens[at])) : EDGES)
    } while (below(4) === 0)
    return tokens.join(' ')
  }

  return { pick, bytes, text }
}
