// The authorizer of a file's Kafka services, which are one cluster here.
import { ALLOW_EVERYONE, AUTHORIZER, STANDARD_AUTHORIZER, superUsersIn } from '../../../base/index.js'
import { brokersAuthorizer, idleSuperUsers, unenforcedIn } from '../authorization.js'
import { configNamed } from '../config-names.js'
import { gapsOf } from './kafka-security.js'

/** @typedef {import('./kafka.js').Broker} Broker */

const SUPER_USERS = 'super.users'
export const AUTHORIZER_CONFIGS = [AUTHORIZER, SUPER_USERS, ALLOW_EVERYONE]
/** Finds those configs in a script, under Kafka's names or as variables. */
const IN_SCRIPT = new RegExp(
  String.raw`^(?![ \t]*#).*?(${AUTHORIZER_CONFIGS.join('|').replaceAll('.', '[._]')})\W?[ =]*(.*)`,
  'gim',
)
/** A command of sed that deletes a line, empties it or makes it a comment. */
const SED_REMOVAL = /^(\/[^/]*\/ ?d|s([/|@,])(?:(?!\2).)*\2(#(?:(?!\2).)*)?\2g?)$/

/**
 * Returns the configs of the authorizer. If the brokers disagree, they grant only what each broker with an authorizer
 * grants. `unenforced` says why the ports must stay closed.
 * @param {Broker[]} brokers
 * @param {string[]} overridden the configs that flags set
 * @param {import('./kafka.js').Warn} warn
 * @returns {{ configs: import('../config-file.js').Config[], isOn: boolean, allowsEveryone: boolean,
 *   unenforced?: string }}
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
  for (const { config } of guarded) warnOfValues(config, overridden, warn)

  const causes = brokers.map(
    (broker) =>
      (overridden.includes(AUTHORIZER) ? undefined : broker.unenforced) ??
      (guarded.length > 0 ? (unenforcedIn([broker.config]) ?? gapsOf(broker).at(0)) : undefined) ??
      scriptedRule(broker, guarded.length > 0, overridden),
  )
  const unenforced = causes.find(Boolean)
  if (guarded.length === 0 && !unenforced && !overridden.includes(AUTHORIZER))
    for (const name of brokers.flatMap(misspeltAuthorizers))
      warn(`${name} doesn't set ${AUTHORIZER}, and without that config no ACLs are checked. Check its spelling`)
  // Kafka's own authorizer guards the other ports.
  if (unenforced) shared[AUTHORIZER] ||= STANDARD_AUTHORIZER

  // A file with an authorizer sets all three, so that no grant in a data folder adds to its rules.
  const setsAll = (guarded.length > 0 || unenforced) && !overridden.includes(AUTHORIZER)
  const named = AUTHORIZER_CONFIGS.filter(
    (name) => !overridden.includes(name) && (setsAll || valuesOf(name).some(Boolean)),
  )
  return {
    configs: named.map((name) => [name, shared[name]]),
    isOn: guarded.length > 0,
    allowsEveryone: allowing.every(Boolean),
    unenforced,
  }
}

/**
 * Warns of values that grant less than they seem to.
 * @param {Broker['config']} config of a broker with an authorizer
 * @param {string[]} overridden
 * @param {import('./kafka.js').Warn} warn
 */
function warnOfValues(config, overridden, warn) {
  for (const name of [SUPER_USERS, ALLOW_EVERYONE]) {
    const value = config[name] ?? ''
    if (/^['"]/.test(value))
      warn(`the quotes in ${name} are part of its value, as in Kafka, so it grants less than it seems to. Remove them`)
    // The cluster itself warns of the values that reach it: those of flags, and the entries that start with User:.
    else if (overridden.includes(name)) continue
    else if (name === SUPER_USERS) {
      for (const { entry, warning } of idleSuperUsers(config)) if (!/^User:./s.test(entry)) warn(warning)
    } else if (!/^(true|false|)$/i.test(value)) warn(`${name} is neither true nor false, so it counts as false`)
  }
}

/**
 * The configs and variables that seem meant to name the authorizer, by their name or their value.
 * @param {Broker} broker
 */
const misspeltAuthorizers = ({ configs, env }) =>
  [...configs, ...env]
    .filter(([name, value]) => value && configNamed(name) !== AUTHORIZER)
    .filter(([name, value]) => /authori[sz]er.?class/i.test(name) || /^[\w.]+\.\w*Authorizer$/.test(value))
    .map(([name]) => name)

/**
 * A clause if the broker's commands may give one of the authorizer's configs another value than tabmq has read.
 * @param {Broker} broker
 * @param {boolean} isOn
 * @param {string[]} overridden
 */
function scriptedRule({ config, service }, isOn, overridden) {
  for (const [target, text] of service?.edits ?? [])
    for (const match of text.matchAll(IN_SCRIPT)) {
      const [, written] = match
      const value = isRemoval(match) ? '' : match[2]
      const name = configNamed(`KAFKA_${written.replaceAll('.', '_')}`)
      if ((isOn || name === AUTHORIZER) && !overridden.includes(name) && value.trim() !== (config[name] ?? ''))
        return `its commands set ${name} in ${target} in a way that tabmq doesn't apply`
    }
  return undefined
}

/**
 * True if sed or `grep -v` takes the config out of a file.
 * @param {RegExpExecArray} match in the text of an edit, which has a line for each word
 */
const isRemoval = ({ 0: word, index, input }) =>
  word.split(';').every((command) => SED_REMOVAL.test(command.trim())) ||
  /grep\n-\w*v\w*\n$/.test(input.slice(Math.max(0, index - 20), index))
