// Decides who may use each port. The modules that read a Compose or config file only report what it asks for, and the
// ports only apply the decision.
import { ANONYMOUS } from '../base/index.js'
import { replacesGuest } from './config/services/rabbitmq-definitions.js'
import { EVERYWHERE, isLoopback } from './ports/hosts.js'

export const THIS_MACHINE = '127.0.0.1'
/** The ports that only ActiveMQ has. */
export const JMS_PORTS = ['openwire', 'activemqAmqp']
const NEEDS = { login: 'a login', tls: 'TLS', separation: 'separate queues', authorization: 'its access rules' }

/**
 * Something that a file asks of a port, and that tabmq can't enforce.
 * @typedef {Object} UnmetRequirement
 * @property {keyof typeof NEEDS} need
 * @property {string} cause follows "because", as in "its JAAS file /etc/jaas.conf is not mounted"
 * @property {string} [flag] that supplies it, such as "--user"
 */
/**
 * @typedef {Object} PortRequirements
 * @property {string} name for messages, such as "listener EXTERNAL"
 * @property {boolean} [login]
 * @property {boolean} [tls]
 * @property {string[]} [addresses] at which the file offers the port, with '' for all. Empty if it doesn't publish it
 * @property {UnmetRequirement[]} [unmet]
 */
/**
 * `--host` and `--insecure-ports`. `isProgram`: the caller is a program, which has no flags.
 * @typedef {{ host: string, insecure?: boolean, isProgram?: boolean }} Exposure
 */
/**
 * @typedef {Object} Access
 * @property {boolean} isOpen
 * @property {string} host to listen on
 * @property {boolean} login
 * @property {boolean} tls
 * @property {string} [warning] why the port is closed, or open with less than the file asks for
 */

/**
 * Decides whether a port opens, and on which host. One with an unmet requirement stays closed, unless
 * `--insecure-ports` opens it for this machine only.
 * @param {PortRequirements} requirements
 * @param {Exposure} exposure
 * @returns {Access}
 */
export function accessTo(
  { name, login = false, tls = false, addresses = [''], unmet = [] },
  { host, insecure, isProgram },
) {
  const local = isLoopback(host) ? host : THIS_MACHINE
  const isOffered = addresses.some((address) => ['', host, ...EVERYWHERE].includes(address))
  if (unmet.length === 0) return { isOpen: true, host: isOffered ? host : local, login, tls }

  const lacks = (/** @type {UnmetRequirement['need']} */ what) => unmet.some(({ need }) => need === what)
  const missing = [...new Set(unmet.map(({ need }) => NEEDS[need]))].join(' and ')
  const causes = [...new Set(unmet.map(({ cause }) => cause))].join(', and ')
  if (insecure) {
    const warning = `${name} is open without ${missing}, for this machine only, because ${causes}`
    return { isOpen: true, host: local, login: login && !lacks('login'), tls: tls && !lacks('tls'), warning }
  }

  const flags = [...new Set(unmet.map(({ flag }) => flag))]
  const advice = flags.every(Boolean) ? `Use ${flags.join(' and ')}, or` : 'Use'
  const cure = isProgram ? '' : `. ${advice} --insecure-ports to open it without ${missing}, for this machine only`
  const warning = `${name} stays closed, because ${causes}${cure}`
  return { isOpen: false, host: local, login, tls, warning }
}

/**
 * No flag supplies access rules, so `--user` does not open such a port.
 * @param {string | undefined} cause why tabmq can't enforce a service's authorization
 * @returns {UnmetRequirement[]}
 */
export const unmetRules = (cause) => (cause ? [{ need: 'authorization', cause }] : [])

/**
 * Returns the missing files ("gaps") that keep a service's ports closed. A missing file may hold a login, so the ports
 * open without it only if the service shows no login or TLS, and only for this machine.
 * @param {string[]} gaps a clause for each missing file
 * @param {{ isSecured: boolean, isExposed?: boolean }} service
 */
export const closingGaps = (gaps, { isSecured, isExposed }) => (isSecured || isExposed ? gaps : [])

/**
 * True if guest must come through loopback, as it must in a RabbitMQ that has imported these definitions.
 * @param {{ text: string }[]} definitions the definitions of the flag or the option
 * @param {Flags} flags
 */
export const keepsGuestLocal = (definitions, { host, users }) =>
  !isLoopback(host) && !users && replacesGuest(definitions)

/** @typedef {import('./config/plan.js').Plan} Plan */
/** @typedef {import('./config/services/queue-service.js').QueueService} QueueService */
/** @typedef {import('./ports/queues/queue-ports.js').Service} Ports */
/** @typedef {Exposure & Pick<Ports, 'users' | 'tls'>} Flags */
/**
 * The users who may reach one service's data.
 * @typedef {Object} Realm
 * @property {string} name
 * @property {Record<string, string>} [users] the users, as at the start. If they are absent, RabbitMQ's administrators
 *   are meant
 * @property {import('./cli/control/logins.js').Check} [check] takes the place of `users`, if they can change
 */

/**
 * True if Kafka's ports and the queue server's must not reach each other's data. That is so as soon as a service has a
 * login, unless `--user` takes its place on both sides. A cluster with an authorizer separates them itself.
 * @param {Plan | undefined} plan
 * @param {Flags} flags
 * @param {boolean} hasListeners whether `--listener` is given
 */
export function separatesKafka(plan, { users }, hasListeners) {
  if (plan?.queueServices.some(({ unenforced }) => unenforced)) return true
  if (plan?.kafkaHasLogin) return !users || plan.queueServices.length > 0
  return Boolean(plan?.queueServices.some(({ login }) => login)) && (!users || hasListeners)
}

/**
 * True if `--tls-cert` applies to all ports. If a Kafka listener of the file has SSL, the flag is meant for that one.
 * @param {Plan | undefined} plan
 */
const isAllTls = (plan) => !plan?.brokers.some(({ protocols }) => protocols.join().includes('SSL'))

/**
 * All queue services share one server, which takes its login from the first service that has one. Ports opened by flags
 * get that login too. Services with another login, or none, stay closed. The exception is an ActiveMQ without a login,
 * which gets a virtual host of its own.
 * @param {Plan | undefined} plan
 * @param {Flags & Pick<Ports, 'stompDialect'>} flags
 * @param {boolean} [isJmsShared] the stored data does not allow that virtual host
 */
export function queueAccess(plan, flags, isJmsShared = false) {
  const services = plan?.queueServices ?? []
  const guardService =
    services.find(({ login, doubts, unenforced }) => login && doubts.length === 0 && !unenforced) ??
    services.find(({ login, unenforced }) => login && (!unenforced || flags.insecure))
  const ruledService = services.find(({ unenforced }) => unenforced)
  const jmsServices = services.filter(({ isJms }) => isJms)
  // The flags have their own rules. `--stomp-dialect` would let one service's port speak for the other.
  const hasOpenJms =
    (guardService ? guardService.doubts.length === 0 : Boolean(ruledService)) &&
    jmsServices.length > 0 &&
    jmsServices.every(({ login }) => !login) &&
    !(flags.users || flags.insecure || flags.stompDialect)

  /**
   * @param {QueueService} service
   * @returns {UnmetRequirement[]}
   */
  function unmetOf({ isJms, login, doubts }) {
    if (isJms && hasOpenJms && !isJmsShared) return []
    const storedDataClause = isJms && hasOpenJms ? ', and the stored data does not keep theirs apart' : ''
    // A data folder may have the queues of a service that does not start.
    const owner = guardService ?? (isJms && !flags.users && !flags.insecure ? ruledService : undefined)
    const cause = `it would share the queues of ${owner?.name}, whose logins differ${storedDataClause}`
    if (doubts.length > 0) return [{ need: 'login', cause: doubts[0], flag: '--user' }]
    return owner && login !== owner.login ? [{ need: 'separation', cause, flag: '--user' }] : []
  }

  const hasUnmet = services.some((service) => unmetOf(service).length > 0)
  const users = plan?.queuesTakeUsers || hasUnmet ? flags.users : undefined
  // Whoever gets in at one of these ports can add a user for the others.
  const isWeakened = hasUnmet && !users && Boolean(flags.insecure)
  return {
    hasOpenJms,
    unenforced: ruledService && `tabmq can't enforce the access rules of ${ruledService.name}`,
    /** The services that start. The others must not add their users to the server. */
    started: services
      .filter((service) => users || isWeakened || unmetOf(service).length === 0)
      .filter(({ unenforced }) => !unenforced || flags.insecure),
    /** @type {Realm | undefined} */
    realm: guardService && !isWeakened ? { name: guardService.name, users: guardService.users } : undefined,

    /**
     * @param {QueueService | undefined} service undefined for a port that only a flag asks for
     * @param {import('./config/services/queue-service.js').FilePorts} ports
     * @param {import('./ports/queues/queue-ports.js').PortName} kind
     */
    port(service, ports, kind) {
      const owner = service ?? (flags.users ? undefined : guardService)
      const portUnmet = (ports.unmet ?? []).filter(({ flag }) => !flag || !flags.tls)
      // The port of a flag serves the queues of all services.
      const ruled = service ?? ruledService
      const unmet = [...(owner && !users ? unmetOf(owner) : []), ...unmetRules(ruled?.unenforced), ...portUnmet]
      const takesTls = flags.tls && (!service || isAllTls(plan) || ports.unmet?.length)
      const tls = takesTls ? { ...ports.tls, ...flags.tls } : ports.tls

      const addresses = isWeakened || kind === 'management' ? [] : ports.addresses?.[kind]
      const which = portUnmet.length > 0 ? `TLS port for ${kind}` : `${kind} port`
      const name = portUnmet.length > 0 || !service ? `the ${which} of ${(owner ?? ruled)?.name}` : service.name
      const access = accessTo({ name, login: Boolean(owner?.login), tls: Boolean(tls?.cert), addresses, unmet }, flags)

      const hasPermissions = kind.startsWith('stomp') ? ports.stompDialect === 'rabbitmq' : !JMS_PORTS.includes(kind)
      const guestLogin = isWeakened && hasPermissions ? { guest: 'guest' } : undefined
      const flagUsers = service ? users : flags.users
      return {
        ...access,
        hasPermissions,
        tls: access.tls ? /** @type {Ports['tls']} */ (tls) : undefined,
        users: flagUsers ?? (access.login ? owner?.users : guestLogin),
        refusesGuest: access.login && !(hasPermissions && service?.admitsGuest),
      }
    },
  }
}

/**
 * What Kafka's authorizer means for the other ports.
 * @typedef {object} Authorizer
 * @property {string[]} superUsers
 * @property {boolean} admitsAnonymous a listener is open without a login or a certificate
 * @property {string} [unenforced] why Kafka's ports are closed
 * @property {boolean} hasPorts the start has Kafka ports, whose brokers the registry can ask
 */

/**
 * The schema registry reaches only its own topic. A port that the file publishes gets what the file asks for, and any
 * other must not be a way around Kafka's login or its ACLs.
 * @param {Plan | undefined} plan
 * @param {Flags} flags
 * @param {Omit<Realm, 'name'> & { isGuarded: boolean, authorizer?: Authorizer }} kafka `isGuarded` is true if all
 *   Kafka ports have the file's login
 */
export function registryAccess(plan, flags, kafka) {
  const service = plan?.registry
  const isPublished = service?.port !== undefined
  const usesKafkaUsers = service?.usesKafkaUsers || (!isPublished && kafka.isGuarded)
  // The requirements that the file alone can't meet. A flag may still meet them.
  const authorizer = isPublished ? undefined : kafka.authorizer
  const requirements = [...(service?.unmet ?? []), ...unmetRules(authorizer?.unenforced)]
  if (authorizer?.hasPorts === false)
    requirements.push({
      need: 'authorization',
      cause: 'tabmq checks its ACLs only beside Kafka ports, and the file has none',
      flag: '--brokers',
    })
  if (usesKafkaUsers && !kafka.check)
    requirements.push({ need: 'login', cause: 'it needs a Kafka login, and tabmq finds no users', flag: '--user' })
  const lacks = (/** @type {UnmetRequirement['need']} */ what) => requirements.some(({ need }) => need === what)
  const users = !isPublished || plan?.queuesTakeUsers || usesKafkaUsers || lacks('login') ? flags.users : undefined
  const tls = !isPublished || isAllTls(plan) || service?.tls || lacks('tls') ? (flags.tls ?? service?.tls) : undefined
  /** @type {Omit<Realm, 'name'> | undefined} */
  const realm = users ? { users } : usesKafkaUsers ? kafka : undefined
  const access = accessTo(
    {
      name: service?.label ?? 'the schema registry',
      login: Boolean(realm),
      addresses: isPublished ? service.addresses : plan?.kafkaHasLogin && !users ? [] : undefined,
      unmet: requirements.filter(({ need }) => need === 'authorization' || !(need === 'tls' ? tls : users)),
    },
    flags,
  )
  return { ...access, realm: access.login ? realm : undefined, tls, checksAcls: Boolean(authorizer?.hasPorts) }
}

/**
 * @typedef {object} ControlAccess
 * @property {Realm[]} realms a login must be one of each
 * @property {string[]} [superUsers] only these may use other routes than PROBES
 * @property {string[]} openRoutes
 * @property {string} advice
 * @property {string} [warning]
 */

/** The routes of the control port that show no data and change nothing. */
export const PROBES = ['GET /ready', 'GET /health']

/**
 * The control port reaches all data, so a login there must be one of every service that asks for any. No ACL is checked
 * behind it, so with an authorizer it is for super users.
 * @param {Realm & { isGuarded: boolean, authorizer?: Authorizer }} kafka as in `registryAccess`
 * @param {Pick<ReturnType<typeof queueAccess>, 'realm' | 'unenforced'>} queues
 * @param {Flags} flags
 * @returns {ControlAccess}
 */
export function controlAccess({ isGuarded, authorizer, ...kafka }, queues, flags) {
  const isAnyoneSuper = authorizer?.admitsAnonymous && authorizer.superUsers.includes(ANONYMOUS)
  const unenforced = flags.insecure ? undefined : queues.unenforced
  const superUsers = unenforced ? [] : isAnyoneSuper ? undefined : authorizer?.superUsers
  const withRealms = (/** @type {unknown} */ hasKafka) => [hasKafka ? kafka : [], queues.realm ?? []].flat()
  const logins = controlLoginsOf(withRealms(isGuarded), flags)
  if (!superUsers) return logins

  const isUsable = superUsers.some((name) => Object.hasOwn(flags.users ?? kafka.users ?? {}, name))
  const [lack, cure] =
    superUsers.length === 0
      ? ['which is empty', 'Set super.users, as in User:admin']
      : ['and none of them has a password', 'Give one a password']
  const cause = unenforced ?? `it is for the users in super.users, ${lack}`
  if (!isUsable && flags.insecure)
    return { ...logins, warning: logins.warning ?? `the control port is open without access rules, because ${cause}` }

  const restricted = controlLoginsOf(withRealms(true), { ...flags, insecure: flags.insecure && isUsable })
  if (restricted.realms.length === 0) return restricted
  const lockout = `the control port serves only /ready and /health, because ${cause}. ${unenforced ? 'Use' : `${cure}, or use`} --insecure-ports to open it`
  return isUsable
    ? { ...restricted, superUsers, advice: `The user must be in super.users. ${restricted.advice}` }
    : { ...restricted, superUsers, advice: `${lockout[0].toUpperCase()}${lockout.slice(1)}.`, warning: lockout }
}

/**
 * @param {Realm[]} fileRealms
 * @param {Flags} flags
 * @returns {ControlAccess}
 */
function controlLoginsOf(fileRealms, { users, insecure }) {
  if (users) {
    const advice = 'Log in as one of the users of --user, with basic authentication.'
    return { realms: [{ name: '--user', users }], openRoutes: [], advice }
  }
  const who = fileRealms.map((realm) => `${realm.users ? 'a user' : 'an administrator'} of ${realm.name}`).join(' and ')
  const mayLockEveryoneOut =
    fileRealms.length > 1 || fileRealms.some((realm) => realm.users && Object.keys(realm.users).length === 0)
  const help =
    "Use --user to replace the file's logins on all ports, or --insecure-ports to open this one without a login"
  const state = insecure ? 'is open without a login' : `admits only a login that is ${who}. ${help}`
  return {
    realms: mayLockEveryoneOut && insecure ? [] : fileRealms,
    openRoutes: PROBES,
    advice: `Log in as ${who}, with basic authentication.${mayLockEveryoneOut ? ` ${help}.` : ''}`,
    warning: mayLockEveryoneOut ? `the control port reaches the data of all services, and ${state}` : undefined,
  }
}
