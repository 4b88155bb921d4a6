// Reads a topic as Kafka's own files, while clients write to it and brokers compact and trim it.
import { ConfigResourceTypes, JOURNAL_TOPICS, KafkaJSError, KafkaJSTimeout, check, coded } from '../base/index.js'
import { asking } from '../platform/index.js'
import { merged, warnOfHoles } from './holes.js'
import { COMMON, TIMEOUT_MS, checkName, joined, withClients } from './topic-files.js'

/** Kafka's default of segment.bytes. */
const SEGMENT_BYTES_DEFAULT = 1 << 30
/**
 * Beyond the end that a partition had when its export began, the export reads at most `FOLLOW_BYTES` plus
 * `FOLLOW_TIMES` times the partition's size.
 */
const FOLLOW_BYTES = 256 << 20
const FOLLOW_TIMES = 4
/** A read counts as at least this many bytes, so that a stream of small reads also uses up that budget. */
const READ_BYTES_MIN = 256 << 10
/**
 * How often an export starts over with a new end offset when retention overtakes it. After that, it only saves what is
 * left below its last end offset.
 */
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
  const { holes } = await readTopic(cluster, topic, options, (partition, partitions) => {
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
  return files
}

/**
 * Adds the cause to an error of ListOffsets.
 * @param {string} name the name of a topic or partition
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
 * Reads one partition after the other, and resolves with their holes.
 * @param {Cluster} cluster
 * @param {string} topic
 * @param {{ timeout?: number, signal?: AbortSignal, fileBytesMax?: number }} options
 * @param {(partition: number, partitions: number) => Sink} sinkOf
 */
export function readTopic(cluster, topic, { timeout = TIMEOUT_MS, signal, fileBytesMax = Infinity }, sinkOf) {
  return withClients(cluster, { timeout }, async (admin, copier) => {
    const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: [topic] })).topics
    const { resources } = await admin.describeConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: topic }] })
    const configs = Object.fromEntries(resources[0].configEntries.map((entry) => [entry.configName, entry.configValue]))
    const fileBytes = Math.min(Number(configs['segment.bytes'] ?? SEGMENT_BYTES_DEFAULT), fileBytesMax)
    const isTable = JOURNAL_TOPICS.includes(topic) || Boolean(configs['cleanup.policy']?.includes('compact'))
    /** @type {import('./holes.js').Hole[]} */
    const holes = []
    const tombstonesMs = isTable ? Number(configs['delete.retention.ms'] ?? Infinity) : Infinity
    for (let partition = 0; partition < partitions.length; partition++) {
      const source = copier.export(topic, partition, fileBytes)
      const sink = sinkOf(partition, partitions.length)
      const reading = { name: `${topic}-${partition}`, isTable, tombstonesMs, timeout, signal }
      for (const [from, to] of await readPartition(source, sink, reading)) holes.push({ topic, partition, from, to })
      source.free()
    }
    return { holes }
  })
}

/**
 * Reads one partition into `sink`, and resolves with its holes.
 * @param {import('../tabmq.js').PartitionExport} source
 * @param {Sink} sink
 * @param {{ name: string, isTable: boolean, tombstonesMs: number, timeout: number, signal?: AbortSignal }} reading
 *   isTable: later records take the place of deleted ones. tombstonesMs: how long compaction keeps a tombstone
 */
async function readPartition(source, sink, { name, isTable, tombstonesMs, timeout, signal }) {
  /** @type {{ start: number, next: number, end: number, hadGap: boolean, holes: number[][] } | undefined} */
  let progress
  /** @type {number[][]} */
  const holes = []
  /** @type {unknown} */
  let outOfRange
  let firstEnd = Infinity
  let budget = FOLLOW_BYTES
  let firstReadAt = Infinity
  let lastProgressAt = 0
  let restarts = 0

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
      const isFresh = ++restarts <= FRESH_STARTS
      source.restart(!isFresh && !isTable)
      if (isFresh) firstEnd = Infinity
      firstReadAt = Infinity
      continue
    }

    if (!pieces) break
    const from = progress?.next ?? -1
    progress = /** @type {NonNullable<typeof progress>} */ (source.progress())
    // If the log's start has not passed the position, retention was not the cause: the log has lost its end.
    if (outOfRange && progress.start <= from) throw outOfRange
    outOfRange = undefined

    holes.push(...progress.holes)
    // The gap may have had the tombstone or the abort marker of a saved record. Those expire by the wall clock.
    if (progress.hadGap && Date.now() - firstReadAt > tombstonesMs)
      throw new KafkaJSError(
        coded(
          'exportOutlasted',
          'Reading {name} took longer than its delete.retention.ms, so deleted keys could return. Try again, or raise that config.',
          { name },
        ),
      )
    firstReadAt = Math.min(firstReadAt, date)
    firstEnd = Math.min(firstEnd, progress.end)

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
    if (progress.next > from) lastProgressAt = performance.now()
    else if (askedAt - lastProgressAt > timeout)
      throw new KafkaJSTimeout(`${name} gives no records from offset ${from} on`)
    else await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
  }

  await sink.end({ start: Number(progress?.start), end: Number(progress?.next) })
  return holes
}
