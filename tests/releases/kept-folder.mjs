// Data folders as plain data: each file's name, with its bytes in base64.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { filesIn, scratch } from '../support/storage/folders.mjs'

export function packFolder(dataDir) {
  // A broker sets a missing reserve aside anew.
  const names = filesIn(dataDir).filter((name) => !name.endsWith('reserve'))
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(dataDir, name), 'base64')]))
}

/** Returns a new folder with these files. */
export function unpackFolder(t, files) {
  const dataDir = scratch(t)
  for (const [name, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(dataDir, name)), { recursive: true })
    writeFileSync(join(dataDir, name), bytes, 'base64')
  }
  return dataDir
}
