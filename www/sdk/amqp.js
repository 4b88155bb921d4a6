// tabmq/amqp, and by its other name tabmq/stomp: a RabbitMQ- and ActiveMQ-compatible queue server on a cluster.
// Importing this file does nothing else.
import { linkOf, openOnCluster, stompSockets } from './amqp/index.js'
import { serveAttached } from './net/index.js'

// For `attach`. It is no part of the package's API.
export { serveAttached }

/**
 * @param {unknown} cluster
 * @param {unknown} [options]
 */
export function openQueues(cluster, options) {
  // For `attach`: a bundler has renamed this file, so the cluster could not import it.
  const link = linkOf(cluster)
  if (link) link.module ??= { openQueues, serveAttached }
  return openOnCluster(cluster, options)
}

/**
 * @param {unknown} source
 * @param {unknown} [options]
 */
export const webSocketFactory = (source, options = {}) => stompSockets(source, options, openQueues)
