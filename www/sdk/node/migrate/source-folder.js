// A data folder as the source of a migration. It is only read, and so gets no lock: it may be read-only. A cluster that
// opens it meanwhile is detected instead.
import fs from 'node:fs'
import { join } from 'node:path'
import { KafkaJSNonRetriableError, pointToSalvage } from '../../base/index.js'
import { BROKER_NAME, FILE, readStored } from '../folder/data-folder.js'
import { FILE as GENERATION } from '../folder/generations.js'
import { holderOf } from '../folder/lock.js'
import { NO_BASE, baseAt } from '../folder/overlay-files.js'

/** A data folder that a migration reads, and checks for changes by other processes. */
export class SourceFolder {
  kind = /** @type {const} */ ('folder')

  /**
   * The base of each broker's overlay, by the name of the broker's folder.
   * @type {Map<string, import('../folder/overlay-files.js').Base>}
   */
  #bases = new Map()

  /**
   * The contents of the files that are copied, by their path in the folder.
   * @type {Map<string, Buffer>}
   */
  #copies = new Map()

  /** The sizes and modification times of the files that every change touches, from when the folder was opened. */
  #stamp = ''

  /** @param {string} path */
  constructor(path) {
    this.path = path
  }

  /**
   * Rejects unless it is the folder of a closed cluster.
   * @param {string} path
   */
  static async open(path) {
    const folder = new SourceFolder(path)
    try {
      await folder.#checkClosed('is in use by')
      folder.#read()
    } catch (error) {
      if (!(error instanceof KafkaJSNonRetriableError)) throw folder.#error(`can't be read: ${error.message}.`, error)
      pointToSalvage(error, { name: '', dataDir: path })
      throw error
    }
    return folder
  }

  #read() {
    const { path } = this
    const names = fs.readdirSync(path)
    const brokers = names.filter((name) => BROKER_NAME.test(name))
    if (!names.includes(FILE) && brokers.length === 0)
      throw new KafkaJSNonRetriableError(`${path} is not a data folder of tabmq: it has no ${FILE}.`)
    readStored(path)

    // The stamp is taken before the files are read, so that any later change shows.
    this.#stamp = this.#stampOf(brokers)
    this.#copies.set(FILE, fs.readFileSync(join(path, FILE)))
    for (const broker of brokers) {
      this.#bases.set(broker, baseAt(join(path, broker)))
      const file = join(broker, GENERATION)
      if (fs.existsSync(join(path, file))) this.#copies.set(file, fs.readFileSync(join(path, file)))
    }
  }

  /**
   * Copies the files that are not the brokers' own into the overlay.
   * @param {string} overlay its path
   */
  copyCatalog(overlay) {
    for (const broker of this.#bases.keys()) fs.mkdirSync(join(overlay, broker))
    for (const [file, bytes] of this.#copies) fs.writeFileSync(join(overlay, file), bytes)
  }

  /** @param {number} id the id of a broker */
  baseOf(id) {
    return this.#bases.get(`broker-${id}`) ?? NO_BASE
  }

  /** Rejects if a cluster has opened the folder since, even if it is closed again. */
  async checkUnchanged() {
    await this.#checkClosed('was opened during the migration by').catch((error) => {
      // If the folder is gone, the comparison of the stamp reports that.
      if (!error.syscall) throw error
    })
    if (this.#stampOf([...this.#bases.keys()]) !== this.#stamp)
      throw this.#error('has changed during the migration. Make sure that nothing uses it, and migrate again.')
  }

  /** @param {string} verb */
  async #checkClosed(verb) {
    const holder = await holderOf(this.path)
    if (holder)
      throw this.#error(
        `${verb} ${holder}. Stop that cluster, or migrate it while it runs: give its address, such as localhost:9092, as the source.`,
      )
  }

  /**
   * Only the catalog and the indexes are checked, because every write of a broker changes its index.
   * @param {string[]} brokers their folders
   */
  #stampOf(brokers) {
    const files = [FILE, ...brokers.map((broker) => join(broker, 'index'))]
    const stamps = files.map((file) => {
      try {
        const { size, mtimeMs } = fs.statSync(join(this.path, file))
        return `${size} ${mtimeMs}`
      } catch {
        return ''
      }
    })
    return stamps.join()
  }

  /**
   * @param {string} why
   * @param {Error} [cause]
   */
  #error(why, cause) {
    return new KafkaJSNonRetriableError(`The data folder ${this.path} ${why}`, { cause })
  }
}
