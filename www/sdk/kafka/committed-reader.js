// Reads the committed records of a topic's first partition. Unlike a consumer, it fetches nothing between calls.
import { decodeBatches } from '../tabmq.js'
import { CompressionTypes, INT_MAX } from '../base/index.js'
import { asking } from '../platform/index.js'
import { unpack } from './common/index.js'

/**
 * @param {{ copier: import('../tabmq.js').CopierHost, close: () => Promise<void> }} opened
 * @param {string} topic
 */
export const committedReader = ({ copier, close }, topic) => ({
  /** @returns {Promise<number>} */
  lastStable: () => asking(() => copier.listOffset(topic, 0, 'lastStable')),
  /**
   * Fetches once. `next` is the offset at which to read on.
   * @param {number} from
   * @param {number} end at most the last stable offset
   * @returns {Promise<{ records: { key: Uint8Array | null, value: Uint8Array | null }[], next: number }>}
   */
  async read(from, end) {
    const range = { topic, partition: 0, start: { source: from, target: 0 }, end }
    const chunk = await asking(() =>
      copier.readChunk({ ...range, batchBytesMax: INT_MAX, codec: CompressionTypes.None }),
    )
    const records = decodeBatches(chunk.bytes).flatMap(({ bytes, numbers }) => unpack(bytes, numbers))
    return { records, next: chunk.next }
  },
  close,
})
