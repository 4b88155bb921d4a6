// Reads the files that a config file refers to.
import { isAscii } from 'node:buffer'
import { closeSync, fstatSync, openSync, readSync, readdirSync, statSync } from 'node:fs'
import { pemTextOf, textOf } from '../../base/index.js'

export { pemTextOf, textOf }

export const FILE_BYTES_MAX = 1_000_000

/** @param {string} path */
function statsOf(path) {
  try {
    return statSync(path)
  } catch {
    return undefined
  }
}

/**
 * False for a socket, a pipe or a device, which is never opened.
 * @param {string} path
 */
export const isFile = (path) => Boolean(statsOf(path)?.isFile())

/** @param {string} path */
export const isFolder = (path) => Boolean(statsOf(path)?.isDirectory())

/**
 * Why a path gives no text.
 * @param {string} path
 */
export const absenceOf = (path) => (statsOf(path) ? 'not a file' : 'missing')

/**
 * Throws if the file or pipe is too large or can't be read.
 * @param {string} path
 */
export function readLimited(path, bytesMax = FILE_BYTES_MAX) {
  const file = openSync(path, 'r')
  try {
    const { size } = fstatSync(file)
    const chunk = Buffer.alloc(1 << 16)
    const chunks = []
    // A pipe has no size, and a file can grow.
    for (let total = 0; Math.max(size, total) <= bytesMax;) {
      const count = readSync(file, chunk)
      if (count === 0) return Buffer.concat(chunks)
      chunks.push(Buffer.from(chunk.subarray(0, count)))
      total += count
    }
    throw new Error(`${path} has more than ${bytesMax} bytes`)
  } finally {
    closeSync(file)
  }
}

/**
 * Undefined if there is no such file. Throws as `readLimited` does.
 * @param {string} path
 * @param {number} [bytesMax]
 */
export const readBytes = (path, bytesMax) => (isFile(path) ? readLimited(path, bytesMax) : undefined)

/**
 * @param {string} path
 * @param {number} [bytesMax]
 * @param {import('../../base/text.js').WithoutComments} [withoutComments]
 */
export function readText(path, bytesMax, withoutComments) {
  const bytes = readBytes(path, bytesMax)
  return bytes && within(path, () => textOf(bytes, withoutComments, declaredEncoding(bytes)))
}

/**
 * The encoding in an XML declaration. It doesn't matter for ASCII, and Java knows more names than `TextDecoder`.
 * @param {Buffer} bytes
 */
function declaredEncoding(bytes) {
  if (isAscii(bytes)) return undefined
  const name = /^<\?xml\s[^>]*encoding\s*=\s*["'](?!utf)([\w.-]+)/i.exec(bytes.toString('latin1', 0, 200))?.[1]
  return name?.replace(/^(ms|cp|x-windows-)949$/i, 'windows-949').replace(/^iso8859_/i, 'iso-8859-')
}

/**
 * Puts a file's path before the errors of reading it.
 * @template T
 * @param {string} path
 * @param {() => T} read
 */
export function within(path, read) {
  try {
    return read()
  } catch (cause) {
    throw new Error(`${path}: ${cause.message}`, { cause })
  }
}

/**
 * The names in a folder; none if it is no folder.
 * @param {string} path
 */
export const namesIn = (path) => (isFolder(path) ? readdirSync(path).sort() : [])
