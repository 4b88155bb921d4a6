// Takes broker configs as people have them in a server.properties or a compose file.
import { isBrokerConfig } from '../../tabmq.js'
import { brokersAuthorizer, idleSuperUsers, unenforcedIn } from './authorization.js'
import { FOR_LISTENERS, configNamed, isForImage } from './config-names.js'
import { AUTHORIZER, UNENFORCED_RULES, withShortList } from '../../base/index.js'
import { isIdleConfig } from './idle-configs.js'

/**
 * Returns the configs that have an effect on brokers as `forBrokers`, and every config as `all`. One warning names the
 * configs that have no effect here.
 * @param {Record<string, string | null>} given
 */
export function sortConfigs(given) {
  const entries = namedEntries(given)
  const used = entries.filter(({ name }) => !FOR_LISTENERS.includes(name))
  const idle = used.flatMap(({ idle }) => idle || [])
  if (idle.length > 0)
    console.warn(`tabmq: these configs have no effect here: ${withShortList(idle.join(', '))}${hints(idle)}`)
  const forBrokers = asObject(used.filter(({ idle }) => !idle))
  // JavaScript's undefined is no class. The brokers refuse it, as they do for other configs.
  if (forBrokers[AUTHORIZER] && forBrokers[AUTHORIZER] !== 'undefined')
    forBrokers[AUTHORIZER] = brokersAuthorizer(forBrokers[AUTHORIZER])
  // A data folder may have the authorizer.
  if (forBrokers[AUTHORIZER] !== '')
    for (const { warning } of idleSuperUsers(forBrokers)) console.warn(`tabmq: ${warning}`)
  return { forBrokers, all: listenerConfigs(given) }
}

/**
 * Every config under Kafka's name, as the listeners read them.
 * @param {Record<string, string | null>} given
 */
export function listenerConfigs(given) {
  const all = asObject(namedEntries(given))
  return Object.defineProperty(all, UNENFORCED_RULES, { value: unenforcedIn([all]) })
}

/** @param {Record<string, string | null>} given */
const namedEntries = (given) =>
  Object.entries(given).map(([name, value]) => ({
    // A misspelt config keeps its name, so that the broker's refusal quotes it as it was written.
    name: isBrokerConfig(configNamed(name)) || isIdleConfig(configNamed(name)) ? configNamed(name) : name,
    value,
    idle: isForImage(name) ? name : isIdleConfig(configNamed(name)) && configNamed(name),
  }))

/** @param {ReturnType<typeof namedEntries>} entries */
const asObject = (entries) => Object.fromEntries(entries.map(({ name, value }) => [name, value]))

/**
 * Returns advice for the warning, so that nobody believes that ignored configs protect the cluster or keep its data.
 * @param {string[]} names
 */
function hints(names) {
  const has = (/** @type {RegExp} */ pattern) => names.some((name) => pattern.test(name))
  const login = has(/(^|\.)(sasl|ssl)\.|_SSL_/) ? '. For logins and TLS, set users and tls (--user, --tls-cert)' : ''
  const topics = has(/^KAFKA_CREATE_TOPICS$/) ? '. For topics, set topics (--topic)' : ''
  return login + topics + (has(/^log\.dirs?$/) ? '. For data on disk, set dataDir (--data-dir)' : '')
}
