import { openAndSend } from './workload.js'

/** @param {number} partitions @param {boolean} closes */
export async function open(partitions, closes) {
  const { createCluster } = await import('/sdk/index.js')
  const { cluster, ms } = await openAndSend(createCluster, partitions)
  if (closes) await cluster.close()
  return ms
}
