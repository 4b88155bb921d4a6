// A model of a framework's reactive state, for Node and pages. It needs no download.

/**
 * Wraps what Vue wraps, except Maps and Sets. That includes all that Svelte wraps.
 * @template T
 * @param {T} value
 * @returns {T}
 */
export function reactive(value) {
  const isWrapped =
    /^\[object (Object|Array)]$/.test(Object.prototype.toString.call(value)) && Object.isExtensible(value)
  return isWrapped ? new Proxy(Object(value), { get: (...access) => reactive(Reflect.get(...access)) }) : value
}
