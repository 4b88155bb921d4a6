// Checks whether a snapshot's records will fit into the cluster once a reset has emptied it.
import { JOURNAL_TOPIC, QUEUE_LINK, TabmqSnapshotError, breaks } from '../base/index.js'
import { fitsQuota } from './browser-room.js'
import { folderRoom } from './folder-room.js'
import { countBelow, piecesOf } from './segments.js'

/** @import { ClusterTab } from '../tabs/cluster-tab.js' */
/** @import { GroupEntry } from './manifest.js' */
/** @import { Topic } from './restore.js' */
/**
 * The size of one partition in a snapshot.
 * @typedef {object} Log
 * @property {string} topic
 * @property {number} partition
 * @property {number} copies
 * @property {number} bytes
 * @property {number} batches
 */
/**
 * A partition with the brokers that will hold its replicas.
 * @typedef {Log & { replicas: number[] }} PlacedLog
 */

/** The size of the trailer that is stored with each batch, in bytes: see src/kafka/log/seal.rs. */
const SEAL_BYTES = 4
/** What each write takes of a broker's memory, in bytes: see src/kafka/storage/bounded.rs. */
const CHUNK_BYTES = 104

/**
 * Rejects unless the snapshot's records fit. If the controller's random assignment might overfill a broker, resolves
 * with the brokers for each partition, and otherwise with an empty list.
 * @param {ClusterTab} cluster
 * @param {{ topics: Topic[], groups: GroupEntry[], jobFiles: { bytes: number }[], signal?: AbortSignal }} snapshot
 * @param {number | undefined} memoryBytes the memory size of each broker, if the cluster is in memory
 * @returns {Promise<PlacedLog[]>}
 */
export async function checkRoom(cluster, { topics, groups, jobFiles, signal }, memoryBytes) {
  const { storedAs } = cluster[QUEUE_LINK]
  const running = cluster.brokers().flatMap(({ id, state }) => (state === 'running' ? id : []))
  const jobBytes = sum(jobFiles.map(({ bytes }) => bytes))
  const pause = breaks(signal)

  /** @type {Log[]} */
  const logs = []
  for (const { topic, replicationFactor, files, facts } of topics)
    for (const [partition, { logs: paths, leftOut }] of facts.partitions.entries()) {
      const log = { topic, partition, copies: Math.min(replicationFactor, running.length), bytes: 0, batches: 0 }
      if (topic === JOURNAL_TOPIC && !storedAs) Object.assign(log, { bytes: jobBytes, batches: jobFiles.length })
      for (const piece of piecesIn(files, paths)) {
        await pause()
        addBatches(log, piece(), leftOut)
      }
      logs.push(log)
    }
  if (memoryBytes !== undefined) return placeInMemory(cluster, logs, running, memoryBytes)

  const { usage, quota } = await cluster.storage()
  // A browser that does not tell its quota gives 0.
  if (!quota) return []
  const brokers = cluster.brokers()
  const deleted = sum(running.map((id) => cluster.model.storageBytes(id) - internalTopicBytes(cluster, id)))
  if (!storedAs) {
    const { needed, room } = folderRoom({ logs, topics: topics.length, groups }, brokers, { usage, quota, deleted })
    checkTotal(needed, room)
    return []
  }

  const records = sum(logs.map(({ bytes, copies }) => bytes * copies))
  const batches = sum(logs.map(({ batches, copies }) => batches * copies))
  const fits = (/** @type {number} */ share) =>
    fitsQuota(storedAs, brokers, { bytes: records * share + jobBytes, batches, deleted })
  // Browsers compress their databases.
  if ((await fits(1)) || (await fits(await compressedShare(topics, pause)))) return []
  throw tooLarge(
    `the records and their replicas need ${records + jobBytes} bytes, for which the browser's quota has no room`,
  )
}

/**
 * Only the records must fit, because the limit is lifted while they are written.
 * @param {ClusterTab} cluster
 * @param {Log[]} plain
 * @param {number[]} running
 * @param {number} memoryBytes
 */
function placeInMemory(cluster, plain, running, memoryBytes) {
  // A leader writes each batch alone, and a follower many at once.
  const logs = plain.map((log) => ({ ...log, bytes: log.bytes + Math.floor((log.batches * CHUNK_BYTES) / log.copies) }))
  const rooms = new Map(running.map((id) => [id, Math.max(0, memoryBytes - internalTopicBytes(cluster, id))]))
  if (sum(logs.map(({ bytes }) => bytes)) <= Math.min(...rooms.values())) return []
  checkTotal(sum(logs.map(({ bytes, copies }) => bytes * copies)), sum([...rooms.values()]))
  const placed = place(logs, rooms, true) ?? place(logs, rooms, false)
  if (placed) return placed
  throw tooLarge(`the partitions and their replicas don't fit into brokers of ${memoryBytes} bytes each (memoryBytes)`)
}

/** @param {string} detail */
export const tooLarge = (detail) => new TabmqSnapshotError('large', { detail: `${detail}. Nothing was deleted` })

/**
 * @param {number} needed
 * @param {number} room
 */
function checkTotal(needed, room) {
  if (needed > room)
    throw tooLarge(
      `the records and their replicas need ${needed} bytes, and the brokers can store ${Math.max(0, room)}`,
    )
}

/**
 * Returns a function for each piece of the segment files, which reads that piece.
 * @param {Topic['files']} files
 * @param {string[]} paths
 */
function piecesIn(files, paths) {
  return paths.flatMap((path) =>
    piecesOf(path, files[path]).map((piece) => () => files[path].subarray(piece.from, piece.to)),
  )
}

/**
 * Adds the batches of `piece` that a restore will write to the totals of `log`.
 * @param {Log} log
 * @param {Uint8Array} piece
 * @param {Float64Array} leftOut
 */
function addBatches(log, piece, leftOut) {
  const view = new DataView(piece.buffer, piece.byteOffset, piece.length)
  // Zeros may follow the last batch.
  for (let at = 0, size; at + 12 < piece.length && (size = 12 + view.getInt32(at + 8)) > 12; at += size) {
    const offset = Number(view.getBigInt64(at))
    const hasRecords = view.getInt32(at + 57) > 0
    if (!hasRecords || leftOut[countBelow(leftOut, offset)] === offset) continue
    log.bytes += size + SEAL_BYTES
    log.batches++
  }
}

/**
 * The bytes that the coordinators' internal topics take on a broker. A reset does not free them.
 * @param {ClusterTab} cluster
 * @param {number} id
 */
function internalTopicBytes({ model }, id) {
  const names = ['__consumer_offsets', '__transaction_state', '__share_group_state']
  return sum(
    names.flatMap((name) => model.topics.get(name) ?? []).map((partition) => partition?.progress[id]?.bytes ?? 0),
  )
}

/**
 * Assigns the replicas of each log to brokers. Returns undefined if a broker gets more than it has room for.
 * @param {Log[]} logs
 * @param {Map<number, number>} rooms in bytes, by broker
 * @param {boolean} bySize true gives the largest logs to the emptiest brokers, and false lets the brokers take turns
 */
function place(logs, rooms, bySize) {
  const brokers = [...rooms].map(([id, room]) => ({ id, room }))
  const ordered = bySize ? [...logs].sort((a, b) => b.bytes - a.bytes) : logs
  const placed = ordered.map((log) => {
    if (bySize && log.bytes > 0) brokers.sort((a, b) => b.room - a.room)
    const chosen = brokers.slice(0, log.copies)
    for (const broker of chosen) broker.room -= log.bytes
    brokers.push(...brokers.splice(0, 1))
    return { ...log, replicas: chosen.map(({ id }) => id) }
  })
  return brokers.every(({ room }) => room >= 0) ? placed : undefined
}

/**
 * The share of the logs' bytes that a browser's compression leaves at most. That is Snappy, which scripts can't call.
 * It leaves up to three times as much as deflate, and never less than a twentieth.
 * @param {Topic[]} topics
 * @param {() => unknown} pause
 */
async function compressedShare(topics, pause) {
  let plain = 0
  let compressed = 0
  for (const { files, facts } of topics)
    for (const piece of facts.partitions.flatMap(({ logs }) => piecesIn(files, logs))) {
      await pause()
      const blob = new Blob([/** @type {BlobPart} */ (piece())])
      plain += blob.size
      compressed += (await new Response(blob.stream().pipeThrough(new CompressionStream('deflate'))).arrayBuffer())
        .byteLength
    }
  return plain > 0 ? Math.min(1, (3 * compressed) / plain + 1 / 20) : 1
}

const sum = (/** @type {number[]} */ numbers) => numbers.reduce((total, number) => total + number, 0)
