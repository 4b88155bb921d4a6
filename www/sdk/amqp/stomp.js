// The sockets for a STOMP client in the same program, such as @stomp/stompjs.
import { TabmqOptionError } from '../base/index.js'
import { linkOf } from './open.js'
import { webSocketClass } from './websocket.js'

/** @typedef {import('../amqp.js').Queues} Queues */

/**
 * @param {unknown} source a cluster, or its queues
 * @param {(cluster: unknown) => Promise<Pick<Queues, 'connect'>>} open
 */
export function stompSockets(source, open) {
  const isCluster = Boolean(linkOf(source))
  if (!isCluster && typeof Object(source).connect !== 'function')
    throw new TabmqOptionError('cluster', 'must be a cluster, or what openQueues has given')
  const Socket = webSocketClass(async () => {
    const queues = isCluster ? await open(source) : /** @type {Queues} */ (source)
    return /** @type {MessagePort} */ (queues.connect(undefined, 'stomp'))
  })
  return () => new Socket('ws://tabmq/stomp', 'v12.stomp')
}
