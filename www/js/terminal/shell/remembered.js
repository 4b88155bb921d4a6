// Spares a loop from parsing the same text at each turn.

const COUNT_MAX = 200
const LENGTH_MAX = 1000

/**
 * Keeps the results of a function for some short texts. Callers must not change them.
 * @template {object} T
 * @param {(text: string) => T} parse
 * @returns {(text: string) => T}
 */
export function remembered(parse) {
  /** @type {Map<string, T>} */
  const results = new Map()
  return (text) => {
    if (text.length > LENGTH_MAX) return parse(text)
    const known = results.get(text)
    if (known) return known

    const result = parse(text)
    if (results.size >= COUNT_MAX) results.clear()
    results.set(text, result)
    return result
  }
}
