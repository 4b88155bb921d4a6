// Refuses a start whose ports can't be opened, before it opens its data folder.
import { existsSync } from 'node:fs'
import { refuse } from '../../tools/index.js'
import { registryAccess } from '../access.js'
import { BROKERS_MAX } from '../config/plan.js'
import { listenerConfigs } from '../config/configs.js'
import { holderOf } from '../folder/lock.js'
import { storedIn } from '../folder/read-folder.js'
import { planListen } from '../ports/listen.js'
import { kafkaPortsOf, probePorts, queuePortsOfService } from '../ports/probe.js'
import { printable } from './arguments.js'
import { CONTROL_HOST } from './control/port.js'
import { loadConfigChecks } from './settings.js'

/**
 * @typedef {object} Start
 * @property {string} dataDir
 * @property {number} [brokers] the number that is asked for
 * @property {Record<string, string | null>} configs
 * @property {import('../config/plan.js').Plan} [plan]
 * @property {object} [kafka] the options of `listen`; undefined if Kafka gets no port
 * @property {ReturnType<typeof import('./queue-services.js').decidedPorts>} queuePorts
 * @property {number} [activemqAmqpPort] that of the flag. A file's is left out if it is not free
 * @property {number} [registryPort] that of the flag, too
 * @property {number | null} controlPort
 */

/**
 * @param {import('../access.js').Flags} flags
 * @param {Start} start
 */
export async function checkPorts(flags, start) {
  const { dataDir, brokers = 1, plan, kafka, queuePorts, registryPort, controlPort } = start
  // `createCluster` has the better error for these.
  if (!(Number.isInteger(brokers) && brokers >= 1 && brokers <= BROKERS_MAX)) return
  if (existsSync(dataDir) && (await holderOf(dataDir).catch(() => true))) return

  const stored = Object(storedIn(dataDir)?.catalog).brokers
  const ids = Array.isArray(stored) ? stored : Array.from({ length: brokers }, (_, at) => at + 1)
  if (Object.keys(start.configs).length > 0) loadConfigChecks()
  const listening = kafka && planListen(kafka, { config: listenerConfigs(start.configs), ids })
  const listeners = listening?.open ?? []
  if (listeners.length === 0 && !queuePorts.some(({ isOpen }) => isOpen)) {
    const { planned } = listening ?? {}
    const causes = [...(planned?.listeners ?? []), ...queuePorts].flatMap(({ warning }) => warning ?? [])
    for (const cause of new Set([...causes, ...(planned?.warnings ?? [])])) console.warn(`tabmq: ${printable(cause)}`)
    refuse('no port is open for clients', 2)
  }

  const registry = registryPort !== undefined && registryAccess(plan, flags, { isGuarded: false })
  await probePorts([
    ...kafkaPortsOf(listeners, ids),
    ...queuePorts
      .flatMap(({ options }, service) => queuePortsOfService(options, flags.host, service))
      .filter(({ port, origin }) => origin?.option !== 'activemqAmqpPort' || port === start.activemqAmqpPort),
    ...(registry && registry.isOpen
      ? [{ host: registry.host, port: registryPort, origin: { option: 'registryPort' } }]
      : []),
    ...(controlPort === null ? [] : [{ host: CONTROL_HOST, port: controlPort, origin: { option: 'controlPort' } }]),
  ])
}
