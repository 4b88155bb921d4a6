// Reads the files that a config file refers to.
import { readFileSync, readdirSync, statSync } from 'node:fs'
import { jsonText } from './json-text.js'

export const FILE_BYTES_MAX = 1_000_000

/** Decodes a file as any editor has saved it, with `\n` at the end of each line. @param {Buffer} bytes */
export function textOf(bytes) {
  let text
  try {
    text = jsonText(bytes)
  } catch {
    // Java's encoding for properties.
    text = bytes.toString('latin1')
  }
  return text.replace(/\r\n?/g, '\n')
}

/** @param {string} path */
function statsOf(path) {
  try {
    return statSync(path)
  } catch {
    return undefined
  }
}

/** False for a socket, a pipe or a device, which is never opened. @param {string} path */
export const isFile = (path) => Boolean(statsOf(path)?.isFile())

/** @param {string} path */
export const isFolder = (path) => Boolean(statsOf(path)?.isDirectory())

/** Why a path gives no text. @param {string} path */
export const absenceOf = (path) => (statsOf(path) ? 'not a file' : 'missing')

/** Undefined if there is no such file. Throws if it is too large or can't be read. @param {string} path */
export function readText(path, bytesMax = FILE_BYTES_MAX) {
  const stats = statsOf(path)
  if (!stats?.isFile()) return undefined
  if (stats.size > bytesMax) throw new Error(`${path} has more than ${bytesMax} bytes`)
  return textOf(readFileSync(path))
}

/** The names in a folder; none if it is no folder. @param {string} path */
export const namesIn = (path) => (isFolder(path) ? readdirSync(path).sort() : [])
