// Ends what a test has started.

/** @typedef {import('node:test').TestContext} TestContext */

/** @type {WeakMap<TestContext, (() => unknown)[]>} */
const cleanups = new WeakMap()

/**
 * Runs `undo` at the end of the test, the last one first. (t.after runs the first one first, which would delete a
 * browser's profile while it runs.) Runs all of them, even if one throws.
 * @param {TestContext} t
 * @param {() => unknown} undo
 * @param {{ last?: boolean }} [order] last: after everything that is deferred so far, too
 */
export function defer(t, undo, { last = false } = {}) {
  const known = cleanups.get(t)
  if (known) {
    known[last ? 'unshift' : 'push'](undo)
    return
  }
  const stack = [undo]
  cleanups.set(t, stack)
  t.after(async () => {
    /** @type {unknown[]} */
    const failures = []
    for (const step of stack.reverse()) {
      try {
        await step()
      } catch (error) {
        failures.push(error)
      }
    }
    if (failures.length > 0) throw failures[0]
  })
}
