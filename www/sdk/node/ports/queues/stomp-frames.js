// Cuts the bytes of the queue server into STOMP's frames. Many clients take one frame from each message of a WebSocket.

const LINE_FEED = 10

/** Splits the bytes of one connection at the ends of STOMP frames. */
export class StompFrames {
  /**
   * The beginning of a frame.
   * @type {Buffer[]}
   */
  #pieces = []

  #length = 0
  /** That frame has at least so many bytes. */
  #needed = 0
  #trailerBytes

  /** @param {number} [trailerBytes] those after each frame's zero byte, such as RabbitMQ's line feed */
  constructor(trailerBytes = 0) {
    this.#trailerBytes = trailerBytes
  }

  /**
   * The frames and heartbeats that these bytes complete.
   * @param {Buffer} chunk
   */
  push(chunk) {
    const mayEnd = chunk.includes(0) || this.#pieces.at(-1)?.at(-1) === 0
    const isWithinFrame = this.#pieces.push(chunk) > 1
    this.#length += chunk.length
    if (isWithinFrame && (this.#length < this.#needed || !mayEnd)) return []
    let rest = isWithinFrame ? Buffer.concat(this.#pieces) : chunk
    const frames = []
    while (rest.length > 0 && (this.#needed = leastLength(rest, this.#trailerBytes)) <= rest.length) {
      frames.push(rest.subarray(0, this.#needed))
      rest = rest.subarray(this.#needed)
    }
    this.#pieces = rest.length > 0 ? [rest] : []
    this.#length = rest.length
    return frames
  }
}

/**
 * The length of the first frame; if that is not whole, a length that it has at least.
 * @param {Buffer} bytes
 * @param {number} trailerBytes
 */
function leastLength(bytes, trailerBytes) {
  if (bytes[0] === LINE_FEED) return 1
  const head = bytes.indexOf('\n\n') + 2
  if (head < 2) return bytes.length + 1
  const [, length] = /\ncontent-length:(\d+)\n/.exec(bytes.toString('latin1', 0, head)) ?? []
  if (length !== undefined) return head + Number(length) + 1 + trailerBytes
  const end = bytes.indexOf(0, head)
  return end < 0 ? bytes.length + 1 : end + 1 + trailerBytes
}
