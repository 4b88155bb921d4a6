// Vue and Svelte wrap the objects in their state in a Proxy, which has no private fields and can't be cloned or posted.
//
// Svelte wraps only plain objects and arrays. Vue also wraps class instances, unless they have a `Symbol.toStringTag`.
// Every class whose instances reach a program therefore needs that tag.
import { tagOf } from './bytes.js'

/**
 * A deep copy of objects and arrays, without their proxies. Other values, such as bytes, are not copied.
 * @template T
 * @param {T} value
 * @param {Map<unknown, unknown>} [copies] by original, for cycles
 * @returns {T}
 */
export function unproxied(value, copies = new Map()) {
  if (!Array.isArray(value) && tagOf(value) !== 'Object') return value
  if (!copies.has(value)) {
    const copy = Array.isArray(value) ? [] : {}
    copies.set(value, copy)
    const entries = Object.entries(Object(value)).map(([name, part]) => [name, unproxied(part, copies)])
    // An assignment would treat `__proto__` as the prototype.
    Object.defineProperties(copy, Object.getOwnPropertyDescriptors(Object.fromEntries(entries)))
  }
  return /** @type {T} */ (copies.get(value))
}
