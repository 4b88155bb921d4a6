// Reads a topic as Kafka's own files, while clients write to it and brokers compact and trim it.
import { exportAgain, exportProgress } from '../tabmq.js'
import { ConfigResourceTypes, JOURNAL_TOPIC, KafkaJSError, KafkaJSTimeout, check, coded } from '../base/index.js'
import { asking } from '../platform/index.js'
import { merged, warnOfHoles } from './holes.js'
import { COMMON, TIMEOUT_MS, checkName, joined, withClients } from './topic-files.js'

/** Kafka's default of segment.bytes. */
const SEGMENT_BYTES_DEFAULT = 1 << 30
/**
 * Beyond the end that a partition had at first, an export reads at most this many bytes plus this many times its size.
 */
const FOLLOW_BYTES = 256 << 20
const FOLLOW_TIMES = 4
/** A read counts as at least this many bytes, so that small ones end too. */
const READ_BYTES_MIN = 256 << 10
/** So often an export that retention overtakes gets a new end. After that, it only saves what is left below its end. */
const FRESH_STARTS = 3
/** The pause after a read that has brought nothing, in ms. */
const PAUSE_MS = 100

/**
 * Takes the files of one partition.
 * @typedef {Object} Sink
 * @property {(pieces: [path: string, bytes: Uint8Array][]) => void | Promise<void>} append a file ends when the next
 *   one begins
 * @property {() => void} discard the brokers have deleted all that was appended so far
 * @property {(offsets: { start: number, end: number }) => void | Promise<void>} end
 */
/** @typedef {Parameters<typeof withClients>[0]} Cluster */

/**
 * @param {Cluster} cluster
 * @param {string} topic
 * @param {import('../index.js').ExportOptions} given
 */
export async function exportTopic(cluster, topic, given) {
  const { onProgress, ...options } = check(given, COMMON)
  checkName(topic)
  /** @type {Record<string, Uint8Array>} */
  const files = {}
  let bytes = 0
  const { holes, isOutlasted } = await readTopic(cluster, topic, options, (partition, partitions) => {
    /** @type {Record<string, Uint8Array[]>} */
    let parts = {}
    return {
      append(pieces) {
        for (const [path, piece] of pieces) {
          parts[path] ??= []
          parts[path].push(piece)
          bytes += piece.length
        }
        onProgress?.({ partition, partitions, bytes })
      },
      discard: () => (parts = {}),
      end: () => Object.keys(parts).forEach((path) => (files[path] = joined(parts[path]))),
    }
  })
  warnOfHoles('the export', merged(holes))
  warnOfOutlasted('the export', isOutlasted ? [topic] : [])
  return files
}

/**
 * Adds the cause to an error of ListOffsets.
 * @param {string} name of a topic or partition
 */
export const endUnknown = (name) => (/** @type {Error & { type?: string }} */ error) => {
  if (error?.type !== 'OFFSET_NOT_AVAILABLE') throw error
  const reason = coded(
    'endUnknown',
    '{name} may have acknowledged records that cannot be read until more replicas are in sync. Start the brokers that are down, or free some storage.',
    { name },
  )
  throw Object.assign(error, { message: reason.text, coded: reason })
}

/**
 * @param {string} what has these topics
 * @param {string[]} topics
 */
export function warnOfOutlasted(what, topics) {
  if (topics.length > 0)
    console.warn(
      `tabmq: ${what} may have deleted keys or aborted records, because reading these topics took longer than their delete.retention.ms: ${topics.join(', ')}. Raise that config, and take another.`,
    )
}

/**
 * Reads one partition after the other, and resolves with the holes in them and with
 * whether it has outlasted delete.retention.ms.
 * @param {Cluster} cluster
 * @param {string} topic
 * @param {{ timeout?: number, signal?: AbortSignal, fileBytesMax?: number }} options
 * @param {(partition: number, partitions: number) => Sink} sinkOf
 */
export function readTopic(cluster, topic, { timeout = TIMEOUT_MS, signal, fileBytesMax = Infinity }, sinkOf) {
  return withClients(cluster, { timeout }, async (admin, copier) => {
    const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: [topic] })).topics
    const { resources } = await admin.describeConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: topic }] })
    const configs = Object.fromEntries(resources[0].configEntries.map((one) => [one.configName, one.configValue]))
    const fileBytes = Math.min(Number(configs['segment.bytes'] ?? SEGMENT_BYTES_DEFAULT), fileBytesMax)
    const isTable = topic === JOURNAL_TOPIC || Boolean(configs['cleanup.policy']?.includes('compact'))
    /** @type {import('./holes.js').Hole[]} */
    const holes = []
    let followedMs = 0
    for (let partition = 0; partition < partitions.length; partition++) {
      const source = copier.export(topic, partition, fileBytes)
      const sink = sinkOf(partition, partitions.length)
      const found = await readPartition(source, sink, { name: `${topic}-${partition}`, isTable, timeout, signal })
      for (const [from, to] of found.holes) holes.push({ topic, partition, from, to })
      followedMs = Math.max(followedMs, found.followedMs)
      source.free()
    }
    // Tombstones and markers that the cleaner has removed leave no trace, so no reader can rule this out.
    return { holes, isOutlasted: isTable && followedMs > Number(configs['delete.retention.ms'] ?? Infinity) }
  })
}

/**
 * `followedMs` is the time from the first read to the last one that lacked offsets, by the wall clock, as tombstones
 * age.
 * @param {import('../tabmq.js').PartitionExport} source
 * @param {Sink} sink
 * @param {{ name: string, isTable: boolean, timeout: number, signal?: AbortSignal }} reading isTable: later records
 *   take the place of deleted ones
 */
async function readPartition(source, sink, { name, isTable, timeout, signal }) {
  /** @type {{ start: number, next: number, end: number, hadGap: boolean, holes: number[][] } | undefined} */
  let at
  /** @type {number[][]} */
  const holes = []
  /** @type {unknown} */
  let outOfRange
  let firstEnd = Infinity
  let budget = FOLLOW_BYTES
  let began = Infinity
  let movedAt = 0
  let followedMs = 0
  let starts = 0
  for (;;) {
    const askedAt = performance.now()
    const date = Date.now()
    /** @type {[string, Uint8Array][] | undefined} */
    let pieces
    try {
      pieces = await asking(() => source.next(), signal).catch(endUnknown(name))
    } catch (error) {
      if (error?.type !== 'OFFSET_OUT_OF_RANGE' || outOfRange) throw error
      outOfRange = error
      // Without the tombstones and markers that followed them, the records so far would be wrong.
      sink.discard()
      const isFresh = ++starts <= FRESH_STARTS
      exportAgain(source, !isFresh && !isTable)
      if (isFresh) firstEnd = Infinity
      began = Infinity
      followedMs = 0
      continue
    }
    if (!pieces) break
    const from = at?.next ?? -1
    at = /** @type {NonNullable<typeof at>} */ (exportProgress(source))
    // The log has lost its end, not its start.
    if (outOfRange && at.start <= from) throw outOfRange
    outOfRange = undefined
    holes.push(...at.holes)
    if (at.hadGap) followedMs = Math.max(followedMs, Date.now() - began)
    began = Math.min(began, date)
    firstEnd = Math.min(firstEnd, at.end)
    const bytes = Math.max(
      READ_BYTES_MIN,
      pieces.reduce((sum, [, { length }]) => sum + length, 0),
    )
    budget += from < firstEnd ? FOLLOW_TIMES * bytes : -bytes
    if (budget < 0)
      throw new KafkaJSError(
        coded('exportOutrun', '{name} changes faster than it can be read. Try again with fewer writes.', { name }),
      )
    await sink.append(pieces)
    if (at.next > from) movedAt = performance.now()
    else if (askedAt - movedAt > timeout) throw new KafkaJSTimeout(`${name} gives no records from offset ${from} on`)
    else await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
  }
  await sink.end({ start: Number(at?.start), end: Number(at?.next) })
  return { holes, followedMs }
}
