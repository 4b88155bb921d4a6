// Reads a data folder for `salvage`. It changes nothing, and so takes no lock: the folder may be read-only.
import fs from 'node:fs'
import { join, resolve } from 'node:path'
import { KafkaJSNonRetriableError } from '../../base/index.js'
import { decodeText } from '../../text.js'
import { VERSION } from './data-folder.js'
import { Generations, checksumOf } from './generations.js'
import { holderOf } from './lock.js'

/** @typedef {import('../../salvage/salvage.js').StoredCluster} StoredCluster */

/** No broker writes a larger file. */
const FILE_BYTES_MAX = 256 << 20
/** After an error of the disk, reading goes on at the next block. */
const BLOCK_BYTES = 4096
const MISMATCHES = {
  older:
    'is an older copy than the rest of the data folder. Its later records are missing, unless another broker has them.',
  newer: 'is newer than tabmq.json. The data folder is an inconsistent copy, and may lack records.',
  foreign:
    'belongs to another broker or cluster. Move it out of the data folder and salvage again to see what is missing.',
}

/**
 * @param {string} givenPath its path
 * @param {(stored: StoredCluster) => Promise<import('../../index.js').SalvageReport>} work
 */
export async function readFolder(givenPath, work) {
  const path = resolve(givenPath)
  const refused = (/** @type {string} */ why) => new KafkaJSNonRetriableError(`The data folder ${path} ${why}.`)
  const names = await fs.promises
    .readdir(path)
    .catch((error) => Promise.reject(refused(`can't be read: ${error.message}`)))
  const ids = names.flatMap((name) => /^broker-(\d{1,9})$/.exec(name)?.[1] ?? [])
  if (ids.length === 0) throw refused("has no broker's folder, such as broker-1")
  async function checkClosed() {
    const holder = await holderOf(path)
    if (holder) throw refused(`is in use by ${holder}. Take a snapshot of its cluster, or close it`)
  }
  await checkClosed()

  const reader = new FolderReader()
  // A newer version is no reason to refuse the folder: the number itself may be damaged, and each batch has a checksum.
  const stored = storedIn(path)
  const version = Number(stored?.version)
  if (version > VERSION) reader.failures.set('tabmq.json', `it has version ${version}, so a newer tabmq may save more`)
  for (const id of ids) reader.addBroker(Number(id), join(path, `broker-${id}`))
  const result = await work(Object.assign(reader, { catalog: JSON.stringify(stored?.catalog) }))
  await checkClosed()

  // A damaged cluster id would make every broker look foreign.
  const isCatalogIntact = stored?.catalog && stored.checksum === checksumOf(stored.catalog)
  const generations = new Generations(path, { ...stored, catalog: isCatalogIntact ? stored.catalog : undefined })
  for (const broker of ids) {
    const why = generations.mismatch(Number(broker))
    if (!why) continue
    // This does not use `coded`, whose codes the web UI must translate, because the UI has no data folders.
    result.warnings.push({ code: 'folderMixed', values: { broker, why }, text: `broker-${broker} ${MISMATCHES[why]}` })
    result.complete = false
  }
  return result
}

/**
 * @param {string} path
 * @returns {import('./generations.js').StoredManifest | null}
 */
export function storedIn(path) {
  try {
    return JSON.parse(decodeText(fs.readFileSync(join(path, 'tabmq.json'))))
  } catch {
    return null
  }
}

/** Read-only access to a data folder that no cluster runs on. */
class FolderReader {
  /** @type {StoredCluster['brokers']} */
  brokers = []
  /** @type {StoredCluster['failures']} */
  failures = new Map()
  /** @type {{ path: string, size: number }[]} */
  #blobs = []
  /** All reads share this buffer, because the garbage collector frees large buffers late. */
  #buffer = new Uint8Array()

  /**
   * @param {number} id
   * @param {string} folder
   */
  addBroker(id, folder) {
    /** @type {number | undefined} */
    let index
    const files = []
    for (const name of this.#orRecordFailure(folder, () => fs.readdirSync(folder).sort()) ?? []) {
      const [, number, aside] = /^([0-3]\d{9})\.log(\.\d+\.aside)?$/.exec(name) ?? []
      const path = join(folder, name)
      const stat = number || name === 'index' ? this.#orRecordFailure(path, () => fs.statSync(path)) : undefined
      if (!stat?.isFile()) continue
      const size = Math.min(stat.size, FILE_BYTES_MAX)
      if (size < stat.size) this.failures.set(path, `only its first ${FILE_BYTES_MAX >> 20} MiB were searched`)
      const blob = this.#blobs.push({ path, size }) - 1
      if (number) files.push({ number: aside ? undefined : Number(number), size, blob })
      else index = blob
    }
    this.brokers.push({ id, index, files })
  }

  /**
   * Reads a range of a file. Unreadable bytes are zeros, and a file that can't be opened gives no bytes.
   * @param {number} blob
   * @param {number} from
   * @param {number} to
   */
  read(blob, from, to) {
    const { path, size } = this.#blobs[blob]
    const file = this.#orRecordFailure(path, () => fs.openSync(path, 'r'))
    if (file === undefined) return new Uint8Array()
    const length = Math.max(0, Math.min(to, size) - from)
    if (length > this.#buffer.length) this.#buffer = new Uint8Array(2 * length)
    const bytes = this.#buffer.subarray(0, length).fill(0)
    for (let at = 0; at < length;)
      at +=
        this.#orRecordFailure(path, () => fs.readSync(file, bytes, at, length - at, from + at)) ||
        BLOCK_BYTES - ((from + at) % BLOCK_BYTES)
    fs.closeSync(file)
    return bytes
  }

  /**
   * @template T
   * @param {string} path
   * @param {() => T} call
   */
  #orRecordFailure(path, call) {
    try {
      return call()
    } catch (error) {
      this.failures.set(path, error)
      return undefined
    }
  }
}
