// Which of the listeners in a broker's configs is the first: the one that the options of `listen` apply to.
import { isLoopback } from '../hosts.js'
import { isForThisMachine, localPort, publishedPort } from './configured-address.js'
import { needsLogin } from './listener-access.js'
import { hasLogin, hasTls } from './protocols.js'

/**
 * @typedef {import('./configured-listeners.js').Configured} Configured
 * @typedef {import('./configured-listeners.js').Options} Options
 */

/** The names that compose files give to the listener for clients outside their network. */
const FOR_OUTSIDE = /HOST|EXTERNAL|OUTSIDE|PUBLIC/

/**
 * `candidates`: the listeners that clients reach best, of which `chosen` is one.
 * @param {Configured[]} listeners the listeners of one broker
 * @param {Options} options
 * @returns {{ chosen: Configured | undefined, candidates: Configured[] }}
 */
export function firstOf(listeners, { port, users, tls, command }) {
  const wantsLogin = Boolean(users) && !command?.usersAreFromFiles
  const wantsTls = Boolean(tls) && !command?.tlsIsFromFiles
  const isSecured = listeners.some(({ demands }) => needsLogin(demands))
  const candidates = preferred(listeners, [
    (one) => Boolean(port) && (publishedPort(one) ?? one.advertised?.port) === port,
    (one) => Boolean(port) && one.port === port,
    (one) => localPort(one) !== undefined && one.published !== undefined,
    // An unpublished listener must not take the place of one with a login.
    (one) => !isSecured || publishedPort(one) !== undefined,
    (one) => one.advertised !== undefined,
    // A program may have a proxy in front of it.
    (one) => !one.isFromFile && FOR_OUTSIDE.test(one.name) && !one.isBetweenBrokers && !isForThisMachine(one),
    (one) => isLoopback(one.advertised?.host ?? ''),
    isForThisMachine,
  ])
  const [chosen] = preferred(candidates, [
    (one) => Boolean(command?.insecure) || one.demands.unmet.length === 0,
    (one) => hasLogin(one.protocol) === wantsLogin,
    (one) => hasTls(one.protocol) === wantsTls,
    (one) => !one.isBetweenBrokers,
    (one) => FOR_OUTSIDE.test(one.name),
  ])
  return { chosen, candidates }
}

/**
 * Narrows the items down by each preference in turn. A preference that no remaining item meets is skipped.
 * @template T
 * @param {T[]} items
 * @param {((item: T) => boolean)[]} preferences the strongest first
 */
const preferred = (items, preferences) =>
  preferences.reduce(
    (remaining, isPreferred) => (remaining.some(isPreferred) ? remaining.filter(isPreferred) : remaining),
    items,
  )
