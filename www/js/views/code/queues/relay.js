// Joins a connection of the user's code to the queue server, which starts with the first one.
import { server } from '../../../queues/server.js'

/** The name of these connections. */
export const CONNECTION = 'Code'
/** The snippets' virtual host. In `/`, their queues would also be ActiveMQ's. */
const SNIPPETS_VHOST = 'code'
/** The class and method of AMQP's connection.open, whose first argument is the virtual host. */
const OPEN = [0, 10, 0, 40]
/** The data offset, type, channel and descriptor of AMQP 1.0's open. Its hostname may be `vhost:NAME`. */
const OPEN_1_0 = [2, 0, 0, 0, 0, 0x53, 0x10]
const HOSTNAME = [...new TextEncoder().encode('vhost:')]

/** The creation of the snippets' virtual host. A second connection must also wait for its permissions. */
let adding = Promise.resolve()

/**
 * Rejects if there is no queue server.
 * @param {{ port: MessagePort, protocol: 'amqp' | 'stomp' }} connection
 * @param {AbortSignal} ended when the code's worker is gone
 * @param {(vhost: string) => void} opened is told the virtual host of an AMQP connection
 */
export async function relay({ port, protocol }, ended, opened) {
  try {
    const queues = await server.open()
    if (ended.aborted) return
    const serverPort = queues.connect(CONNECTION, protocol)
    /**
     * @param {MessagePort} to
     * @param {unknown} data
     */
    const pass = (to, data) => to.postMessage(data, data instanceof ArrayBuffer ? [data] : [])

    let isOpen = protocol !== 'amqp'
    serverPort.onmessage = ({ data }) => pass(port, data)
    /** @param {ArrayBuffer | number | null} data */
    async function forward(data) {
      const vhost = isOpen || !(data instanceof ArrayBuffer) ? null : vhostIn(new Uint8Array(data))
      isOpen ||= vhost !== null
      // If the virtual host is still missing, the answer to this frame says so.
      if (vhost === SNIPPETS_VHOST) await (adding = adding.then(addSnippetsVhost).catch(() => {}))
      if (vhost !== null) opened(vhost)
      pass(serverPort, data)
    }

    // Forward in order, because a client of AMQP 1.0 sends more frames while its open frame is still held up.
    let forwarding = Promise.resolve()
    port.onmessage = ({ data }) => (forwarding = forwarding.then(() => forward(data)))
    ended.addEventListener('abort', () => {
      serverPort.postMessage(null)
      serverPort.close()
    })
  } catch (error) {
    port.postMessage(null)
    throw error
  }
}

async function addSnippetsVhost() {
  /** @type {{ name: string }[]} */
  const vhosts = await server.api('GET', 'vhosts')
  if (vhosts.some(({ name }) => name === SNIPPETS_VHOST)) return
  await server.api('PUT', `vhosts/${SNIPPETS_VHOST}`)
  await server.api('PUT', `permissions/${SNIPPETS_VHOST}/guest`, { configure: '.*', write: '.*', read: '.*' })
}

/**
 * The virtual host if one of these frames opens the connection; otherwise null.
 * @param {Uint8Array} bytes
 */
function vhostIn(bytes) {
  const view = new DataView(bytes.buffer)
  const has = (/** @type {number[]} */ part, /** @type {number} */ at) =>
    part.every((byte, index) => bytes[at + index] === byte)
  /**
   * The text that follows its length in a byte.
   * @param {number} at
   */
  const textAt = (at) => new TextDecoder().decode(bytes.subarray(at, at + bytes[at - 1]))
  const find = (/** @type {number[]} */ part) => bytes.findIndex((_, at) => has(part, at))
  if (find(OPEN_1_0) >= 0) {
    const at = find(HOSTNAME)
    return at < 0 ? '/' : textAt(at).slice(HOSTNAME.length)
  }
  // A frame has a type, a channel and a size in 7 bytes, then its payload, and an end marker.
  for (let at = 0; at + 12 <= bytes.length; at += 8 + view.getUint32(at + 3))
    if (has(OPEN, at + 7)) return textAt(at + 12)
  return null
}
