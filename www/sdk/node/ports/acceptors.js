// An acceptor is a MessagePort on which a broker takes new connections (`ToAcceptor` in messages.d.ts). A thread that
// has one connects to the broker without the cluster's thread. It serves for one run of the broker.
import { MessageChannel } from 'node:worker_threads'
import { isDown } from '../../net/index.js'

/**
 * Calls `use` with an acceptor of each broker, now and whenever a broker starts, and with null for a broker that
 * refuses connections. One that was killed silently keeps its acceptor, which nobody reads. Returns a function that
 * ends this.
 * @param {import('../../net/listeners.js').ListenerBackend} backend
 * @param {(id: number, acceptor: MessagePort | null) => void} use
 */
export function followAcceptors(backend, use) {
  const refuses = (/** @type {number} */ id, /** @type {string} */ state) => isDown(state) && !backend.isSilent(id)
  /** @param {number} id */
  function renew(id) {
    const { port1, port2 } = /** @type {globalThis.MessageChannel} */ (/** @type {unknown} */ (new MessageChannel()))
    backend.addAcceptor(id, port1)
    use(id, port2)
  }
  for (const { id, state } of backend.brokers()) {
    if (refuses(id, state)) use(id, null)
    else renew(id)
  }
  return backend.watch(({ type, broker, facts }) => {
    if (type === 'brokerRemoved' || (type === 'workerState' && refuses(broker, facts.state))) use(broker, null)
    else if (type === 'workerState' && facts.state === 'starting') renew(broker)
  })
}
