// Joins a connection of the user's code to the queue server, which starts with the first one.
import { server } from '../../../queues/server.js'

/** The name of these connections. */
export const CONNECTION = 'Code'
/** The snippets' virtual host. In `/`, their queues would also be ActiveMQ's. */
const SNIPPETS_VHOST = 'code'
/** The class and method of AMQP's connection.open, whose first argument is the virtual host. */
const OPEN = [0, 10, 0, 40]

/** A second connection must wait for the permissions, too. */
let adding = Promise.resolve()

/**
 * Rejects if there is no queue server.
 * @param {{ port: MessagePort, protocol: 'amqp' | 'stomp' }} connection @param {AbortSignal} ended when the code's worker is gone
 * @param {(vhost: string) => void} opened is told the virtual host of an AMQP connection
 */
export async function relay({ port, protocol }, ended, opened) {
  try {
    const queues = await server.open()
    if (ended.aborted) return
    const other = queues.connect(CONNECTION, protocol)
    /** @param {MessagePort} to @param {unknown} data */
    const pass = (to, data) => to.postMessage(data, data instanceof ArrayBuffer ? [data] : [])
    let isOpen = protocol !== 'amqp'
    other.onmessage = ({ data }) => pass(port, data)
    port.onmessage = async ({ data }) => {
      const vhost = isOpen || typeof data !== 'object' ? null : vhostIn(new Uint8Array(data))
      isOpen ||= vhost !== null
      // The client waits for the answer to this frame. If the virtual host is still missing, that answer says so.
      if (vhost === SNIPPETS_VHOST) await (adding = adding.then(addSnippetsVhost).catch(() => {}))
      if (vhost !== null) opened(vhost)
      pass(other, data)
    }
    ended.addEventListener('abort', () => {
      other.postMessage(null)
      other.close()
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

/** The virtual host if one of these frames opens the connection; otherwise null. @param {Uint8Array} bytes */
function vhostIn(bytes) {
  const view = new DataView(bytes.buffer)
  // A frame has a type, a channel and a size in 7 bytes, then its payload, and an end marker.
  for (let at = 0; at + 12 <= bytes.length; at += 8 + view.getUint32(at + 3))
    if (OPEN.every((byte, index) => bytes[at + 7 + index] === byte))
      return new TextDecoder().decode(bytes.subarray(at + 12, at + 12 + bytes[at + 11]))
  return null
}
