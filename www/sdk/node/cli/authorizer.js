// The authorizer of one start of `npx tabmq`. It may come from a file, from a flag or from the data folder.
import { AUTHORIZER, STANDARD_AUTHORIZER } from '../../base/index.js'
import { brokersAuthorizer, unenforcedIn } from '../config/authorization.js'
import { configNamed } from '../config/config-names.js'
import { ALLOW_EVERYONE } from '../config/services/kafka-authorizer.js'
import { byName } from '../config/services/kafka-configs.js'
import { storedIn } from '../folder/read-folder.js'

/** @typedef {import('../config/plan.js').Plan} Plan */
/** @typedef {[name: string, value: string | null][]} Configs */

/**
 * Why tabmq can't enforce Kafka's authorization in this start, as a clause that follows "because".
 * @param {Plan | undefined} plan
 * @param {Configs} configFlags
 * @param {string | undefined} dataDir
 */
export function unenforcedOf(plan, configFlags, dataDir) {
  if (plan?.unenforced) return plan.unenforced
  const given = byName([...(plan?.configs ?? []), ...configFlags].map(([name, value]) => [name, value ?? '']))
  const cause = unenforcedIn([given, ...(plan?.brokers ?? []).map(({ config }) => config)])
  return cause && brokersAuthorizer(given[AUTHORIZER] ?? keptAuthorizer(plan, dataDir)) ? cause : undefined
}

/**
 * The authorizer of an earlier start, or ''. One that a file has set doesn't count if this start has a file for Kafka.
 * @param {Plan | undefined} plan
 * @param {string | undefined} dataDir
 * @returns {string}
 */
function keptAuthorizer(plan, dataDir) {
  const { settings, fromFiles } = Object(dataDir && storedIn(dataDir)?.catalog)
  const stored = settings?.config?.[AUTHORIZER] ?? ''
  return plan?.brokers.length && fromFiles?.[AUTHORIZER] === stored ? '' : stored
}

/**
 * The option `config` if tabmq can't enforce the authorization. The brokers still get Kafka's own authorizer, which
 * guards the other ports, and which a data folder keeps for later starts. It lacks the ACLs, so it must not allow
 * everyone where it finds none.
 * @param {Configs} configs
 */
export function withSubstituteAuthorizer(configs) {
  const others = configs.filter(([name]) => ![AUTHORIZER, ALLOW_EVERYONE].includes(configNamed(name)))
  return { ...Object.fromEntries(others), [AUTHORIZER]: STANDARD_AUTHORIZER, [ALLOW_EVERYONE]: 'false' }
}
