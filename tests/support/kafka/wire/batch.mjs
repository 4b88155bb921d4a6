// A record batch for Produce.
import { int, joined, sized } from '../raw-kafka.mjs'
import { long } from './codec.mjs'

const TRANSACTIONAL = 16
/** No key, and the value `v`. */
const RECORD = Buffer.of(14, 0, 0, 0, 1, 2, 118, 0)

/** @param {Buffer} bytes */
function crc32c(bytes) {
  let crc = -1
  for (const byte of bytes) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0)
  }
  return ~crc
}

/**
 * A batch of one record.
 * @param {{ producerId: number, producerEpoch: number }} [producer] of a transaction, whose first batch this is
 */
export function batch(producer) {
  const now = long(Date.now())
  const writer = producer
    ? joined(long(producer.producerId), int(2, producer.producerEpoch), int(4, 0))
    : joined(long(-1), int(2, -1), int(4, -1))
  const checked = joined(int(2, producer ? TRANSACTIONAL : 0), int(4, 0), now, now, writer, int(4, 1), RECORD)
  return joined(long(0), sized(4, joined(int(4, -1), int(1, 2), int(4, crc32c(checked)), checked)))
}
