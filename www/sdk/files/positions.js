// How far the queues with `x-kafka-topic` have read their topics. src/files/positions.rs reads and writes their records.
import { queuePositions } from '../tabmq.js'
import { breaks } from '../base/index.js'
import { partsOf } from './segments.js'

/** `queue`: its id in the journal. @typedef {{ queue: number, topic: string, partition: number, offset: number }} Position */

/**
 * The latest positions of a journal. Those in a topic that was deleted are left out.
 * @param {Record<string, Uint8Array>} files of the journal @param {Map<string, string>} ids of the topics, by name
 * @param {AbortSignal} [signal]
 */
export async function positionsOf(files, ids, signal) {
  const topics = new Map([...ids].map(([topic, id]) => [id, topic]))
  const logs = Object.keys(files).filter((path) => path.endsWith('.log'))
  /** @type {Map<string, Position>} */ const positions = new Map()
  const pause = breaks(signal)
  for (const path of logs.sort())
    for (const [from, to] of partsOf(files[path])) {
      await pause()
      for (const { queue, partition, topicId, offset } of queuePositions(files[path].subarray(from, to))) {
        const [key, topic] = [`${queue} ${partition}`, topics.get(topicId)]
        positions.delete(key)
        if (topic) positions.set(key, { queue, topic, partition, offset })
      }
    }
  return [...positions.values()]
}
