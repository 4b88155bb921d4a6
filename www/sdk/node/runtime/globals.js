// Node's own globals. Test runners remove or replace them: an emulated DOM, fake timers, a context for each test file. The
// bundles for Node use these in place of the globals of the same names (scripts/bundle-sdk.mjs).
import { Buffer } from 'node:buffer'
import { performance as realPerformance } from 'node:perf_hooks'
import nodeTimers from 'node:timers'
import { URL } from 'node:url'
import util from 'node:util'
import { runInThisContext } from 'node:vm'
import { MessageChannel, MessagePort } from 'node:worker_threads'
import { realTimers } from './real-timers.js'

/** In Jest, the global object outside the test's context. @type {typeof globalThis} */
const outer = runInThisContext('globalThis')

/**
 * Fake timers may be on when the package is loaded. Those of Jest and Vitest keep the real thing on their clock.
 * @template {object} Owner @template {keyof Owner & string} Name @param {Owner} owner @param {Name} name
 * @returns {Owner[Name]}
 */
function real(owner, name) {
  const found = /** @type {Owner[Name] & { clock?: Record<string, Owner[Name]> }} */ (owner[name])
  return found.clock?.[`_${name}`] ?? found
}

const timers = realTimers(nodeTimers)
export const setTimeout = real(timers, 'setTimeout')
export const clearTimeout = real(timers, 'clearTimeout')
export const setInterval = real(timers, 'setInterval')
export const clearInterval = real(timers, 'clearInterval')
export const setImmediate = real(timers, 'setImmediate')
export const queueMicrotask = real(outer, 'queueMicrotask')
const nextTick = real(outer.process, 'nextTick')
/** The fake of node:test does not keep the real one. */
const now =
  'isMock' in outer.Date ? () => Math.floor(performance.timeOrigin + performance.now()) : real(outer, 'Date').now
export { nextTick as 'process.nextTick', now as 'Date.now' }

/** Sinon puts its own `now` on the object. @type {() => number} */
const sinceOrigin = Object.getPrototypeOf(realPerformance).now ?? realPerformance.now
export const performance = { timeOrigin: realPerformance.timeOrigin, now: sinceOrigin.bind(realPerformance) }
export const { TextEncoder, TextDecoder } = util
export const { structuredClone, atob, btoa } = outer
export { webcrypto as crypto } from 'node:crypto'
export { Buffer, MessageChannel, MessagePort, URL }

/** A DOM has its own, which Node's functions refuse. Bun and Deno lack this way to the real one. */
export const AbortController = /** @type {typeof globalThis.AbortController} */ (
  'bun' in process.versions || 'deno' in process.versions
    ? outer.AbortController
    : util.transferableAbortController().constructor
)
/** @param {number} ms */
function timeout(ms) {
  const controller = new AbortController()
  setTimeout(() => controller.abort(new outer.DOMException('The operation timed out', 'TimeoutError')), ms).unref()
  return controller.signal
}
export { timeout as 'AbortSignal.timeout' }

/** @param {(value: unknown) => boolean} is */
const classOf = (is) => ({ [Symbol.hasInstance]: is })

/** For the right side of `instanceof`: each context has its own classes, and a value may come from any. */
export const ofAnyContext = {
  ArrayBuffer: classOf(util.types.isArrayBuffer),
  Date: classOf(util.types.isDate),
  Error: classOf((value) => value instanceof Error || value instanceof outer.Error || util.types.isNativeError(value)),
  Map: classOf(util.types.isMap),
  Promise: classOf(util.types.isPromise),
  RegExp: classOf(util.types.isRegExp),
  Set: classOf(util.types.isSet),
  Uint8Array: classOf(util.types.isUint8Array),
  URL: classOf((value) => Object.prototype.toString.call(value) === '[object URL]'),
}
