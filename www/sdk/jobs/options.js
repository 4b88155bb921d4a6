// The validation rules and defaults for the options of jobs and workers.
import {
  DAY_MS,
  INT_MAX,
  TabmqOptionError,
  abortSignal,
  by,
  check,
  flag,
  flattened,
  oneOf,
  whole,
} from '../base/index.js'
import { fieldsOf } from './frames.js'

const COUNT_MAX = 1e6
/** The states of a job, in the order in which the server reports their counts. */
export const STATES = /** @type {const} */ (['waiting', 'delayed', 'active', 'failed'])

const DEFAULTS = { attempts: 5, backoff: 1000, delay: 0, maxInterruptions: 25 }

/** @typedef {typeof DEFAULTS} Defaults */

/** @param {Defaults} defaults */
export const jobRules = (defaults) => ({
  attempts: by(whole(1, COUNT_MAX), defaults.attempts),
  backoff: by(whole(0, DAY_MS), defaults.backoff),
  // A delayed exchange takes a delay of 32 bits of milliseconds, which is about 49 days.
  delay: by(whole(0, 49 * DAY_MS), defaults.delay),
  maxInterruptions: by(whole(1, COUNT_MAX), defaults.maxInterruptions),
})

/** @type {{ note: string | null, options: Defaults }} */
let lastParsed = { note: null, options: DEFAULTS }

/**
 * Parses a job's stored options, and throws if they are invalid. The last result is cached, because most jobs have the
 * same options as the job before.
 * @param {string | null} note the options as JSON
 */
export function storedOptions(note) {
  if (note !== lastParsed.note) lastParsed = { note, options: check(fieldsOf(note), jobRules(DEFAULTS)) }
  return lastParsed.options
}

export const OPEN_RULES = { ...jobRules(DEFAULTS), persist: by(flag, true), signal: abortSignal }

/** @type {import('../base/options.js').Rule<string | undefined>} */
export const ID = {
  check: (v) => v === undefined || (typeof v === 'string' && /^[^\p{Surrogate}]{1,1000}$/u.test(v)),
  want: 'a text of 1 to 1000 characters',
}

export const LIMIT = whole(0, INT_MAX)
export const LIST_RULES = { state: oneOf(...STATES), limit: LIMIT }

/** @type {import('../base/options.js').Rule<number[]>} */
const STATUSES = {
  check: (v) => Array.isArray(v) && [...v].every((status) => Number.isInteger(status) && status >= 400 && status < 600),
  want: 'an array of statuses from 400 to 599',
}

export const WORK_RULES = {
  concurrency: by(whole(1, 10000), 1),
  timeout: whole(1, DAY_MS),
  stallTimeout: whole(1, DAY_MS),
  pauseOnStatus: by(STATUSES, []),
  waitWhileOffline: by(flag, false),
  strictResponses: by(flag, false),
  signal: abortSignal,
}

/**
 * Runs `work`, and rethrows an option error as the class that 'tabmq' exports. This bundle has its own copies of the
 * error classes, for which a program's `instanceof` would fail.
 * @template T
 * @param {import('../messages.js').JobsLink} link
 * @param {() => T} work
 */
export function checked(link, work) {
  try {
    return work()
  } catch (error) {
    throw error instanceof TabmqOptionError ? link.restored(flattened(error)) : error
  }
}
