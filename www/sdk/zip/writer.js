// Writes a .zip file by file, so that only its directory is in memory.
import { ZipLayout } from './format.js'

export class ZipWriter {
  #layout = new ZipLayout()
  #write

  /** @param {(bytes: Uint8Array<ArrayBuffer>) => unknown} write is awaited */
  constructor(write) {
    this.#write = write
  }

  /** The bytes so far. */
  get size() {
    return this.#layout.size
  }

  /** The files so far. */
  get count() {
    return this.#layout.count
  }

  /** @param {string} path @param {Uint8Array<ArrayBuffer>} data */
  async add(path, data) {
    await this.#write(this.#layout.header(new TextEncoder().encode(path), data))
    if (data.length > 0) await this.#write(data)
  }

  async end() {
    await this.#write(this.#layout.directory())
  }
}
