// The queue server's worker: loads the module that the host has compiled, and passes the host's messages to the server.
import init, { throwPanics } from './queues.js'
import { PACKAGE_VERSION, otherScript } from './base/index.js'
import { Driver } from './amqp/index.js'

/**
 * @param {import('./amqp/messages.js').FromWorker} message
 * @param {Transferable[]} [transfer]
 */
const post = (message, transfer = []) => self.postMessage(message, { transfer })
/** @type {Driver | undefined} */
let driver

self.onmessage = async ({ data, ports }) => {
  /** @type {import('./amqp/messages.js').ToWorker} */
  const message = data
  if (message.type !== 'open') return driver?.handleMessage(message, ports[0])
  try {
    if (message.version !== PACKAGE_VERSION) throw new WebAssembly.LinkError()
    const { memory } = await init({ module_or_path: message.module })
    throwPanics()
    driver?.free()
    driver = new Driver(message, memory, post)
    post({ type: 'ready' })
  } catch (error) {
    const isOtherVersion = error instanceof WebAssembly.LinkError
    const reason = isOtherVersion ? otherScript('amqp-worker.js or queues_bg.wasm').text : error.message
    post({ type: 'ended', cause: 'failed', reason })
  }
}

// Confirms that the script was loaded: see platform/workers.js.
post({ type: 'loaded' })
