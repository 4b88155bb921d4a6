// A client's end of a connection to the queue server: a MessagePort as a stream of bytes with a window. Both ways the
// port carries an ArrayBuffer for bytes, a number for so many more bytes that were read, and `null` for the end.
import { postBytes } from '../base/index.js'
import { inNextTask } from './next-task.js'

/** A sender waits while so many of its bytes are not reported as read. */
const WINDOW_BYTES = 1 << 20
/** Reading is reported in steps of at least this size. */
const REPORT_BYTES = 64 << 10
/** Small writes share a chunk of this size, so that the frames of many messages cost one `postMessage`. */
const CHUNK_BYTES = 64 << 10
/** After `end`, how long a server that reads nothing may keep the waiting bytes from leaving, in ms. */
const END_TIMEOUT_MS = 10_000

/**
 * `drain`: no bytes wait for the window any more. `closed`: called once, in a task of its own; `isOwn` is true if `end`
 * has closed the stream and all bytes were sent.
 * @typedef {{ data(bytes: ArrayBuffer): void, drain?(): void, closed(isOwn: boolean): void }} Listener
 */

/** A byte stream with flow control over one MessagePort. */
export class PortStream {
  /** Written and not sent. */
  waitingBytes = 0
  /** @type {MessagePort | undefined} */
  #port
  #listener

  /**
   * Whole chunks that wait, from `#first` on.
   * @type {ArrayBuffer[]}
   */
  #chunks = []

  #first = 0
  #open = new Uint8Array(CHUNK_BYTES)
  #openBytes = 0
  #unreportedByServer = 0
  #unreported = 0
  #isScheduled = false
  #isEnding = false
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #endTimer

  /**
   * @param {MessagePort} port
   * @param {Listener} listener
   */
  constructor(port, listener) {
    this.#port = port
    this.#listener = listener
    port.onmessage = ({ data }) => {
      if (data === null) this.destroy()
      else if (typeof data !== 'number') listener.data(data)
      else {
        this.#unreportedByServer -= data
        this.flush()
      }
    }
    // Node reports a port whose other end was closed without a `null`.
    port.addEventListener('close', () => this.destroy())
  }

  /** True if a writer should wait for `drain`. */
  get isFull() {
    return this.waitingBytes + this.#unreportedByServer > WINDOW_BYTES
  }

  /**
   * Copies the bytes. They leave after the current microtasks, or when the window has room.
   * @param {Uint8Array} bytes
   */
  write(bytes) {
    if (!this.#port || this.#isEnding) return
    this.waitingBytes += bytes.length
    for (let at = 0; at < bytes.length;) {
      const length = Math.min(bytes.length - at, CHUNK_BYTES - this.#openBytes)
      this.#open.set(length === bytes.length ? bytes : bytes.subarray(at, at + length), this.#openBytes)
      at += length
      this.#openBytes += length
      if (this.#openBytes === CHUNK_BYTES) this.#chunks.push(this.#takeOpen())
    }
    if (this.#isScheduled) return
    this.#isScheduled = true
    queueMicrotask(() => {
      this.#isScheduled = false
      this.flush()
    })
  }

  /**
   * Lets the server send so many more bytes.
   * @param {number} bytes
   */
  markRead(bytes) {
    this.#unreported += bytes
    if (this.#unreported < REPORT_BYTES) return
    this.#port?.postMessage(this.#unreported)
    this.#unreported = 0
  }

  /** Closes when all bytes are sent. */
  end() {
    this.#isEnding = true
    this.flush()
  }

  /** Closes at once. */
  destroy() {
    this.#close(false)
  }

  #takeOpen() {
    const { buffer } = this.#open.slice(0, this.#openBytes)
    this.#openBytes = 0
    return buffer
  }

  /** Sends now what the window has room for. */
  flush() {
    if (!this.#port) return
    while (this.waitingBytes > 0 && this.#unreportedByServer < WINDOW_BYTES) {
      const chunk = this.#first < this.#chunks.length ? this.#chunks[this.#first++] : this.#takeOpen()
      this.waitingBytes -= chunk.byteLength
      this.#unreportedByServer += chunk.byteLength
      postBytes(this.#port, chunk)
    }
    if (this.#first * 2 >= this.#chunks.length) {
      this.#chunks = this.#chunks.slice(this.#first)
      this.#first = 0
    }
    if (this.#isEnding) {
      clearTimeout(this.#endTimer)
      if (this.waitingBytes === 0) this.#close(true)
      else this.#endTimer = setTimeout(() => this.destroy(), END_TIMEOUT_MS)
    } else if (this.waitingBytes === 0) this.#listener.drain?.()
  }

  /** @param {boolean} isOwn */
  #close(isOwn) {
    const port = this.#port
    if (!port) return
    this.#port = undefined
    this.#chunks = []
    clearTimeout(this.#endTimer)
    port.onmessage = null
    port.postMessage(null)
    port.close()
    inNextTask(() => this.#listener.closed(isOwn))
  }
}
