// A page's own timers. Tests replace them with fake ones, which must not stop tabmq. The bundles for browsers use these
// in place of the globals of the same names (scripts/bundle-sdk.mjs).
import { unfaked } from '../clocks/index.js'

/**
 * The real global of this name, even if fake timers are already on when the package is loaded.
 * @template {keyof typeof globalThis} Name
 * @param {Name} name
 * @returns {(typeof globalThis)[Name]}
 */
function real(name) {
  const found = unfaked(globalThis, name)
  return typeof found === 'function' ? found.bind(globalThis) : found
}

export const setTimeout = /* @__PURE__ */ real('setTimeout')
export const clearTimeout = /* @__PURE__ */ real('clearTimeout')
export const setInterval = /* @__PURE__ */ real('setInterval')
export const clearInterval = /* @__PURE__ */ real('clearInterval')
export const queueMicrotask = /* @__PURE__ */ real('queueMicrotask')
export const performance = /* @__PURE__ */ real('performance')
