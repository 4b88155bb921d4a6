// A Kafka client that sends the bytes that it is told to.
import { once } from 'node:events'
import { socketTo, until } from '../node.mjs'

/**
 * @param {number} size in bytes
 * @param {number} value
 */
export function int(size, value) {
  const bytes = Buffer.alloc(size)
  bytes.writeIntBE(value, 0, size)
  return bytes
}

/** @param {(Buffer | string)[]} parts */
export const joined = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)))
/**
 * After its length.
 * @param {number} size of the length
 * @param {Buffer | string} bytes
 */
export const sized = (size, bytes) => joined(int(size, Buffer.byteLength(bytes)), bytes)
/**
 * @param {number} value
 * @returns {Buffer}
 */
const varint = (value) => (value < 128 ? Buffer.of(value) : joined(Buffer.of(value | 128), varint(value >> 7)))
/** @param {Buffer | string} bytes */
const compact = (bytes) => joined(varint(Buffer.byteLength(bytes) + 1), bytes)
const TAGS = '\0'
/** @param {Buffer[]} items */
const structures = (items) => joined(varint(items.length + 1), Buffer.concat(items.map((item) => joined(item, TAGS))))

/**
 * A frame with the correlation id 7.
 * @param {number} key
 * @param {number} version
 * @param {(Buffer | string)[]} body
 */
export const request = (key, version, ...body) =>
  sized(4, joined(int(2, key), int(2, version), int(4, 7), sized(2, 'raw'), ...body))

export const METADATA = request(3, 1, int(4, 0))
export const VERSIONS = request(18, 0)
/** Produce 3 of 1,000 bytes for a topic that does not exist. They count for a quota all the same. */
export const PRODUCE = request(
  0,
  3,
  int(2, -1),
  int(2, 1),
  int(4, 1000),
  int(4, 1),
  sized(2, 'none'),
  int(4, 1),
  int(4, 0),
  sized(4, Buffer.alloc(1000)),
)
/**
 * CreateTopics 2, with one replica.
 * @param {string} name
 */
export const createTopic = (name) =>
  request(19, 2, int(4, 1), sized(2, name), int(4, 1), int(2, 1), int(4, 0), int(4, 0), int(4, 30_000), '\0')
/**
 * AlterClientQuotas 1.
 * @param {string} user
 * @param {Record<string, number>} values
 */
export function quota(user, values) {
  const ops = Object.entries(values).map(([key, value]) =>
    joined(compact(key), Buffer.from(Float64Array.of(value).buffer).reverse(), '\0'),
  )
  const entity = structures([joined(compact('user'), compact(user))])
  return request(49, 1, TAGS, structures([joined(entity, structures(ops))]), '\0', TAGS)
}
/** @param {string} mechanism */
export const handshake = (mechanism, version = 1) => request(17, version, sized(2, mechanism))
/** @param {string} token */
export const authenticate = (token, version = 1) =>
  version < 2 ? request(36, version, sized(4, token)) : request(36, version, TAGS, compact(token), TAGS)
/** @param {string[]} names */
export const describe = (...names) => request(50, 0, TAGS, structures(names.map(compact)), TAGS)

/**
 * @typedef {object} Change
 * @property {string} name
 * @property {number} [type]
 * @property {number} [iterations]
 * @property {string} [salt]
 * @property {Buffer} [salted]
 */
/** @param {{ deletions?: Change[], upsertions?: Change[] }} changes */
export function alter({ deletions = [], upsertions = [] }) {
  const target = (/** @type {Change} */ { name, type = 1 }) => joined(compact(name), int(1, type))
  const upsertion = (/** @type {Change} */ { iterations = 4096, salt = 'salt', salted = Buffer.alloc(32), ...rest }) =>
    joined(target(rest), int(4, iterations), compact(salt), compact(salted))
  return request(51, 0, TAGS, structures(deletions.map(target)), structures(upsertions.map(upsertion)), TAGS)
}

export class Raw {
  #bytes = Buffer.alloc(0)
  isClosed = false

  /** @param {string} address */
  constructor(address) {
    this.socket = socketTo(address).setNoDelay()
    this.socket.on('data', (/** @type {Buffer} */ chunk) => (this.#bytes = Buffer.concat([this.#bytes, chunk])))
    this.socket.on('close', () => (this.isClosed = true))
  }

  /** The next frame without its length; null if the connection ends first. */
  async next() {
    const isWhole = () => this.#bytes.length >= 4 && this.#bytes.length >= 4 + this.#bytes.readInt32BE()
    await until('a frame or the end', () => isWhole() || this.isClosed)
    if (!isWhole()) return null
    const frame = this.#bytes.subarray(4, 4 + this.#bytes.readInt32BE())
    this.#bytes = this.#bytes.subarray(4 + frame.length)
    return frame
  }

  /** @param {Buffer} frame */
  ask(frame) {
    this.socket.write(frame)
    return this.next()
  }

  async close() {
    if (!this.isClosed) await once(this.socket.destroy(), 'close')
  }
}
