// The fields of JSON messages, and which of them tell the messages apart.
import { partsOf, withoutEscapes } from './json-text.js'

/** @typedef {Map<string, string>} Fields plain values by their paths, such as `data.items.0.id` */

/** A value up to this long is read at a glance. */
export const SHORT_CHARS = 9
const PARSED_MAX = 1000
/**
 * Views ask for the same texts in each frame.
 * @type {Map<string, Fields>}
 */
const parsed = new Map()

/**
 * Empty unless the text begins as an object does.
 * @param {string} text may be cut anywhere
 * @returns {Fields}
 */
export function jsonFields(text) {
  if (!/^\s*\{\s*"/.test(text)) return new Map()
  if (parsed.size > PARSED_MAX) parsed.clear()
  const fields = parsed.get(text) ?? parse([...partsOf(text.replace(/…$/, ''))])
  parsed.set(text, fields)
  return fields
}

/** @param {string[]} parts */
function parse(parts) {
  /** @type {Fields} */
  const fields = new Map()
  /** @type {(string | number)[]} */
  const path = []
  parts.forEach((part, at) => {
    const last = path.length - 1
    const step = path.at(-1)
    if (part === '{' || part === '[') path.push(part === '[' ? 0 : '')
    else if (part === '}' || part === ']') path.pop()
    else if (part === ',' && typeof step === 'number') path[last] = step + 1
    else if (part !== ',' && part !== ':' && last >= 0) {
      const text = withoutEscapes(part.replace(/^"|"$/g, ''))
      if (typeof step === 'string' && parts[at - 1] !== ':') path[last] = text
      else fields.set(path.join('.'), at === parts.length - 1 ? `${text}…` : text)
    }
  })
  return fields
}

/**
 * Each field with its distinct values, those with the most first. Among equals, ids and then short values lead.
 * @param {Iterable<string>} texts
 */
export function rankedFields(texts) {
  /** @type {Map<string, Set<string>>} */
  const all = new Map()
  for (const text of texts)
    for (const [name, value] of jsonFields(text)) all.set(name, (all.get(name) ?? new Set()).add(value))
  const scored = [...all].map(([name, [...values]]) => {
    const isId = /(\b|_)id$|I[dD]$/.test(name)
    const isShort = values.every((value) => value.length <= SHORT_CHARS)
    // Values that are cut at different places only seem to differ.
    const count = values.filter((value) => !value.endsWith('…') || value.length > SHORT_CHARS).length
    return { name, values, score: 4 * count + 2 * Number(isId) + Number(isShort) }
  })
  return scored.sort((a, b) => b.score - a.score)
}
