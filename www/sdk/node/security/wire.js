// The fields of Kafka's protocol, as far as the requests that a port answers have them.

export const API = { saslHandshake: 17, apiVersions: 18, saslAuthenticate: 36, describeScram: 50, alterScram: 51 }

export const ERROR = {
  none: 0,
  unsupportedSaslMechanism: 33,
  illegalSaslState: 34,
  policyViolation: 44,
  saslAuthenticationFailed: 58,
  resourceNotFound: 91,
  duplicateResource: 92,
  unacceptableCredential: 93,
}

/** The last version and the first flexible one, by API key. */
export const VERSIONS = new Map([
  [API.saslHandshake, { last: 1, flexible: Infinity }],
  [API.saslAuthenticate, { last: 2, flexible: 2 }],
  [API.describeScram, { last: 0, flexible: 0 }],
  [API.alterScram, { last: 0, flexible: 0 }],
])

/** Each method throws a RangeError if the bytes are malformed. */
export class Reader {
  #bytes
  #at = 0
  #isFlexible

  /** @param {Buffer} bytes @param {boolean} isFlexible */
  constructor(bytes, isFlexible) {
    this.#bytes = bytes
    this.#isFlexible = isFlexible
  }

  /** @param {number} length */
  raw(length) {
    if (length < 0 || this.#at + length > this.#bytes.length) throw new RangeError('a field is beyond its frame')
    return this.#bytes.subarray(this.#at, (this.#at += length))
  }

  rest() {
    return this.raw(this.#bytes.length - this.#at)
  }

  /** @param {1 | 2 | 4} size in bytes */
  int(size) {
    return this.raw(size).readIntBE(0, size)
  }

  string() {
    return this.raw(this.#length(2)).toString()
  }

  bytes() {
    return this.raw(this.#length(4))
  }

  /** A null array is empty. @template T @param {() => T} read reads the fields of a structure */
  structures(read) {
    const items = []
    for (let left = this.#length(4); left > 0; left--) {
      items.push(read())
      this.tags()
    }
    return items
  }

  /** Skips the tagged fields. */
  tags() {
    for (let left = this.#isFlexible ? this.#varint() : 0; left > 0; left--) {
      this.#varint()
      this.raw(this.#varint())
    }
  }

  /** @param {2 | 4} size */
  #length(size) {
    return this.#isFlexible ? this.#varint() - 1 : this.int(size)
  }

  #varint() {
    for (let value = 0, shift = 0; shift < 35; shift += 7) {
      const [byte] = this.raw(1)
      value += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) return value
    }
    throw new RangeError('a varint is too long')
  }
}

export class Writer {
  /** @type {Uint8Array[]} */ #parts = []
  #isFlexible

  /** @param {boolean} isFlexible */
  constructor(isFlexible) {
    this.#isFlexible = isFlexible
  }

  /** @param {Uint8Array} bytes */
  raw(bytes) {
    this.#parts.push(bytes)
    return this
  }

  /** @param {1 | 2 | 4} size in bytes @param {number} value */
  int(size, value) {
    const bytes = Buffer.allocUnsafe(size)
    bytes.writeIntBE(value, 0, size)
    return this.raw(bytes)
  }

  /** @param {string | null} text */
  string(text) {
    return text === null ? this.#length(2, -1) : this.#length(2, Buffer.byteLength(text)).raw(Buffer.from(text))
  }

  /** @param {Uint8Array} bytes */
  bytes(bytes) {
    return this.#length(4, bytes.length).raw(bytes)
  }

  /** @template T @param {T[]} items @param {(item: T) => Writer} write */
  array(items, write) {
    this.#length(4, items.length)
    for (const item of items) write(item)
    return this
  }

  /** No tagged fields. */
  tags() {
    return this.#isFlexible ? this.int(1, 0) : this
  }

  /** All that was written, after its length. */
  frame() {
    const frame = Buffer.concat([Buffer.alloc(4), ...this.#parts])
    frame.writeInt32BE(frame.length - 4)
    return frame
  }

  /** @param {2 | 4} size @param {number} length */
  #length(size, length) {
    if (!this.#isFlexible) return this.int(size, length)
    const bytes = []
    let rest = length + 1
    for (; rest >= 0x80; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80)
    return this.raw(Uint8Array.of(...bytes, rest))
  }
}

/**
 * Reads a request's header, and writes that of its response. Throws a RangeError for an API or a version that is not in
 * VERSIONS.
 * @param {Buffer} frame with its length
 */
export function openRequest(frame) {
  const header = new Reader(frame.subarray(4), false)
  const [key, version, correlationId] = [header.int(2), header.int(2), header.int(4)]
  const versions = VERSIONS.get(key)
  if (!versions || version < 0 || version > versions.last) throw new RangeError('the request is not served here')
  // The client id.
  header.raw(Math.max(0, header.int(2)))
  const isFlexible = version >= versions.flexible
  const from = new Reader(header.rest(), isFlexible)
  from.tags()
  return { key, version, from, to: new Writer(isFlexible).int(4, correlationId).tags() }
}

/** @typedef {ReturnType<typeof openRequest>} Request */
