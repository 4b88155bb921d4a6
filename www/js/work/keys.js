// Chooses the keys of generated records. This runs in the worker.

/** The share of all records that have the hot key. */
const HOT_SHARE = 0.8

/**
 * Keys with a distribution: `uniform`, `zipf` (the n-th key is 1/n as frequent as the first), `hot` (80 % of the
 * records have the same key), or `none` (no keys). Returns a function that gives the next key.
 * @param {'uniform' | 'zipf' | 'hot' | 'none'} distribution @param {number} count
 */
export function keysOf(distribution, count) {
  if (distribution === 'none') return () => null
  const utf8 = new TextEncoder()
  const keys = Array.from({ length: count }, (_, index) => utf8.encode(`key-${index + 1}`))
  const pick = { uniform, hot, zipf }[distribution](count)
  return () => keys[pick()]
}

const { random } = Math
const uniform = (/** @type {number} */ count) => () => Math.floor(random() * count)

/** @param {number} count */
function hot(count) {
  return () => (count === 1 || random() < HOT_SHARE ? 0 : 1 + Math.floor(random() * (count - 1)))
}

/** @param {number} count */
function zipf(count) {
  const sums = new Float64Array(count)
  let sum = 0
  for (let index = 0; index < count; index++) sums[index] = sum += 1 / (index + 1)
  return () => {
    const at = random() * sum
    let [low, high] = [0, count - 1]
    while (low < high) {
      const middle = (low + high) >> 1
      if (sums[middle] <= at) low = middle + 1
      else high = middle
    }
    return low
  }
}
