// Makes changes to files and folders outlast a power cut.
import fs from 'node:fs'
import { dirname } from 'node:path'
import { rename } from './rename.js'

/** Windows can't open a folder. */
const opensFolders = () => process.platform !== 'win32'

/**
 * Throws a folder's error, unless it says that the file system can't sync folders, as some shared ones do.
 * @param {NodeJS.ErrnoException} error
 */
function throwUnlessUnsupported(error) {
  if (error.code !== 'EINVAL' && error.code !== 'ENOTSUP') throw error
}

/**
 * Waits until the names in a folder are on the disk.
 * @param {string} path
 */
export function syncFolder(path) {
  if (!opensFolders()) return
  const folder = fs.openSync(path, 'r')
  try {
    fs.fsyncSync(folder)
  } catch (error) {
    throwUnlessUnsupported(error)
  } finally {
    fs.closeSync(folder)
  }
}

/**
 * Like `syncFolder`, but the thread does not wait. It throws at once if the folder can't be opened.
 * @param {string} path
 * @param {import('./flush-threads.js').FlushThreads} threads
 * @returns {Promise<void>}
 */
export function syncFolderLater(path, threads) {
  if (!opensFolders()) return Promise.resolve()
  const folder = fs.openSync(path, 'r')
  return threads
    .flush('fsync', folder)
    .catch(throwUnlessUnsupported)
    .finally(() => fs.closeSync(folder))
}

/** The errors of a folder that is full, read-only or not this user's. */
const UNWRITABLE = ['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EPERM']

/**
 * Like `syncFolder`, for names that another process has created, in a folder that may be unwritable.
 * @param {string} path
 */
export function syncFoundFolder(path) {
  try {
    syncFolder(path)
  } catch (error) {
    if (!UNWRITABLE.includes(error.code)) throw error
  }
}

/**
 * Waits until the names that lead to a file or a folder are on the disk, whoever has created them.
 * @param {string} path
 */
export function syncParents(path) {
  for (let child = fs.realpathSync(path); dirname(child) !== child; child = dirname(child))
    syncFoundFolder(dirname(child))
}

/**
 * The name under which `replaceFile` writes a file. A crash can leave it behind.
 * @param {string} path
 */
export const nextOf = (path) => `${path}.next`

/**
 * Replaces a private file in one step, and waits until that is on the disk.
 * @param {string} path
 * @param {string | Uint8Array} text
 */
export function replaceFile(path, text) {
  const file = fs.openSync(nextOf(path), 'w', 0o600)
  try {
    fs.writeFileSync(file, text)
    fs.fsyncSync(file)
  } finally {
    fs.closeSync(file)
  }
  rename(nextOf(path), path)
  syncFolder(dirname(path))
}
