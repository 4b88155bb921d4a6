// Packs files into one .zip, and unpacks them, within the same limits. The files are not compressed again, because the
// producers have decided about the compression of their batches.
import { breaks } from '../base/index.js'
import { ZipError, contentsOf, entriesOf, zip, zipSize } from './format.js'

/**
 * The maximum size of a .zip, and of what it unpacks to. All of it is held in memory, and browsers limit a buffer to
 * less than 2 GiB.
 */
const BYTES_MAX = 2e9
const FILES_MAX = 500_000
/** The maximum number of files in a .zip of which only the directory is held in memory. */
const ENTRIES_MAX = 2_000_000
/** Folders, and the files that macOS and Windows add to them. */
const IGNORED_PATHS = /\/$|(^|\/)(__MACOSX\/(.*\/)?\._[^/]*|\.DS_Store|Thumbs\.db|desktop\.ini)$/

/**
 * @param {string} name the .zip's, for the message
 * @param {number} bytes
 * @param {number} [files]
 */
export function checkSize(name, bytes, files = 0) {
  if (bytes > BYTES_MAX) throw new RangeError(`${name}: more than ${BYTES_MAX / 1e9} GB, which is the limit of a .zip`)
  if (files > FILES_MAX) throw new RangeError(`${name}: more than ${FILES_MAX} files, which is the limit of a .zip`)
}

/**
 * @param {Record<string, Uint8Array>} files
 * @param {string} [name]
 * @returns {Uint8Array<ArrayBuffer>}
 */
export function pack(files, name = 'the export') {
  const paths = Object.keys(files)
  checkSize(name, 0, paths.length)
  const encoder = new TextEncoder()
  /** @type {[Uint8Array, Uint8Array][]} */
  const named = paths.map((path) => [encoder.encode(path), files[path]])
  checkSize(name, zipSize(named))
  return zip(named)
}

/**
 * @param {string} name the .zip's, for the messages
 * @param {Uint8Array} bytes
 * @returns {Record<string, Uint8Array>}
 */
export const unpack = (name, bytes) => Object.fromEntries(filesOf(name, bytes))

/**
 * Like `unpack`, but yields to the event loop between the files.
 * @param {string} name
 * @param {Uint8Array} bytes
 * @param {AbortSignal} [signal]
 * @returns {Promise<Record<string, Uint8Array>>}
 */
export async function unpackInSteps(name, bytes, signal) {
  const pause = breaks(signal)
  const files = []
  for (const file of filesOf(name, bytes)) {
    files.push(file)
    await pause()
  }
  return Object.fromEntries(files)
}

/**
 * The paths of the files, without unpacking any.
 * @param {string} name
 * @param {Uint8Array} bytes
 */
export const pathsIn = (name, bytes) => [...inZip(name, () => listEntries(name, bytes)).keys()]

/**
 * @param {string} name
 * @param {Uint8Array} bytes
 * @returns {Generator<[string, Uint8Array]>}
 */
function* filesOf(name, bytes) {
  for (const [path, entry] of inZip(name, () => listEntries(name, bytes)))
    yield [path, inZip(name, () => contentsOf(bytes, entry))]
}

/**
 * The entries by their paths. The limits are wider than those for unpacking, because the caller reads the files in
 * pieces.
 * @param {string} name
 * @param {import('./format.js').Readable} bytes
 */
export const entriesIn = (name, bytes) => inZip(name, () => listEntries(name, bytes, checkCount))

/** @type {typeof checkSize} */
export function checkCount(name, _bytes, files = 0) {
  if (files > ENTRIES_MAX) throw new RangeError(`${name}: more than ${ENTRIES_MAX} files, which is the limit of a .zip`)
}

/**
 * @param {string} name
 * @param {import('./format.js').Readable} bytes
 */
function listEntries(name, bytes, check = checkSize) {
  check(name, bytes.length)
  /** @type {Map<string, import('./format.js').Entry>} */
  const files = new Map()
  let size = 0
  let count = 0
  for (const entry of entriesOf(bytes)) {
    check(name, 0, ++count)
    // Windows PowerShell writes backslashes.
    const path = entry.name.replaceAll('\\', '/').replace(/^\.\//, '')
    if (path === '' || IGNORED_PATHS.test(path)) continue
    if (files.has(path)) throw new ZipError(entry.at, `${path} is there twice`)
    check(`${name}, unpacked`, (size += entry.size))
    files.set(path, entry)
  }
  return files
}

/**
 * Runs `read`, and adds the archive's name and the byte position to a ZipError.
 * @template T
 * @param {string} name
 * @param {() => T} read
 */
export function inZip(name, read) {
  try {
    return read()
  } catch (error) {
    throw error instanceof ZipError ? new Error(`${name}, byte ${error.at}: ${error.message}`, { cause: error }) : error
  }
}
