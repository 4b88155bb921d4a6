// The pinned SHA-256 checksums of the tools' files. A line has a checksum, two spaces, and an archive's URL or a
// wheel's name. TABMQ_CHECKSUMS names another list than scripts/checksums.txt.
import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { ROOT } from './env.mjs'

const LIST = resolve(ROOT, process.env.TABMQ_CHECKSUMS || 'scripts/checksums.txt')
const HEADING = '# Written by `node scripts/pin-tools.mjs`.\n'

/** @param {Uint8Array} bytes */
export const checksumOf = (bytes) => createHash('sha256').update(bytes).digest('hex')

/** @returns {Promise<Map<string, string>>} by URL or name */
export async function readChecksums() {
  const lines = (await readFile(LIST, 'utf8')).matchAll(/^([0-9a-f]{64}) +(\S+)/gm)
  return new Map([...lines].map(([, checksum, file]) => [file, checksum]))
}

/** @param {Map<string, string>} checksums */
export function writeChecksums(checksums) {
  const lines = [...checksums.keys()].sort().map((file) => `${checksums.get(file)}  ${file}\n`)
  return writeFile(LIST, HEADING + lines.join(''))
}
