// `cluster.listen` in Node: the ports are this process's own, and threads of their own serve them.
import { PORT_MAX, anything, by, check, flattened, restored, text, whole } from '../../base/index.js'
import { Listening } from '../../net/index.js'
import { advertiseRule, advertising } from './kafka/advertised.js'
import { Gates } from './kafka/gates.js'
import { SECURITY_OPTIONS, checkSecurity } from '../security/index.js'

/** @type {import('../../base/options.js').Rule<string[]>} */
const texts = { check: (v) => Array.isArray(v) && v.every(text.check), want: 'a list of texts' }

const OPTIONS = {
  port: whole(0, PORT_MAX),
  host: by(text, '127.0.0.1'),
  advertise: advertiseRule,
  amqpPort: whole(0, PORT_MAX),
  managementPort: whole(0, PORT_MAX),
  stompPort: whole(0, PORT_MAX),
  stompWsPort: whole(0, PORT_MAX),
  openwirePort: whole(0, PORT_MAX),
  origins: by(texts, []),
  definitions: anything,
  ...SECURITY_OPTIONS,
}

/** Opens all ports, or none. @param {import('../../net/listeners.js').Door} door @param {any} given */
export async function listen(door, given) {
  const { port: asked, host, advertise, origins, users, tls, ...forQueues } = check(given, OPTIONS)
  const secured = checkSecurity({ users, tls })
  if (origins.length > 0 && forQueues.stompWsPort === undefined)
    console.warn('tabmq: origins has no effect without stompWsPort')
  const lastId = Math.max(...door.brokers().map(({ id }) => id))
  const { port, advertisedOf } = advertising({ advertise, port: asked }, door.config(), lastId)
  const hasQueues = Object.values(forQueues).some((option) => option !== undefined)
  // Its thread starts while the queue server does.
  const gates = new Gates(host, secured)
  const listening = new Listening(door, port, host, (id) => gates.gateOf(id), advertisedOf)
  let queuePorts
  try {
    // The checked texts, since a user's object may be one that can't be sent to a thread.
    const security = { users: secured.users && Object.fromEntries(secured.users), tls: secured.tls }
    if (hasQueues) queuePorts = await listenForQueues(door, { host, origins: [...origins], ...security, ...forQueues })
    await listening.open()
    await gates.serve(door)
    door.closed.throwIfAborted()
  } catch (error) {
    listening.end()
    gates.end()
    await queuePorts?.close()
    throw error
  }
  listening.reset = () => gates.reset()
  door.closed.addEventListener('abort', () => gates.end())
  if (queuePorts) {
    listening.urls = queuePorts.urls
    door.closed.addEventListener('abort', queuePorts.close)
  }
  return listening
}

/**
 * @param {import('../../net/listeners.js').Door} door
 * @param {Parameters<typeof import('./queues/queue-ports.js').openQueuePorts>[1] & { definitions: unknown }} options
 */
async function listenForQueues(door, { definitions, ...options }) {
  const { module, tab } = await door.loadQueues()
  const { openQueuePortsInThread } = /** @type {typeof import('../amqp.js')} */ (/** @type {unknown} */ (module))
  await module.openQueues(tab, { definitions: /** @type {string} */ (definitions) })
  if (definitions !== undefined) options.amqpPort ??= 0
  // tabmq/amqp has copies of the error classes. A program checks for the classes of this bundle.
  return openQueuePortsInThread(tab, door, options).catch((error) => {
    throw restored(flattened(error))
  })
}
