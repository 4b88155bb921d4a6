// Sends one request again and again, with as little work in the client as possible.
import { frameOf } from '../../tests/support/kafka/wire/client.mjs'
import { socketTo } from '../../tests/support/node.mjs'
import { authenticate, handshake } from '../../tests/support/kafka/raw-kafka.mjs'
import { timed } from '../harness/figures.js'

const OUTSTANDING = 16
const LENGTH_BYTES = 4

/**
 * Resolves with the requests per second, the process's processor time per request in µs, and the size of all responses.
 * @param {string} address
 * @param {{ user: string, password: string }} login
 * @param {string} what the API and the version, as in 'Fetch 12'
 * @param {object} body
 * @param {number} count
 */
export async function repeat(address, { user, password }, what, body, count) {
  const socket = socketTo(address).setNoDelay()
  await exchange(socket, handshake('PLAIN'), 1)
  await exchange(socket, authenticate(`\0${user}\0${password}`), 1)

  const frame = frameOf(what, body)
  const before = process.cpuUsage()
  const ms = await timed(() => exchange(socket, frame, count))
  const cpu = process.cpuUsage(before)
  socket.destroy()
  return { perSecond: (1000 * count) / ms, micros: (cpu.user + cpu.system) / count, bytes: socket.bytesRead }
}

/**
 * @param {import('node:net').Socket} socket
 * @param {Buffer} frame
 * @param {number} count
 * @returns {Promise<void>}
 */
function exchange(socket, frame, count) {
  let sent = 0
  let received = 0
  function send() {
    socket.cork()
    for (; sent < Math.min(count, received + OUTSTANDING); sent++) socket.write(frame)
    socket.uncork()
  }

  return new Promise((resolve, reject) => {
    // A chunk may end within a response's length, or within its body.
    let lengthBytes = 0
    let left = 0
    /** @param {Buffer} chunk */
    function read(chunk) {
      for (let at = 0; at < chunk.length;) {
        if (lengthBytes < LENGTH_BYTES) {
          left = 256 * left + chunk[at++]
          lengthBytes++
          continue
        }
        const taken = Math.min(left, chunk.length - at)
        at += taken
        left -= taken
        if (left > 0) break
        lengthBytes = 0
        received++
      }
      if (received < count) return send()
      socket.off('data', read)
      resolve()
    }
    socket.on('data', read).once('close', () => reject(new Error('The broker has closed the connection.')))
    send()
  })
}
