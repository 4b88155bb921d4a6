// Lets the thread draw, run timers and receive messages during long work. A step that awaits nothing continues in a
// microtask, so a backlog would otherwise be one long task, and even a client's heartbeats would stop.
//
// A slice ends with a message instead of a timer, because browsers slow down the timers of a hidden tab, and tests
// replace them.
import { unfaked } from '../clocks/index.js'
import { inNextTask } from './next-task.js'

/** How long steps may be started without yielding to the event loop, in ms. */
const SLICE_MS = 12
/**
 * The microtasks between two starts. An async handler may do its work after a few awaits, and the clock must show that
 * work before many more handlers have begun. A task for each handler would slow down the fast ones.
 */
const MICROTASKS_BETWEEN = 16

/** In Node, `inNextTask` creates a channel for each task, which would slow down each round trip. */
const hasImmediate = globalThis.process?.versions?.node && typeof setImmediate === 'function'
const nextTask = hasImmediate ? unfaked({ setImmediate }, 'setImmediate') : inNextTask

/**
 * Returns a function that tells whether the slice is used up. A slice lasts from the first question to the next task.
 * @param {() => void} [onEnd] is called in that task
 */
export function timeSlice(onEnd) {
  /** @type {number | null} */
  let began = null

  return (now = performance.now()) => {
    if (began === null) {
      began = now
      nextTask(() => {
        began = null
        onEnd?.()
      })
    }
    return now - began >= SLICE_MS
  }
}

/**
 * The callers that wait for a slice, in order. Each gets a task of its own.
 * @type {(() => void)[]}
 */
const waiting = []

const isUsedUp = timeSlice(() => {
  const wake = waiting.shift()
  // The question begins the caller's slice.
  if (wake) isUsedUp()
  wake?.()
})

/**
 * Call it before each step of long work. It returns a promise to await if the work should first yield to the event
 * loop. All callers share one slice.
 * @param {number} [now] the time by `performance.now()`, if the caller has just read it
 * @returns {Promise<void> | null}
 */
export const breakIfDue = (now) => (isUsedUp(now) ? new Promise((resolve) => waiting.push(resolve)) : null)

/**
 * Returns a function to await between the steps of work that a signal can end.
 * @param {AbortSignal} [signal]
 */
export const breaks = (signal) => async () => {
  await breakIfDue()
  signal?.throwIfAborted()
}

/**
 * For handlers that don't wait for each other. Returns a function to await before each start. Its promises resolve one
 * by one, in order, and with breaks.
 * @param {(isBusy: boolean) => void} [setBusy] gets true before each start, and false when the task has no further
 *   start
 */
export function staggered(setBusy) {
  let previous = Promise.resolve()
  let pending = 0

  function awaitSlice() {
    const pause = breakIfDue()
    if (pause) setBusy?.(false)
    return pause
  }

  async function letHandlerRun() {
    setBusy?.(true)
    for (let count = 0; count < MICROTASKS_BETWEEN; count++) await null
    if (--pending === 0) setBusy?.(false)
  }

  return () => {
    pending++
    const start = previous.then(awaitSlice)
    previous = start.then(letHandlerRun)
    return start
  }
}
