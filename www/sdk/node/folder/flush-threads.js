// Flushes files without blocking the broker's thread. `fs.fdatasync` would do that in Node's thread pool, where a flush
// waits behind all of the program's own hashing, compressing and reading. So a broker has threads of its own.
import fs from 'node:fs'
import { promisify } from 'node:util'
import { Worker } from 'node:worker_threads'

/**
 * @typedef {'fsync' | 'fdatasync'} FlushCall
 * @typedef {object} Flush
 * @property {FlushCall} call
 * @property {number} descriptor
 * @property {(error: Error | null) => void} end
 */

/** A thread's script. Each of its messages says that it is free, and how its last flush has failed. */
const SCRIPT = `
const fs = require('node:fs')
const { parentPort } = require('node:worker_threads')
parentPort.on('message', ([call, descriptor]) => {
  try {
    fs[call + 'Sync'](descriptor)
    parentPort.postMessage({ flushFailure: null })
  } catch ({ message, code, errno, syscall }) {
    parentPort.postMessage({ flushFailure: { message, code, errno, syscall } })
  }
})
parentPort.postMessage({ flushFailure: null })`

/** A thread takes about 8 MB, so another one starts only when flushes have waited for one this many ms in all. */
const WAIT_PER_THREAD_MS = 100
/** Deno's threads share no descriptors, and its own calls don't wait for a small pool. */
const IS_DENO = 'deno' in process.versions

/** The threads that flush one broker's files. They end with the broker's thread. */
export class FlushThreads {
  #countMax
  /**
   * Each thread with its flush, or with null if it is free. A thread that is starting has undefined.
   * @type {Map<Worker, Flush | null | undefined>}
   */
  #threads = new Map()
  /** @type {(Flush & { since: number })[]} */
  #waiting = []
  #waitedMs = 0

  /** @param {number} countMax */
  constructor(countMax) {
    this.#countMax = countMax
    if (!IS_DENO) this.#startThread()
  }

  /**
   * @param {FlushCall} call
   * @param {number} descriptor must stay open until the promise settles
   * @returns {Promise<void>}
   */
  flush(call, descriptor) {
    if (IS_DENO) return promisify(fs[call])(descriptor)
    return new Promise((resolve, reject) => {
      if (this.#threads.size === 0) this.#startThread()
      this.#waiting.push({ call, descriptor, since: performance.now(), end: (e) => (e ? reject(e) : resolve()) })
      this.#dispatch()
    })
  }

  close() {
    for (const thread of this.#threads.keys()) void thread.terminate()
  }

  #dispatch() {
    for (const [thread, current] of this.#threads) {
      const flush = current === null && this.#waiting.shift()
      if (!flush) continue
      this.#threads.set(thread, flush)
      thread.postMessage([flush.call, flush.descriptor])
    }
  }

  /**
   * Counts the time for which the next flush has waited, and starts another thread if that pays.
   * @param {number} since
   */
  #countWait(since) {
    this.#waitedMs += performance.now() - since
    if (this.#waitedMs < WAIT_PER_THREAD_MS) return
    this.#waitedMs = 0
    if (this.#threads.size >= this.#countMax || [...this.#threads.values()].includes(undefined)) return
    try {
      this.#startThread()
    } catch {
      // The system allows no more threads, so those that run go on.
    }
  }

  #startThread() {
    const thread = new Worker(SCRIPT, { eval: true, name: 'tabmq flush', execArgv: [] })
    this.#threads.set(thread, undefined)
    thread.on('message', (/** @type {{ flushFailure?: NodeJS.ErrnoException | null } | null} */ message) => {
      const failure = message?.flushFailure
      // `node --watch` sends messages of its own through this port.
      if (failure === undefined) return
      const flush = this.#threads.get(thread)
      const [next] = this.#waiting
      this.#threads.set(thread, null)
      this.#dispatch()
      flush?.end(failure && Object.assign(new Error(failure.message), failure))
      if (flush && next) this.#countWait(next.since)
    })

    // A process that lacks descriptors can't start a thread. The others go on, or else the next flush tries again.
    let cause = new Error('the thread that flushes has ended')
    thread.on('error', (/** @type {Error} */ error) => (cause = error))
    thread.on('exit', () => {
      this.#threads.get(thread)?.end(cause)
      this.#threads.delete(thread)
      if (this.#threads.size === 0) for (const { end } of this.#waiting.splice(0)) end(cause)
    })
  }
}
