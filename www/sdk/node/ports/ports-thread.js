// A thread that serves ports, as its owner sees it. A test that runs a command with `spawnSync` blocks its own thread,
// and the command must get answers meanwhile. The thread's end is in ports-calls.js.
import { Worker } from 'node:worker_threads'
import { restored } from '../../base/index.js'
import { portsText } from './ports-embedded.js'

/** The longest time for which `callNow` blocks its caller, in ms. */
const BLOCK_MS_MAX = 2000

/**
 * The queues' bundle has its own copy of this module, so the set is global.
 * @type {Set<PortsThread<import('./ports-calls.js').Calls>>}
 */
const running = (Object(globalThis)[Symbol.for('tabmq.portsThreads')] ??= new Set())

/** Resolves when all threads have passed on what their sockets had received. */
export async function readSockets() {
  await Promise.all([...running].map((thread) => thread.call('readSockets')))
}

/**
 * The owner's handle of such a thread. Like a `net.Server`, it keeps the process alive until `end`.
 * @template {import('./ports-calls.js').Calls} Calls
 */
export class PortsThread {
  #thread
  /** @type {Map<number, (answer: import('./ports-calls.js').CallResult) => void>} */
  #pending = new Map()
  #lastCall = 0
  #isEnded = false

  /**
   * @param {string} name
   * @param {unknown} workerData
   * @param {string} [file] its script, if the bundle doesn't have it
   */
  constructor(name, workerData, file) {
    // There is no listener for `error`, so that a fault in the thread is an uncaught exception of the program.
    this.#thread = new Worker(file ?? portsText, { eval: !file, name, workerData, execArgv: [] })
    this.#thread.on('message', (/** @type {import('./ports-calls.js').CallResult} */ result) => {
      this.#pending.get(result.id)?.(result)
      this.#pending.delete(result.id)
    })
    this.#thread.on('exit', () => this.end())
    running.add(this)
  }

  /**
   * Calls a function of the thread, and transfers the MessagePorts among the arguments. Resolves with undefined if the
   * thread ends first.
   * @template {keyof Calls & string} Name
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   * @returns {Promise<Awaited<ReturnType<Calls[Name]>> | undefined>}
   */
  async call(name, ...args) {
    if (this.#isEnded) return
    const id = ++this.#lastCall
    const ports = args.filter((arg) => 'postMessage' in Object(arg))
    this.#thread.postMessage({ id, name, args }, ports)
    /** @type {import('./ports-calls.js').CallResult} */
    const { value, error, cause } = await new Promise((resolve) => this.#pending.set(id, resolve))
    if (error) throw Object.assign(restored(error), cause && { cause: Object.assign(new Error(), cause) })
    return /** @type {Awaited<ReturnType<Calls[Name]>>} */ (value)
  }

  /**
   * Calls a function of the thread, and blocks until it has run, for at most BLOCK_MS_MAX.
   * @template {keyof Calls & string} Name
   * @param {Name} name
   * @param {Parameters<Calls[Name]>} args
   */
  callNow(name, ...args) {
    if (this.#isEnded) return
    const done = new Int32Array(new SharedArrayBuffer(4))
    this.#thread.postMessage({ id: ++this.#lastCall, name, args, done })
    Atomics.wait(done, 0, 0, BLOCK_MS_MAX)
  }

  end() {
    if (this.#isEnded) return
    this.#isEnded = true
    running.delete(this)
    this.#thread.terminate()
    for (const [id, resolve] of this.#pending) resolve({ id })
    this.#pending.clear()
  }
}
