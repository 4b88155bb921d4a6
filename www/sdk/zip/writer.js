// Writes a ZIP archive one entry at a time, so that only its central directory stays in memory.
import { ZipLayout } from './format.js'

/** Adds files to an archive, and writes its central directory at the end. */
export class ZipWriter {
  #layout = new ZipLayout()
  #write
  #lastWrite = Promise.resolve()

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

  /**
   * Appends a file. Calls may overlap: each waits for the write before it.
   * @param {string} path
   * @param {Uint8Array<ArrayBuffer>} data
   */
  add(path, data) {
    return (this.#lastWrite = this.#lastWrite.then(async () => {
      await this.#write(this.#layout.header(new TextEncoder().encode(path), data))
      if (data.length > 0) await this.#write(data)
    }))
  }

  async end() {
    await this.#write(this.#layout.directory())
  }
}
