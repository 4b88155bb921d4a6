// What a cluster's configs say about Kafka's authorizer, for the ports that must not be a way around it.

export const AUTHORIZER = 'authorizer.class.name'
export const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
/** The name of a client without a login or a certificate. */
export const ANONYMOUS = 'ANONYMOUS'
/** The key among the given configs that says why an authorizer could not enforce them. Only Node takes such configs. */
export const UNENFORCED_RULES = Symbol.for('tabmq.unenforcedRules')
/** The option of `createCluster` with which the brokers run without their authorizer, which stays stored. */
export const SKIPS_AUTHORIZER = Symbol.for('tabmq.skipsAuthorizer')
/** The option of `createCluster` with which the command says whether its ports need the rules of restored data. */
export const GUARDS_PORTS = Symbol.for('tabmq.guardsPorts')
export const ALLOW_EVERYONE = 'allow.everyone.if.no.acl.found'
/** The configs for rules that can't be enforced in this start. A later one then grants only what the ACLs grant. */
export const STRICT_AUTHORIZER = { [AUTHORIZER]: STANDARD_AUTHORIZER, [ALLOW_EVERYONE]: 'false' }

/** @typedef {Record<string, unknown> | undefined} Config by Kafka's names */

/** @param {Config} config */
export const hasAuthorizer = (config) => String(config?.[AUTHORIZER] ?? '').trim() !== ''

/**
 * Principals are compared letter by letter. This finds another type than `User`, outer spaces or quotes, a list, a
 * comment, a pattern, and the spaces that a certificate's name never has after its commas.
 */
const IDLE_PRINCIPAL = /^(?!User:[^\s"'])|\s$|[\s,;][Uu]ser:|\s#|^[^=]*[,;]|^User:.+\*$|[^\\], +\w+=/s

/**
 * A warning if Kafka accepts this principal, but no client has it.
 * @param {string} principal
 * @param {string} place such as "super.users"
 */
export const idlePrincipal = (principal, place) =>
  IDLE_PRINCIPAL.test(principal) || (principal === 'User:*' && place === 'super.users')
    ? `${JSON.stringify(principal.slice(0, 200))} in ${place} matches no user`
    : undefined

/**
 * The names in `super.users`, without `User:`.
 * @param {Config} config
 */
export const superUsersIn = (config) =>
  String(config?.['super.users'] ?? '')
    .split(';')
    .flatMap((principal) => /^User:(.+)$/s.exec(principal.trim())?.[1] ?? [])
