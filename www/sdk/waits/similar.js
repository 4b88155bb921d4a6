// Suggests names for one that may be misspelt.

const SHOWN_MAX = 5

/**
 * Lists the known names that share many letter pairs with `wanted`, as the end of a sentence. Empty if there are none.
 * @param {string} wanted
 * @param {{ name: string, shown: string }[]} known
 */
export function similar(wanted, known) {
  const pairs = pairsOf(wanted)
  const rated = known.map(({ name, shown }) => {
    const others = pairsOf(name)
    const common = [...others].filter((pair) => pairs.has(pair)).length
    return { shown, share: common / Math.min(pairs.size, others.size) }
  })
  const best = rated.filter(({ share }) => share >= 0.4).sort((one, other) => other.share - one.share)
  const names = best.slice(0, SHOWN_MAX).map(({ shown }) => shown)
  return names.length > 0 ? ` (similar: ${names.join(', ')})` : ''
}

/** @param {string} name */
function pairsOf(name) {
  const text = ` ${name.toLowerCase().replace(/[._-]/g, ' ')} `
  return new Set(Array.from({ length: text.length - 1 }, (_, at) => text.slice(at, at + 2)))
}
