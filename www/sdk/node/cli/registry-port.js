// The schema registry of `npx tabmq`: that of a compose file, with `--registry-port` on top.
import { importRegistry } from '../../platform/index.js'
import { registryAccess } from '../access.js'
import { followAcceptors } from '../ports/acceptors.js'
import { isAmong } from '../ports/http.js'
import { openRegistryPort } from '../ports/registry/registry-port.js'
import { schemaRights } from '../ports/registry/schema-rights.js'
import { checkSecurity } from '../security/index.js'
import { printable } from './arguments.js'
import { verdictOf } from './control/logins.js'
import { rowAt } from './summary.js'

/** @typedef {import('../../index.js').Cluster} Cluster */

/** @param {string} sentence */
const warn = (sentence) => console.warn(`tabmq: ${printable(sentence)}`)

/**
 * Starts the registry, and resolves with what the summary says of it. A file's registry never stops the start, since it
 * may run in Docker.
 * @param {Cluster} cluster
 * @param {import('../config/plan.js').Plan | undefined} plan
 * @param {import('../access.js').Flags & { port?: number, origins?: string[], needsFreePort: boolean }} flags
 * @param {Parameters<typeof registryAccess>[2] & { backend?: import('../../net/listeners.js').ListenerBackend }} kafka
 * @returns {Promise<{ url?: string, row?: import('./summary.js').Row, line?: string }>}
 */
export async function startRegistry(cluster, plan, flags, kafka) {
  const service = plan?.registry
  const skipped = (/** @type {string} */ why) => ({ line: service && `skipped ${service.label}: ${why}` })
  const port = flags.port ?? (service?.port && flags.needsFreePort ? 0 : service?.port)
  if (port === undefined)
    return service?.isBuiltIn ? {} : skipped('it publishes no port. To start it, add --registry-port 8081')
  const { isOpen, host, warning, realm, tls, checksAcls } = registryAccess(plan, flags, kafka)
  if (warning) warn(warning)
  if (!isOpen) return { row: rowAt('schema registry', undefined, false) }

  const registry = await (await importRegistry()).openRegistry(cluster, { _compatibility: service?.level })
  /** @type {Map<number, MessagePort | null>} */
  const acceptors = new Map()
  if (checksAcls && kafka.backend)
    followAcceptors(kafka.backend, (id, acceptor) => {
      acceptors.get(id)?.close()
      acceptors.set(id, acceptor)
    })
  // Beside a listener without a login, Kafka's users can still log in to use their ACLs.
  const logins = realm ?? (checksAcls && kafka.check ? kafka : undefined)
  /** @type {import('../ports/registry/registry-port.js').Guard} */
  const guard = {
    admits:
      logins &&
      ((login) => (logins.check ? verdictOf(logins.check, login) : isAmong(Object.entries(logins.users ?? {}), login))),
    isLoginOptional: !realm,
    missingRight: checksAcls ? schemaRights(acceptors) : undefined,
  }
  try {
    // A file's certificate is not checked again, because this check would refuse a weak one that the first accepted.
    const checked = tls === service?.tls ? service?.tls : checkSecurity({ tls }).tls
    const listenOptions = { host, port, origins: flags.origins, tls: checked }
    const { url } = await openRegistryPort(registry._request.bind(registry), listenOptions, guard)
    service?.warnings.forEach(warn)
    const row = {
      ...rowAt('schema registry', url, realm ? 'password' : false, host),
      acls: checksAcls && 'of _schemas',
    }
    return { url, row, line: service && `started ${service.label} at ${url}` }
  } catch (error) {
    await registry.close()
    if (flags.port !== undefined) throw error
    return skipped(
      error.code === 'EADDRINUSE' ? `port ${port} is in use, so its container may still run` : error.message,
    )
  }
}
