// A client for another worker, so that records don't pass through the page's thread:
//
//   const { port, end } = cluster.lend()                         // page
//   worker.postMessage({ port }, [port])
//   const kafka = (await clientOf(port)).kafka({ clientId: 'w' }) // worker
//
// The worker connects directly to the brokers' workers. The messages on the port are in messages.d.ts.
import { keepsWhatWorkersLeave } from '../tabmq.js'
import {
  JOBS_LINK,
  JOURNAL_TOPIC,
  KafkaJSNonRetriableError,
  PACKAGE_VERSION,
  TabmqOptionError,
  TabmqReloadError,
  because,
  by,
  check,
  flag,
  onPortsLost,
  refuseOptions,
  otherScript,
  restored,
} from '../base/index.js'
import {
  canLosePorts,
  closingForMany,
  hangUp,
  openModule,
  prepared,
  randomText,
  useModule,
  wasmUrlOf,
  within,
} from '../platform/index.js'
import { BroadcastPort } from '../net/index.js'
import { shareReaders } from './consumer/index.js'
import { Kafka } from './kafka.js'

/** The longest wait for `hello`, in ms. `lend` posts it before it returns the port. */
const HELLO_WAIT_MS = 10000
/** A port delivers `hello` once, so all calls with it share a result. @type {WeakMap<MessagePort, ReturnType<typeof borrow>>} */
const borrowed = new WeakMap()

/**
 * The page's end.
 * @param {{ end: import('./kafka.js').ClusterEnd, module: WebAssembly.Module, host?: string,
 *   connect: (host: string, port: number,
 *   given: MessagePort) => MessagePort | null, ended: (leaves: boolean) => void,
 *   jobs?: () => import('../messages.js').JobsLink | undefined, storedAs?: string, isDeleted?: () => boolean }} parts
 *   end: the page's own clients' end of
 *   the cluster; host: the worker's, as brokers see it;
 *   connect: gives the worker's end of a connection to a broker, and returns a port that reports the
 *   broker's end, or null if the connection itself reports that; ended: the worker is gone, and its
 *   members are to leave their groups, or not
 */
export function lend({ end: cluster, module, host, connect, ended, jobs, storedAs, isDeleted }) {
  const { port1, port2 } = new MessageChannel()
  /** @type {import('../messages.js').To<import('../messages.js').FromLender>} */ let worker = port1
  const spareName = `tabmq/lent/${randomText()}`
  /** @type {BroadcastPort | undefined} */
  let spare
  /** Ports that report when their broker has ended. @type {Map<number, MessagePort>} */
  const told = new Map()
  const close = (/** @type {number} */ id) => {
    told.get(id)?.close()
    told.delete(id)
  }
  /** @param {Pick<MessageEvent, 'data' | 'ports'>} event */
  const handleMessage = ({ data, ports }) => {
    /** @type {import('../messages.js').ToLender} */ const message = data
    const { id } = message
    if (message.type === 'close') return close(id)
    const closed = () => {
      close(id)
      spare?.forget(id)
      worker.postMessage({ type: 'closed', id })
    }
    try {
      if (message.type === 'jobs') {
        const link = jobs?.()
        return link ? told.set(id, relay(link.connect(), ports[0])) : closed()
      }
      const end = connect(message.host, message.port, ports[0])
      if (!end) return
      end.addEventListener('message', closed)
      told.set(id, end)
    } catch {
      closed()
    }
  }
  port1.onmessage = handleMessage
  const details = { version: PACKAGE_VERSION, servers: cluster.bootstrapServers() }
  worker.postMessage({
    type: 'details',
    ...details,
    wasmUrl: wasmUrlOf(module),
    storedAs,
    host,
    isExternal: !cluster.watch,
    spareName,
    origin: globalThis.origin,
  })
  worker.postMessage({ type: 'hello', ...details, module })
  const unwatch = cluster.onRebalance((group) => worker.postMessage({ type: 'rebalancing', group }))
  /** @type {string | undefined} */ let problem
  const tellProblem = () => {
    const text = cluster.storageProblem?.()
    if (text !== problem) worker.postMessage({ type: 'storageProblem', text: (problem = text) })
  }
  tellProblem()
  const unwatchStorage = cluster.watch?.(({ frequent, type, topic }) => {
    if (type === 'topicDeleted' && topic === JOURNAL_TOPIC) worker.postMessage({ type: 'reset' })
    if (!frequent) tellProblem()
  })
  const over = () => {
    worker.postMessage({ type: 'over', isDeleted: isDeleted?.(), ...because(cluster.closed.reason) })
    spare?.close()
  }
  if (cluster.closed.aborted) over()
  else cluster.closed.addEventListener('abort', over)
  const unwatchPorts = onPortsLost(() => {
    worker = spare ??= new BroadcastPort(spareName, handleMessage)
    for (const id of [...told.keys()]) close(id)
    worker.postMessage({ type: 'portsLost' })
    worker.postMessage({ type: 'storageProblem', text: problem })
    if (cluster.closed.aborted) over()
  }, cluster.closed)
  let isEnded = false
  return {
    port: port2,
    /** @param {{ leaveGroups?: boolean }} [options] */
    end(options = {}) {
      refuseOptions(options, ['leaveGroups'])
      const { leaveGroups } = check({ leaveGroups: options.leaveGroups }, { leaveGroups: by(flag, true) })
      if (isEnded) return
      isEnded = true
      unwatch()
      unwatchPorts()
      unwatchStorage?.()
      cluster.closed.removeEventListener('abort', over)
      worker.postMessage({ type: 'over', reason: 'The page has ended this lent client' })
      port1.onmessage = null
      port1.close()
      spare?.close()
      for (const id of [...told.keys()]) close(id)
      ended(leaveGroups)
    },
  }
}

/** The page keeps its end, because only the page hears when the queue server is gone. @param {MessagePort} own @param {MessagePort} given */
function relay(own, given) {
  for (const [from, to] of [
    [own, given],
    [given, own],
  ])
    from.onmessage = ({ data }) => to.postMessage(data, data instanceof ArrayBuffer ? [data] : [])
  return own
}

/** The worker's end. @param {MessagePort} port the port from `cluster.lend()` */
export async function clientOf(port) {
  if (typeof port?.postMessage !== 'function') throw new TabmqOptionError('port', 'must be the port of cluster.lend()')
  const clients = borrowed.get(port) ?? borrow(port)
  borrowed.set(port, clients)
  return clients
}

/** @param {MessagePort} port */
async function borrow(port) {
  /** @type {Map<number, MessagePort>} */
  const open = new Map()
  /** @type {Set<(group: string) => void>} */
  const rebalances = new Set()
  /** @type {Set<() => void>} */
  const resetListeners = new Set()
  const closing = closingForMany()
  /** @type {import('../messages.js').To<import('../messages.js').ToLender>} */ let lender = port
  /** @type {BroadcastPort | undefined} */
  let spare
  const closed = (/** @type {number} */ id) => {
    const end = open.get(id)
    open.delete(id)
    spare?.forget(id)
    if (end) hangUp(end)
  }
  let next = 0
  /** @type {string | undefined} */ let storageProblem
  /** @type {string | undefined} */ let storedAs
  /** @type {Partial<Extract<import('../messages.js').FromLender, { type: 'details' }>>} */
  let details = {}
  let [resets, isDeleted] = [0, false]
  /** @type {(event: Pick<MessageEvent, 'data'>) => void} */
  let handleMessage = () => {}
  /** @type {Promise<{ version?: string, module?: WebAssembly.Module, servers?: string[], wasmUrl?: string }>} */
  const hello = new Promise((resolve) => {
    port.onmessageerror = () => resolve(details)
    port.onmessage = handleMessage = ({ data }) => {
      /** @type {import('../messages.js').FromLender} */ const message = data
      switch (message.type) {
        case 'details':
          details = message
          storedAs = message.storedAs
          if (message.host) shareReaders(closing.signal, message.host)
          return
        case 'hello':
          return resolve(message)
        case 'closed':
          return closed(message.id)
        case 'portsLost':
          lender = spare ?? port
          return [...open.keys()].forEach(closed)
        case 'storageProblem':
          storageProblem = message.text
          return
        case 'rebalancing':
          for (const listener of [...rebalances]) listener(message.group)
          return
        case 'reset':
          resets++
          return resetListeners.forEach((listener) => listener())
        case 'over':
          isDeleted = Boolean(message.isDeleted)
          return closing.abort(
            message.coded?.code === 'reloadNeeded'
              ? new TabmqReloadError()
              : new KafkaJSNonRetriableError(message.coded ?? String(message.reason)),
          )
      }
    }
  })
  const silent = () => {
    port.onmessage = null
    return new TabmqOptionError('port', 'must be a port of cluster.lend() that no other code has read from')
  }
  const { version, module, servers = [], wasmUrl } = await within(HELLO_WAIT_MS, hello, silent)
  if (version !== PACKAGE_VERSION) throw new KafkaJSNonRetriableError(otherScript('This worker'))
  const used = await (module ? useModule(module) : openModule(wasmUrl))
  // Only WebKit loses ports. The spare link does not reach a page of another origin.
  const { spareName, origin } = details
  const isWebKit = canLosePorts && keepsWhatWorkersLeave()
  // The page's report of a loss may have come before the spare link.
  if (isWebKit && !port.onmessage) throw new TabmqReloadError()
  if (spareName && isWebKit && origin === self.origin && origin !== 'null' && !closing.signal.aborted) {
    spare = new BroadcastPort(spareName, handleMessage)
    closing.signal.addEventListener('abort', () => spare?.close())
  } else onPortsLost(() => closing.abort(new TabmqReloadError()), closing.signal)
  /** @type {import('./kafka.js').ClusterEnd} */
  const cluster = {
    closed: closing.signal,
    isExternal: details.isExternal,
    brokersStay: () => false,
    bootstrapServers: () => servers,
    storageProblem: () => storageProblem,
    onRebalance(listener) {
      rebalances.add(listener)
      return () => rebalances.delete(listener)
    },
    connect: (host, number) => connect({ type: 'connect', id: ++next, host, port: number }),
  }
  /** @param {import('../messages.js').ToLender} message */
  function connect(message) {
    const { port1, port2 } = new MessageChannel()
    const { id } = message
    open.set(id, port1)
    const close = port1.close.bind(port1)
    port1.close = () => {
      if (open.delete(id)) lender.postMessage({ type: 'close', id })
      close()
    }
    lender.postMessage(message, [port2])
    return prepared(port1)
  }
  /** @type {import('../messages.js').JobsLink} */
  const jobs = {
    version: PACKAGE_VERSION,
    connect: () => connect({ type: 'jobs', id: ++next }),
    closed: closing.signal,
    obstacle: () => storageProblem ?? 'the page that lends the cluster must call openJobs too',
    resets: () => resets,
    onReset(listener) {
      resetListeners.add(listener)
      return () => resetListeners.delete(listener)
    },
    storedAs,
    isDeleted: () => isDeleted,
    restored,
  }
  const clients = { kafka: (/** @type {any} */ options = {}) => new Kafka(cluster, options), [JOBS_LINK]: jobs }
  // For embed/host.js.
  return Object.defineProperty(clients, Symbol.for('tabmq.module'), { value: used })
}
