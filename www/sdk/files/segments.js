// The .log files of a partition: their paths, and calls to src/hosts/web/log_files.rs, which reads their contents.
import { logExtent, logPartEnds } from '../tabmq.js'

/** @typedef {import('../zip/format.js').Readable} Readable */

export const CHECKPOINT = 'leader-epoch-checkpoint'
/** About the bytes of a .log file that are written at once. */
const PIECE_BYTES = 4 << 20

/**
 * For the calls of log_files.rs, which use only `length` and `subarray` of a .log file.
 * @param {Readable} log
 */
export const forWasm = (log) => /** @type {Uint8Array} */ (log)

/**
 * The offset in the name of a .log file.
 * @param {string} path
 */
const baseOf = (path) => Number(path.slice(-24, -4))
/**
 * The directory of a path, with its trailing slash.
 * @param {string} path
 */
export const directoryOf = (path) => path.slice(0, path.lastIndexOf('/') + 1)

/**
 * Cuts an unchecked file between batches, into parts that are quick to check.
 * @param {Readable} log
 */
export const partsOf = (log) => [...logPartEnds(forWasm(log))].map((to, index, ends) => [ends[index - 1] ?? 0, to])

/**
 * Cuts a checked file between batches, into pieces to write. No batch of a piece is below its `base`.
 * @param {string} path
 * @param {Readable} log
 */
export function piecesOf(path, log) {
  const pieces = [{ from: 0, to: log.length, base: baseOf(path) }]
  if (log.length <= PIECE_BYTES) return pieces
  for (const [from] of partsOf(log)) {
    const last = pieces[pieces.length - 1]
    if (from - last.from < PIECE_BYTES) continue
    last.to = from
    const { buffer, byteOffset } = log.subarray(from, from + 8)
    pieces.push({ from, to: log.length, base: Number(new DataView(buffer).getBigInt64(byteOffset)) })
  }
  return pieces
}

/**
 * `end`: the offset after the last batch; `firstEnd`: after the first. `bytes`: of all batches. `newest`: the largest
 * timestamp.
 * @typedef {object} Extent
 * @property {number} end
 * @property {number} firstEnd
 * @property {number} bytes
 * @property {number} newest
 */
/**
 * Throws `{ file, at, coded }` if a segment is missing.
 * @param {Record<string, Readable>} files that the wasm has checked
 * @param {string[]} logs the paths of the partition's .log files, in order
 * @param {boolean} [isDense] true if the topic is not compacted, as far as its configs tell
 * @returns {Extent}
 */
export function extentOf(files, logs, isDense = false) {
  const checkpoint = directoryOf(logs[0]) + CHECKPOINT
  const contents = logs.map((path) => forWasm(files[path]))
  const epochs = files[checkpoint]
  return logExtent(logs, contents, checkpoint, epochs?.subarray(0, epochs.length), isDense)
}

/**
 * How many items are below a number.
 * @param {ArrayLike<number>} ascending
 * @param {number} number
 */
export function countBelow(ascending, number) {
  let low = 0
  let high = ascending.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (ascending[middle] < number) low = middle + 1
    else high = middle
  }
  return low
}
