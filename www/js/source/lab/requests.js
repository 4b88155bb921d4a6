// What the Lab must know of a request of the page's clients. They use the newest version of each API, so only the
// flexible versions are read (KIP-482).

const PRODUCE = 0
const FETCH = 1
const METADATA = 3
const FIND_COORDINATOR = 10
/** The keys of the other APIs that only read: Fetch, OffsetFetch, ApiVersions, OffsetForLeaderEpoch, List…, Describe…. */
const READING = new Set([1, 2, 9, 15, 16, 18, 23, 29, 32, 35, 46, 55, 60, 61, 65, 66, 69, 74, 75, 77, 90])
const UUID_BYTES = 16
/** Positions in a record batch. The CRC covers everything from the attributes on. */
const BATCH = { length: 8, afterLength: 12, crc: 17, attributes: 21, baseTimestamp: 27, maxTimestamp: 35 }
/** A timestamp this close to the browser's clock was set by the producer, not by a person, in ms. */
const RECENT_MS = 120_000

export class Request {
  #view
  #body
  #at = 0

  /** @param {Uint8Array} bytes a whole frame, with its length */
  constructor(bytes) {
    this.bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.key = this.#view.getInt16(4)
    this.version = this.#view.getInt16(6)
    // After the client id and the header's empty tags.
    this.#body = 14 + Math.max(0, this.#view.getInt16(12)) + 1
  }

  get isFetch() {
    return this.key === FETCH
  }

  /** False for a Produce with acks=0. */
  get hasResponse() {
    return this.key !== PRODUCE || this.#acks() !== 0
  }

  /** Metadata and FindCoordinator create the topic that they miss. @param {(topic: string) => boolean} exists */
  onlyReads(exists) {
    this.#at = this.#body
    if (this.key === FIND_COORDINATOR) {
      if (this.version < 4) this.#text()
      return exists(this.bytes[this.#at] === 1 ? '__transaction_state' : '__consumer_offsets')
    }
    if (this.key !== METADATA) return READING.has(this.key)
    const topics = this.#list(() => {
      if (this.version >= 10) this.#at += UUID_BYTES
      return this.#text()
    })
    const mayCreate = this.bytes[this.#at] === 1
    return !mayCreate || topics.every(exists)
  }

  /**
   * Moves the timestamps of new records to the brokers' clock. Otherwise the brokers would refuse the records, or
   * delete them for their age.
   * @param {number} now the brokers' time, in ms since the epoch
   */
  restamp(now) {
    if (this.key !== PRODUCE) return
    this.#acks()
    // Past acks and timeout.
    this.#at += 6
    this.#list(() => {
      if (this.version >= 13) this.#at += UUID_BYTES
      else this.#text()
      this.#list(() => {
        // Past the partition's index.
        this.#at += 4
        const end = this.#length() + this.#at
        while (this.#at < end) this.#restampBatch(now)
      })
    })
  }

  /** @param {number} now */
  #restampBatch(now) {
    const [view, start] = [this.#view, this.#at]
    this.#at += BATCH.afterLength + view.getUint32(start + BATCH.length)
    const latest = Number(view.getBigInt64(start + BATCH.maxTimestamp))
    if (Math.abs(latest - Date.now()) > RECENT_MS) return
    for (const at of [start + BATCH.baseTimestamp, start + BATCH.maxTimestamp])
      view.setBigInt64(at, view.getBigInt64(at) + BigInt(now - latest))
    view.setUint32(start + BATCH.crc, crc32c(this.bytes.subarray(start + BATCH.attributes, this.#at)))
  }

  #acks() {
    this.#at = this.#body
    this.#text()
    return this.#view.getInt16(this.#at)
  }

  /** Reads a compact length; 0 for null. */
  #length() {
    for (let [value, shift] = [0, 0]; ; shift += 7) {
      const byte = this.#view.getUint8(this.#at++)
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return Math.max(0, value - 1)
    }
  }

  #text() {
    const length = this.#length()
    return new TextDecoder().decode(this.bytes.subarray(this.#at, (this.#at += length)))
  }

  /** Reads an array of structs, each with empty tags. @template T @param {() => T} read */
  #list(read) {
    return Array.from({ length: this.#length() }, () => {
      const item = read()
      this.#at++
      return item
    })
  }
}

/** @param {Uint8Array} bytes */
function crc32c(bytes) {
  let crc = ~0
  for (const byte of bytes) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0)
  }
  return ~crc >>> 0
}
