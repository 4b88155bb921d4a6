/**
 * Whole numbers from 0 to below a bound, the same for the same seed.
 * @param {number} seed
 */
export function seeded(seed) {
  let state = Math.imul(seed, 0x9e3779b1)
  return (/** @type {number} */ bound) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return Math.floor((state / 2 ** 32) * bound)
  }
}
