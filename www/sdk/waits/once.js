// Memoization for one poll. Many groups or waits need the same result, and computing it for each would take quadratic
// time.

/**
 * Makes a function remember its result for each object that it gets as its first argument.
 * @template {[object, ...unknown[]]} Args
 * @template Result
 * @param {(...args: Args) => Result} compute its other arguments must follow from the first
 * @returns {(...args: Args) => Result}
 */
export function oncePer(compute) {
  /** @type {WeakMap<object, Result>} */
  const results = new WeakMap()
  return (...args) => {
    if (!results.has(args[0])) results.set(args[0], compute(...args))
    return /** @type {Result} */ (results.get(args[0]))
  }
}
