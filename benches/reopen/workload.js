// The same in a page and in Node.
import { until } from '../harness/figures.js'

/**
 * Opens or creates a cluster. `ms`: the time until each partition has acked a record.
 * @param {typeof import('/sdk/index.js').createCluster} createCluster @param {number} partitions @param {string} [dataDir]
 */
export async function openAndSend(createCluster, partitions, dataDir) {
  const messages = Array.from({ length: partitions }, (_, partition) => ({ partition, value: 'x'.repeat(1000) }))
  const config = { 'num.partitions': partitions, 'default.replication.factor': 3, 'min.insync.replicas': 2 }
  const begun = performance.now()
  const cluster = await createCluster({ name: `reopen-${partitions}`, brokers: 3, config, dataDir })
  await cluster.kafka().producer().send({ topic: 'orders', messages })
  const ms = performance.now() - begun
  // The next opening is to find a healthy cluster.
  const admin = cluster.kafka().admin()
  await until(async () => {
    const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] })
    return topics[0].partitions.every(({ isr }) => isr.length === 3)
  })
  return { cluster, ms }
}
