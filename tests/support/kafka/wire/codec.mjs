// Writes and reads Kafka's messages as plain objects. A field that a version lacks is ignored, so one object can serve
// for all versions. Ids are in hex.
import assert from 'node:assert/strict'
import { int, joined } from '../raw-kafka.mjs'
import { schemaOf } from './schemas.mjs'

/**
 * A message, or any part of one. Its shape is known only at run time.
 * @typedef {ReturnType<typeof JSON.parse>} Value
 */

export const NO_ID = '0'.repeat(32)

/** @type {Record<string, number>} */
const INTEGER_BYTES = { i8: 1, i16: 2, u16: 2, i32: 4, BrokerId: 4, i64: 8, ProducerId: 8 }
const TEXTS = ['StrBytes', 'TopicName', 'GroupId', 'TransactionalId']
const BYTES = ['Bytes', 'SecretBytes']

/**
 * @param {number} value
 * @returns {Buffer}
 */
const varint = (value) => (value < 128 ? Buffer.of(value) : joined(Buffer.of(value | 128), varint(value >> 7)))

/** @param {number} value */
export function long(value) {
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64BE(BigInt(value))
  return bytes
}

/**
 * @param {string} wrapper
 * @param {string} type
 */
const inside = (wrapper, type) => (type.startsWith(`${wrapper}<`) ? type.slice(wrapper.length + 1, -1) : undefined)

/** @param {import('./schemas.mjs').Field} field */
function defaultOf({ type, initial }) {
  if (initial === 'i32::MAX') return 2 ** 31 - 1
  if (initial === 'true') return true
  if (initial && initial !== 'empty()') return Number(/-?\d+(?=\)?$)/.exec(initial)?.[0])
  return inside('Option', type) && !initial ? null : undefined
}

/** One message in one version. */
export class Codec {
  #message
  #version
  #structs
  /** @type {Buffer} */
  #unread = Buffer.alloc(0)

  /**
   * @param {string} message as in 'FetchRequest'
   * @param {number} version
   */
  constructor(message, version) {
    const { flexible, structs } = schemaOf(message)
    this.#message = message
    this.#version = version
    this.#structs = structs
    this.isFlexible = version >= flexible
  }

  /** @param {Value} body */
  encode(body) {
    return this.#write(this.#message, body)
  }

  /** @param {Buffer} bytes */
  decode(bytes) {
    this.#unread = bytes
    const body = this.#read(this.#message)
    assert.equal(this.#unread.length, 0, `bytes after the end of ${this.#message} ${this.#version}`)
    return body
  }

  /** @param {string} struct */
  #fields(struct) {
    return (this.#structs.get(struct) ?? []).filter(
      ({ first, last }) => first <= this.#version && this.#version <= last,
    )
  }

  /**
   * @param {string} type
   * @param {number} length -1 for null
   */
  #length(type, length) {
    return this.isFlexible ? varint(length + 1) : int(TEXTS.includes(type) ? 2 : 4, length)
  }

  /**
   * @param {string} declared
   * @param {Value} value
   * @returns {Buffer}
   */
  #write(declared, value) {
    const type = inside('Option', declared) ?? declared
    if (this.#structs.has(type)) {
      if (type === declared) return this.#writeStruct(type, value ?? {})
      return value ? joined(int(1, 1), this.#writeStruct(type, value)) : int(1, -1)
    }
    if (value === null) return this.#length(type, -1)
    if (INTEGER_BYTES[type]) return long(value ?? 0).subarray(-INTEGER_BYTES[type])
    if (type === 'bool') return int(1, value ? 1 : 0)
    if (type === 'f64') return Buffer.from(Float64Array.of(value).buffer).reverse()
    if (type === 'Uuid') return Buffer.from(value ?? NO_ID, 'hex')

    const item = inside('Vec', type)
    if (!item) return joined(this.#length(type, Buffer.byteLength(value ?? '')), value ?? '')
    const items = Array.from(value ?? [], (one) => this.#write(item, one))
    return joined(this.#length(type, items.length), ...items)
  }

  /**
   * @param {string} struct
   * @param {Value} value
   */
  #writeStruct(struct, value) {
    for (const name of Object.keys(value))
      assert.ok(
        this.#structs.get(struct)?.some((field) => field.name === name),
        `${struct} has no field ${name}`,
      )
    const fields = this.#fields(struct)
    const plain = fields
      .filter(({ tag }) => tag === undefined)
      .map((field) => this.#write(field.type, field.name in value ? value[field.name] : defaultOf(field)))
    if (!this.isFlexible) return joined(...plain)

    const tagged = fields.flatMap(({ tag, name, type }) => {
      if (tag === undefined || !(name in value)) return []
      const bytes = this.#write(type, value[name])
      return joined(varint(tag), varint(bytes.length), bytes)
    })
    return joined(...plain, varint(tagged.length), ...tagged)
  }

  /** @param {number} count */
  #take(count) {
    assert.ok(count <= this.#unread.length, `${this.#message} ${this.#version} ends early`)
    const bytes = this.#unread.subarray(0, count)
    this.#unread = this.#unread.subarray(count)
    return bytes
  }

  /** @returns {number} */
  #readVarint() {
    const [byte] = this.#take(1)
    return byte < 128 ? byte : byte - 128 + 128 * this.#readVarint()
  }

  /**
   * @param {string} declared
   * @returns {Value}
   */
  #read(declared) {
    const type = inside('Option', declared) ?? declared
    if (this.#structs.has(type)) return type !== declared && this.#read('i8') < 0 ? null : this.#readStruct(type)
    const size = INTEGER_BYTES[type]
    if (size === 8) return Number(this.#take(8).readBigInt64BE())
    if (size) return this.#take(size).readIntBE(0, size)
    if (type === 'bool') return this.#read('i8') !== 0
    if (type === 'f64') return this.#take(8).readDoubleBE()
    if (type === 'Uuid') return this.#take(16).toString('hex')

    const length = this.isFlexible ? this.#readVarint() - 1 : this.#read(TEXTS.includes(type) ? 'i16' : 'i32')
    if (length < 0) return null
    if (TEXTS.includes(type)) return String(this.#take(length))
    if (BYTES.includes(type)) return this.#take(length)
    const item = inside('Vec', type) ?? assert.fail(`the type ${type} is unknown`)
    return Array.from({ length }, () => this.#read(item))
  }

  /** @param {string} struct */
  #readStruct(struct) {
    const fields = this.#fields(struct)
    const plain = fields.filter(({ tag }) => tag === undefined)
    const value = Object.fromEntries(plain.map(({ name, type }) => [name, this.#read(type)]))
    for (let left = this.isFlexible ? this.#readVarint() : 0; left > 0; left--) {
      const tag = this.#readVarint()
      const size = this.#readVarint()
      const field = fields.find((one) => one.tag === tag)
      value[field?.name ?? `tag${tag}`] = field ? this.#read(field.type) : this.#take(size)
    }
    return value
  }
}
