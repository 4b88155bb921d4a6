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
/** @type {readonly [string, any][]} */ const NONE = []
const NO_BYTES = new Uint8Array(0)
/** A shorter text is copied without the encoder if it is ASCII: a call of the encoder costs more. */
const SHORT_TEXT = 48
/** The buffer of the last calls, unless it had more bytes than this. New memory costs more than the copy into it. */
const SPARE_BYTES_MAX = 4 * 1024 * 1024
let spare = NO_BYTES
/** A file can only be read asynchronously, so later sends would overtake it. */
const FILE_HINT = '. Pass await file.arrayBuffer(), or use tabmq/jobs, which stores files.'
/** The wasm memory that a call needs beside its records, in bytes. */
const CALL_WEIGHT = 1024
/** The wasm memory that a record needs for each of its numbers, in bytes. */
const NUMBER_WEIGHT = 24
/** How many numbers a call has before those of its topics. */
const CALL_NUMBERS = 6
/** How many numbers a record without headers has. */
const RECORD_NUMBERS = 5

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
          n = afterRecord(numbers, n)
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
    const { key, value, headers, partition, timestamp } = message
    if (value === undefined) throw new TabmqOptionError('value', 'must be a text, bytes or null')
    this.#numbers.push(partitionNumber(partition), timeOf(timestamp))
    this.#piece('key', key)
    this.#piece('value', value)
    const flat = headers ? flatten(headers) : NONE
    this.#numbers.push(flat.length)
    for (const [name, one] of flat) {
      this.#piece('headers', name)
      this.#piece('headers', one)
    }
  }

  /** @param {string} option the option's name, for an error @param {any} value */
  #piece(option, value) {
    if (value === null || value === undefined) return this.#numbers.push(-1)
    if (typeof value === 'string' && value.length < SHORT_TEXT && this.#ascii(value)) return
    const piece = typeof value === 'string' ? utf8.encode(value) : asBytes(value)
    if (!piece) {
      const hint = ['Blob', 'File'].includes(tagOf(value)) ? FILE_HINT : ''
      throw new TabmqOptionError(option, `must be a text, bytes or null${hint}`)
    }
    this.#roomFor(piece.length).set(piece, this.#size)
    this.#size += piece.length
    this.#numbers.push(piece.length)
  }

  /** Adds a text, and returns true, if it is ASCII. @param {string} text */
  #ascii(text) {
    const bytes = this.#roomFor(text.length)
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code > 127) return false
      bytes[this.#size + at] = code
    }
    this.#size += text.length
    this.#numbers.push(text.length)
    return true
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
 * Where the numbers of the record at `n` end.
 * @param {number[]} numbers
 * @param {number} n
 */
const afterRecord = (numbers, n) => n + RECORD_NUMBERS + 2 * numbers[n + RECORD_NUMBERS - 1]

/**
 * The bytes of the key, value and headers of the record at `n`.
 * @param {number[]} numbers
 * @param {number} n
 */
function sizeOfRecord(numbers, n) {
  const end = afterRecord(numbers, n)
  let size = Math.max(numbers[n + 2], 0) + Math.max(numbers[n + 3], 0)
  for (let at = n + RECORD_NUMBERS; at < end; at++) size += Math.max(numbers[at], 0)
  return size
}

/**
 * Sets the partitions of the records that name none.
 * @param {Slice} slice
 * @param {(at: number) => unknown} choose gets a record's position in the slice
 */
export function choosePartitions({ numbers }, choose) {
  for (let n = 0, at = 0; n < numbers.length; n = afterRecord(numbers, n), at++) {
    if (Number.isNaN(numbers[n])) numbers[n] = partitionNumber(choose(at))
  }
}

/** @param {unknown} headers @returns {[string, any][]} */
function flatten(headers) {
  return entriesOf(headers, 'headers').flatMap(([name, values]) =>
    (Array.isArray(values) ? values : [values]).map((one) => /** @type {[string, any]} */ ([name, one])),
  )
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

/**
 * Converts the result of `ConsumerHost.poll` to kafkajs's messages. Their bytes are views of the batch's memory, as in
 * kafkajs.
 * @param {Uint8Array} bytes @param {Float64Array} numbers
 */
export function unpack(bytes, numbers) {
  const messages = []
  let at = 0
  const { buffer, byteOffset } = bytes
  const bytesOf = (/** @type {number} */ length) => {
    const value = new Value(/** @type {ArrayBuffer} */ (buffer), byteOffset + at, length)
    at += length
    return value
  }
  const take = (/** @type {number} */ length) => (length < 0 ? null : bytesOf(length))
  // Most records of a batch have the same timestamp as the previous one.
  let time = NaN
  let timestamp = ''
  for (let n = 0; n < numbers.length;) {
    const offset = String(numbers[n++])
    if (numbers[n] !== time) timestamp = String((time = numbers[n]))
    n++
    const key = take(numbers[n++])
    const value = take(numbers[n++])
    /** @type {Record<string, Value | null | (Value | null)[]>} */
    const headers = {}
    /** @type {string[] | undefined} */ let names
    for (let left = numbers[n++]; left > 0; left--) {
      const name = fromUtf8.decode(bytesOf(numbers[n++]))
      const one = take(numbers[n++])
      // As in kafkajs, a repeated name gives a list.
      const known = Object.hasOwn(headers, name) ? headers[name] : undefined
      if (known !== undefined || name[0] <= '9') names ??= Object.keys(headers)
      names?.push(name)
      if (Array.isArray(known)) known.push(one)
      else own(headers, name, known === undefined ? one : [known, one])
    }
    if (names) keepHeaderNames(headers, names)
    messages.push({ key, value, timestamp, offset, headers, magicByte: 2, attributes: 0, isControlRecord: false })
  }
  return messages
}
