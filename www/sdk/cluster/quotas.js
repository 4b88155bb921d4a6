// Removes the quotas of clients. The admin client has no calls for them, so these are the two requests in version 0.
import { KafkaJSConnectionError } from '../base/index.js'

const [DESCRIBE_CLIENT_QUOTAS, ALTER_CLIENT_QUOTAS] = [48, 49]

/** @typedef {() => MessagePort} Connect to one broker */

/** @param {number} number */
const int32 = (number) => [number >> 24, number >> 16, number >> 8, number]

/** Asks to remove the quotas that a broker knows. Resolves with true if it knew none. @param {Connect} connect */
export async function removeQuotas(connect) {
  const bytes = await request(connect, DESCRIBE_CLIENT_QUOTAS, [...int32(0), 0])
  const view = new DataView(bytes.buffer)
  // After the length, the correlation id, the throttle time and the error code.
  let at = 14
  const count = () => view.getInt32((at += 4) - 4)
  const text = () => bytes.subarray(at, (at += 2 + Math.max(0, view.getInt16(at))))
  text()
  const entries = Array.from({ length: count() }, () => {
    const begin = at
    for (let left = 2 * count(); left > 0; left--) text()
    const entity = bytes.subarray(begin, at)
    const removals = Array.from({ length: count() }, () => [...text(), ...bytes.subarray(at, (at += 8)), 1])
    return [...entity, ...int32(removals.length), ...removals.flat()]
  })
  if (entries.length > 0) await request(connect, ALTER_CLIENT_QUOTAS, [...int32(entries.length), ...entries.flat(), 0])
  return entries.length === 0
}

/** @param {Connect} connect @param {number} api @param {number[]} body @returns {Promise<Uint8Array>} */
function request(connect, api, body) {
  const frame = [0, api, 0, 0, ...int32(0), -1, -1, ...body]
  const port = connect()
  return new Promise((resolve, reject) => {
    port.onmessage = ({ data }) => {
      if (data) resolve(new Uint8Array(data))
      else reject(new KafkaJSConnectionError('The broker has closed the connection'))
      port.postMessage(null)
      port.close()
    }
    port.postMessage(Uint8Array.from([...int32(frame.length), ...frame]).buffer)
  })
}
