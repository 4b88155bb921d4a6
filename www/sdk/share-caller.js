// Finds out whether a call comes from a share consumer's handler. `stop` waits for the handlers, so it must not make a
// handler wait. Browsers have no context that follows `await`, but V8's stack traces name the functions that await the
// caller. They cost nothing until one is taken.

let marked = 0

/**
 * Gives an async function a name of its own in stack traces.
 * @param {Function} awaiter @returns {() => boolean} true if `awaiter` is known to wait for the calling code
 */
export function mark(awaiter) {
  const name = `tabmq_handler_${++marked}_`
  Object.defineProperty(awaiter, 'name', { value: name })
  return () => {
    const limit = Reflect.get(Error, 'stackTraceLimit')
    Reflect.set(Error, 'stackTraceLimit', Infinity)
    const { stack } = new Error()
    Reflect.set(Error, 'stackTraceLimit', limit)
    return String(stack).includes(name)
  }
}

/** False if this engine's stack traces end at an `await`. */
export async function marksWork() {
  const later = async () => {
    await Promise.resolve()
    return isAwaited()
  }
  const awaiter = async () => await later()
  const isAwaited = mark(awaiter)
  return awaiter()
}
