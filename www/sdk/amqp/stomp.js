// The sockets for a STOMP client in the same program, such as @stomp/stompjs.
import { TabmqOptionError, check } from '../base/index.js'
import { linkOf } from './open.js'
import { stompDialect } from './options.js'
import { webSocketClass } from './websocket.js'

/** @typedef {Pick<import('../amqp.js').Queues, 'connect' | 'stompDialect'>} Queues */

/**
 * @param {unknown} source a cluster, or its queues
 * @param {unknown} given the options
 * @param {(cluster: unknown) => Promise<Queues>} open
 */
export function stompSockets(source, given, open) {
  const isCluster = Boolean(linkOf(source))
  if (!isCluster && typeof Object(source).connect !== 'function')
    throw new TabmqOptionError('cluster', 'must be a cluster, or what openQueues has given')
  const options = check(given, { stompDialect })
  const Socket = webSocketClass(async () => {
    const queues = isCluster ? await open(source) : /** @type {Queues} */ (source)
    const isRabbitMq = (options.stompDialect ?? queues.stompDialect) === 'rabbitmq'
    return /** @type {MessagePort} */ (queues.connect(undefined, isRabbitMq ? 'rabbitmq-stomp' : 'stomp'))
  })
  return () => new Socket('ws://tabmq/stomp', 'v12.stomp')
}
