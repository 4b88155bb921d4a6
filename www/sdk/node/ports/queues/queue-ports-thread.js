// The queue server's ports of `listen`, which a thread of their own serves (queue-ports-worker.js). That thread gets an
// acceptor of each run of the server, and each run gets an acceptor of each broker.
import { MessageChannel } from 'node:worker_threads'
import { linkOf } from '../../../amqp/index.js'
import { HOST_PREFIX } from '../../../cluster/index.js'
import { hasAuthorizer } from '../../../base/index.js'
import { followAcceptors } from '../acceptors.js'
import { inspectorLinkOf } from '../page/pages.js'
import { PortsThread } from '../ports-thread.js'

/** @typedef {import('../../../amqp/server-worker.js').ServerWorker} ServerWorker */

/**
 * Like `openQueuePorts`. The thread starts while the queue server does.
 * @param {import('../../../index.js').Cluster} cluster
 * @param {import('../../../net/listeners.js').ListenerBackend} backend
 * @param {Promise<Parameters<typeof import('./queue-ports.js').openQueuePorts>[1]>} starting resolves with the options
 *   when the cluster's queues are open
 * @returns {Promise<Omit<import('./queue-ports.js').QueuePorts, 'services'>>}
 */
export async function openQueuePortsInThread(cluster, backend, starting) {
  /** @type {PortsThread<import('./queue-ports-worker.js').QueuePortCalls>} */
  const thread = new PortsThread('tabmq queue ports', null)
  const options = await starting.catch((error) => {
    thread.end()
    throw error
  })

  const link = /** @type {import('../../../amqp/messages.js').Link} */ (linkOf(cluster))
  /**
   * The servers that have the brokers' acceptors.
   * @type {WeakSet<ServerWorker>}
   */
  const serversWithBrokers = new WeakSet()
  /**
   * The server whose acceptor the thread uses.
   * @type {ServerWorker | undefined}
   */
  let current
  let run = 0

  function follow() {
    const { access } = link
    if (current && access === current) return
    // A restore has closed the acceptor, and its server may stay.
    if (current && !access) thread.call('release', run)
    current = undefined

    if (!access) return void thread.call('use', null, run)
    if ('status' in access) return void thread.call('use', access, run)

    const { port1, port2 } = /** @type {globalThis.MessageChannel} */ (/** @type {unknown} */ (new MessageChannel()))
    const thisRun = ++run
    current = access
    access.post({ type: 'addAcceptor', tab: link.tab }, [port1])
    thread.call('use', port2, thisRun)
    access.ended.then(() => thread.call('release', thisRun))
    if (!serversWithBrokers.has(access)) connectToBrokers(access)
  }

  /** @param {ServerWorker} server */
  function connectToBrokers(server) {
    serversWithBrokers.add(server)
    const unfollow = followAcceptors(backend, (id, acceptor) =>
      server.post({ type: 'useAcceptor', broker: HOST_PREFIX + id, from: link.worker }, acceptor ? [acceptor] : []),
    )
    server.ended.then(unfollow)
  }

  async function close() {
    thread.callNow('stopListening')
    await thread.call('closed')
    if (link.accessChanged === follow) link.accessChanged = undefined
    thread.end()
  }

  link.accessChanged = follow
  follow()
  // The inspector is not checked by the authorizer, and the queues' administrators are not Kafka's super users.
  const inspector = hasAuthorizer(backend.runningConfig()) ? undefined : inspectorLinkOf(cluster)
  try {
    return { urls: (await thread.call('open', options, inspector?.pages, inspector?.folder)) ?? {}, close }
  } catch (error) {
    await close()
    throw error
  }
}
