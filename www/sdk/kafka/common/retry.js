// kafkajs's `retry` options: exponential backoff with jitter and a limit.
import { DAY_MS, by, check, func, jittered, retryDelay, whole } from '../../base/index.js'

const UNRECOVERABLE = ['RangeError', 'ReferenceError', 'SyntaxError', 'TypeError']

/** @type {import('../../base/options.js').Rule<number>} */
const count = {
  check: (v) => v === Infinity || (Number.isInteger(v) && v >= 0),
  want: 'a whole number from 0, or Infinity',
}

export const ratio = {
  check: (/** @type {any} */ v) => typeof v === 'number' && v >= 0 && v <= 1000,
  want: 'a number from 0 to 1000',
}

/**
 * @param {any} [given] kafkajs's names
 * @returns {{ retries: number, initialRetryTime: number, maxRetryTime: number, factor: number, multiplier: number,
 *   restartOnFailure?: (error: Error) => Promise<boolean> }} times in ms
 */
export function retryOptions(given = {}) {
  return check(given, {
    retries: by(count, 5),
    initialRetryTime: by(whole(0, DAY_MS), 300),
    maxRetryTime: by(whole(0, DAY_MS), 30000),
    factor: by(ratio, 0.2),
    multiplier: by(ratio, 2),
    restartOnFailure: by(func, undefined),
  })
}

/** As in kafkajs, these errors are bugs in the program, which a retry does not help. @param {any} error */
export function isRecoverable(error) {
  return error?.retriable !== false && !UNRECOVERABLE.includes(error?.name)
}

/** The pauses between the attempts of one operation. */
export class Backoff {
  #options
  #pause
  /** The number of retries. */
  count = 0

  /** @param {ReturnType<typeof retryOptions>} options */
  constructor(options) {
    this.#options = options
    this.#pause = this.#around(options.initialRetryTime)
  }

  #around(/** @type {number} */ ms) {
    return Math.ceil(jittered(ms, this.#options.factor))
  }

  /** The time until the next attempt in ms. The first call returns the first pause. */
  get pause() {
    return this.#pause
  }

  get isExhausted() {
    return this.count >= this.#options.retries
  }

  /** Notes that another attempt begins after `pause`. */
  next() {
    this.count++
    // As in kafkajs, each pause grows from the previous one, with its jitter.
    this.#pause = retryDelay(1, this.#around(this.#pause), this.#options.maxRetryTime, this.#options.multiplier)
  }
}
