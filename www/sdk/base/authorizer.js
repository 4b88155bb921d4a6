// What a cluster's configs say about Kafka's authorizer, for the ports that must not be a way around it.

export const AUTHORIZER = 'authorizer.class.name'
export const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
/** The name of a client without a login or a certificate. */
export const ANONYMOUS = 'ANONYMOUS'
/** The key among the given configs that says why an authorizer could not enforce them. Only Node takes such configs. */
export const UNENFORCED_RULES = Symbol.for('tabmq.unenforcedRules')
/** The option of `createCluster` with which the brokers run without their authorizer, which stays stored. */
export const SKIPS_AUTHORIZER = Symbol.for('tabmq.skipsAuthorizer')

/** @typedef {Record<string, unknown> | undefined} Config by Kafka's names */

/** @param {Config} config */
export const hasAuthorizer = (config) => String(config?.[AUTHORIZER] ?? '').trim() !== ''

/**
 * The names in `super.users`, without `User:`.
 * @param {Config} config
 */
export const superUsersIn = (config) =>
  String(config?.['super.users'] ?? '')
    .split(';')
    .flatMap((principal) => /^User:(.+)$/s.exec(principal.trim())?.[1] ?? [])
