// What RabbitMQ and ActiveMQ services have in common: their ports.

/** @typedef {import('../../ports/queues/queue-ports.js').PortName} PortName */
/** @typedef {import('../../ports/queues/queue-ports.js').Service} Ports */
/**
 * ignore: of those that a command declares. A command that fails doesn't stop a broker, so this warns instead.
 * @typedef {{ path: string, text: string, ignore?: (why: string) => void }} Definitions
 */
/**
 * @typedef {Object} QueueService
 * @property {string} name
 * @property {Ports[]} ports the first has the service's main ports. Others have a second port of a kind, or TLS
 * @property {Definitions[]} definitions to load in this order
 * @property {boolean} [hasGuest] of a RabbitMQ service: false if it has another default user
 * @property {[port: number, why: string][]} skippedPorts
 * @property {string[]} warnings
 */

/**
 * The ports on this machine for the published ports of a service. One that publishes none gets its main port, or nothing
 * could reach it.
 * @param {import('../compose/service.js').Service} service
 * @param {Map<number, PortName>} served by the container's port; the main one first
 * @param {Record<number, string>} unsupported why, by the container's port
 * @param {PortName[]} onHostNetwork the ports that open there
 */
export function portsOf(service, served, unsupported, onHostNetwork) {
  const own = [...served].filter(([, kind]) => onHostNetwork.includes(kind))
  const published = service.published() ?? new Map(own.map(([port]) => [port, [port]]))
  /** @type {Pick<QueueService, 'ports' | 'skippedPorts' | 'warnings'>} */
  const result = { ports: [], skippedPorts: [], warnings: [] }
  for (const [inside, outside] of published) {
    const kind = served.get(inside)
    if (!kind) result.skippedPorts.push([outside[0] || inside, unsupported[inside] ?? 'tabmq has no such port'])
    else
      for (const port of new Set(outside)) {
        const free = result.ports.find((ports) => ports[`${kind}Port`] === undefined)
        if (free) free[`${kind}Port`] = port
        else result.ports.push({ [`${kind}Port`]: port })
      }
  }
  const [[port, kind]] = served
  if (!result.ports.some((ports) => Object.keys(ports).some((name) => name !== 'managementPort'))) {
    result.ports[0] = { ...result.ports[0], [`${kind}Port`]: port }
    result.warnings.push(
      `${service.name} publishes no port for clients that tabmq serves, so it gets its own port ${port}`,
    )
  }
  return result
}
