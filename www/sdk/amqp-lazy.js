// tabmq/amqp for Angular, which limits the initial bundle: all but the sockets is loaded on first use.
import { stompSockets } from './amqp/index.js'
import { importAmqp } from './platform/index.js'

/** @param {unknown[]} given */
export const openQueues = async (...given) => Reflect.apply((await importAmqp()).openQueues, undefined, given)

/**
 * @param {unknown} source
 * @param {unknown} [options]
 */
export const webSocketFactory = (source, options = {}) => stompSockets(source, options, openQueues)
