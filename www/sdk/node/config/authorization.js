// Tells whether tabmq can enforce the authorization that broker configs ask for.
import { AUTHORIZER, STANDARD_AUTHORIZER, idlePrincipal } from '../../base/index.js'
import { principalMapping } from '../ports/kafka/principal-mapping.js'

/** Kafka's own authorizers, which decide alike. */
const AUTHORIZERS = [
  STANDARD_AUTHORIZER,
  'kafka.security.authorizer.AclAuthorizer',
  'kafka.security.auth.SimpleAclAuthorizer',
]
const DEFAULT_BUILDER = /^org\.apache\.kafka\.common\.security\.\w+\.Default(Kafka)?PrincipalBuilder$/
const NAME_LENGTH_MAX = 200
const SUPER_USER_WARNINGS_MAX = 5

/**
 * In a list of variables, quotes are part of the value.
 * @param {unknown} value
 */
const classIn = (value) =>
  String(value ?? '')
    .replace(/['"]/g, '')
    .trim()

/**
 * The value of `authorizer.class.name` for the brokers. In place of an unknown class, they get Kafka's own. Their ports
 * stay closed then, but everything else that keeps clients from their data holds too, and a data folder remembers it.
 * @param {string} value
 */
export function brokersAuthorizer(value) {
  const name = classIn(value)
  return name === '' || AUTHORIZERS.includes(name) ? name : STANDARD_AUTHORIZER
}

/**
 * The entries of `super.users` that are no user's name, each with its warning.
 * @param {Record<string, unknown>} config
 */
export const idleSuperUsers = (config) =>
  String(config['super.users'] ?? '')
    .split(';')
    .map((entry) => entry.trim())
    .flatMap((entry) => {
      const fact = entry && idlePrincipal(entry, 'super.users')
      return fact ? { entry, warning: `${fact}. Write the list as User:ann;User:bob, without a comment` } : []
    })
    .slice(0, SUPER_USER_WARNINGS_MAX)

/**
 * Why tabmq might decide otherwise than Kafka, as a clause that follows "because". It is for a cluster that has an
 * authorizer. The configs need not name that one, since a data folder may keep it.
 * @param {Record<string, unknown>[]} configs of its brokers, by Kafka's names
 */
export const unenforcedIn = (configs) => configs.map(unenforcedBy).find(Boolean)

/** @param {Record<string, unknown>} config */
function unenforcedBy(config) {
  const authorizer = classIn(config[AUTHORIZER]) || STANDARD_AUTHORIZER
  if (!AUTHORIZERS.includes(authorizer)) return `tabmq can't run the authorizer ${authorizer.slice(0, NAME_LENGTH_MAX)}`

  // A listener can have its own value of these.
  const valuesOf = (/** @type {string} */ name) =>
    Object.entries(config).flatMap(([key, value]) => (value && `.${key}`.endsWith(`.${name}`) ? String(value) : []))
  const builder = valuesOf('principal.builder.class')
    .map(classIn)
    .find((name) => name && !DEFAULT_BUILDER.test(name))
  if (builder)
    return `its ACLs are for the names that ${builder.slice(0, NAME_LENGTH_MAX)} gives, which tabmq can't run`
  try {
    for (const rules of valuesOf('ssl.principal.mapping.rules')) principalMapping(rules)
    return undefined
  } catch (error) {
    return `tabmq can't apply ssl.principal.mapping.rules (${error.message})`
  }
}
