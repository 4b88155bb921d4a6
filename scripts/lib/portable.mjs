// What makes a build the same on each system.
import { sep } from 'node:path'
import { gzipSync } from 'node:zlib'

const GZIP_SYSTEM_AT = 9
const GZIP_UNIX = 3

/**
 * A path as URLs, imports and keys have it.
 * @param {string} path
 */
export const slashed = (path) => path.replaceAll(sep, '/')

/**
 * Compresses as well as possible. The header would name the system.
 * @param {string | Uint8Array} data
 */
export function gzipped(data) {
  const bytes = gzipSync(data, { level: 9 })
  bytes[GZIP_SYSTEM_AT] = GZIP_UNIX
  return bytes
}
