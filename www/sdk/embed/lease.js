// Lets the page use an app's cluster, and ends the page's listeners, clients and connections when the page is removed.
import {
  DEVTOOLS_LINK,
  PACKAGE_VERSION,
  QUEUE_LINK,
  TabmqOptionError,
  otherScript,
  recordTraffic,
} from '../base/index.js'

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
  if (Object(link.cluster)[QUEUE_LINK].version !== PACKAGE_VERSION)
    throw new TabmqOptionError('cluster', otherScript('devtools.js'))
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
  const addCleanup = (end) => {
    const listener = () => Promise.resolve(end()).catch(() => {})
    if (signal.aborted) listener()
    else signal.addEventListener('abort', listener)
    return () => signal.removeEventListener('abort', listener)
  }
  /** @type {Pick<import('../amqp/messages.js').Link, 'module'> & { queues?: import('../amqp.js').Queues }} */
  const queueLink = Reflect.get(cluster, QUEUE_LINK)
  const openedQueues = () => (queueLink.queues?.state === 'closed' ? undefined : queueLink.queues)
  addCleanup(recordTraffic(cluster.closed))
  let listeners = 0
  return {
    cluster: override(cluster, {
      on: (_name, listener) => withCleanup(addCleanup, observe(isolated(listener), listeners++ === 0)),
      lend() {
        const { port, end } = cluster.lend()
        return { port, end: withCleanup(addCleanup, end) }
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
          addCleanup(() => client.disconnect())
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
      // The app's queues are used if it has any, because `openQueues` would reopen them while the app is closing them.
      return leaseQueues(openedQueues() ?? (await openQueues(cluster)), addCleanup)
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
 * Wraps the queues, so that the page's listeners and connections end with the page. The queues themselves stay open,
 * because the app shares them.
 * @param {import('../amqp.js').Queues} queues
 * @param {AddCleanup} addCleanup
 */
function leaseQueues(queues, addCleanup) {
  return override(queues, {
    on: (/** @type {unknown[]} */ ...args) => withCleanup(addCleanup, Reflect.apply(queues.on, queues, args)),
    connect(...args) {
      const port = queues.connect(...args)
      addCleanup(() => port.postMessage(null))
      return port
    },
    WebSocket: new Proxy(queues.WebSocket, {
      construct(Socket, args) {
        const socket = Reflect.construct(Socket, args)
        const unregister = addCleanup(() => socket.close())
        socket.addEventListener('close', unregister)
        return socket
      },
    }),
  })
}

/**
 * Registers a clean-up that the page may also call earlier.
 * @template T
 * @param {AddCleanup} addCleanup
 * @param {(options?: T) => void} end
 */
function withCleanup(addCleanup, end) {
  const unregister = addCleanup(end)
  return (/** @type {T | undefined} */ options = undefined) => {
    unregister()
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
