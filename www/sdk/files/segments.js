// The .log files of a partition: their paths, and calls to src/web/log_files.rs, which reads their contents.
import { logExtent, logPartEnds } from '../tabmq.js'

export const CHECKPOINT = 'leader-epoch-checkpoint'

/** The offset in the name of a .log file. @param {string} path */
export const baseOf = (path) => Number(path.slice(-24, -4))
/** With its slash. @param {string} path */
export const directoryOf = (path) => path.slice(0, path.lastIndexOf('/') + 1)

/** Cuts an unchecked file between batches, into parts that are quick to check. @param {Uint8Array} log */
export const partsOf = (log) => [...logPartEnds(log)].map((to, index, ends) => [ends[index - 1] ?? 0, to])

/**
 * `end`: the offset after the last batch; `firstEnd`: after the first. `bytes`: of all batches. `newest`: the largest
 * timestamp.
 * @typedef {{ end: number, firstEnd: number, bytes: number, newest: number }} Extent
 */
/**
 * Throws `{ file, at, coded }` if a segment is missing.
 * @param {Record<string, Uint8Array>} files that the wasm has checked @param {string[]} logs the partition's, in order
 * @param {boolean} [isDense] true if the topic is not compacted, as far as its configs tell @returns {Extent}
 */
export function extentOf(files, logs, isDense = false) {
  const checkpoint = directoryOf(logs[0]) + CHECKPOINT
  const contents = logs.map((path) => files[path])
  return logExtent(logs, contents, checkpoint, files[checkpoint], isDense)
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
