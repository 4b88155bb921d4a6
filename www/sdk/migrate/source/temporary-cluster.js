// A private cluster that is removed when it is closed: in a temporary folder in Node, and in memory in a page.
import { INT_MAX, KafkaJSNonRetriableError, TEMPORARY } from '../../base/index.js'
import { closingForMany, temporaryFolder } from '../../platform/index.js'
import { createCluster } from '../../tabs/index.js'

/** 24 days, which is the longest timer. */
const NEVER_MS = INT_MAX
/**
 * Turns off the cleaning of logs and offsets, because every run must see the same records and offsets. None of these
 * configs is the default of a topic's config, so the topics move with the configs that they had.
 */
const CONFIG = {
  'log.cleaner.enable': false,
  'log.retention.check.interval.ms': NEVER_MS,
  'offsets.retention.check.interval.ms': NEVER_MS,
  'auto.leader.rebalance.enable': false,
  // Kafka's defaults. With the profile `lab`, a short stall would take what may be the only intact replica out of sync.
  'broker.session.timeout.ms': 9000,
  'replica.lag.time.max.ms': 30_000,
}
/** An empty cluster takes the commits and group configs of any snapshot, whatever its own brokers allowed. */
const LENIENT = {
  // As in a stored cluster, so that a snapshot has the same plan in a page as in Node.
  'log.retention.hours': -1,
  'offsets.retention.minutes': INT_MAX,
  'offset.metadata.max.bytes': INT_MAX,
  'group.consumer.min.heartbeat.interval.ms': 1,
  'group.consumer.max.heartbeat.interval.ms': INT_MAX,
  'group.consumer.min.session.timeout.ms': 1,
  'group.consumer.max.session.timeout.ms': INT_MAX,
  'group.share.min.heartbeat.interval.ms': 1,
  'group.share.max.heartbeat.interval.ms': INT_MAX,
  'group.share.min.session.timeout.ms': 1,
  'group.share.max.session.timeout.ms': INT_MAX,
  'group.share.min.record.lock.duration.ms': 1000,
  'group.share.max.record.lock.duration.ms': 3_600_000,
}

/**
 * A running cluster that only this migration uses, and the means to end it.
 * @typedef {Object} TemporaryCluster
 * @property {import('../../index.js').Cluster & Pick<import('../../tabs/cluster-tab.js').ClusterTab, 'model'>} cluster
 * @property {import('../../node/migrate/temporary-folder.js').TemporaryFolder | undefined} folder in Node
 * @property {AbortSignal} failed aborted, with the error, when the cluster can't be used any more. It is then closed.
 * @property {(error: Error) => void} fail
 * @property {() => Promise<void>} close
 */

/**
 * Without `source`, the cluster is empty and has one broker.
 * @param {{ signal?: AbortSignal | undefined, source?: import('../../node/migrate/source-folder.js').SourceFolder,
 *   onEvent?: (event: import('../../events.js').ClusterEvent) => void }} [options] `signal` ends only the opening.
 *   `source`: a data folder, of which the cluster is an overlay. `onEvent` gets the events from the start.
 * @returns {Promise<TemporaryCluster>}
 */
export async function openTemporaryCluster({ signal, source, onEvent } = {}) {
  const folder = await temporaryFolder?.(source?.path)
  const failing = closingForMany()
  const fail = (/** @type {Error} */ error) => failing.abort(error)
  const cancel = () => fail(signal?.reason)
  const temporary = {
    openFolder: (/** @type {string} */ _path, /** @type {AbortSignal} */ closed) => folder?.openData(closed, source),
    onEvent(/** @type {import('../../events.js').ClusterEvent} */ event) {
      onEvent?.(event)
      if (event.type !== 'storageFull') return
      const inPage = "The source does not fit into a page's memory. Migrate it with `npx tabmq migrate`."
      fail(folder?.failure(new Error('its disk is full')) ?? new KafkaJSNonRetriableError(inPage))
    },
  }

  signal?.addEventListener('abort', cancel)
  try {
    signal?.throwIfAborted()
    folder?.checkRoom(0)
    // Errors name the `dataDir`, but only `openFolder` opens it.
    const storage = folder ? { dataDir: source?.path ?? folder.path } : { storage: /** @type {const} */ ('memory') }
    const options = {
      name: 'tabmq-migrate',
      ...storage,
      config: source ? CONFIG : { ...CONFIG, ...LENIENT },
      signal: failing.signal,
      [TEMPORARY]: temporary,
    }

    const cluster = /** @type {TemporaryCluster['cluster']} */ (/** @type {unknown} */ (await createCluster(options)))
    const close = () => cluster.close().finally(() => folder?.remove())
    return { cluster, folder, failed: failing.signal, fail, close }
  } catch (error) {
    folder?.remove()
    throw error
  } finally {
    signal?.removeEventListener('abort', cancel)
  }
}
