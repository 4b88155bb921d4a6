// Makes the source of a migration a running cluster. A data folder and a snapshot get a temporary one.
import { QUEUE_LINK, TabmqOptionError, asBytes, tagOf } from '../../base/index.js'
import { openPath } from '../../platform/index.js'
import { Kafka, topicIdOf } from '../../kafka/index.js'
import { countAcls } from './acls.js'
import { openFolderSource } from './folder.js'
import { openSnapshotSource } from './snapshot.js'

/**
 * A source with what only migrate.js and the queue steps need.
 * @typedef {import('../step.js').Source & { failed: AbortSignal, check: () => Promise<void>, queues?:
 *   Pick<import('../../amqp.js').Queues<string>, 'api' | 'state'>, isOnlyHere: boolean,
 *   countAcls: () => Promise<number> }} OpenSource `queues`: the open queue server of a live cluster. `isOnlyHere`: no
 *   other process or tab can have opened its queues. `failed` is aborted, with the error, when the source can't be read
 *   any more. `check` rejects with that error, or if the source has changed. `warnings` can grow until the source is
 *   closed.
 */

/**
 * The options for opening a data folder or a snapshot.
 * @typedef {object} OpenOptions
 * @property {AbortSignal | undefined} [signal]
 * @property {(text: string) => void} reportProgress gets a text that says what is being done
 * @property {boolean} [allowLoss]
 */

/**
 * A data folder or a snapshot, served by a temporary cluster. It leaves out `id` and `topicId` if that cluster's own
 * ids are the same in each run.
 * @typedef {Pick<OpenSource, 'description' | 'warnings' | 'failed' | 'check' | 'close'> & Partial<Pick<OpenSource,
 *   'id' | 'topicId' | 'holes'>> & { cluster: import('../../index.js').Cluster }} StoredSource
 */

const CLIENT = { clientId: 'tabmq-migrate' }

/**
 * @param {unknown} from a cluster, what `connectKafka` returns, the bytes of a snapshot, or a path
 * @param {{ signal?: AbortSignal | undefined, allowLoss?: boolean,
 *   onProgress?: (progress: { phase: 'opening', text: string }) => void }} [options]
 * @returns {Promise<OpenSource>}
 */
export async function openSource(from, { signal, allowLoss = false, onProgress } = {}) {
  signal?.throwIfAborted()
  const stored = await openStored(from, {
    signal,
    allowLoss,
    reportProgress: (text) => onProgress?.({ phase: 'opening', text }),
  })

  try {
    const kafka = kafkaOf(stored?.cluster ?? from)
    /**
     * @template T
     * @param {(admin: import('../../kafka/admin/admin.js').Admin) => Promise<T>} call
     */
    const ask = (call) => {
      const admin = kafka.admin({ signal })
      return call(admin).finally(() => admin.disconnect())
    }
    const { clusterId } = await ask((admin) => admin.describeCluster())

    // A cluster also remembers the holes that its logs have been trimmed past.
    const holes = stored?.holes ?? []
    const cluster = /** @type {Partial<import('../../index.js').Cluster>} */ (stored?.cluster ?? from)
    holes.push(...(cluster.losses?.() ?? []))

    return {
      kafka,
      id: clusterId,
      topicId: (topic) => ask((admin) => topicIdOf(admin, topic)),
      countAcls: () => countAcls(/** @type {Parameters<typeof countAcls>[0]} */ (stored?.cluster ?? from), signal),
      isLive: !stored,
      queues: /** @type {import('../../tabs/cluster-tab.js').ClusterTab} */ (from)[QUEUE_LINK]?.queues,
      isOnlyHere: Boolean(openPath) && !(from instanceof Kafka),
      description: `the running cluster ${clusterId}`,
      warnings: [],
      holes,
      failed: new AbortController().signal,
      check: async () => {},
      close: async () => {},
      ...stored,
    }
  } catch (error) {
    await stored?.close()
    throw stored?.failed.reason ?? error
  }
}

/**
 * Opens a data folder or a snapshot. Resolves with undefined if `from` is neither.
 * @param {unknown} from
 * @param {OpenOptions} opening
 */
async function openStored(from, opening) {
  const bytes = asBytes(from)
  if (bytes) return openSnapshotSource(bytes, opening)

  const url = tagOf(from) === 'URL' ? /** @type {URL} */ (from) : undefined
  const path = typeof from === 'string' && !from.includes('\0') ? from : url?.protocol === 'file:' && url
  if (!openPath || !path) return undefined
  const opened = await openPath(path)
  return opened.kind === 'folder' ? openFolderSource(opened, opening) : openSnapshotSource(opened, opening)
}

/** @param {unknown} from */
function kafkaOf(from) {
  const cluster = /** @type {{ kafka?: (options: object) => unknown } | null} */ (from)
  const kafka = typeof cluster?.kafka === 'function' ? cluster.kafka(CLIENT) : from
  if (kafka instanceof Kafka) return kafka
  const path = openPath ? ', or the path of a data folder or a snapshot' : '. A path works only in Node'
  throw new TabmqOptionError('from', `must be a cluster, what connectKafka returns, the bytes of a snapshot${path}`)
}
