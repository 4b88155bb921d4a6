import fs from 'node:fs'

/** Less than the wait for a lease, in ms. */
const [RETRY_MS, PAUSE_MS] = [5000, 20]

/**
 * Renames a file. Windows refuses that while a virus scanner or an indexer has one of the two open.
 * @param {string} from @param {string} to
 */
export function rename(from, to) {
  for (let waited = 0; ; waited += PAUSE_MS) {
    try {
      return fs.renameSync(from, to)
    } catch (error) {
      if (process.platform !== 'win32' || !['EPERM', 'EACCES', 'EBUSY'].includes(error.code)) throw error
      if (waited >= RETRY_MS) {
        error.message += '. Another program may have the file open'
        throw error
      }
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS)
    }
  }
}
