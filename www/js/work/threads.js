// The workers in which Kafka's services run. A worker starts with its first instance at the latest, and ends with its
// last.
import { host } from '../host.js'

/**
 * @typedef {import('./types.js').FromInstance} FromInstance
 * @typedef {Map<number, (message: FromInstance) => void>} Listeners
 */

/** @type {Map<string, ReturnType<typeof startThread>>} */
const threads = new Map()
let ids = 0

/** The worker of all services but heavy sources. */
export const SHARED_THREAD = 'tabmq services'

/** @param {string} name */
function startThread(name) {
  const worker =
    host?.startWorker('work', name) ?? new Worker(new URL('./worker.js', import.meta.url), { type: 'module', name })
  /** @type {Listeners} */
  const listeners = new Map()
  const close = () => {
    worker.onmessage = worker.onerror = null
    worker.terminate()
    threads.delete(name)
  }
  worker.onmessage = (/** @type {MessageEvent<[number, FromInstance][]>} */ { data }) => {
    for (const [id, message] of data) {
      listeners.get(id)?.(message)
      if (message.type === 'ended') listeners.delete(id)
    }
    if (!listeners.size) close()
  }
  worker.onerror = (event) => {
    event.preventDefault()
    close()
    const error = { message: event.message ?? 'its script could not be loaded' }
    for (const heard of listeners.values()) heard({ type: 'failed', error })
  }
  return { worker, listeners, close }
}

/** Starts the shared worker before its first instance. Returns a function that ends it if none has come. */
export function prepareSharedThread() {
  const thread = threads.get(SHARED_THREAD) ?? startThread(SHARED_THREAD)
  threads.set(SHARED_THREAD, thread)

  return () => {
    if (threads.get(SHARED_THREAD) === thread && !thread.listeners.size) thread.close()
  }
}

/**
 * Makes room for an instance in the worker of that name, and returns the function that sends it commands.
 * @param {string} name
 * @param {(message: FromInstance) => void} heard
 */
export function joinThread(name, heard) {
  const thread = threads.get(name) ?? startThread(name)
  const id = ++ids
  threads.set(name, thread)
  thread.listeners.set(id, heard)
  return (/** @type {import('./types.js').ToInstance} */ command) =>
    thread.worker.postMessage([id, command], 'port' in command ? [command.port] : [])
}
