// Kafka's frames: each request is its length (4 bytes, big-endian) and as many bytes. Nothing else of a request is
// looked at here.

/** The default of socket.request.max.bytes: a record of 100 MiB fits. */
const FRAME_BYTES_MAX = 102 * 1024 * 1024

/**
 * Follows the frames of one connection, in chunks of any size. Returns false once a length is impossible: then the
 * client does not speak Kafka's protocol.
 * @returns {(chunk: Uint8Array) => boolean}
 */
export function frames() {
  let length = 0
  /** Bytes of the length that have arrived. */
  let lengthBytes = 0
  /** Bytes of the frame that have not arrived yet. */
  let remaining = 0
  return (chunk) => {
    for (let at = 0; at < chunk.length;) {
      if (lengthBytes < 4) {
        length = (length << 8) | chunk[at++]
        if (++lengthBytes < 4) continue
        if (length < 0 || length > FRAME_BYTES_MAX) return false
        remaining = length
      }
      const inChunk = Math.min(remaining, chunk.length - at)
      at += inChunk
      remaining -= inChunk
      if (remaining === 0) length = lengthBytes = 0
    }
    return true
  }
}
