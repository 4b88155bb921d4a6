// The authorizer of a file's Kafka services, which are one cluster here.
import { AUTHORIZER, superUsersIn } from '../../../base/index.js'
import { brokersAuthorizer, unenforcedIn } from '../authorization.js'
import { configNamed } from '../config-names.js'

/** @typedef {import('./kafka.js').Broker} Broker */

const SUPER_USERS = 'super.users'
const ALLOW_EVERYONE = 'allow.everyone.if.no.acl.found'
export const AUTHORIZER_CONFIGS = [AUTHORIZER, SUPER_USERS, ALLOW_EVERYONE]
/** Finds those configs in a script, under Kafka's names or as variables. */
const IN_SCRIPT = new RegExp(
  String.raw`^(?![ \t]*#).*?(${AUTHORIZER_CONFIGS.join('|').replaceAll('.', '[._]')})\W?[ =]*(.*)`,
  'gim',
)

/**
 * Returns the configs of the authorizer. If the brokers disagree, they grant only what each broker with an authorizer
 * grants. `unenforced` says why the ports must stay closed.
 * @param {Broker[]} brokers
 * @param {string[]} overridden the configs that flags set
 * @param {import('./kafka.js').Warn} warn
 * @returns {{ configs: import('../config-file.js').Config[], isOn: boolean, unenforced?: string }}
 */
export function authorizerOf(brokers, overridden, warn) {
  const guarded = brokers.filter(({ config }) => brokersAuthorizer(config[AUTHORIZER] ?? ''))
  const deciding = (guarded.length > 0 ? guarded : brokers).map(({ config }) => config)
  const valuesOf = (/** @type {string} */ name) => deciding.map((config) => config[name] ?? '')

  const [firstUsers = [], ...otherUsers] = deciding.map(superUsersIn)
  const superUsers = firstUsers.filter((user) => otherUsers.every((users) => users.includes(user)))
  const allowing = valuesOf(ALLOW_EVERYONE).map((value) => /^true$/i.test(value))
  /** @type {Record<string, string>} */
  const shared = {
    [AUTHORIZER]: valuesOf(AUTHORIZER)[0],
    [SUPER_USERS]: superUsers.map((user) => `User:${user}`).join(';'),
    [ALLOW_EVERYONE]: String(allowing.every(Boolean)),
  }

  const differing = [
    guarded.length < brokers.length && AUTHORIZER,
    [firstUsers, ...otherUsers].some((users) => users.some((user) => !superUsers.includes(user))) && SUPER_USERS,
    new Set(allowing).size > 1 && ALLOW_EVERYONE,
  ].flatMap((name) => (name ? `${name}=${shared[name]}` : []))
  if (guarded.length > 0 && differing.length > 0)
    warn(`the brokers differ in their access rules, and all get the strictest: ${differing.join(', ')}`)
  for (const name of guarded.length > 0 ? [SUPER_USERS, ALLOW_EVERYONE] : [])
    if (valuesOf(name).some((value) => /^['"]/.test(value)))
      warn(`the quotes in ${name} are part of its value, as in Kafka, so it grants less than it seems to. Remove them`)

  const named = AUTHORIZER_CONFIGS.filter((name) => !overridden.includes(name) && valuesOf(name).some(Boolean))
  const causes = brokers.map(
    (broker) =>
      (overridden.includes(AUTHORIZER) ? undefined : broker.unenforced) ??
      unenforcedIn({ ...broker.config, [AUTHORIZER]: broker.config[AUTHORIZER] || shared[AUTHORIZER] }) ??
      scriptedRule(broker, guarded.length > 0, overridden),
  )
  return {
    configs: named.map((name) => [name, shared[name]]),
    isOn: guarded.length > 0,
    unenforced: causes.find(Boolean),
  }
}

/**
 * A clause if the broker's commands may give one of the authorizer's configs another value than tabmq has read.
 * @param {Broker} broker
 * @param {boolean} isOn
 * @param {string[]} overridden
 */
function scriptedRule({ config, service }, isOn, overridden) {
  for (const [target, text] of service?.edits ?? [])
    for (const [, written, value] of text.matchAll(IN_SCRIPT)) {
      const name = configNamed(`KAFKA_${written.replaceAll('.', '_')}`)
      if ((isOn || name === AUTHORIZER) && !overridden.includes(name) && value.trim() !== (config[name] ?? ''))
        return `its commands set ${name} in ${target} in a way that tabmq doesn't apply`
    }
  return undefined
}
