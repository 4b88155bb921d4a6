// Removes the quotas of users and clients. The admin client has no calls for them, so src/hosts/web/frames.rs makes the
// requests.
import { quotasRemoval, quotasRequest } from '../tabmq.js'
import { KafkaJSConnectionError } from '../base/index.js'

/** @typedef {() => MessagePort} Connect to one broker */

/**
 * Asks to remove the quotas that a broker knows. Resolves with true if it knew none.
 * @param {Connect} connect
 */
export async function removeQuotas(connect) {
  const removal = quotasRemoval(await request(connect, quotasRequest()))
  if (removal) await request(connect, removal)
  return !removal
}

/**
 * @param {Connect} connect
 * @param {Uint8Array} frame
 * @returns {Promise<Uint8Array>}
 */
function request(connect, frame) {
  const port = connect()
  return new Promise((resolve, reject) => {
    port.onmessage = ({ data }) => {
      if (data) resolve(new Uint8Array(data))
      else reject(new KafkaJSConnectionError('The broker has closed the connection'))
      port.postMessage(null)
      port.close()
    }
    port.postMessage(frame.buffer)
  })
}
