// Opens the path that a migration has as its source.
import fs from 'node:fs'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { KafkaJSNonRetriableError, TabmqOptionError, placeAt } from '../../base/index.js'
import { SnapshotFile } from './snapshot-file.js'
import { SourceFolder } from './source-folder.js'

/** @param {string | URL} given the path of a data folder or of a snapshot */
export async function openPath(given) {
  const path = typeof given === 'string' ? resolve(given) : fileURLToPath(given.href)
  try {
    const stat = fs.statSync(path)
    if (stat.isDirectory()) return await SourceFolder.open(path)
    if (stat.isFile()) return new SnapshotFile(path)
  } catch (error) {
    if (!error.syscall) throw error
    // An address may have a password, so the error does not repeat it.
    if (error.path === path && typeof given === 'string' && (placeAt(given) || /:\/\/|:[^/\\]*@/.test(given)))
      throw new TabmqOptionError('from', 'is an address. For a running cluster, pass what connectKafka returns')
    const why = ['ENOENT', 'ENOTDIR'].includes(error.code) ? 'does not exist' : `can't be read: ${error.message}`
    throw new KafkaJSNonRetriableError(`The source ${path} ${why}.`, { cause: error })
  }
  // A .zip is read from its end, so a pipe will not do.
  throw new KafkaJSNonRetriableError(`The source ${path} is neither a data folder nor a regular file.`)
}
