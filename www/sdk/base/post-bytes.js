/** A smaller buffer is copied, which takes less time than transferring it. */
const TRANSFER_BYTES = 2048

/**
 * Posts a buffer that the caller no longer uses.
 * @param {{ postMessage(data: ArrayBuffer, transfer?: Transferable[]): void }} port
 * @param {ArrayBuffer} buffer
 */
export function postBytes(port, buffer) {
  if (buffer.byteLength < TRANSFER_BYTES) port.postMessage(buffer)
  else port.postMessage(buffer, [buffer])
}
