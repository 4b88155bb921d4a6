// The script of the thread that serves the schema registry. Its client reaches the brokers through their acceptors.
import { connectKafka } from '../../../index.js'
import { Connections, HOST_PREFIX, PORT } from '../../../cluster/index.js'
import { importRegistry } from '../../../platform/index.js'
import { isAmong } from '../http.js'
import { serveCalls } from '../ports-calls.js'
import { openRegistryPort } from './registry-port.js'
import { schemaRights } from './schema-rights.js'

/**
 * The acceptors, by the broker's id.
 * @type {Map<number, MessagePort | null>}
 */
const acceptors = new Map()
const connections = new Connections()
/** @type {import('../../../remote/remote-kafka.js').Route} */
const route = {
  connect: (host, port) =>
    connections.open(
      host,
      port,
      (id) => Boolean(acceptors.get(id)),
      () => false,
      (id, end) => acceptors.get(id)?.postMessage({ end, host: '/schema-registry' }, [end]),
    ),
  close() {},
}
/** @type {Awaited<ReturnType<typeof openRegistryPort>> | undefined} */
let port

const calls = {
  /**
   * Resolves with the URL.
   * @param {import('./registry-port.js').ListenOptions & import('../../security/options.js').SecurityOptions} options
   * @param {Int32Array} deletions counts the deletions of the registry's topic
   * @param {boolean} hasAuthorizer
   */
  async open({ users, ...place }, deletions, hasAuthorizer) {
    const brokers = [...acceptors.keys()].map((id) => `${HOST_PREFIX}${id}:${PORT}`)
    const kafka = await connectKafka({ brokers, ...{ route } })
    const registry = await (await importRegistry()).openRegistry(kafka, { _changes: () => Atomics.load(deletions, 0) })
    port = await openRegistryPort(registry._request.bind(registry), place, {
      admits: users && ((login) => isAmong(users, login)),
      missingRight: hasAuthorizer ? schemaRights(acceptors) : undefined,
    })
    return port.url
  },
  close: () => port?.close(),
  /**
   * @param {number} id
   * @param {MessagePort | null} acceptor
   */
  useAcceptor(id, acceptor) {
    acceptors.get(id)?.close()
    acceptors.set(id, acceptor)
    connections.hangUp(id)
  },
}
serveCalls(calls)

/** @typedef {typeof calls} RegistryCalls */
