// How many files a broker keeps open. The process's limit also counts those of other brokers, and all sockets.
import { readFileSync } from 'node:fs'

const OPEN_FILES_MAX = 128
/** About what Node and its threads need. */
const NODE_FILES = 64

/**
 * The brokers together leave half of the descriptors to sockets and to the program.
 * @param {number} brokers
 */
export const openFilesMax = (brokers) =>
  Math.max(1, Math.min(OPEN_FILES_MAX, Math.floor((processLimit() - NODE_FILES) / 2 / brokers)))

function processLimit() {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity)
  } catch {
    // Outside Linux, only EMFILE tells.
    return Infinity
  }
}
