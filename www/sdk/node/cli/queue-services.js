// The ports of the queue server: those of a compose file's services, with the flags on top.
import { createServer } from 'node:net'
import { printable } from './arguments.js'
import { bind } from '../ports/bind.js'
import { MANAGEMENT_HOST } from '../ports/queues/management-port.js'
import { PORT_NAMES } from '../ports/queues/queue-ports.js'

/** @typedef {import('../ports/queues/queue-ports.js').Service} Ports */
/** @typedef {Ports & { name: string }} NamedPorts name: of the service */

/**
 * A flag for a port moves the first such port of the file, or else adds it to the first service that could have it.
 * @param {import('../config/plan.js').Plan | undefined} plan
 * @param {Ports} flags
 * @param {{ freePorts: boolean, movesKafka: boolean }} options freePorts: with `--port 0`. movesKafka: with any `--port`
 * @returns {{ own: Ports, services: NamedPorts[] }} own: the ports that belong to no service
 */
export function queueServicesOf(plan, flags, { freePorts, movesKafka }) {
  const { users, tls, stompDialect, ...numbers } = flags
  /** @type {Ports} */ const own = { users, tls, stompDialect }
  /** @type {NamedPorts[]} */
  const services = (plan?.queueServices ?? []).flatMap(({ name, ports }) => ports.map((some) => ({ ...some, name })))
  const ofKafka = (movesKafka ? [] : (plan?.brokers ?? [])).flatMap(({ published }) => [...(published?.values() ?? [])])
  const taken = new Set([...Object.values(numbers), ...ofKafka])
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
  // If a Kafka listener of the file needs a certificate, the flag is meant for that one.
  const protocols = String(plan?.brokers.map((broker) => broker.protocols))
  const given = {
    ...(plan?.queuesTakeUsers && { users }),
    ...(tls && !protocols.includes('SSL') && { tls }),
    ...(stompDialect && { stompDialect }),
  }
  return { own, services: services.map((service) => ({ ...service, ...given })) }
}

/**
 * Skips the services that have a port in use, so that tabmq can replace a file's Kafka while its other brokers run in
 * Docker. A file without Kafka asks for nothing else, so there a port in use is an error.
 * @param {import('../config/plan.js').Plan | undefined} plan @param {Ports} flags
 * @param {{ freePorts: boolean, host: string }} options
 */
export async function withoutRunningServices(plan, flags, { freePorts, host }) {
  if (!plan || plan.brokers.length === 0 || freePorts) return plan
  const kinds = PORT_NAMES.filter((kind) => !hasPorts(flags, [kind]))
  const [queueServices, skipped] = [plan.queueServices.slice(0, 0), [...plan.skipped]]
  for (const service of plan.queueServices) {
    const port = await portInUse(service.ports, kinds, host)
    if (port) skipped.push({ name: service.name, why: `port ${port} is in use, so its container may still run` })
    else queueServices.push(service)
    for (const { ignore } of port ? service.definitions : []) ignore?.(`${service.name} is skipped`)
  }
  return { ...plan, queueServices, skipped }
}

/** @param {Ports[]} ports @param {typeof PORT_NAMES} kinds @param {string} host */
async function portInUse(ports, kinds, host) {
  for (const [kind, port] of ports.flatMap((some) =>
    kinds.map((name) => /** @type {const} */ ([name, some[`${name}Port`]])),
  )) {
    if (!port) continue
    const server = createServer((socket) => socket.destroy())
    const error = await bind(server, kind === 'management' ? MANAGEMENT_HOST : host, port).then(
      () => null,
      (error) => error,
    )
    await new Promise((resolve) => server.close(resolve))
    if (error?.code === 'EADDRINUSE') return port
  }
  return undefined
}

/** True if one of these ports is asked for. @param {Ports} ports */
export const hasPorts = (ports, kinds = PORT_NAMES) => kinds.some((kind) => ports[`${kind}Port`] !== undefined)
