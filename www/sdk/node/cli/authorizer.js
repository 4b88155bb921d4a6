// The authorizer of one start of `npx tabmq`. It may come from a file, from a flag or from the data folder.
import { AUTHORIZER, STANDARD_AUTHORIZER, STRICT_AUTHORIZER } from '../../base/index.js'
import { refuse } from '../../tools/index.js'
import { brokersAuthorizer, unenforcedIn } from '../config/authorization.js'
import { configNamed } from '../config/config-names.js'
import { byName } from '../config/services/kafka-configs.js'
import { storedIn } from '../folder/read-folder.js'

/** @typedef {import('../config/plan.js').Plan} Plan */
/** @typedef {[name: string, value: string | null][]} Configs */

/**
 * Why tabmq can't enforce Kafka's authorization in this start, as a clause that follows "because". It refuses a start
 * in which the rules of a snapshot or of the data folder would not hold, before anything has changed.
 * @param {Plan | undefined} plan
 * @param {Configs} configFlags
 * @param {string | undefined} dataDir
 * @param {{ snapshot?: { hasAuthorizer?: boolean } | null, insecure?: boolean }} [flags]
 */
export function unenforcedOf(plan, configFlags, dataDir, { snapshot, insecure } = {}) {
  if (plan?.unenforced) return plan.unenforced
  const given = byName([...(plan?.configs ?? []), ...configFlags].map(([name, value]) => [name, value ?? '']))
  const cause = unenforcedIn([given, ...(plan?.brokers ?? []).map(({ config }) => config)])
  const { settings, fromFiles } = Object(dataDir && storedIn(dataDir)?.catalog)
  const stored = settings?.config?.[AUTHORIZER] ?? ''
  // A file for Kafka replaces what earlier files have set.
  const kept = plan?.brokers.length && fromFiles?.[AUTHORIZER] === stored ? '' : stored
  const isOn = brokersAuthorizer(given[AUTHORIZER] ?? kept)
  if (cause && isOn) return cause

  const wayOut = 'use --insecure-ports to open the ports without these rules, for this machine only'
  if (!isOn && brokersAuthorizer(given[AUTHORIZER] ?? stored)) {
    const lack = "the data folder has Kafka's access rules, and the file names no authorizer"
    if (insecure) return lack
    refuse(
      `--config-file: ${lack}. Put it back, add --unset-config ${AUTHORIZER} to end these rules for good, or ${wayOut}`,
      2,
    )
  }
  if (!snapshot?.hasAuthorizer || brokersAuthorizer(given[AUTHORIZER] ?? '')) return undefined

  const lack = "the snapshot has Kafka's access rules, and this start names no authorizer"
  if (insecure) return lack
  if (isOn) return undefined
  return refuse(
    `--load: ${lack}. Add --config ${AUTHORIZER}=${STANDARD_AUTHORIZER} with your super.users, or ${wayOut}`,
    2,
  )
}

/**
 * The option `config` if tabmq can't enforce the authorization. The brokers still get Kafka's own authorizer, which
 * guards the other ports, and which a data folder keeps for later starts. It lacks the ACLs, so it must not allow
 * everyone where it finds none.
 * @param {Configs} configs
 */
export function withSubstituteAuthorizer(configs) {
  const others = configs.filter(([name]) => !Object.hasOwn(STRICT_AUTHORIZER, configNamed(name)))
  return { ...Object.fromEntries(others), ...STRICT_AUTHORIZER }
}
