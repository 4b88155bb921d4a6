// Node's part of the package: takes the place of platform/browser.js, and exports the same names. Brokers are worker
// threads, which run the same script and the same wasm as in a browser.
import { setMaxListeners } from 'node:events'
import { readFileSync } from 'node:fs'
import { setInterval } from 'node:timers'
import { Worker } from 'node:worker_threads'
import { TabmqStartError, flattened, restored } from '../base/index.js'
import { WASM_NAME, wasmFile, workerText } from '../platform/index.js'
import { onmessage } from './runtime/message-ports.js'

export { openFolder } from './folder/data-folder.js'
export { readFolder } from './folder/read-folder.js'
export { listen } from './ports/listen.js'
export { readSockets } from './ports/ports-thread.js'
export { hangUp } from './runtime/message-ports.js'
export { tcp } from './ports/tcp.js'

/** @param {string} name */
export const closedHere = (name) => `The cluster '${name}' is closed in this process`

/** @type {import('../base/options.js').Rule<'indexeddb' | 'memory'>} */
export const storageRule = {
  default: 'memory',
  check: (v) => v === 'memory',
  want: "'memory', the only storage in Node",
}

/** Clusters in memory need nothing that could be missing. */
export async function checkPlatform() {}

/**
 * @param {string | URL} [given] a file: URL or a path; by default the package's own file
 * @param {() => Promise<void>} [_meanwhile]
 */
export async function compile(given, _meanwhile) {
  const file = given ?? wasmFile()
  const path = String(file).startsWith('file:') ? new URL(file) : file
  // An asynchronous read would wait behind the program's own work in Node's thread pool.
  let bytes
  try {
    bytes = readFileSync(path)
  } catch (error) {
    throw new TabmqStartError(
      `${file} could not be read: ${error.message}. If a bundler has moved the package, leave 'tabmq' out of the bundle, or set wasmUrl to where ${WASM_NAME} is.`,
      { cause: error },
    )
  }
  return WebAssembly.compile(bytes).catch((error) => {
    throw new TabmqStartError(`${file} is not ${WASM_NAME}: ${error.message}`, { cause: error })
  })
}

/**
 * Starts a broker's thread. `workerUrl` is for browsers only.
 * @param {unknown} _given
 * @param {string} name
 * @returns {Promise<import('../cluster/workers.js').BrokerWorker>}
 */
export async function startWorker(_given, name) {
  // `execArgv`: the program's own loaders are no help here, and cost time.
  const thread = new Worker(workerText ?? '', { eval: true, name, execArgv: [], stdin: false })
  /** @type {import('../cluster/workers.js').BrokerWorker} */
  const worker = {
    onmessage: null,
    onerror: null,
    postMessage: (data, ports = []) => thread.postMessage({ data, ports }, /** @type {any} */ (ports)),
    terminate() {
      isEnded = true
      thread.terminate()
    },
  }
  let isEnded = false
  const failed = (/** @type {string} */ message) => {
    if (!isEnded)
      worker.onerror?.call(/** @type {any} */ (worker), /** @type {any} */ ({ message, preventDefault() {} }))
  }
  thread.on('message', (data) => worker.onmessage?.call(/** @type {any} */ (worker), /** @type {any} */ ({ data })))
  thread.on('error', (/** @type {Error} */ error) => failed(error.message))
  thread.on('exit', (code) => failed(`its thread has ended (exit code ${code})`))
  // This must come after the listeners are added, because adding one makes the thread keep the process alive.
  thread.unref()
  return worker
}

/** A cluster in memory has no quota. */
export const storageEstimate = async () => ({ usage: 0, quota: Infinity, persisted: false })
export const persist = async () => false
export const isPersisted = persist
export const persistQuietly = () => {}

/** Not the global `WebSocket`, which a test runner's emulated DOM replaces. */
export const webSocket = async () =>
  /** @type {typeof globalThis.WebSocket} */ (/** @type {unknown} */ ((await import('ws')).WebSocket))

export const webSocketServer = async () => (await import('ws')).WebSocketServer

export const nextTask = setImmediate

/** An emulated DOM's user agent is that of WebKit, so it can't tell. */
export const canLosePorts = false

export const isPrerendered = () => false
export async function untilShown() {}

/** @type {typeof import('./ui.js').serveUi} */
export async function serveUi(...args) {
  const { serveUi } = await import('./ui.js')
  // ui.js is bundled separately, with copies of the error classes. A program checks for the classes of this bundle.
  return serveUi(...args).catch((error) => {
    throw restored(flattened(error))
  })
}

let holds = 0
/** @type {NodeJS.Timeout | undefined} */
let timer

/** Keeps the process alive until the returned function is called. */
export function stayAlive() {
  timer ??= setInterval(() => {}, 2 ** 30)
  if (holds++ === 0) timer.ref()
  let isHeld = true
  return () => {
    if (isHeld && --holds === 0) timer?.unref()
    isHeld = false
  }
}

export const whileOpen = stayAlive

/** @type {typeof import('../platform/browser.js').onFreeze} */
export const onFreeze = () => () => {}

/** @type {typeof import('../platform/browser.js').onPageCache} */
export const onPageCache = () => () => {}

/** Returns an AbortController for any number of listeners. By default Node warns of a leak above ten. */
export function closingForMany() {
  const closing = new AbortController()
  setMaxListeners(0, closing.signal)
  return closing
}

/** @param {MessagePort} port */
export const prepared = (port) => Object.defineProperty(port, 'onmessage', onmessage)
