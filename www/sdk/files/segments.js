// What the .log files of a partition say about its offsets, from the headers of their batches.
import { TabmqFileError, coded } from '../base/index.js'
import { decodeBatches } from '../kafka/index.js'

export const CHECKPOINT = 'leader-epoch-checkpoint'
/** The positions of a batch's fields. Its length counts from `HEAD_BYTES` on. */
const AT = { length: 8, attributes: 21, lastDelta: 23, newest: 35, producer: 43, records: 57 }
const [HEAD_BYTES, HEADER_BYTES] = [12, 61]
/** Bits of a batch's attributes. */
const [CODEC, TRANSACTIONAL, CONTROL] = [7, 16, 32]
/** The bytes of a file that are checked at once. A compressed byte counts many times, because it may stand for thousands. */
const [PART_BYTES, COMPRESSED_WEIGHT] = [1 << 20, 256]

/** @typedef {Record<string, Uint8Array>} Files */
/**
 * A batch: its bytes `from` to `to`, and its offsets `base` to `end`, both ends exclusive. `producer`: set in a transaction.
 * @typedef {{ from: number, to: number, base: number, end: number, records: number, newest: number, producer?: number,
 *   isCompressed: boolean, isControl: boolean }} Batch
 */

/** Ends where no whole batch follows, as at the zeros of a preallocated file. @param {Uint8Array} log @returns {Generator<Batch>} */
export function* batchesOf(log) {
  const view = new DataView(log.buffer, log.byteOffset, log.byteLength)
  for (let from = 0, to; from + HEADER_BYTES <= log.length; from = to) {
    to = from + HEAD_BYTES + view.getInt32(from + AT.length)
    if (to < from + HEADER_BYTES || to > log.length) return
    const [base, attributes] = [Number(view.getBigInt64(from)), view.getInt16(from + AT.attributes)]
    yield {
      from,
      to,
      base,
      end: base + view.getInt32(from + AT.lastDelta) + 1,
      records: view.getInt32(from + AT.records),
      newest: Number(view.getBigInt64(from + AT.newest)),
      producer: attributes & TRANSACTIONAL ? Number(view.getBigInt64(from + AT.producer)) : undefined,
      isCompressed: (attributes & CODEC) !== 0,
      isControl: (attributes & CONTROL) !== 0,
    }
  }
}

/** Cuts an unchecked file between batches, into parts that are quick to check. @param {Uint8Array} log */
export function* partsOf(log) {
  let [begin, weight] = [0, 0]
  for (const { from, to, isCompressed } of batchesOf(log)) {
    if (weight >= PART_BYTES) {
      yield [begin, from]
      ;[begin, weight] = [from, 0]
    }
    weight += (to - from) * (isCompressed ? COMPRESSED_WEIGHT : 1)
  }
  yield [begin, log.length]
}

/** The offset in the name of a .log file. @param {string} path */
export const baseOf = (path) => Number(path.slice(-24, -4))
/** With its slash. @param {string} path */
export const directoryOf = (path) => path.slice(0, path.lastIndexOf('/') + 1)

/**
 * `end`: the offset after the last batch; `firstEnd`: after the first. `bytes`: of all batches. `newest`: the largest
 * timestamp.
 * @typedef {{ end: number, firstEnd: number, bytes: number, newest: number }} Extent
 */
/**
 * Throws if a segment is missing. Without the checkpoint, the files are a choice of segments, and none is missed.
 * @param {Files} files that the wasm has checked @param {string[]} logs the partition's, in order
 * @param {boolean} [isDense] true if the topic is not compacted, as far as its configs tell @returns {Extent}
 */
export function extentOf(files, logs, isDense = false) {
  const [directory, start] = [directoryOf(logs[0]), baseOf(logs[0])]
  let [end, bytes, newest, isCompacted] = [start, 0, -1, false]
  /** @type {number | undefined} */ let firstEnd
  /** @type {Uint8Array | undefined} */ let latest
  /** @type {[string, number, number] | undefined} */ let gap
  for (const path of logs) {
    // Compaction, too, may leave a gap between segments. But it leaves no record without a key before the gap.
    if (!gap && baseOf(path) > end && (isDense || (latest && lacksKey(latest)))) gap = [path, end, baseOf(path)]
    end = Math.max(end, baseOf(path))
    for (const batch of batchesOf(files[path])) {
      isCompacted ||= batch.end - end > batch.records
      end = batch.end
      firstEnd ??= end
      latest = files[path].subarray(batch.from, batch.to)
      bytes += latest.length
      newest = Math.max(newest, batch.newest)
    }
  }
  const checkpoint = directory + CHECKPOINT
  if (Object.hasOwn(files, checkpoint)) {
    const lines = new TextDecoder().decode(files[checkpoint]).split('\n').slice(2, -1)
    const [first, last] = [lines[0], lines.at(-1)].map((line) => Number(line?.split(' ')[1]))
    if (first < start) throw missing(checkpoint, first, start)
    if (gap && !isCompacted) throw missing(...gap)
    if (last > end) throw missing(checkpoint, end, last)
  }
  return { end, firstEnd: firstEnd ?? end, bytes, newest }
}

/** @param {Uint8Array} batch */
const lacksKey = (batch) => messagesOf(batch).some(({ key }) => key === null)

/** @param {Uint8Array} batch @returns {{ offset: string, key: Uint8Array | null }[]} */
const messagesOf = (batch) => decodeBatches(batch)[0].messages

/** @param {string} file @param {number} from @param {number} to */
function missing(file, from, to) {
  const fault = coded('segmentMissing', 'the segment with the offsets {from} to {to} is missing', { from, to: to - 1 })
  return new TabmqFileError({
    file,
    at: 0,
    coded: coded('file', '{file}, byte {at}: {cause}', { file, at: 0, cause: fault }),
  })
}

/** How many items are below a number. @param {ArrayLike<number>} ascending @param {number} number */
export function countBelow(ascending, number) {
  let [low, high] = [0, ascending.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (ascending[middle] < number) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * An import of the committed records numbers them from 0. Returns the function from an old offset to the new one.
 * @param {Files} files @param {{ logs: string[], leftOut: Float64Array }} partition
 * @returns {(offset: number) => number}
 */
export function renumbering(files, { logs, leftOut }) {
  /** @type {(Batch & { log: Uint8Array, before: number })[]} */
  const kept = []
  let before = 0
  for (const path of logs)
    for (const batch of batchesOf(files[path])) {
      if (leftOut[countBelow(leftOut, batch.base)] === batch.base) continue
      kept.push({ ...batch, log: files[path], before })
      before += batch.records
    }
  const bases = kept.map(({ base }) => base)
  return (offset) => {
    const batch = kept[countBelow(bases, offset) - 1]
    if (!batch) return 0
    const { log, from, to, base, end, records, before } = batch
    if (offset >= end || records === end - base) return before + Math.min(records, offset - base)
    return before + messagesOf(log.subarray(from, to)).filter((message) => Number(message.offset) < offset).length
  }
}
