// Joins what a listener's configs ask for with the options `users` and `tls`, and lets access.js decide.
import { accessTo } from '../../access.js'
import { isLoopback } from '../hosts.js'
import { hasLogin, hasTls, protocolWith } from './protocols.js'

/**
 * @typedef {import('../../security/options.js').Tls} Tls
 * @typedef {import('../../access.js').UnmetRequirement} UnmetRequirement
 */
/**
 * @typedef {import('./configured-listeners.js').Options} Options
 * @typedef {import('./listeners.js').Listener} Listener
 */
/**
 * What one listener of one broker asks of its clients.
 * @typedef {Object} ListenerRequirements
 * @property {import('./protocols.js').Protocol} protocol
 * @property {boolean} needsCertificate
 * @property {import('../../config/services/kafka-users.js').User[]} [users]
 * @property {Tls} [tls]
 * @property {string} [ca] that client certificates are checked against
 * @property {string} [mappingRules] that turn a certificate's name into a user's
 * @property {string[]} [addresses] at which a compose file publishes it
 * @property {UnmetRequirement[]} unmet
 */

/** @param {ListenerRequirements} demands */
export const needsLogin = ({ protocol, needsCertificate, unmet }) =>
  hasLogin(protocol) || needsCertificate || unmet.some(({ need }) => need === 'login')

/**
 * Returns a listener's requirements if its configs come from no file, and so bring no users and no keystores.
 * @param {import('./listener-configs.js').ListenerConfig} listener
 * @param {Record<string, unknown>} config
 * @param {Options} options
 * @returns {ListenerRequirements}
 */
export function demandsOfConfigs({ name, protocol }, config, { users, tls, command }) {
  const clientAuth =
    config[`listener.name.${name.toLowerCase()}.ssl.client.auth`] ?? (protocol === 'SSL' && config['ssl.client.auth'])
  const needsCertificate = hasTls(protocol) && /required/i.test(String(clientAuth))
  /** @type {UnmetRequirement[]} */
  const unmet = []
  if (hasLogin(protocol) && !users) unmet.push({ need: 'login', cause: 'users is not set', flag: '--user' })
  if (hasTls(protocol) && !tls) unmet.push({ need: 'tls', cause: 'tls is not set', flag: '--tls-cert' })
  if (needsCertificate && (command || !users))
    unmet.push({ need: 'login', cause: 'only --config-file reads a truststore' })
  return { protocol, needsCertificate, unmet }
}

/**
 * A listener has one protocol on all brokers, because clients are sent from one to another.
 * @param {string} name
 * @param {ListenerRequirements[]} byBroker what the listener requires on each broker
 * @param {{ getsUsers: boolean, getsTls: boolean, isPrivate: boolean, isBesideSasl: boolean }} given gets…: the option
 *   applies to the listener
 * @param {Options} options
 */
export function listenerAccess(
  name,
  byBroker,
  { getsUsers, getsTls, isPrivate, isBesideSasl },
  { host, users, tls, command, hasAuthorizer },
) {
  const [{ protocol }] = byBroker
  const hasGivenUsers = Boolean(users) && !command?.usersAreFromFiles
  const allUnmet = byBroker.flatMap(({ unmet }) => unmet)
  const unmet = allUnmet.filter(({ flag }) => !(hasGivenUsers && flag === '--user'))
  const login = getsUsers || hasLogin(protocol) || unmet.length < allUnmet.length
  for (const [need, has] of /** @type {const} */ ([
    ['login', hasLogin],
    ['tls', hasTls],
  ]))
    if (byBroker.some((one) => has(one.protocol) !== has(protocol)))
      unmet.push({ need, cause: 'its protocol differs between the brokers' })

  // Only a compose file can offer other machines a way around the login.
  const isBypass = !login && (hasGivenUsers || (!byBroker[0].addresses && isBesideSasl))
  const exposure = { host, insecure: command?.insecure, isProgram: !command }
  const accessByBroker = byBroker.map(({ addresses }) =>
    accessTo(
      {
        name: `listener ${name}`,
        login,
        tls: getsTls || hasTls(protocol),
        addresses: isPrivate || isBypass ? [] : addresses,
        unmet,
      },
      exposure,
    ),
  )
  const access = accessByBroker.find((one) => isLoopback(one.host)) ?? accessByBroker[0]

  const isWaived = unmet.some(({ need }) => need === 'login')
  const certificates = byBroker.flatMap(({ tls: certificate = tls, ca, needsCertificate, mappingRules }) =>
    certificate
      ? { ...certificate, ca: isWaived ? undefined : ca, isCertificateOptional: !needsCertificate, mappingRules }
      : [],
  )
  return {
    isOpen: access.isOpen,
    host: access.host,
    protocol: protocolWith(access.login, access.tls),
    mayLogIn: !access.login && (hasGivenUsers || (isWaived && Boolean(users))),
    users: byBroker.flatMap((one) => one.users ?? []),
    certificates: access.tls ? certificates : [],
    warning:
      (access.isOpen && isWaived && hasAuthorizer
        ? `${access.warning}. ACLs still apply, and its clients are User:ANONYMOUS. To lift them, add --unset-config authorizer.class.name`
        : access.warning) ??
      (isBypass && !isLoopback(host)
        ? `listener ${name} has no SASL login, so it listens only on 127.0.0.1`
        : undefined),
  }
}

/**
 * A listener of `--listener` must not be a way around the logins of the file that it overrides.
 * @param {Listener} listener
 * @param {Options} options
 * @returns {Listener}
 */
export function withinFile(listener, { host, command }) {
  const fileListeners = command?.services?.flatMap(({ demands }) => [...(demands?.values() ?? [])]) ?? []
  if (hasLogin(listener.protocol) || !fileListeners.some(needsLogin))
    return { ...listener, users: fileListeners.flatMap(({ users = [] }) => users) }
  const withoutLogin = fileListeners.filter((one) => !needsLogin(one) && one.addresses?.length !== 0)
  /** @type {UnmetRequirement[]} */
  const unmet = withoutLogin.length > 0 ? [] : [{ need: 'login', cause: 'the file asks every client for a login' }]
  const addresses = withoutLogin.flatMap((one) => one.addresses ?? [])
  const access = accessTo(
    { name: `listener ${listener.name}`, addresses, unmet },
    { host, insecure: command?.insecure },
  )
  return { ...listener, isOpen: access.isOpen, host: access.host, warning: access.warning }
}

/**
 * The brokers have one list of users. If other machines can log in, it leaves out those of the private listeners.
 * @param {Listener[]} listeners the open ones
 * @param {(warning: string) => void} warn
 */
export function usersOfFiles(listeners, warn) {
  const exposed = listeners.filter(({ host, protocol }) => hasLogin(protocol) && !isLoopback(host))
  const byLogin = (/** @type {Listener[]} */ some) =>
    new Map(some.flatMap(({ users = [] }) => users).map((user) => [`${user[0]}:${user[2]}`, user]))
  const kept = byLogin((exposed.length > 0 ? exposed : listeners).toReversed())
  for (const listener of listeners) {
    const overriddenUsers = [...byLogin([listener])].flatMap(([login, [name, password]]) =>
      kept.get(login)?.[1] === password ? [] : name,
    )
    if (overriddenUsers.length > 0)
      warn(
        `ignored listener ${listener.name}'s password for ${[...new Set(overriddenUsers)].join(', ')}, because all listeners share their users here`,
      )
  }
  return [...kept.values()]
}
