// For `npx tabmq pipe` without a login of its own: it can't ask the cluster for its brokers, so it reads their addresses
// from the Metadata responses that pages get.
import { addressOf } from '../../base/index.js'

const [PRODUCE, FETCH, METADATA, SASL_HANDSHAKE] = [0, 1, 3, 17]
/** The first version of Metadata with compact fields. Kafka has it since 2.4. */
const FLEXIBLE_VERSION = 9
/** The length, API key and version of a request. */
const REQUEST_BYTES = 8
/** The bytes of a response that are read. The brokers come first, and take about 100 bytes each. */
const RESPONSE_BYTES = 256 * 1024

/**
 * Follows one connection. A page chooses the correlation ids, so responses are matched to requests by their order.
 * @param {(addresses: string[]) => void} named
 * @returns {{ sent: (chunk: Uint8Array) => void, received: (chunk: Uint8Array) => void }}
 */
export function watchBrokerNames(named) {
  /** For each request without a response, whether it is Metadata. @type {boolean[]} */ const asked = []
  let isWatching = true
  const sent = frameHeads(REQUEST_BYTES, (head) => {
    const [api, version] = head.length < REQUEST_BYTES ? [PRODUCE, 0] : [head.readInt16BE(4), head.readInt16BE(6)]
    // Produce may get no response, and after version 0 of the handshake frames have no headers. Fetch is only costly.
    if (api === PRODUCE || api === FETCH || (api === SASL_HANDSHAKE && version === 0)) isWatching = false
    asked.push(api === METADATA && version >= FLEXIBLE_VERSION)
  })
  const received = frameHeads(RESPONSE_BYTES, (head) => {
    const addresses = asked.shift() ? brokersIn(head) : []
    if (addresses.length > 0) named(addresses)
  })
  return { sent: (chunk) => isWatching && sent(chunk), received: (chunk) => isWatching && received(chunk) }
}

/**
 * Cuts a stream into frames, and calls `found` with the first bytes of each, as soon as they have come.
 * @param {number} kept the most bytes, with the length @param {(head: Buffer) => void} found
 */
function frameHeads(kept, found) {
  let head = Buffer.alloc(0)
  let toSkip = 0
  return (/** @type {Uint8Array} */ chunk) => {
    const skipped = Math.min(toSkip, chunk.length)
    toSkip -= skipped
    head = Buffer.concat([head, chunk.subarray(skipped)])
    while (head.length >= 4) {
      const length = 4 + head.readUInt32BE(0)
      if (head.length < Math.min(length, kept)) return
      found(head.subarray(0, Math.min(length, kept)))
      toSkip = Math.max(0, length - head.length)
      head = head.subarray(length)
    }
  }
}

/** The addresses in a Metadata response; none if it ends too early. @param {Buffer} frame */
function brokersIn(frame) {
  // After the length and the correlation id.
  let at = 8
  const take = (/** @type {number} */ length) => frame.subarray(at, (at += length))
  /** @returns {number} */
  const varint = () => {
    const byte = take(1).readUInt8()
    return byte < 128 ? byte : byte - 128 + 128 * varint()
  }
  const text = () => take(Math.max(0, varint() - 1)).toString()
  const skipTags = () => {
    for (let left = varint(); left > 0; left--) {
      varint()
      take(varint())
    }
  }
  try {
    skipTags()
    take(4) // throttle time
    const addresses = []
    for (let left = varint() - 1; left > 0; left--) {
      take(4) // id
      addresses.push(addressOf(text(), take(4).readInt32BE()))
      text() // rack
      skipTags()
    }
    return addresses
  } catch {
    return []
  }
}
