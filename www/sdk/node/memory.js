import { totalmem } from 'node:os'

/** A broker's wasm has 4 GiB, of which requests and its state need a part. */
const MEMORY_BYTES_MAX = 3 * 2 ** 30
/** The share of the machine's or container's memory that the records of all brokers may take. */
const MEMORY_SHARE = 0.6

/**
 * The default of `memoryBytes`.
 * @param {number} brokers
 */
export function defaultMemoryBytes(brokers) {
  const machineBytes = Math.min(totalmem(), process.constrainedMemory?.() || Infinity)
  return Math.min(MEMORY_BYTES_MAX, (MEMORY_SHARE * machineBytes) / brokers)
}
