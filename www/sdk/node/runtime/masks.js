// A browser masks all that it sends through a WebSocket (RFC 6455, 5.3). ws undoes that byte by byte, unless it finds
// the native package bufferutil. The build gives it this file instead, which takes four bytes at a time.

/**
 * @param {Uint8Array} bytes changed in place
 * @param {Uint8Array} key four bytes
 */
export function unmask(bytes, key) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const word = key[0] | (key[1] << 8) | (key[2] << 16) | (key[3] << 24)
  const whole = bytes.length & ~3
  for (let at = 0; at < whole; at += 4) view.setInt32(at, view.getInt32(at, true) ^ word, true)
  for (let at = whole; at < bytes.length; at++) bytes[at] ^= key[at & 3]
}

/**
 * @param {Uint8Array} source
 * @param {Uint8Array} key
 * @param {Uint8Array} target
 * @param {number} at
 * @param {number} length
 */
export function mask(source, key, target, at, length) {
  target.set(source.subarray(0, length), at)
  unmask(target.subarray(at, at + length), key)
}
