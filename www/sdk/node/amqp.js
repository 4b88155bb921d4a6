// tabmq/amqp in Node.
import { restored } from '../index.js'
import { linkOf, openOnCluster, openOnJournal, stompSockets } from '../amqp/index.js'

// For `listen`, `attach` and the command. They are no part of the package's API.
export { serveAttached } from '../net/index.js'
export { openQueuePorts } from './ports/queues/queue-ports.js'
export { openQueuePortsInThread } from './ports/queues/queue-ports-thread.js'

/**
 * @param {unknown} cluster or the options, with `journal`
 * @param {unknown} [options]
 */
export function openQueues(cluster, options) {
  const isJournal = !linkOf(cluster) && 'journal' in Object(cluster)
  return isJournal ? openOnJournal(cluster, restored) : openOnCluster(cluster, options)
}

/**
 * @param {unknown} source
 * @param {unknown} [options]
 */
export const webSocketFactory = (source, options = {}) => stompSockets(source, options, openQueues)
