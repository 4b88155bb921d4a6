// Joins a connection of the user's code to the queue server, which starts with the first one.
import { server } from '../../../queues/server.js'

/** Rejects if there is no queue server. @param {MessagePort} port @param {AbortSignal} ended when the code's worker is gone */
export async function relay(port, ended) {
  try {
    const queues = await server.open()
    if (ended.aborted) return
    const other = queues.connect('Code')
    for (const [from, to] of [
      [port, other],
      [other, port],
    ])
      from.onmessage = ({ data }) => to.postMessage(data, data instanceof ArrayBuffer ? [data] : [])
    ended.addEventListener('abort', () => {
      other.postMessage(null)
      other.close()
    })
  } catch (error) {
    port.postMessage(null)
    throw error
  }
}
