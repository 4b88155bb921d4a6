// A client's end of a connection to the queue server: a MessagePort, used as a byte stream with a flow-control window.
// In both directions an ArrayBuffer has data, a number says how many more bytes the sender has read, and `null` ends
// the stream. client-ports.js is the server's end.
import { inNextTask, postBytes, staggered } from '../base/index.js'

/** A sender waits while so many of its bytes are not reported as read. */
const WINDOW_BYTES = 1 << 20
/** Reading is reported in steps of at least this size. */
const REPORT_BYTES = 64 << 10
/** Small writes share a chunk of this size, so that the frames of many messages cost one `postMessage`. */
const CHUNK_BYTES = 64 << 10
/** After `end`, how long a server that reads nothing may keep the waiting bytes from leaving, in ms. */
const END_TIMEOUT_MS = 10_000
/**
 * Handlers that get this many messages within one time slice are fast. They then get several at once, which saves an
 * event for each, but few enough for a short task if they turn slow.
 */
const FAST_AFTER = 16
const FAST_MESSAGES = 8

/**
 * @typedef {object} Listener
 * @property {(bytes: Uint8Array) => number} [messageLength] finds the end of the first message, so that the thread can
 *   take breaks between messages. Without it, `data` gets each chunk at once
 * @property {(bytes: ArrayBuffer) => void} data
 * @property {() => void} [drain] no bytes wait for the window any more
 * @property {(isOwn: boolean) => void} closed called once, in a task of its own. `isOwn` is true if `end` has closed
 *   the stream and all bytes were sent
 */

/** A byte stream with flow control over one MessagePort. */
export class PortStream {
  /** The bytes that were written, but not yet sent. */
  waitingBytes = 0

  /** Await it before each start of a handler of this stream's messages. */
  nextStart = staggered((isBusy) => {
    this.#startsInRow = isBusy ? this.#startsInRow + 1 : 0
    if (!isBusy && this.waitingBytes > 0) this.flush()
  })

  /** @type {MessagePort | undefined} */
  #port
  #listener

  /**
   * Whole chunks that wait, from `#firstChunk` on.
   * @type {ArrayBuffer[]}
   */
  #chunks = []

  #firstChunk = 0
  /** The chunk that small writes are filling. */
  #openChunk = new Uint8Array(CHUNK_BYTES)
  #openChunkBytes = 0
  /** The bytes that were sent, and that the server has not reported as read. */
  #bytesInFlight = 0
  #unreportedBytes = 0

  /**
   * The received bytes that the listener has yet to get.
   * @type {Uint8Array<ArrayBuffer>[]}
   */
  #unread = []

  /**
   * Settles when `#unread` is empty.
   * @type {Promise<void> | undefined}
   */
  #reading

  /** The starts since the last break. */
  #startsInRow = 0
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
      if (data === null) this.#close(false)
      else if (typeof data !== 'number') this.#receive(data)
      else {
        this.#bytesInFlight -= data
        this.flush()
      }
    }
    // Node reports a port whose other end was closed without a `null`.
    port.addEventListener('close', () => this.#close(false))
  }

  /** True while received bytes wait for their turn. */
  get hasBacklog() {
    return this.#unread.length > 0
  }

  /** True if a writer should wait for `drain`. */
  get isFull() {
    return this.waitingBytes + this.#bytesInFlight > WINDOW_BYTES
  }

  /**
   * Copies bytes into the stream. They are sent after the current microtasks, or later when the window has room.
   * @param {Uint8Array} bytes
   */
  write(bytes) {
    if (!this.#port || this.#isEnding) return

    this.waitingBytes += bytes.length
    for (let at = 0; at < bytes.length;) {
      const length = Math.min(bytes.length - at, CHUNK_BYTES - this.#openChunkBytes)
      this.#openChunk.set(length === bytes.length ? bytes : bytes.subarray(at, at + length), this.#openChunkBytes)
      at += length
      this.#openChunkBytes += length
      if (this.#openChunkBytes === CHUNK_BYTES) this.#chunks.push(this.#takeOpenChunk())
    }

    // Handlers that run in a row send their acks together, because each `postMessage` costs the server a turn.
    if (this.#isScheduled || this.#startsInRow > 0) return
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
    this.#unreportedBytes += bytes
    if (this.#unreportedBytes < REPORT_BYTES) return
    this.#port?.postMessage(this.#unreportedBytes)
    this.#unreportedBytes = 0
  }

  /** Drops the bytes that the listener has yet to get, and closes when all written bytes are sent. */
  end() {
    this.#isEnding = true
    this.#unread = []
    this.flush()
  }

  /** Closes at once, and drops the bytes that the listener has yet to get. */
  destroy() {
    this.#unread = []
    this.#close(false)
  }

  /** @param {ArrayBuffer} chunk */
  #receive(chunk) {
    const { messageLength } = this.#listener
    if (!messageLength) return this.#listener.data(chunk)
    this.#unread.push(new Uint8Array(chunk))
    this.#reading ??= this.#read(messageLength)
  }

  /** @param {(bytes: Uint8Array) => number} messageLength */
  async #read(messageLength) {
    try {
      while (this.hasBacklog) {
        await this.nextStart()
        const [bytes] = this.#unread
        if (!bytes) return

        let length = 0
        for (let left = this.#startsInRow > FAST_AFTER ? FAST_MESSAGES : 1; left > 0 && length < bytes.length; left--)
          length = Math.min(length + (messageLength(bytes.subarray(length)) || Infinity), bytes.length)

        if (length < bytes.length) this.#unread[0] = bytes.subarray(length)
        else this.#unread.shift()
        this.#listener.data(length < bytes.buffer.byteLength ? bytes.slice(0, length).buffer : bytes.buffer)
      }
    } finally {
      this.#reading = undefined
    }
  }

  #takeOpenChunk() {
    const { buffer } = this.#openChunk.slice(0, this.#openChunkBytes)
    this.#openChunkBytes = 0
    return buffer
  }

  /** Sends now what the window has room for. */
  flush() {
    if (!this.#port) return

    while (this.waitingBytes > 0 && this.#bytesInFlight < WINDOW_BYTES) {
      const chunk = this.#firstChunk < this.#chunks.length ? this.#chunks[this.#firstChunk++] : this.#takeOpenChunk()
      this.waitingBytes -= chunk.byteLength
      this.#bytesInFlight += chunk.byteLength
      postBytes(this.#port, chunk)
    }

    if (this.#firstChunk * 2 >= this.#chunks.length) {
      this.#chunks = this.#chunks.slice(this.#firstChunk)
      this.#firstChunk = 0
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
    const report = () => inNextTask(() => this.#listener.closed(isOwn))
    // The server's last bytes may say why it has closed.
    if (this.#reading) void this.#reading.finally(report)
    else report()
  }
}
