/**
 * The pause before a retry, in ms.
 * @param {number} retries how many came before it
 * @param {number} firstMs
 * @param {number} maxMs
 * @param {number} [multiplier]
 */
export const retryDelay = (retries, firstMs, maxMs, multiplier = 2) =>
  // After many retries the power is Infinity, and 0 times that is NaN.
  firstMs && Math.min(firstMs * multiplier ** retries, maxMs)

/**
 * Varies a pause at random, so that those who failed together don't retry together.
 * @param {number} ms
 * @param {number} factor the largest change, as a fraction of `ms`
 */
export const jittered = (ms, factor) => ms * (1 + factor * (2 * Math.random() - 1))
