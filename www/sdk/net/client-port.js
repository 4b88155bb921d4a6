// A stand-in for a Rust client's MessagePort, for a connection that leads to a socket in the client's own thread.

/**
 * A port for a client. To pass data to the client, call its `onmessage`, but never before `posted` has returned.
 * @param {(data: any) => void} posted gets at once what the client posts, even while the page is being closed: bytes,
 *   the number of bytes that it has read since its last report, or `null` when it closes the connection
 * @returns {MessagePort}
 */
export function clientPort(posted) {
  const port = { onmessage: null, postMessage: posted, close() {} }
  // The clients check that their port is a MessagePort.
  return Object.setPrototypeOf(port, MessagePort.prototype)
}
