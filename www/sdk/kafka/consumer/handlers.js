// Detects whether a call comes from inside a consumer's handler. `stop` waits for the handlers, so a handler that
// awaits `stop` would otherwise deadlock.
//
// Browsers have no AsyncLocalStorage. But in V8, the stack of an async function includes the functions that await it,
// so each handler is called through a function with a unique name. Other engines show only the calls since the last
// `await`. There a stop is treated as coming from outside, but it resolves early enough for a handler that awaits it to
// finish its record.
import { sleep } from '../../platform/index.js'

/** How long a call waits for a handler that has made it, and may be awaiting it, in ms. */
const SELF_WAIT_MS = 500

/**
 * A handler, or the body of a `for await`.
 * @typedef {Object} Handler
 * @property {string} frame a text that is in the stack of its calls
 * @property {Handlers} owner
 * @property {number} waits the number of stops that it waits for
 */

/**
 * The handlers that work on a record, of all consumers.
 * @type {Set<Handler>}
 */
const working = new Set()
/**
 * The stops that go on after their call has resolved, each with the signal of its cluster.
 * @type {Map<Promise<unknown>, AbortSignal>}
 */
const backgroundStops = new Map()
let count = 0

/** The handlers of one consumer. */
export class Handlers {
  #parts
  /** True while the body of a loop begins a stop, and may go on to finish its record. */
  isLoopStopping = false

  /**
   * Resolves with false if the current stop takes all of `patienceMs`.
   * @type {Promise<boolean> | null}
   */
  #isInTime = null

  /** True while a handler runs that has not reached its first `await`. */
  #isCalling = false

  /**
   * @param {{ closed: AbortSignal, stop: () => Promise<void>, abandonLoop: () => void, patienceMs: number }} parts
   *   closed: the cluster's; abandonLoop: gives back the record that the body of a loop has; patienceMs: how long a
   *   stop waits for a handler if the engine does not show who has called it
   */
  constructor(parts) {
    this.#parts = parts
  }

  /**
   * Wraps the program's handler, so that its calls can be recognized in a stack. The wrapper is for the records of one
   * partition, which it gets one at a time.
   * @template Payload, Result
   * @param {(payload: Payload) => Result} handle
   */
  marked(handle) {
    const frame = `tabmqHandler${++count}_`
    const handler = { frame, owner: this, waits: 0 }
    return {
      /** @param {Payload} payload */
      async [frame](payload) {
        working.add(handler)
        try {
          return await handler.owner.call(handle, payload)
        } finally {
          working.delete(handler)
        }
      },
    }[frame]
  }

  /**
   * Calls a handler. A stop that it begins before its first `await` is recognized in every engine.
   * @template Payload, Result
   * @param {(payload: Payload) => Result} handle
   * @param {Payload} payload
   */
  call(handle, payload) {
    this.#isCalling = true
    try {
      return handle(payload)
    } finally {
      this.#isCalling = false
    }
  }

  /**
   * For `[Symbol.asyncIterator]`. The body of a `for await` counts as a handler. A program that calls `next` itself
   * does not, because it may never call it again.
   * @template {AsyncGenerator} Records
   * @param {(inBody: (hasRecord: boolean) => void) => Records} iterate its records say when the program has one
   * @param {{ isAwaited?: boolean }} [stops] isAwaited: a stop waits for the program's record, so every caller counts
   */
  loop(iterate, { isAwaited = false } = {}) {
    const [, , , caller = ''] = stackFrames()
    const handler = { frame: /^.*@.*:\d+:\d+ /.exec(caller)?.[0] ?? '', owner: this, waits: 0 }

    let isLoop = false
    const records = iterate(
      (hasRecord) => void (hasRecord && (isLoop || isAwaited) ? working.add(handler) : working.delete(handler)),
    )

    return Object.defineProperty(records, 'next', {
      configurable: true,
      get() {
        // `for await` reads `next` at the place where it gets the iterator.
        isLoop = handler.frame !== '' && stackFrames()[2] === caller
        Reflect.deleteProperty(records, 'next')
        return records.next
      },
    })
  }

  /**
   * Runs work that waits for this consumer's handlers, such as a stop. If one of those handlers awaits the result, this
   * resolves at once, and the work goes on in the background.
   * @param {() => Promise<void>} work
   */
  async settle(work) {
    const isOwn = (/** @type {Handler} */ { owner }) => owner === this
    const isInside = this.#isCalling || callingHandlers().some(isOwn)
    const done = isInside ? this.#keepingLoop(work) : work()

    // After an `await`, the stack has only the functions that await this one. The second `await` is for a caller that
    // returns this promise instead of awaiting it.
    await null
    await null
    const waiters = callingHandlers()
    for (const waiter of waiters) waiter.waits++
    if (isInside && waiters.length === 0) this.#parts.abandonLoop()

    const own = () => [...working].filter(isOwn)
    try {
      // The handlers of two consumers may wait for each other, too.
      if (waiters.length > 0 && own().some(({ waits }) => waits > 0)) return this.#continueInBackground(done)

      const isCallerUnknown = own().length > 0 && !(await hasAsyncStacks())
      if (isCallerUnknown) {
        const isInTime = this.#endsInTime(done)
        if (!(await (isInside ? endsWithin(done) : isInTime)) && own().length > 0)
          return this.#continueInBackground(done)
      }
      await done
    } finally {
      for (const waiter of waiters) waiter.waits--
    }
  }

  /**
   * Resolves with true if a stop ends within `patienceMs`. All calls during one stop share that deadline, so that a
   * handler can await several of them.
   * @param {Promise<void>} done
   */
  #endsInTime(done) {
    if (!this.#isInTime) {
      const forget = () => (this.#isInTime = null)
      done.then(forget, forget)
      this.#isInTime = endsWithin(done, this.#parts.patienceMs)
    }
    return this.#isInTime
  }

  /** @param {() => Promise<void>} stop */
  #keepingLoop(stop) {
    this.isLoopStopping = true
    const done = stop()
    this.isLoopStopping = false
    return done
  }

  /** @param {Promise<void>} work its failures are reported by CRASH */
  #continueInBackground(work) {
    const done = work.catch(() => {}).finally(() => backgroundStops.delete(done))
    backgroundStops.set(done, this.#parts.closed)
  }

  /**
   * Closes a cluster. A handler that awaits this finishes its record first, and so does one that has stopped its
   * consumer.
   * @param {AbortSignal} closed the cluster's
   * @param {() => void | Promise<void>} close
   */
  static async close(closed, close) {
    const stops = () => [...backgroundStops].flatMap(([done, signal]) => (signal === closed ? [done] : []))
    if (callingHandlers().length === 0 && stops().length === 0) return close()

    // As in `settle`, these leave only the awaiting functions in the stack.
    await null
    await null
    const waiters = callingHandlers()
    for (const { owner } of waiters)
      if (owner.#parts.closed === closed) owner.#continueInBackground(owner.#keepingLoop(owner.#parts.stop))
    if (stops().length === 0) return close()

    const done = Promise.all(stops())
    if (waiters.length === 0 && ((await endsWithin(done)) || (await hasAsyncStacks()))) return close()
    void done.then(close)
  }
}

/** The lines of the current stack, beginning with this function. */
function stackFrames() {
  const { prepareStackTrace, stackTraceLimit } = /** @type {Record<string, unknown>} */ (/** @type {unknown} */ (Error))
  // Where Error is frozen, `Reflect.set` does nothing.
  Reflect.set(Error, 'stackTraceLimit', 1000)
  Reflect.set(Error, 'prepareStackTrace', (/** @type {Error} */ _, /** @type {NodeJS.CallSite[]} */ sites) =>
    sites.map(frameOf).join('\n'),
  )
  try {
    return String(new Error().stack).split('\n')
  } finally {
    Reflect.set(Error, 'prepareStackTrace', prepareStackTrace)
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  }
}

/**
 * One line of a stack: the function, a space, and the position in that function.
 * @param {NodeJS.CallSite} site
 */
function frameOf(site) {
  const start = [site.getFileName(), site.getEnclosingLineNumber?.(), site.getEnclosingColumnNumber?.()].join(':')
  return `${site.getFunctionName()}@${start} ${site.getLineNumber()}:${site.getColumnNumber()}`
}

/** The handlers in the stack. Loops in the same function can't be told apart, so there may be several. */
function callingHandlers() {
  if (working.size === 0) return []
  const stack = stackFrames().join('\n')
  return [...working].filter(({ frame }) => frame !== '' && stack.includes(frame))
}

/** True if the engine's stacks include the functions that await the current one. */
async function hasAsyncStacks() {
  const stack = async () => {
    await null
    return stackFrames().join()
  }
  const name = 'tabmqProbe'
  const probe = { [name]: async () => (await stack()).includes(name) }
  return probe[name]()
}

/**
 * True if the work ends within `ms`.
 * @param {Promise<unknown>} work
 */
async function endsWithin(work, ms = SELF_WAIT_MS) {
  const ended = new AbortController()
  const end = () => ended.abort()
  work.then(end, end)
  await sleep(ms, ended.signal)
  return ended.signal.aborted
}
