// A socket for kafkajs, over a MessagePort that carries raw bytes. kafkajs expects Buffers in 'data' events. They are
// made with its own Buffer class, which is taken from the first Buffer that it writes.

/**
 * The number of bytes after which the socket reports to the broker how much it has read: half of what the broker sends
 * without a report.
 */
const TELL_AFTER_BYTES = 51_200

export class PortSocket {
  /** @type {Map<string, ((...args: any[]) => void)[]>} */ #listeners = new Map()
  #port
  /**
   * kafkajs's own Buffer class, once it has written.
   * @type {{ from: (bytes: ArrayBufferLike, at: number, length: number) => Uint8Array } | undefined}
   */
  #Buffer
  #closed = false
  /** Bytes that were read and are not reported to the broker yet. */
  #taken = 0
  /**
   * The data received while reading is paused. Null unless it is paused.
   * @type {(ArrayBuffer | Uint8Array | null)[] | null}
   */
  #held = null

  /** @param {MessagePort} port @param {() => void} [onConnect] */
  constructor(port, onConnect) {
    this.#port = port
    port.onmessage = ({ data }) => {
      if (this.#held) this.#held.push(data)
      else this.#read(data)
    }
    port.postMessage(0)
    queueMicrotask(() => {
      if (!this.#closed) onConnect?.()
    })
  }

  /** @param {string} name @param {(...args: any[]) => void} listener */
  on(name, listener) {
    this.#listeners.set(name, [...(this.#listeners.get(name) ?? []), listener])
    return this
  }

  /** @param {Uint8Array} chunk */
  write(chunk) {
    if (this.#closed) return false
    this.#Buffer ??= /** @type {any} */ (chunk.constructor)
    const copy = new Uint8Array(chunk).buffer
    this.#port.postMessage(copy, [copy])
    return true
  }

  /** Stops reading. The broker sends one more response, and then serves no further request until `resume`. */
  pause() {
    this.#held ??= []
    return this
  }

  resume() {
    const held = this.#held ?? []
    this.#held = null
    while (held.length && !this.#held) this.#read(held.shift() ?? null)
    if (held.length) this.#held = held
    return this
  }

  end() {
    return this.destroy()
  }

  destroy() {
    if (this.#closed) return this
    this.#port.postMessage(null)
    queueMicrotask(() => this.#end())
    return this
  }

  setKeepAlive() {
    return this
  }
  setNoDelay() {
    return this
  }
  setTimeout() {
    return this
  }
  ref() {
    return this
  }
  unref() {
    return this
  }

  /** @param {ArrayBuffer | Uint8Array | null} data */
  #read(data) {
    if (data === null) return this.#end()
    const bytes = data instanceof ArrayBuffer ? new Uint8Array(data) : data
    this.#taken += bytes.byteLength
    if (this.#taken >= TELL_AFTER_BYTES) {
      this.#port.postMessage(this.#taken)
      this.#taken = 0
    }
    // A broker only responds to requests, so kafkajs has written something by now, and its Buffer class is known.
    this.#emit('data', this.#Buffer ? this.#Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength) : bytes)
  }

  #end() {
    if (this.#closed) return
    this.#closed = true
    this.#emit('end')
    this.#emit('close')
    this.#port.close()
  }

  /** @param {string} name @param {any[]} args */
  #emit(name, ...args) {
    for (const listener of this.#listeners.get(name) ?? []) listener(...args)
  }

  get [Symbol.toStringTag]() {
    return 'PortSocket'
  }
}
