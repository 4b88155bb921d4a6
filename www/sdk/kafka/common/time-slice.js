// Lets the thread draw, run timers and receive messages between handlers. A handler that awaits nothing continues in a
// microtask, so a backlog would otherwise be one long task, and even the consumer's heartbeats would stop.
//
// All consumers of a thread share the slice. It ends with a message instead of a timer, because browsers slow down the
// timers of a hidden tab, and tests replace them.
import { nextTask } from '../../platform/index.js'

/** How long handlers may be started without yielding to the event loop, in ms. */
const SLICE_MS = 12

/**
 * The time at which the current slice began; null between slices.
 * @type {number | null}
 */
let began = null

/**
 * The callers that wait for a slice, in order. Each gets a task of its own.
 * @type {(() => void)[]}
 */
const waiting = []

/**
 * Call it before each step of long work. It returns a promise to await if the work should first yield to the event
 * loop.
 * @param {number} [now] by `performance.now()`, if the caller has just read it
 * @returns {Promise<void> | null}
 */
export function breakIfDue(now = performance.now()) {
  began ??= beginSlice(now)
  if (now - began < SLICE_MS) return null
  return new Promise((resolve) => waiting.push(resolve))
}

/** @param {number} now */
function beginSlice(now) {
  nextTask(() => {
    const wake = waiting.shift()
    began = wake ? beginSlice(performance.now()) : null
    wake?.()
  })
  return now
}
