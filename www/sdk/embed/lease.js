// Lets the page use an app's cluster, and ends the page's listeners, clients and connections when the page is removed.
import { DEVTOOLS_LINK, QUEUE_LINK, TabmqOptionError, recordTraffic } from '../base/index.js'

/**
 * Registers a clean-up, and returns a function that unregisters it.
 * @typedef {(end: () => unknown) => () => void} AddCleanup
 */

/**
 * @param {unknown} cluster
 * @returns {import('./types.js').ClusterLink}
 */
export function checkCluster(cluster) {
  const link = Object(cluster)[DEVTOOLS_LINK]?.()
  if (!link) throw new TabmqOptionError('cluster', 'must be the result of await createCluster() or await joinCluster()')
  link.cluster.closed.throwIfAborted()
  return link
}

/**
 * @param {import('./types.js').ClusterLink} link
 * @param {import('./types.js').Parts['amqp']} loadAmqp
 * @param {AbortSignal} signal
 * @returns {import('./types.js').Lease}
 */
export function leaseCluster({ cluster, observe }, loadAmqp, signal) {
  /** @type {AddCleanup} */
  const own = (end) => {
    const listener = () => Promise.resolve(end()).catch(() => {})
    if (signal.aborted) listener()
    else signal.addEventListener('abort', listener)
    return () => signal.removeEventListener('abort', listener)
  }
  /** @type {Pick<import('../amqp/messages.js').Link, 'module'> & { queues?: import('../amqp.js').Queues }} */
  const queueLink = Reflect.get(cluster, QUEUE_LINK)
  const openedQueues = () => (queueLink.queues?.state === 'closed' ? undefined : queueLink.queues)
  own(recordTraffic(cluster.closed))
  let listeners = 0
  return {
    cluster: override(cluster, {
      on: (_name, listener) => owned(own, observe(isolated(listener), listeners++ === 0)),
      lend() {
        const { port, end } = cluster.lend()
        return { port, end: owned(own, end) }
      },
      kafka(options) {
        const kafka = cluster.kafka(options)
        const producer = kafka.producer.bind(kafka)
        const admin = kafka.admin.bind(kafka)
        /**
         * @template {{ disconnect(): Promise<void> }} T
         * @param {T} client
         */
        const track = (client) => {
          own(() => client.disconnect())
          return client
        }
        kafka.producer = (given) => track(producer(given))
        kafka.admin = (given) => track(admin(given))
        return kafka
      },
    }),
    hasQueues: () => Boolean(openedQueues()),
    async openQueues() {
      const { openQueues } = queueLink.module ?? (await loadAmqp())
      signal.throwIfAborted()
      // A call of openQueues would open them again if the app is just closing them.
      return leaseQueues(openedQueues() ?? (await openQueues(cluster)), own)
    },
  }
}

/**
 * An error of the page must not keep an event from the app's listeners.
 * @template T
 * @param {(event: T) => void} listener
 */
const isolated = (listener) => (/** @type {T} */ event) => {
  try {
    listener(event)
  } catch (error) {
    reportError(error)
  }
}

/**
 * The queues stay open, because the app shares them.
 * @param {import('../amqp.js').Queues} queues
 * @param {AddCleanup} own
 */
function leaseQueues(queues, own) {
  return override(queues, {
    on: (/** @type {unknown[]} */ ...args) => owned(own, Reflect.apply(queues.on, queues, args)),
    connect(...args) {
      const port = queues.connect(...args)
      own(() => port.postMessage(null))
      return port
    },
    WebSocket: new Proxy(queues.WebSocket, {
      construct(Socket, args) {
        const socket = Reflect.construct(Socket, args)
        const release = own(() => socket.close())
        socket.addEventListener('close', release)
        return socket
      },
    }),
  })
}

/**
 * Registers a clean-up that the page may also call earlier.
 * @template T
 * @param {AddCleanup} own
 * @param {(options?: T) => void} end
 */
function owned(own, end) {
  const release = own(end)
  return (/** @type {T | undefined} */ options = undefined) => {
    release()
    end(options)
  }
}

/**
 * Replaces some members without changing the app's object.
 * @template {object} T
 * @param {T} object
 * @param {Partial<T>} members
 */
function override(object, members) {
  return new Proxy(object, {
    get(_, name) {
      if (Object.hasOwn(members, name)) return Reflect.get(members, name)
      const value = Reflect.get(object, name)
      return typeof value === 'function' ? value.bind(object) : value
    },
  })
}
