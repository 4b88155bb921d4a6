// Writes the readable data of a closed cluster into a snapshot. src/kafka/salvage/ parses the stored bytes.
import { salvageStored } from '../tabmq.js'
import {
  CHANGES_TOPIC,
  COMPACTION_LIMIT,
  JOURNAL_TOPIC,
  TabmqOptionError,
  abortSignal,
  anything,
  breaks,
  check,
  coded,
  func,
} from '../base/index.js'
import { openModule, readFolder, storageRule } from '../platform/index.js'
import { covers, unaccepted } from '../events/index.js'
import { ZipWriter, checkSize } from '../zip/index.js'
import { CHANGES_FILE, JobTokens, folderOf, joined, saveJobFiles, withoutTopicIds, written } from '../files/index.js'
import { checkOptions } from '../cluster/index.js'
import { salvagedChanges } from './changes.js'
import { readDatabases } from './databases.js'

/**
 * A broker has either `rows`, or `files` and maybe an `index`. A blob is a number for `StoredCluster.read`.
 * @typedef {object} StoredBroker
 * @property {number} id
 * @property {number} [index]
 * @property {{ number?: number, size: number, blob: number }[]} [files]
 * @property {{ store: string, name: string, base: number, blob: number }[]} [rows]
 */
/**
 * The stored data of a closed cluster, and a function that reads its blobs.
 * @typedef {Object} StoredCluster
 * @property {StoredBroker[]} brokers
 * @property {(blob: number, from: number, to: number) => Uint8Array | Promise<Uint8Array>} read the result lasts until
 *   the next call
 * @property {Map<string, unknown>} failures the errors of what could not be read, by its name
 * @property {string} [catalog] the catalog as JSON, which may be damaged
 */
/** @typedef {import('../index.js').SalvageOptions} Options */
/**
 * @typedef {Pick<import('../files/manifest.js').Manifest, 'topics' | 'groups' | 'positions' | 'acls'> & {
 *   missing: { topic: string, partition: number, from: number, to?: number }[],
 *   warnings: import('../events.js').Coded[] }} SalvageResult
 */

const OPTIONS = {
  name: anything,
  dataDir: anything,
  wasmUrl: anything,
  write: func,
  signal: abortSignal,
  onProgress: func,
}

/**
 * @param {Options} [given]
 * @returns {Promise<import('../index.js').SalvageReport>}
 */
export async function salvage(given = {}) {
  const { write, signal, onProgress, ...location } = check(given, OPTIONS)
  const { name, dataDir, wasmUrl } = checkOptions(location, storageRule)
  if (readFolder && !dataDir) throw new TabmqOptionError('dataDir', 'is required in Node')
  signal?.throwIfAborted()
  await openModule(wasmUrl)

  /** @type {Uint8Array[]} */
  const parts = []
  const zip = new ZipWriter(write ?? ((bytes) => parts.push(bytes)))
  const save = (/** @type {StoredCluster} */ stored) => saveInto(zip, stored, name, { signal, onProgress })
  const report = await (readFolder && dataDir ? readFolder(dataDir, save) : readDatabases(name, save))
  return write ? report : { ...report, file: joined(parts) }
}

/**
 * @param {ZipWriter} zip
 * @param {StoredCluster} stored
 * @param {string} name
 * @param {Options} options
 */
async function saveInto(zip, stored, name, { signal, onProgress }) {
  const pause = breaks(signal)
  const jobs = readFolder ? undefined : new JobTokens()
  /** @type {Uint8Array[]} */
  const journal = []
  const io = {
    /** @type {StoredCluster['read']} */
    read: (blob, from, to) => pause().then(() => stored.read(blob, from, to)),
    /**
     * @param {string} topic
     * @param {string} path
     * @param {Uint8Array<ArrayBuffer>} bytes
     */
    async write(topic, path, bytes) {
      if (topic === CHANGES_TOPIC) return void (path.endsWith('.log') && journal.push(bytes.slice()))
      if (topic === JOURNAL_TOPIC && path.endsWith('.log')) jobs?.read(bytes)
      await zip.add(folderOf(topic) + path, bytes)
      onProgress?.({ topic, bytes: zip.size })
      await pause()
    },
  }

  /** @type {SalvageResult} */
  const { missing, warnings, ...contents } = withoutMaps(await salvageStored(stored.brokers, io))
  const changes = salvagedChanges(journal, contents)
  if (changes) await zip.add(CHANGES_FILE, changes)
  // The limit of a table's outbox begins with the topic's id.
  const topicIds = new Map(
    contents.topics.map(({ topic, configs }) => [topic, configs[COMPACTION_LIMIT]?.split(':')[0]]),
  )
  withoutTopicIds(contents.groups, topicIds)
  const losses = lossesIn(stored.catalog)
  const isUnreported = (/** @type {SalvageResult['missing'][0]} */ gap) =>
    !losses.some((loss) => covers(loss, { to: null, ...gap }))
  const holes = [...missing.filter(isUnreported), ...losses]

  const mayHaveFiles = jobs && contents.topics.some(({ topic }) => topic === JOURNAL_TOPIC)
  const onUnreadable = (/** @type {string} */ what, /** @type {unknown} */ error) => stored.failures.set(what, error)
  const jobFiles = mayHaveFiles
    ? await saveJobFiles(name, (...file) => zip.add(...file), {
        signal,
        onUnreadable,
        tokens: jobs.take(),
        savesAll: true,
      })
    : []

  // The catalog may be too damaged to parse.
  const hasAuthorizer = /"authorizer\.class\.name": ?"\s*[^"\s]/.test(stored.catalog ?? '')
  const manifest = manifestOf(
    { name, brokers: stored.brokers.length, ...contents, jobFiles, hasAuthorizer, changesBytes: changes?.length },
    holes,
  )
  for (const [path, bytes] of Object.entries(manifest)) await zip.add(path, bytes.slice())
  await zip.end()

  for (const [name, cause] of stored.failures)
    warnings.push(coded('storedUnreadable', "{name} can't be read: {cause}", { name, cause }))
  try {
    checkSize(name, zip.size, zip.count)
  } catch {
    warnings.push(
      coded(
        'salvageLarge',
        'The snapshot is too large to be restored at once. Unpack it, and import its topics one by one.',
      ),
    )
  }
  if (losses.length > 0)
    warnings.push(
      coded(
        'lossNotAccepted',
        'The cluster has reported lost records. To accept the loss, use `npx tabmq accept-loss DIR` or cluster.acceptLoss().',
      ),
    )

  const topics = contents.topics.filter(({ topic }) => topic !== JOURNAL_TOPIC)
  // The first batch may begin with deleted records.
  const counts = topics.flatMap(({ partitions }) =>
    partitions.map(({ start, end, records = 0 }) => Math.min(records, end - start)),
  )
  return {
    complete: missing.length === 0 && warnings.length === 0,
    topics: topics.length,
    records: counts.reduce((sum, count) => sum + count, 0),
    groups: contents.groups.length,
    missing: holes.map(({ from, to, ...place }) => ({
      ...place,
      from: String(from),
      to: to?.toString() ?? null,
    })),
    warnings,
  }
}

/**
 * @param {import('../files/manifest.js').Manifest} contents
 * @param {{ topic: string, partition: number, from: number, to?: number | null }[]} holes
 */
function manifestOf(contents, holes) {
  const topics = contents.topics.map((topic) => ({ ...topic, inherited: {}, discarded: [] }))
  const missing = holes.map(({ topic, partition, from, to = null }) => ({ topic, partition, from, to }))
  try {
    return written({ ...contents, topics, missing, ...(holes.length > 0 && { salvaged: true }) })
  } catch (error) {
    if (holes.length === 0) throw error
    // The holes come from damaged data, and may be invalid. The manifest then omits them, so that the records are
    // saved. The report still lists them.
    return manifestOf(contents, [])
  }
}

/**
 * The unaccepted losses that the catalog lists. The logs may no longer show them, if they were trimmed since.
 * @param {StoredCluster['catalog']} catalog
 */
function lossesIn(catalog = '{}') {
  try {
    return unaccepted(JSON.parse(catalog).losses ?? [])
  } catch {
    return []
  }
}

/** @param {unknown} result */
const withoutMaps = (result) =>
  JSON.parse(JSON.stringify(result, (_, value) => (value instanceof Map ? Object.fromEntries(value) : value)))
