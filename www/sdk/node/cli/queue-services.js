// The ports of the queue server: those of a compose file's services, with the flags on top.
import { createServer } from 'node:net'
import { printable } from './arguments.js'
import { JMS_PORTS, accessTo } from '../access.js'
import { Servers } from '../ports/bind.js'
import { MANAGEMENT_HOST } from '../ports/hosts.js'
import { PORT_NAMES } from '../ports/queues/queue-ports.js'

/** @typedef {import('../ports/queues/queue-ports.js').Service} Ports */
/** @typedef {import('../config/services/queue-service.js').FilePorts} FilePorts */
/**
 * The ports of the service `of`. Ports that only flags ask for have no service.
 * @typedef {FilePorts & { of?: import('../access.js').QueueService }} Group
 */

/**
 * A file's port for ActiveMQ's AMQP 1.0 is optional: a service starts even if it is in use, and no port of a flag takes
 * its rules.
 */
const REQUIRED = PORT_NAMES.filter((kind) => kind !== 'activemqAmqp')
const NOT_FREE = 'it is not free; --activemq-amqp-port opens another one for AMQP 1.0'

/**
 * A flag for a port moves the first such port of the file, or else adds it to the first service that could have it.
 * @param {import('../config/plan.js').Plan | undefined} plan
 * @param {Ports} flags
 * @param {{ freePorts: boolean, movesKafka: boolean }} options
 *   - `freePorts`: true with `--port 0`
 *   - `movesKafka`: true with any `--port`
 * @returns {Group[]} the first has the ports that belong to no service
 */
export function portGroupsOf(plan, flags, { freePorts, movesKafka }) {
  const { stompDialect, ...numbers } = flags
  /** @type {Group} */
  const flagGroup = { stompDialect }
  const services = (plan?.queueServices ?? []).flatMap((of) => of.ports.map((some) => ({ ...some, of })))
  const kafkaPorts = (movesKafka ? [] : (plan?.brokers ?? [])).flatMap(({ published }) => [
    ...(published?.values() ?? []),
  ])
  const taken = new Set([...Object.values(numbers), ...kafkaPorts])

  for (const kind of PORT_NAMES) {
    const option = /** @type {const} */ (`${kind}Port`)
    const groupsWithPort = services.filter((service) => service[option] !== undefined)
    const couldHave = (/** @type {Group} */ group) =>
      hasPorts(group, REQUIRED) &&
      (kind.startsWith('stomp') || (group.stompDialect === 'rabbitmq') !== JMS_PORTS.includes(kind))
    const flagged =
      numbers[option] === undefined ? undefined : (groupsWithPort[0] ?? services.find(couldHave) ?? flagGroup)
    if (flagged) flagged[option] = numbers[option]
    for (const service of groupsWithPort.filter((one) => one !== flagged)) {
      const port = Number(service[option])
      if (port && !freePorts && taken.has(port))
        console.warn(`tabmq: ${printable(service.of.name)} gets a free port, because ${port} is given twice`)
      if (freePorts || taken.has(port)) service[option] = 0
      taken.add(port)
    }
  }

  return [flagGroup, ...services.map((service) => ({ ...service, ...(stompDialect && { stompDialect }) }))]
}

/**
 * Each port with what `access` decides for it. `options` is for `openQueuePorts`.
 * @param {Group[]} groups
 * @param {ReturnType<typeof import('../access.js').queueAccess>} access
 * @param {boolean} hasLocalGuest true if guest, and any other client without a password, must come through loopback
 */
export const decidedPorts = (groups, access, hasLocalGuest) =>
  groups.flatMap((group) =>
    PORT_NAMES.filter((kind) => hasPorts(group, [kind])).map((kind) => {
      const { isOpen, warning, hasPermissions, host, tls, users, refusesGuest } = access.port(group.of, group, kind)
      /** @type {Ports} */
      const options = { host, tls, users, refusesGuest, stompDialect: group.stompDialect }
      options.hasLocalGuest = hasLocalGuest && !users && !refusesGuest
      if (isOpen) options[`${kind}Port`] = group[`${kind}Port`]
      return { group, kind, isOpen, warning, hasPermissions, options }
    }),
  )

/**
 * Skips the services that have a port in use, so that tabmq can replace a file's Kafka while its other brokers run in
 * Docker. A file without Kafka asks for nothing else, so there a port in use is an error.
 * @param {import('../config/plan.js').Plan | undefined} plan
 * @param {Ports} flags
 * @param {{ freePorts: boolean, host: string }} options
 */
export async function withoutRunningServices(plan, flags, { freePorts, host }) {
  if (!plan || plan.brokers.length === 0 || freePorts) return plan
  const kinds = REQUIRED.filter((kind) => !hasPorts(flags, [kind]))
  const queueServices = plan.queueServices.slice(0, 0)
  const skipped = [...plan.skipped]
  for (const service of plan.queueServices) {
    const port = await portInUse(service.ports, kinds, host)
    if (port) skipped.push({ name: service.name, why: `port ${port} is in use, so its container may still run` })
    else queueServices.push(service)
    for (const { ignore } of port ? service.definitions : []) ignore?.(`${service.name} is skipped`)
  }
  return { ...plan, queueServices, skipped }
}

/**
 * Skips each port for ActiveMQ's AMQP 1.0 that is not free. It is usually 5672, like RabbitMQ's.
 * @param {import('../config/plan.js').Plan | undefined} plan
 * @param {Ports} flags
 * @param {{ freePorts: boolean, host: string, otherPorts: (number | null | undefined)[] }} options
 */
export async function withFreeAmqpPorts(plan, flags, { freePorts, host, otherPorts }) {
  if (!plan || freePorts) return plan
  const groups = plan.queueServices.flatMap(({ ports }) => ports)
  const movedByFlag = hasPorts(flags, ['activemqAmqp']) && groups.find((some) => hasPorts(some, ['activemqAmqp']))
  const taken = new Set([
    ...otherPorts,
    ...Object.values(flags),
    plan.registry?.port,
    ...plan.brokers.flatMap(({ published }) => [...(published?.values() ?? [])]),
    ...groups.flatMap((some) => REQUIRED.map((kind) => some[`${kind}Port`])),
  ])
  const queueServices = plan.queueServices.slice(0, 0)
  for (const service of plan.queueServices) {
    const ports = service.ports.map((some) => ({ ...some }))
    const skippedPorts = [...service.skippedPorts]
    for (const some of ports.filter((_, at) => service.ports[at] !== movedByFlag)) {
      const port = some.activemqAmqpPort
      if (port && (taken.has(port) || (await bindError('activemqAmqp', port, some, host)))) {
        delete some.activemqAmqpPort
        skippedPorts.push([port, NOT_FREE])
      }
      taken.add(port)
    }
    queueServices.push({ ...service, ports, skippedPorts })
  }
  return { ...plan, queueServices }
}

/**
 * Skips each port for ActiveMQ's AMQP 1.0 that Kafka has taken. Kafka's ports follow from many settings, so they are
 * known only once Kafka listens.
 * @param {ReturnType<typeof decidedPorts>} decided
 * @param {Ports} flags
 * @param {import('./summary.js').Row[]} kafkaRows
 */
export function withoutKafkaPorts(decided, flags, kafkaRows) {
  const taken = kafkaRows.flatMap(({ isOpen, ports }) => (isOpen ? ports : []))
  return decided.filter(({ group, options: { activemqAmqpPort: port } }) => {
    if (!port || port === flags.activemqAmqpPort || !taken.includes(port)) return true
    group.of?.skippedPorts.push([port, NOT_FREE])
    return false
  })
}

/**
 * @param {FilePorts[]} ports
 * @param {typeof PORT_NAMES} kinds
 * @param {string} host
 */
async function portInUse(ports, kinds, host) {
  for (const some of ports)
    for (const kind of kinds) {
      const port = some[`${kind}Port`]
      if (port && (await bindError(kind, port, some, host))?.code === 'EADDRINUSE') return port
    }
  return undefined
}

/**
 * Opens and closes a port. Resolves with the error if it can't be opened, or else with null.
 * @param {(typeof PORT_NAMES)[number]} kind
 * @param {number} port
 * @param {FilePorts} ports
 * @param {string} host
 * @returns {Promise<NodeJS.ErrnoException | null>}
 */
async function bindError(kind, port, { addresses }, host) {
  const servers = new Servers(() => createServer((socket) => socket.destroy()))
  const bindHost =
    kind === 'management' ? MANAGEMENT_HOST : accessTo({ name: kind, addresses: addresses?.[kind] }, { host }).host
  const error = await servers.open(bindHost, port).then(
    () => null,
    (error) => error,
  )
  await servers.close()
  return error
}

/**
 * True if one of these ports is asked for.
 * @param {import('../ports/queues/queue-ports.js').PortNumbers} ports
 */
export const hasPorts = (ports, kinds = PORT_NAMES) => kinds.some((kind) => ports[`${kind}Port`] !== undefined)
