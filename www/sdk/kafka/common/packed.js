// Packs records for the Rust clients, and unpacks records from them: all bytes in one array, all numbers in another.
// src/hosts/web/packed.rs has the other side, and describes the layout.
import {
  TabmqOptionError,
  Value,
  asBytes,
  entriesOf,
  givenPartitionOf,
  keepHeaderNames,
  tagOf,
  timeOf,
} from '../../base/index.js'

const utf8 = new TextEncoder()
const fromUtf8 = new TextDecoder('utf-8', { ignoreBOM: true })
const NO_BYTES = new Uint8Array(0)
/** A shorter text is copied without the encoder if it is ASCII: a call of that costs more, above all in a browser. */
const SHORT_TEXT = globalThis.process?.versions?.node ? 48 : 256
/** The buffer of the last calls, unless it had more bytes than this. New memory costs more than the copy into it. */
const SPARE_BYTES_MAX = 4 * 1024 * 1024
let spare = NO_BYTES
/** A file can only be read asynchronously, so later sends would overtake it. */
const FILE_HINT = '. Pass await file.arrayBuffer(), or use tabmq/jobs, which stores files.'
const JSON_HINT = '. Convert a number or an object with JSON.stringify.'
/** JSON would turn a Map or a promise into `{}`. */
const JSON_TAGS = ['Object', 'Array', 'Number', 'Boolean']
/** The wasm memory that a call needs beside its records, in bytes. */
const CALL_WEIGHT = 1024
/** The wasm memory that a record needs for each of its numbers, in bytes. */
const NUMBER_WEIGHT = 24
/** How many numbers a call has before those of its topics. */
const CALL_NUMBERS = 6
/** How many numbers a record has. */
export const RECORD_NUMBERS = 5
/** The largest number whose varint has one byte. */
const ONE_BYTE_MAX = 63
/** So many of a record's header names are compared with those of the record before. */
const LAST_NAMES_MAX = 64

/**
 * One call of a producer.
 * @typedef {Object} Call
 * @property {{ topic: string, messages: any[] }[]} topics
 * @property {number} acks
 * @property {number} compression
 * @property {number} [timeout] ms
 * @property {(args: import('../../index.js').PartitionerArgs) => number | undefined} [choose] the program's partitioner
 */

/**
 * Consecutive records of a call for one topic, packed.
 * @typedef {Object} Slice
 * @property {string} topic
 * @property {number} first the position of the first record in the call, counted through all topics
 * @property {number} count
 * @property {number[]} numbers
 * @property {Uint8Array} bytes
 */

/**
 * An estimate of the wasm memory that a call needs, in bytes.
 * @param {number} numbers
 * @param {number} bytes
 */
const weightOf = (numbers, bytes) => CALL_WEIGHT + numbers * NUMBER_WEIGHT + bytes

/** kafkajs's messages for `ProducerHost.send`. */
export class Calls {
  #bytes = NO_BYTES
  /** @type {number[]} */ #numbers = []
  /** @type {string[]} */ #names = []
  #size = 0
  /** Where the last call begins. */
  #last = { numbers: 0, size: 0, weight: 0 }
  /**
   * While a call is added, the text that each position among a record's headers had last. Many headers are the same in
   * all records, and a copy of their bytes costs less than encoding them.
   * @type {{ name: string, value: string, start: number, end: number }[]}
   */
  #lastHeaders = []
  /** The sum of the calls' weights: see `weightOf`. */
  weight = 0

  get isEmpty() {
    return this.#numbers.length === 0
  }

  /**
   * Adds a call, and returns its weight. If it is invalid, this throws and adds nothing.
   * @param {number} id
   * @param {Call} call
   */
  add(id, call) {
    const [numbers, size] = [this.#numbers.length, this.#size]
    try {
      this.#numbers.push(id, call.acks, call.compression, call.timeout ?? NaN, 0, call.topics.length)
      for (const { topic, messages } of call.topics) {
        this.#numbers.push(this.#place(topic), messages.length)
        for (const message of messages) this.#put(message)
      }
    } catch (error) {
      this.#numbers.length = numbers
      this.#size = size
      throw error
    } finally {
      this.#lastHeaders = []
    }

    const weight = weightOf(this.#numbers.length - numbers, this.#size - size)
    this.#last = { numbers, size, weight }
    this.weight += weight
    return weight
  }

  /**
   * Takes back the call that was just added.
   * @param {number} weightMax a slice ends with the record that reaches this weight
   * @returns {Slice[]}
   */
  detach(weightMax) {
    const numbers = this.#numbers
    const slices = []
    let n = this.#last.numbers + CALL_NUMBERS
    let at = this.#last.size
    let index = 0
    while (n < numbers.length) {
      const topic = this.#names[numbers[n++]]
      const end = index + numbers[n++]
      while (index < end) {
        const from = { n, at, index }
        do {
          at += sizeOfRecord(numbers, n)
          n += RECORD_NUMBERS
        } while (++index < end && weightOf(n - from.n, at - from.at) < weightMax)

        const bytes = this.#bytes.slice(from.at, at)
        slices.push({ topic, first: from.index, count: index - from.index, numbers: numbers.slice(from.n, n), bytes })
      }
    }

    numbers.length = this.#last.numbers
    this.#size = this.#last.size
    this.weight -= this.#last.weight
    return slices
  }

  /**
   * Adds a slice as a call, and returns its weight.
   * @param {number} id
   * @param {Slice} slice
   * @param {Omit<Call, 'topics'>} options
   * @param {number} waited the ms since the program made the call
   */
  addSlice(id, { topic, count, numbers, bytes }, { acks, compression, timeout }, waited) {
    this.#numbers.push(id, acks, compression, timeout ?? NaN, waited, 1, this.#place(topic), count)
    for (const number of numbers) this.#numbers.push(number)
    this.#roomFor(bytes.length).set(bytes, this.#size)
    this.#size += bytes.length

    const weight = weightOf(numbers.length, bytes.length)
    this.weight += weight
    return weight
  }

  /**
   * Takes everything that was added, in the form that `ProducerHost.send` needs. The bytes last until the next `add` of
   * any producer.
   * @param {boolean} hasBacklog true if more calls wait outside the wasm
   * @param {number[]} cancelled the numbers of calls that the program has cancelled
   * @returns {[Uint8Array, Float64Array, string[]]}
   */
  take(hasBacklog, cancelled) {
    const bytes = this.#bytes.subarray(0, this.#size)
    if (this.#bytes.length <= SPARE_BYTES_MAX) spare = this.#bytes
    const head = [Number(hasBacklog), cancelled.length, ...cancelled]
    const numbers = new Float64Array(head.length + this.#numbers.length)
    numbers.set(head)
    numbers.set(this.#numbers, head.length)
    const names = this.#names
    this.#bytes = NO_BYTES
    this.#numbers = []
    this.#names = []
    this.#size = 0
    this.weight = 0
    return [bytes, numbers, names]
  }

  /** @param {string} topic */
  #place(topic) {
    const place = this.#names.indexOf(topic)
    return place >= 0 ? place : this.#names.push(topic) - 1
  }

  /** @param {any} message */
  #put(message) {
    if (message === null || typeof message !== 'object')
      throw new TabmqOptionError('messages', 'must be a list of objects')
    // V8 gives each `{ ...other, field }` a shape of its own, on which `message.key` takes ten times as long as this.
    const key = Reflect.get(message, 'key')
    const value = Reflect.get(message, 'value')
    const headers = Reflect.get(message, 'headers')
    if (value === undefined) throw new TabmqOptionError('value', 'must be a string, bytes or null')
    this.#numbers.push(
      partitionNumber(Reflect.get(message, 'partition')),
      timeOf(Reflect.get(message, 'timestamp')),
      this.#piece('key', key),
      this.#piece('value', value),
      headers ? this.#headers(headers) : 0,
    )
  }

  /**
   * Adds headers as they are in a batch, and returns their length in bytes.
   * @param {any} headers
   */
  #headers(headers) {
    const start = this.#openVarint()
    let count = 0
    // The usual object needs no list of pairs.
    const names = typeof headers === 'object' && !(Symbol.iterator in headers) ? Object.keys(headers) : []
    for (const name of names) count = this.#header(count, name, headers[name])
    if (names.length === 0)
      for (const [name, value] of entriesOf(headers, 'headers')) count = this.#header(count, name, value)

    if (count === 0) this.#size = start
    else this.#closeVarint(start, count)
    // A longer varint has moved the headers.
    if (count > ONE_BYTE_MAX) this.#lastHeaders = []
    return this.#size - start
  }

  /**
   * Adds a header for each of the values, and returns the position of the next one.
   * @param {number} position among the record's headers
   * @param {string} name
   * @param {unknown} values one value, or a list
   */
  #header(position, name, values) {
    if (Array.isArray(values)) return values.reduce((next, value) => this.#pair(next, name, value), position)
    return this.#pair(position, name, values)
  }

  /**
   * Adds one header, and returns the position of the next one.
   * @param {number} position
   * @param {string} name
   * @param {unknown} value
   */
  #pair(position, name, value) {
    const start = this.#size
    const last = this.#lastHeaders[position]
    if (last?.name === name && last.value === value) {
      this.#roomFor(last.end - last.start).copyWithin(start, last.start, last.end)
      this.#size += last.end - last.start
    } else {
      this.#closeVarint(this.#openVarint(), this.#text(name))
      this.#closeVarint(this.#openVarint(), this.#piece('headers', value))
      if (typeof value === 'string') this.#lastHeaders[position] = { name, value, start, end: this.#size }
    }
    return position + 1
  }

  /** Leaves one byte for a number that is known only when the bytes after it are added. Returns its position. */
  #openVarint() {
    this.#roomFor(1)
    return this.#size++
  }

  /**
   * Writes a zigzag varint. If it needs more than its one byte, the bytes after it move.
   * @param {number} at from `openVarint`
   * @param {number} number -1 or more
   */
  #closeVarint(at, number) {
    let rest = number < 0 ? 1 : 2 * number
    if (number > ONE_BYTE_MAX) {
      const more = Math.floor((31 - Math.clz32(rest)) / 7)
      this.#roomFor(more).copyWithin(at + 1 + more, at + 1, this.#size)
      this.#size += more
      for (; rest >= 0x80; rest >>>= 7) this.#bytes[at++] = rest | 0x80
    }
    this.#bytes[at] = rest
  }

  /**
   * Adds a text or bytes, and returns their length in bytes, or -1 for null.
   * @param {string} option the option's name, for an error
   * @param {unknown} value
   */
  #piece(option, value) {
    if (value === null || value === undefined) return -1
    if (typeof value === 'string') return this.#text(value)
    const piece = asBytes(value)
    if (piece) return this.#copy(piece)
    const tag = tagOf(value)
    const hint = ['Blob', 'File'].includes(tag) ? FILE_HINT : JSON_TAGS.includes(tag) ? JSON_HINT : ''
    throw new TabmqOptionError(option, `must be a string, bytes or null${hint}`)
  }

  /** @param {Uint8Array} piece */
  #copy(piece) {
    const { length } = piece
    this.#roomFor(length).set(piece, this.#size)
    this.#size += length
    return length
  }

  /** @param {string} text */
  #text(text) {
    const { length } = text
    const bytes = this.#roomFor(length)
    const start = this.#size
    if (length < SHORT_TEXT) {
      let at = 0
      for (let code; at < length && (code = text.charCodeAt(at)) < 0x80; at++) bytes[start + at] = code
      if (at === length) {
        this.#size += length
        return length
      }
    }

    // A character takes up to 3 bytes. Room for that would triple the memory of a large text.
    const room = bytes.subarray(start, start + 3 * length)
    const { read, written } = utf8.encodeInto(text, room)
    if (read < length) return this.#copy(utf8.encode(text))
    this.#size += written
    return written
  }

  /** The buffer, with room for so many more bytes. @param {number} more */
  #roomFor(more) {
    if (this.#bytes === NO_BYTES) [this.#bytes, spare] = [spare, NO_BYTES]
    if (this.#size + more > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(this.#size + more, 2 * this.#size))
      larger.set(this.#bytes.subarray(0, this.#size))
      this.#bytes = larger
    }
    return this.#bytes
  }
}

/** @param {unknown} partition */
const partitionNumber = (partition) =>
  partition === undefined || partition === null ? NaN : givenPartitionOf(partition)

/**
 * The bytes of the key, value and headers of the record at `n`.
 * @param {ArrayLike<number>} numbers
 * @param {number} n
 */
export const sizeOfRecord = (numbers, n) => Math.max(numbers[n + 2], 0) + Math.max(numbers[n + 3], 0) + numbers[n + 4]

/**
 * Sets the partitions of the records that name none.
 * @param {Slice} slice
 * @param {(at: number) => unknown} choose gets a record's position in the slice
 */
export function choosePartitions({ numbers }, choose) {
  for (let n = 0, at = 0; n < numbers.length; n += RECORD_NUMBERS, at++) {
    if (Number.isNaN(numbers[n])) numbers[n] = partitionNumber(choose(at))
  }
}

/**
 * Sets a property whose name comes from a record. Plain assignment would not work for `__proto__`.
 * @param {any} object @param {string} name @param {any} value
 */
function own(object, name, value) {
  if (name === '__proto__')
    Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true })
  else object[name] = value
}

/** Reads the bytes of packed records from first to last. Rust has checked them. */
export class Reader {
  #bytes
  #buffer
  #byteOffset
  #at = 0
  /**
   * The name that each position among a record's headers had last. Most records repeat them, and a comparison costs
   * less than a call of the decoder.
   * @type {{ name: string, at: number, length: number }[]}
   */
  #lastNames = []

  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.#bytes = bytes
    this.#buffer = /** @type {ArrayBuffer} */ (bytes.buffer)
    this.#byteOffset = bytes.byteOffset
  }

  /** @param {number} length -1 for null */
  value(length) {
    if (length < 0) return null
    const value = new Value(this.#buffer, this.#byteOffset + this.#at, length)
    this.#at += length
    return value
  }

  headers() {
    /** @type {Record<string, Value | null | (Value | null)[]>} */
    const headers = {}
    /** @type {string[] | undefined} */
    let names
    for (let position = 0, count = this.#varint(); position < count; position++) {
      const name = this.#name(position, this.#varint())
      const one = this.value(this.#varint())
      // As in kafkajs, a repeated name gives a list.
      const known = Object.hasOwn(headers, name) ? headers[name] : undefined
      if (known !== undefined || name[0] <= '9') names ??= Object.keys(headers)
      names?.push(name)
      if (Array.isArray(known)) known.push(one)
      else own(headers, name, known === undefined ? one : [known, one])
    }
    if (names) keepHeaderNames(headers, names)
    return headers
  }

  /**
   * Where the value of a header is, if exactly one has this name.
   * @param {number} start of a record's headers
   * @param {string} name
   */
  find(start, name) {
    this.#at = start
    let found
    for (let position = 0, count = this.#varint(); position < count; position++) {
      const isWanted = this.#name(position, this.#varint()) === name
      const length = this.#varint()
      if (isWanted && found) return undefined
      if (isWanted) found = { at: this.#at, length }
      this.#at += Math.max(length, 0)
    }
    return found
  }

  /**
   * @param {number} position among the record's headers
   * @param {number} length
   */
  #name(position, length) {
    const bytes = this.#bytes
    const at = this.#at
    this.#at += length

    const last = this.#lastNames[position]
    if (last?.length === length) {
      let same = 0
      while (same < length && bytes[at + same] === bytes[last.at + same]) same++
      if (same === length) return last.name
    }
    const name = fromUtf8.decode(bytes.subarray(at, at + length))
    if (position < LAST_NAMES_MAX) this.#lastNames[position] = { name, at, length }
    return name
  }

  /** A zigzag varint of 32 bits. A client may have padded it to 10 bytes. */
  #varint() {
    let zigzag = 0
    for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      byte = this.#bytes[this.#at++]
      if (shift < 32) zigzag |= (byte & 0x7f) << shift
    }
    return (zigzag >>> 1) ^ -(zigzag & 1)
  }
}

/**
 * Converts the result of `ConsumerHost.poll` to kafkajs's messages. Their bytes are views of the batch's memory, as in
 * kafkajs.
 * @param {Uint8Array} bytes @param {Float64Array} numbers
 */
export function unpack(bytes, numbers) {
  const messages = []
  const reader = new Reader(bytes)
  // Most records of a batch have the same timestamp as the previous one.
  let time = NaN
  let timestamp = ''
  for (let n = 0; n < numbers.length; n += RECORD_NUMBERS) {
    const offset = String(numbers[n])
    if (numbers[n + 1] !== time) timestamp = String((time = numbers[n + 1]))
    const key = reader.value(numbers[n + 2])
    const value = reader.value(numbers[n + 3])
    const headers = numbers[n + 4] > 0 ? reader.headers() : {}
    messages.push({ key, value, timestamp, offset, headers, magicByte: 2, attributes: 0, isControlRecord: false })
  }
  return messages
}
