// Deletes files. On Windows, the `rmSync` of Node 23.0 to 24.13.0 does nothing or crashes if a path is not ASCII.
import fs from 'node:fs'
import { join } from 'node:path'
import { retryWhileBusy } from './retry.js'

/**
 * Deletes a file, which may be missing.
 * @param {string} path
 */
export const removeFile = (path) => retryWhileBusy(() => unlessMissing(() => fs.unlinkSync(path)))

/**
 * Deletes a file, or a folder with its contents. It follows no link, and the path may be missing.
 * @param {string} path
 */
export const removeTree = (path) => retryWhileBusy(() => removeBelow(path))

/** @param {string} path */
function removeBelow(path) {
  unlessMissing(() => {
    if (!fs.lstatSync(path).isDirectory()) return fs.unlinkSync(path)
    for (const name of fs.readdirSync(path)) removeBelow(join(path, name))
    fs.rmdirSync(path)
  })
}

/** @param {() => void} remove */
function unlessMissing(remove) {
  try {
    remove()
  } catch (error) {
    if (error.code !== 'ENOENT') throw error
  }
}
