// The shell runs generators that yield only what they must really wait for. An `await` would cost more than most
// commands do, and would let a pipe's reader run after each line. This way the reader gets all that the writer has
// printed before it had to wait.

/**
 * @template T
 * @typedef {Generator<Promise<unknown>, T, unknown>} Steps
 */

/**
 * `yield* waitFor(value)` stands for `await value`.
 * @template T
 * @param {T | Promise<T>} value
 * @returns {Steps<T>}
 */
export function* waitFor(value) {
  return value instanceof Promise ? /** @type {T} */ (yield value) : value
}

/**
 * Runs steps on an empty stack, which deep nesting would otherwise overflow.
 * @template T
 * @param {Steps<T>} steps
 * @returns {Steps<T>}
 */
export const afresh = (steps) => waitFor(Promise.resolve(steps).then(perform))

/**
 * Runs steps to their end. It returns a promise only if they have to wait.
 * @template T
 * @param {Steps<T>} steps
 * @returns {T | Promise<T>}
 */
export function perform(steps) {
  const step = steps.next()
  return step.done ? step.value : resume(steps, step)
}

/**
 * @template T
 * @param {Steps<T>} steps
 * @param {IteratorResult<Promise<unknown>, T>} step
 */
async function resume(steps, step) {
  while (step.done !== true)
    step = await step.value.then(
      (value) => steps.next(value),
      (error) => steps.throw(error),
    )
  return step.value
}
