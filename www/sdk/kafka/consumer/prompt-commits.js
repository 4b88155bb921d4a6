// `drained` waits for a group's commit, which a consumer sends only after its interval. So while such a wait is under
// way, the consumers of the same thread commit as soon as their handlers have finished.

/**
 * One for each consumer that has the default interval.
 * @type {Set<(isPrompt: boolean) => void>}
 */
const listeners = new Set()

let waitCount = 0

/**
 * Tells `listener` whether commits are awaited. Returns a function that ends this.
 * @param {(isPrompt: boolean) => void} listener
 */
export function watchAwaitedCommits(listener) {
  listeners.add(listener)
  if (waitCount > 0) listener(true)
  return () => void listeners.delete(listener)
}

/**
 * Runs a wait that needs the consumers' commits.
 * @template T
 * @param {() => Promise<T>} wait
 */
export async function withPromptCommits(wait) {
  if (++waitCount === 1) listeners.forEach((listener) => listener(true))
  try {
    return await wait()
  } finally {
    if (--waitCount === 0) listeners.forEach((listener) => listener(false))
  }
}
