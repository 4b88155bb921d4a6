// Retries a change to files that another program or thread briefly keeps busy.

/** How long it retries, in ms. This is less than the wait for a lease. */
const RETRY_MS = 5000
const PAUSE_MS = 20

/**
 * Renames or deletes files. Windows refuses that while a virus scanner or an indexer has one of them open.
 * @param {() => void} change
 */
export function retryWhileBusy(change) {
  for (let waited = 0; ; waited += PAUSE_MS) {
    try {
      return change()
    } catch (error) {
      const isHeld = process.platform === 'win32' && ['EPERM', 'EACCES', 'EBUSY'].includes(error.code)
      // On any system, a broker's thread may still create a file in a folder that is being deleted.
      if (!isHeld && error.code !== 'ENOTEMPTY') throw error
      if (waited >= RETRY_MS) {
        error.message += '. Another program may have the file open'
        throw error
      }
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS)
    }
  }
}
