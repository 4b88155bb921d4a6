// Sends a snapshot while it is taken. A small one is sent at its end, with its length or with the status of its error.
// For a slow client, the rest goes to a temporary file: the queue server is paused meanwhile, and the logs keep
// changing.
import { MEMORY_BYTES, OpenFile, piecesIn } from '../../migrate/open-file.js'

/** How long a snapshot waits for its client in all, and how long a client may take no byte, in ms. */
const PATIENCE_MS = 1000
const STALL_MS = 60000

/** The HTTP response that carries one snapshot. */
export class Download {
  #response

  /**
   * The bytes that are not sent yet.
   * @type {OpenFile | undefined}
   */
  #unsent = new OpenFile('the snapshot')

  #waitLeftMs = PATIENCE_MS

  /** @param {import('node:http').ServerResponse} response */
  constructor(response) {
    this.#response = response
  }

  /** @param {(write: (bytes: Uint8Array) => Promise<void>) => Promise<void>} take */
  async send(take) {
    const response = this.#response.setHeader('content-type', 'application/zip')
    try {
      await take((bytes) => this.#write(bytes))
      if (!response.headersSent) response.writeHead(200, { 'content-length': Number(this.#unsent?.size) })
      await this.#sendUnsent()
      response.end()
    } catch (error) {
      if (!response.headersSent) throw error
      if (!response.destroyed) console.error(`tabmq: the snapshot has failed: ${error.message}`)
      // HTTP/1.1 shows the failure by its missing last chunk. In HTTP/1.0, an orderly close would mean success.
      if (response.socket && !('encrypted' in response.socket)) response.socket.resetAndDestroy()
      response.destroy()
    } finally {
      this.#unsent?.close()
    }
  }

  /** @param {Uint8Array} bytes */
  async #write(bytes) {
    if (this.#unsent && !this.#response.headersSent && this.#unsent.size + bytes.length > MEMORY_BYTES) {
      this.#response.write(this.#unsent.part().subarray(0, this.#unsent.size))
      this.#unsent = undefined
    }
    if (!this.#unsent && this.#response.writableLength > MEMORY_BYTES) {
      const since = performance.now()
      if (!(await this.#drained(this.#waitLeftMs))) this.#unsent = new OpenFile('the snapshot')
      this.#waitLeftMs -= performance.now() - since
    }
    try {
      if (this.#unsent) return this.#unsent.append(bytes)
    } catch {
      // A backup matters most when the disk is full, so it continues at the client's pace.
      this.#waitLeftMs = Infinity
      await this.#sendUnsent()
    }
    this.#response.write(bytes)
  }

  async #sendUnsent() {
    for (const piece of this.#unsent ? piecesIn(this.#unsent.part()) : [])
      if (!this.#response.write(piece.slice())) await this.#drained(Infinity)
    this.#unsent?.close()
    this.#unsent = undefined
  }

  /**
   * Waits until the client has taken the response's buffered bytes. Resolves with false if that takes more than `ms`.
   * @param {number} ms
   */
  async #drained(ms) {
    const response = this.#response
    const isDrained = await new Promise((resolve) => {
      const end = (isInTime = true) => {
        clearTimeout(timer)
        response.off('drain', end).off('close', end).setTimeout(0)
        resolve(isInTime)
      }
      const timer = ms < Infinity ? setTimeout(end, Math.max(0, ms), false) : undefined
      response.on('drain', end).on('close', end).setTimeout(STALL_MS)
      if (response.destroyed) end()
    })
    if (response.destroyed) throw new Error('The client has gone.')
    return isDrained
  }
}
