// tabmq/amqp for Angular, which limits the initial bundle: all but the sockets is loaded on first use.
import { importAmqp } from './platform/amqp-import.js'
import { stompSockets } from './amqp/index.js'

/** @param {unknown} cluster @param {unknown} [options] */
export const openQueues = async (cluster, options) => (await importAmqp()).openQueues(cluster, options)

/** @param {unknown} source @param {unknown} [options] */
export const webSocketFactory = (source, options = {}) => stompSockets(source, options, openQueues)
