// Which services of a compose project start, and why the others don't.
import { absenceOf } from '../text-files.js'
import { rolesOf } from './roles.js'
import { hasTools, unreadScriptsOf } from './unread-setup.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./roles.js').Role} Role */

/** @type {Partial<Record<Role, string>>} */
const REASONS = {
  zookeeper: 'tabmq needs no ZooKeeper',
  controller: 'the brokers are their own controllers',
  other: 'not a broker',
}

const REGISTRY = /(schema[-_]?registry|apicurio-registry|karapace)(?![-_]ui)/i

/**
 * Throws if no service is a broker, or if a broker's declaration is wrong.
 * @param {Service[]} services
 * @param {string[]} profiles the active ones
 * @param {import('./kafka.js').Warn} warn
 * @returns {{ roles: Map<Service, Role>, skipped: Map<Service, string> }} roles: of the services that Compose would
 *   start
 */
export function selectServices(services, profiles, warn) {
  const roles = rolesOf(services)
  const brokers = services.filter((service) => !REASONS[roles.get(service) ?? 'other'] && service.replicas > 0)
  if (brokers.length === 0) {
    for (const { warnings, errors } of services) for (const sentence of [...warnings, ...errors]) warn(sentence)
    const names = services.slice(0, 20).map(({ name }) => name)
    throw new Error(
      `none of its services is a Kafka, RabbitMQ or ActiveMQ broker (${names.join(', ') || 'it has none'})`,
    )
  }

  const active = new Set(profiles)
  const isActive = (/** @type {Service} */ service) =>
    service.profiles.length === 0 || active.has('*') || service.profiles.some((name) => active.has(name))
  if (!brokers.some(isActive)) {
    const [{ name, profiles: itsProfiles }] = brokers
    if (profiles.length > 0)
      throw new Error(`no broker is in the profiles ${profiles.join(', ')}. ${name} is in ${itsProfiles.join(', ')}`)
    warn(
      `every broker is in a profile, so the profile ${itsProfiles[0]} is active. Choose another with --compose-profile`,
    )
    active.add(itsProfiles[0])
  }

  const knownProfiles = new Set(['*', ...services.flatMap((service) => service.profiles)])
  for (const name of profiles) if (!knownProfiles.has(name)) warn(`no service is in the profile ${name}`)

  /** @type {Map<Service, string>} */
  const skipped = new Map()
  for (const service of services) {
    const reason = REASONS[roles.get(service) ?? 'other']
    const isRegistry = REGISTRY.test([service.name, ...service.images].join(' '))
    if (reason) skipped.set(service, isRegistry ? "for tabmq's own schema registry, use --registry-port" : reason)
    else if (service.replicas === 0) skipped.set(service, 'it has no replicas')
    else if (!isActive(service)) skipped.set(service, `only with --compose-profile ${service.profiles[0]}`)
    else if (service.errors.length > 0) throw new Error(`${service.name}: ${service.errors[0]}`)
    if (!isActive(service) || service.replicas === 0) roles.delete(service)
    else if (hasTools(service)) {
      for (const error of service.errors) warn(error)
      for (const path of unreadScriptsOf(service))
        warn(`ignored the script ${path} of ${service.name}, which is not among its mounted files`)
    } else if (roles.get(service) === 'other')
      for (const path of unreadScriptsOf(service))
        warn(`ignored the script ${path} of ${service.name}, which is missing`)
  }
  return { roles, skipped }
}

/**
 * @param {Service} service a broker that starts
 * @param {import('./kafka.js').Warn} warn
 */
export function warnAbout(service, warn) {
  for (const sentence of service.warnings) warn(sentence)
  if (service.edited.length > 0)
    warn(`ignored what the commands of ${service.name} change in its settings: ${service.edited.join(', ')}`)
  for (const path of service.files.missing()) warn(`${service.name} mounts ${path}, which is ${absenceOf(path)}`)
}
