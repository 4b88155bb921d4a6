// Finds out whether ports can be opened, for a start that must know before it changes stored data.
import { once } from 'node:events'
import { createServer } from 'node:net'
import { PORT_MAX, TabmqListenError, TabmqOptionError } from '../../base/index.js'
import { checkUnused } from './bind.js'
import { MANAGEMENT_HOST } from './hosts.js'

/**
 * A port, in the order in which the start opens them. `origin` is added to its error.
 * @typedef {{ host: string, port: number, isOptional?: boolean, origin?: { option: string, service?: number } }} Wanted
 */

/**
 * Opens all ports, so that two of them can't be the same, and closes them again. Rejects as opening them would.
 * @param {Wanted[]} ports
 */
export async function probePorts(ports) {
  const servers = ports.map(() => createServer((socket) => socket.destroy()))
  try {
    for (const [at, { host, port, isOptional, origin }] of ports.entries())
      await checkUnused(host, port)
        .then(() => once(servers[at].listen({ host, port }), 'listening'))
        .catch((error) => {
          if (!isOptional) throw Object.assign(new TabmqListenError(host, port, error), origin)
        })
  } finally {
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))))
  }
}

/**
 * @param {import('./kafka/listeners.js').Listener[]} listeners those that open
 * @param {number[]} ids of the brokers
 * @returns {Wanted[]}
 */
export const kafkaPortsOf = (listeners, ids) =>
  listeners.flatMap(({ host, portOf, isMovable }) => {
    const highest = portOf(Math.max(...ids))
    if (highest > PORT_MAX && !isMovable)
      throw new TabmqOptionError('port', `the last broker would get port ${highest}`)
    return ids.map((id) => ({ host, port: portOf(id), isOptional: isMovable }))
  })

/**
 * @param {import('./queues/queue-ports.js').Service} ports
 * @param {string} host for ports that name none
 * @param {number} [service]
 * @returns {Wanted[]}
 */
export const queuePortsOfService = (ports, host, service) =>
  Object.entries(ports).flatMap(([option, port]) => {
    if (!option.endsWith('Port') || typeof port !== 'number') return []
    const origin = { option, ...(service !== undefined && { service }) }
    return { host: option === 'managementPort' ? MANAGEMENT_HOST : (ports.host ?? host), port, origin }
  })
