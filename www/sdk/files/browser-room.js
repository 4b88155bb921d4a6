// The room for a restore in a browser's quota, which the cluster shares with the site's other data.
import { JobFiles, jobFilesDatabase } from '../platform/index.js'
import { isFree, spareBytes } from '../broker/index.js'

/** What Chromium stores beside the records, measured and rounded up: a share, and bytes until it compacts them. */
const OVERHEAD = { share: 0.02, batch: 1000, mostOfBroker: 8 << 20 }

/**
 * False if so many bytes can't be stored even when the cluster's data has been deleted.
 * @param {string} cluster
 * @param {{ storageFull?: boolean }[]} brokers
 * @param {{ bytes: number, batches: number, deleted: number }} restore deleted: the bytes of logs that the reset
 *   deletes
 */
export async function fitsQuota(cluster, brokers, { bytes, batches, deleted }) {
  /** @type {StorageEstimate & { usageDetails?: { indexedDB?: number } }} */
  const { usage = 0, quota = Infinity, usageDetails } = await navigator.storage.estimate()
  let freed = usageDetails?.indexedDB ?? usage
  const databases = (await indexedDB.databases?.()) ?? []
  const mayStay = (name = '') => name === jobFilesDatabase(cluster) || !`${name}/`.startsWith(`tabmq/${cluster}/`)
  if (databases.some(({ name }) => mayStay(name))) {
    // A deleted file keeps its room until no tab has a Blob of it, which the garbage collector decides.
    const files = new JobFiles(cluster)
    for (const blob of await files.get(await files.places())) freed -= blob?.size ?? 0
    // No browser tells the size of one database.
    freed = Math.max(0, Math.min(freed, deleted))
  }
  const overhead = bytes * OVERHEAD.share + Math.min(batches * OVERHEAD.batch, brokers.length * OVERHEAD.mostOfBroker)
  const spare = bytes > 0 ? await spareBytes(cluster, brokers) : 0
  const more = Math.ceil(bytes + overhead + spare - freed)
  return more <= 0 || (more <= quota - usage && isFree(cluster, more))
}
