// `cluster.listen` in Node: the ports are this process's own.
import { PORT_MAX, anything, by, check, flattened, restored, text, whole } from '../base/index.js'
import { Listening } from '../net/index.js'
import { Gate } from './gate.js'

/** @type {import('../base/options.js').Rule<string[]>} */
const texts = { check: (v) => Array.isArray(v) && v.every(text.check), want: 'a list of texts' }

const OPTIONS = {
  port: by(whole(0, PORT_MAX), 0),
  host: by(text, '127.0.0.1'),
  amqpPort: whole(0, PORT_MAX),
  managementPort: whole(0, PORT_MAX),
  stompPort: whole(0, PORT_MAX),
  stompWsPort: whole(0, PORT_MAX),
  openwirePort: whole(0, PORT_MAX),
  origins: by(texts, []),
  definitions: anything,
}

/** Opens all ports, or none. @param {import('../net/listeners.js').Door} door @param {any} given */
export async function listen(door, given) {
  const { port, host, origins, ...forQueues } = check(given, OPTIONS)
  const hasQueues = Object.values(forQueues).some((option) => option !== undefined)
  const queuePorts = hasQueues ? await listenForQueues(door, { host, origins, ...forQueues }) : null
  const listening = new Listening(door, port, host, (_id, connect) => new Gate(host, connect))
  try {
    await listening.open()
  } catch (error) {
    await queuePorts?.close()
    throw error
  }
  if (queuePorts) {
    listening.urls = queuePorts.urls
    door.closed.addEventListener('abort', queuePorts.close)
  }
  return listening
}

/**
 * @param {import('../net/listeners.js').Door} door
 * @param {Parameters<typeof import('./queue-ports.js').openQueuePorts>[1] & { definitions: unknown }} options
 */
async function listenForQueues(door, { definitions, ...options }) {
  const { module, tab } = await door.loadQueues()
  const { openQueuePorts } = /** @type {typeof import('./amqp.js')} */ (/** @type {unknown} */ (module))
  const queues = await module.openQueues(tab, { definitions: /** @type {string} */ (definitions) })
  if (definitions !== undefined) options.amqpPort ??= 0
  // tabmq/amqp has copies of the error classes. A program checks for the classes of this bundle.
  return openQueuePorts(queues, options).catch((error) => {
    throw restored(flattened(error))
  })
}
