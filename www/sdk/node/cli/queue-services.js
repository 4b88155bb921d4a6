// The ports of the queue server: those of a compose file's services, with the flags on top.
import { printable } from './arguments.js'
import { PORT_NAMES } from '../ports/queues/queue-ports.js'

/** @typedef {import('../ports/queues/queue-ports.js').Service} Ports */
/** @typedef {Ports & { name: string }} NamedPorts name: of the service */

/**
 * A flag for a port moves the first such port of the file, or else adds it to the first service that could have it.
 * @param {import('../config/plan.js').Plan | undefined} plan
 * @param {Ports} flags
 * @param {boolean} freePorts with `--port 0`
 * @returns {{ own: Ports, services: NamedPorts[] }} own: the ports that belong to no service
 */
export function queueServicesOf(plan, flags, freePorts) {
  const { users, tls, stompDialect, ...numbers } = flags
  /** @type {Ports} */ const own = { users, tls, stompDialect }
  /** @type {NamedPorts[]} */
  const services = (plan?.queueServices ?? []).flatMap(({ name, ports }) => ports.map((some) => ({ ...some, name })))
  const taken = new Set(Object.values(numbers))
  for (const kind of PORT_NAMES) {
    const option = /** @type {const} */ (`${kind}Port`)
    const having = services.filter((service) => service[option] !== undefined)
    const couldHave = ({ stompDialect: dialect } = own) =>
      kind.startsWith('stomp') || (dialect === 'rabbitmq') === (kind !== 'openwire')
    const flagged = numbers[option] === undefined ? undefined : (having[0] ?? services.find(couldHave) ?? own)
    if (flagged) flagged[option] = numbers[option]
    for (const service of having.filter((one) => one !== flagged)) {
      const port = Number(service[option])
      if (port && !freePorts && taken.has(port))
        console.warn(`tabmq: ${printable(service.name)} gets a free port, because ${port} is given twice`)
      if (freePorts || taken.has(port)) service[option] = 0
      taken.add(port)
    }
  }
  // If a Kafka listener of the file needs users or a certificate, the flag is meant for that one.
  const protocols = String(plan?.brokers.map((broker) => broker.protocols))
  const given = {
    ...(users && !protocols.includes('SASL') && { users }),
    ...(tls && !protocols.includes('SSL') && { tls }),
    ...(stompDialect && { stompDialect }),
  }
  return { own, services: services.map((service) => ({ ...service, ...given })) }
}

/** True if one of these ports is asked for. @param {Ports} ports */
export const hasPorts = (ports, kinds = PORT_NAMES) => kinds.some((kind) => ports[`${kind}Port`] !== undefined)
