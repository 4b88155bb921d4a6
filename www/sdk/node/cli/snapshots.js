// The snapshots that the command restores: the file of `--load`, and uploads to the control port.
import fs from 'node:fs'
import { TabmqSnapshotError } from '../../base/index.js'
import { checkSize } from '../../zip/index.js'
import { KEPT_FOREVER, UnpackedSnapshot, checkManifestSize, manifestIn, parseManifest } from '../../files/index.js'
import { MEMORY_BYTES, OpenFile } from '../migrate/open-file.js'
import { SnapshotFile } from '../migrate/snapshot-file.js'
import { refuse } from '../../tools/index.js'
import { printable } from './arguments.js'

/** @typedef {import('../../index.js').Cluster} Cluster */

/** The most topics that a warning names. */
const NAMES_MAX = 10

/**
 * Checks the file before anything starts.
 * @param {string} path
 * @param {boolean} isStored true with a data folder
 */
export async function snapshotToLoad(path, isStored) {
  try {
    const stats = fs.statSync(path)
    if (stats.isCharacterDevice()) throw new Error(`${path} is no file`)
    // A .zip is read from its end, so a pipe needs a copy. A small file is copied too, so that tests can replace it
    // between resets.
    const isCopied = !stats.isFile() || stats.size <= MEMORY_BYTES
    const copy = isCopied ? await received(path, fs.createReadStream(path), isStored) : undefined
    const file = new SnapshotFile(path, copy)
    const restore = await restorerOf(file, isStored)
    const checkAgain = async () => (isCopied ? restore : restorerOf(file, isStored))
    const { topics, hasAuthorizer } = await manifestOf(file)
    return { entries: file.entries, topics, hasAuthorizer, restore, checkAgain }
  } catch (error) {
    return refuse(`--load: ${printable(error.message.includes(path) ? error.message : `${path}: ${error.message}`)}`, 2)
  }
}

/**
 * Copies a .zip into a temporary file, and stops as soon as it turns out to be wrong or too large.
 * @param {string} name
 * @param {AsyncIterable<Uint8Array>} stream
 * @param {boolean} isStored
 * @param {number} [size] in bytes, if it is announced
 */
export async function received(name, stream, isStored, size = 0) {
  const file = new OpenFile(name)
  try {
    checkFits(name, size, isStored)
    file.checkRoom(size)
    for await (const piece of stream) {
      if (piece.subarray(0, Math.max(0, 2 - file.size)).some((byte, at) => byte !== 'PK'.charCodeAt(file.size + at)))
        throw new TabmqSnapshotError('zip', { detail: `${name}, byte 0: not a .zip, or cut short here` })
      checkFits(name, file.size + piece.length, isStored)
      file.append(piece)
    }
    return file
  } catch (error) {
    file.close()
    throw error
  }
}

/**
 * Checks the checksums, and resolves with a function that restores.
 * @param {SnapshotFile} file
 * @param {boolean} isStored
 */
export async function restorerOf(file, isStored) {
  const size = [...file.entries.values()].reduce((sum, entry) => sum + entry.size, 0)
  checkFits(`${file.path}, unpacked`, size, isStored)
  // The manifest comes first, so that another kind of .zip is refused before it is read.
  await manifestOf(file)
  const files = /** @type {Uint8Array & UnpackedSnapshot} */ (new UnpackedSnapshot(await file.unpack()))
  /**
   * @param {Cluster} cluster
   * @param {import('../../index.js').RestoreOptions} [options]
   */
  return (cluster, options) => cluster.restore(files, { ...options, ...{ [KEPT_FOREVER]: warnOfRetention } })
}

/** @param {SnapshotFile} file */
async function manifestOf(file) {
  checkManifestSize(file.entries)
  const path = manifestIn([...file.entries.keys()])
  return parseManifest((await file.unpack(undefined, undefined, path))[path])
}

/**
 * @param {string} name
 * @param {number} bytes
 * @param {boolean} isStored
 */
function checkFits(name, bytes, isStored) {
  try {
    if (!isStored) checkSize(name, bytes)
  } catch (error) {
    throw new TabmqSnapshotError('large', { detail: `${error.message} without --data-dir` })
  }
}

/** The topics in the last warning, so that a reset does not repeat it. */
let lastWarnedNames = ''

/** @param {string[]} topics */
function warnOfRetention(topics) {
  const names = topics.slice(0, NAMES_MAX).join(', ') + (topics.length > NAMES_MAX ? ', …' : '')
  if (names !== lastWarnedNames)
    console.warn(
      `tabmq: these topics keep their records until you set retention.ms, because the snapshot lacks their retention or is older than it: ${(lastWarnedNames = names)}`,
    )
}
