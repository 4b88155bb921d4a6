// What a topic's logs contain, read without a consumer.
import { decodeBatches } from '../../../dist/sdk/node.js'

/**
 * The values in a partition, as texts.
 * @param {import('../../../dist/sdk/node.js').Cluster} cluster
 * @param {string} topic
 */
export async function storedIn(cluster, topic, partition = 0) {
  const values = []
  for (let offset = 0; ;) {
    const { bytes, highWatermark } = await cluster.fetchBatches({ topic, partition, offset })
    for (const { control, lastOffset, messages } of decodeBatches(bytes)) {
      if (!control) values.push(...messages.map(({ value }) => String(value)))
      offset = lastOffset + 1
    }
    if (offset >= highWatermark) return values
  }
}
