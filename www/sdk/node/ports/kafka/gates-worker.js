// The script of the thread that serves the brokers' TCP ports. It passes each connection to its broker through the
// broker's acceptor (acceptors.js).
import { workerData } from 'node:worker_threads'
import { Gate } from './gate.js'
import { serveCalls } from '../ports-calls.js'
import { Security } from '../../security/index.js'

/** @type {{ host: string, secured: import('../../security/options.js').SecurityOptions }} */
const { host, secured } = workerData
const security = new Security(secured)
/** By broker. @type {Map<number, Gate>} */ const gates = new Map()
/** By broker. @type {Map<number, MessagePort | null>} */ const acceptors = new Map()

/** @param {number} id @param {string} client @param {string} reached */
function connect(id, client, reached) {
  const acceptor = acceptors.get(id)
  if (!acceptor) throw new Error(`Broker ${id} is not running`)
  const { port1, port2: end } = new MessageChannel()
  acceptor.postMessage({ end, host: client, reached }, [end])
  return port1
}

const calls = {
  /** Resolves with the port's number. @param {number} id @param {number} port @param {number} [patience] */
  async open(id, port, patience) {
    const gate = gates.get(id) ?? new Gate(host, (client, reached) => connect(id, client, reached), undefined, security)
    gates.set(id, gate)
    await gate.open(port, patience)
    return gate.port
  },
  /** @param {number} id */
  shut(id) {
    gates.get(id)?.shut()
  },
  /** @param {number} id @param {MessagePort | null} acceptor */
  useAcceptor(id, acceptor) {
    // The connections to a broker that was killed silently end when it is back.
    gates.get(id)?.hangUp()
    acceptors.get(id)?.close()
    acceptors.set(id, acceptor)
  },
  reset: () => security.reset(),
}
serveCalls(calls)

/** @typedef {typeof calls} GateCalls */
