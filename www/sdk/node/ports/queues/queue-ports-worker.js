// The script of the thread that serves the queue server's ports.
import { DirectQueues } from './direct-queues.js'
import { serveCalls } from '../ports-calls.js'
import { openQueuePorts } from './queue-ports.js'

const server = new DirectQueues()
/** @type {import('./queue-ports.js').QueuePorts | undefined} */
let ports

const calls = {
  /**
   * Resolves with the URLs.
   * @param {Parameters<typeof openQueuePorts>[1]} options
   * @param {import('node:worker_threads').MessagePort} [pages]
   * @param {string} [folder] both for the inspector, if there is one
   */
  async open(options, pages, folder) {
    ports = await openQueuePorts(server, options, pages && { pages, folder: String(folder) })
    return ports.urls
  },
  /** Stops listening at once. */
  stopListening() {
    closing = ports?.close()
  },
  /** Resolves when all connections are closed. */
  async closed() {
    await closing
  },
  use: server.use.bind(server),
  release: server.release.bind(server),
}
/** @type {Promise<unknown> | undefined} */
let closing
serveCalls(calls)

/** @typedef {typeof calls} QueuePortCalls */
