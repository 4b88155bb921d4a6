import { closeSync, fsyncSync, openSync } from 'node:fs'

/**
 * Waits until the names in a folder are on the disk.
 * @param {string} path
 */
export function syncFolder(path) {
  // Windows can't open a folder.
  if (process.platform === 'win32') return
  const folder = openSync(path, 'r')
  try {
    fsyncSync(folder)
  } catch (error) {
    // Some shared file systems can't sync one.
    if (error.code !== 'EINVAL' && error.code !== 'ENOTSUP') throw error
  } finally {
    closeSync(folder)
  }
}
