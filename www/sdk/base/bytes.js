// Recognizes bytes without `instanceof`, which fails for the objects of an iframe or a `vm` context.

/**
 * The built-in type of a value, such as `Object` or `ArrayBuffer`.
 * @param {unknown} value
 */
export const tagOf = (value) => Object.prototype.toString.call(value).slice('[object '.length, -1)

/**
 * The bytes of a buffer, a typed array or a DataView, without a copy. Null for any other value.
 * @param {unknown} value
 * @returns {Uint8Array | null}
 */
export function asBytes(value) {
  if (value instanceof Uint8Array) return value
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
  const isBuffer = ['ArrayBuffer', 'SharedArrayBuffer'].includes(tagOf(value))
  return isBuffer ? new Uint8Array(/** @type {ArrayBuffer} */ (value)) : null
}
