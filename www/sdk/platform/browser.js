// What differs between a browser and Node. This file is the browser's part. The build for Node (scripts/bundle-sdk.mjs)
// has node/index.js in its place, which exports the same names.
import { KafkaJSNonRetriableError, TabmqOptionError, TabmqStartError, coded } from '../base/index.js'

export { inNextTask as nextTask } from '../base/index.js'
export { compile } from './compile.js'
export { startWorker } from './workers.js'

/**
 * The error of all calls after `close`.
 * @param {string} name the name of the cluster
 */
export const closedHere = (name) => coded('closedHere', "The cluster '{name}' is closed in this tab", { name })

/**
 * The validation rule for the option `storage`.
 * @type {import('../base/options.js').Rule<'indexeddb' | 'memory'>}
 */
export const storageRule = {
  default: 'indexeddb',
  check: (v) => v === 'indexeddb' || v === 'memory',
  want: "'indexeddb' or 'memory'",
}

/** See base/next-task.js. */
export const canLosePorts = true

/** True while the browser loads this page in advance. */
export const isPrerendered = () => Boolean(Object(globalThis.document).prerendering)

/** A prerendered page gets neither workers nor locks until the visitor opens it, so no time limit may run before. */
export async function untilShown() {
  if (isPrerendered())
    await new Promise((shown) => document.addEventListener('prerenderingchange', shown, { once: true }))
}

/**
 * Checks that this browser and this page can run a cluster, before anything is started.
 * @param {'indexeddb' | 'memory'} storage
 */
export async function checkPlatform(storage) {
  if (typeof Worker === 'undefined') {
    throw new TabmqStartError(
      "Brokers need Web Workers, which can't be started here (in a service worker, in some browsers' shared workers, or in Node with the package's file for browsers). Open the cluster in a page, and give a worker its clients with cluster.lend() and clientOf(); in Node, import it from 'tabmq'.",
    )
  }
  await untilShown()
  if (storage === 'memory') return
  if (!navigator.locks) {
    throw new TabmqStartError(
      coded(
        'noLocks',
        'This page has no Web Locks (they need https or localhost), so two tabs could write the same data.',
      ),
    )
  }
  await navigator.locks.query().catch((error) => {
    const isOwnPage = globalThis.top === globalThis.self && globalThis.origin !== 'null'
    throw new TabmqStartError(
      isOwnPage
        ? coded(
            'siteDataBlocked',
            "The browser's settings block this site's cookies and data: allow them, or open the cluster with storage: 'memory'. {cause}",
            { cause: error },
          )
        : coded(
            'frame',
            "The browser gives this frame no storage (it is sandboxed, or belongs to another site than the page): open the cluster with storage: 'memory'. {cause}",
            { cause: error },
          ),
      { cause: error },
    )
  })
}

/**
 * The default of `memoryBytes`: see src/hosts/web/host/store.rs.
 * @type {(brokers: number) => number}
 */
export const defaultMemoryBytes = () => 3 * 2 ** 30

/** The storage that this origin uses, and the browser's quota for it, in bytes. */
export async function storageEstimate() {
  // A page without https has no `navigator.storage`.
  const { usage = 0, quota = 0 } = (await navigator.storage?.estimate()) ?? {}
  return { usage, quota, persisted: await isPersisted() }
}

/**
 * True if the browser does not clear this origin's storage by itself. In a frame without storage, the browser rejects
 * the question, which counts as false.
 */
export const isPersisted = async () => (await navigator.storage?.persisted?.().catch(() => false)) ?? false

/**
 * Asks the browser not to clear this origin's storage by itself. A worker can't ask, and learns what a page has got.
 */
export const persist = async () => (await navigator.storage?.persist?.().catch(() => false)) ?? isPersisted()

/** Calls `persist` where the user does not notice it. Firefox would show a prompt. */
export function persistQuietly() {
  if (!/Firefox\//.test(navigator.userAgent)) void persist()
}

/** Resolves when Node's ports have passed on what their sockets had received. A page has no ports. */
export async function readSockets() {}

/**
 * Node ends a process that waits for nothing; a page stays open. Keeps Node's process alive until the returned function
 * is called.
 */
export const stayAlive = () => () => {}

/**
 * Calls `hidden` when the page is closed, until the returned function is called. In Node, keeps the process alive
 * instead.
 * @param {(event: PageTransitionEvent) => void} hidden
 */
export function whileOpen(hidden) {
  addEventListener('pagehide', hidden)
  return () => removeEventListener('pagehide', hidden)
}

/** @type {Set<(isFrozen: boolean) => void>} */
const freezeListeners = new Set()

/**
 * Reports that the page enters the browser's back/forward cache, and that it is restored, until the returned function
 * is called. WebKit caches a page even if it has locks and workers: it releases the locks, and freezes the workers.
 * @param {() => void} cached
 * @param {() => void} [restored]
 */
export function onPageCache(cached, restored) {
  const changed = (/** @type {PageTransitionEvent} */ { type, persisted }) => {
    if (!persisted) return
    if (type === 'pageshow') return restored?.()
    // The event `freeze` comes too late for a consumer to commit: by then `cached` has closed its connections.
    for (const listener of freezeListeners) listener(true)
    cached()
  }
  addEventListener('pagehide', changed)
  addEventListener('pageshow', changed)
  return () => {
    removeEventListener('pagehide', changed)
    removeEventListener('pageshow', changed)
  }
}

/**
 * Reports that the browser freezes the page, and that the page runs again, until the returned function is called. Only
 * Chromium has these events, and a worker has none. A page with a stored cluster also counts as frozen while it is in
 * the back/forward cache.
 * @param {(isFrozen: boolean) => void} changed
 */
export function onFreeze(changed) {
  const watching = new AbortController()
  globalThis.document?.addEventListener('freeze', () => changed(true), { signal: watching.signal })
  globalThis.document?.addEventListener('resume', () => changed(false), { signal: watching.signal })
  // A cluster's own listener (`onPageCache`) can't report the return, because the cluster may be closed by then.
  addEventListener('pageshow', ({ persisted }) => persisted && changed(false), { signal: watching.signal })
  freezeListeners.add(changed)
  return () => {
    watching.abort()
    freezeListeners.delete(changed)
  }
}

/**
 * An AbortController whose signal gets a listener for each client. Node would warn about that many listeners, but a
 * browser does not.
 */
export const closingForMany = () => new AbortController()

/**
 * Prepares the port of a client's connection for `hangUp`. A port that WebKit has lost (base/next-task.js) forgets its
 * listeners and dispatches no events, so a second target has them too.
 * @param {MessagePort} port
 */
export function prepared(port) {
  const spare = new EventTarget()
  /** @type {MessagePort['onmessage']} */
  let handler = null
  spare.addEventListener('message', (event) => handler?.call(port, /** @type {MessageEvent} */ (event)))
  port.dispatchEvent = (event) => spare.dispatchEvent(event)

  for (const method of /** @type {const} */ (['addEventListener', 'removeEventListener']))
    port[method] = (/** @type {Parameters<EventTarget['addEventListener']>} */ ...given) => {
      for (const target of [port, spare]) spare[method].apply(target, given)
    }

  return Object.defineProperty(port, 'onmessage', {
    get: () => handler,
    set(given) {
      handler = given
      Reflect.set(MessagePort.prototype, 'onmessage', given, port)
    },
  })
}

/**
 * Lets the user of a port believe that the other end has closed the connection.
 * @param {MessagePort} port
 */
export function hangUp(port) {
  port.dispatchEvent(new MessageEvent('message', { data: null }))
}

/**
 * Listens on TCP ports, in Node.
 * @param {import('../net/listeners.js').ListenerBackend} _backend
 * @param {any} _options
 * @returns {Promise<import('../net/listeners.js').ListenerPorts>}
 */
export async function listen(_backend, _options) {
  throw new KafkaJSNonRetriableError('A page cannot listen on a TCP port: listen works in Node only')
}

/**
 * The configs for the brokers. Node also takes those of a compose file.
 * @param {Record<string, string | null>} config
 */
export const sortConfigs = (config) => ({ forBrokers: config, all: config })

/**
 * Opens a data folder, in Node.
 * @type {typeof import('../node/folder/data-folder.js').openFolder | undefined}
 */
export const openFolder = undefined

/**
 * Reads a data folder, in Node.
 * @type {typeof import('../node/folder/read-folder.js').readFolder | undefined}
 */
export const readFolder = undefined

/**
 * Opens the source of a migration, in Node.
 * @type {typeof import('../node/migrate/open-path.js').openPath | undefined}
 */
export const openPath = undefined

/**
 * Creates a temporary folder, in Node.
 * @type {typeof import('../node/migrate/temporary-folder.js').temporaryFolder | undefined}
 */
export const temporaryFolder = undefined

/**
 * Lists the queues of a migration's source, in Node.
 * @type {typeof import('../node/migrate/source-queues.js').listSourceQueues}
 */
export async function listSourceQueues() {
  throw new TabmqOptionError('sourceManagementUrl', 'works only in Node')
}

/**
 * Plans a migration to RabbitMQ, in Node.
 * @type {typeof import('../node/migrate/rabbitmq/index.js').planRabbitmq}
 */
export async function planRabbitmq() {
  throw new TabmqOptionError('to', 'can be RabbitMQ only in Node, because a page has no TCP. Migrate a snapshot there')
}

/**
 * Serves the page of tabmq, in Node.
 * @type {typeof import('../node/ui.js').serveUi}
 */
export async function serveUi() {
  throw new KafkaJSNonRetriableError('A page cannot serve another one: ui works in Node only')
}

/**
 * How clients reach brokers over TCP, in Node.
 * @param {any} _brokers
 * @param {any} _tls
 * @returns {import('../remote/remote-kafka.js').Route}
 */
export function tcp(_brokers, _tls) {
  throw new TabmqOptionError(
    'url',
    'is required in a page, which has no TCP: run npx tabmq pipe --to HOST:PORT, and pass the address that it prints',
  )
}

/** The class for connections to `npx tabmq attach` and `npx tabmq pipe`. */
export const webSocket = async () => WebSocket
