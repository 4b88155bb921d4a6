// A RabbitMQ service: its ports, its default user and virtual host, and its definitions.
import { closingGaps } from '../../access.js'
import { DEFINITIONS_BYTES_MAX } from '../compose/service.js'
import { pairIn } from './certificates.js'
import { rabbitmqVersionIn } from './image-versions.js'
import { loginWith, noCertificate, portsOf } from './queue-service.js'
import { ALL, accountsOf, declaredBy, importedBy, withoutAccess, refusalOfCommand } from './rabbitmq-commands.js'
import { extractLimits, isHarmless, rabbitmqGaps, rabbitmqSettings } from './rabbitmq-conf.js'
import { isUsualGuest, jsonOf, localDefinitions, replacesGuest, restrictsAny, usersIn } from './rabbitmq-definitions.js'
import { mayLimit } from './rabbitmq-limits.js'
import { foreignAuthorization, loginDoubts } from './rabbitmq-users.js'
import { changeOf, disputedIn, stepsOf } from './setup-commands.js'
import { unreadPartOf } from './unread-setup.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./queue-service.js').PortName} PortName */

/**
 * RabbitMQ's ports. `pattern` matches the config keys that set a port.
 * @type {{ kind: PortName, pattern: RegExp, defaultPort: number, isTlsPort: boolean }[]}
 */
const PORTS = [
  { kind: 'amqp', pattern: /^listeners\.tcp\b/, defaultPort: 5672, isTlsPort: false },
  { kind: 'amqp', pattern: /^listeners\.ssl\b/, defaultPort: 5671, isTlsPort: true },
  { kind: 'management', pattern: /^management\.(tcp|listener)\.port$/, defaultPort: 15672, isTlsPort: false },
  { kind: 'stomp', pattern: /^stomp\.listeners\.tcp\b/, defaultPort: 61613, isTlsPort: false },
  { kind: 'stompWs', pattern: /^web_stomp\.((tcp\.)?port|tcp\.listener)$/, defaultPort: 15674, isTlsPort: false },
  { kind: 'management', pattern: /^management\.ssl\.port$/, defaultPort: 15671, isTlsPort: true },
  { kind: 'stomp', pattern: /^stomp\.listeners\.ssl\b/, defaultPort: 61614, isTlsPort: true },
  { kind: 'stompWs', pattern: /^web_stomp\.ssl\.port$/, defaultPort: 15673, isTlsPort: true },
]
/**
 * The prefixes of the keys with which a port can override `ssl_options`.
 * @type {Record<string, string[] | undefined>}
 */
const TLS_PREFIXES = { management: ['management.ssl', 'management.listener.ssl_opts'], stompWs: ['web_stomp.ssl'] }
/** What a service that sets RabbitMQ up shows, unlike an app that only waits for it. */
const SETS_UP = /rabbitmq(ctl|admin)|:15672\/api\/(?!overview|health|alive)|rabbit.*(init|setup)|(init|setup).*rabbit/i
const MANAGEMENT_LOAD_KEY = 'management.load_definitions'
const BEFORE_3_10_3 = /^3\.(\d|10\.[0-2])(\.|$)/
const DEFINITIONS_KEYS = ['load_definitions', MANAGEMENT_LOAD_KEY, 'definitions.local.path']
const DEFINITIONS_KEY_PATTERN = /^(management\.)?load_definitions$|^definitions\./
const OTHER_SUPPORTED_KEYS =
  /^(default_(user|pass|vhost)$|definitions\.import_backend|loopback_users)|\bssl\w*\.((ca)?certfile|keyfile|password|verify|fail_if_no_peer_cert)$/
const MQTT = 'MQTT is not supported'
const NODES = 'tabmq runs no Erlang nodes'
const STREAM = 'the stream protocol is not supported'
/** @type {Record<number, string>} */
const UNSUPPORTED = {
  1883: MQTT,
  8883: MQTT,
  15675: MQTT,
  15676: MQTT,
  4369: NODES,
  25672: NODES,
  5551: STREAM,
  5552: STREAM,
  15692: "Prometheus's metrics are not supported",
}

/**
 * @typedef {Object} Context
 * @property {Service[]} senders the services that run rabbitmqctl or the like against this one
 * @property {import('./setup-commands.js').SetupCommands} setup
 * @property {boolean} hasUsers true if `--user` replaces the default user
 * @property {boolean} [isExposed] other machines reach the ports
 * @property {import('./kafka.js').Warn} warn
 */

/**
 * @param {Service} service
 * @param {Context} context
 * @returns {import('./queue-service.js').QueueService}
 */
export function rabbitmqService(service, context) {
  const { name, files } = service
  const settings = rabbitmqSettings(service)
  // `doubts` are the reasons why tabmq may not have the same users as the real service.
  const doubts = loginDoubts(service, settings)
  // If only `management.load_definitions` is set, older releases of RabbitMQ still create their default user. tabmq
  // does the same, but only for guest, whom a later start with --host can still refuse.
  const namedVersion = service.baseImage ? rabbitmqVersionIn(service.baseImage) : undefined
  const isGuestWithPluginKey =
    BEFORE_3_10_3.test(namedVersion?.version ?? '') &&
    [...settings.keys()].filter((key) => DEFINITIONS_KEY_PATTERN.test(key)).join() === MANAGEMENT_LOAD_KEY &&
    (settings.get('default_user') || 'guest') === 'guest'
  const keepsDefaultUser = isGuestWithPluginKey && !context.isExposed

  /** @type {string[]} */
  const missing = []
  const mounted = definitionPaths(service, settings).flatMap((path) => {
    const text = files.read(path, DEFINITIONS_BYTES_MAX)
    if (text === undefined) missing.push(`its definitions ${path} are not mounted from a file that exists`)
    const isAtBoot = !keepsDefaultUser && !service.commands.flatMap(importedBy).includes(path)
    return text === undefined ? [] : { path: files.locate(path).source ?? path, text, isAtBoot }
  })

  const user = settings.get('default_user') || 'guest'
  const password = settings.get('default_pass') || 'guest'
  const vhost = settings.get('default_vhost') || '/'
  const configuredUser = { name: user, password, tags: 'administrator' }
  const isSecured = !isUsualGuest(configuredUser) || replacesGuest(mounted) || settings.has('ssl_options.certfile')
  const unreadOf = (/** @type {(sender: Service) => boolean} */ counts) =>
    context.senders.flatMap((sender) => ((sender === service || counts(sender)) && unreadPartOf(sender)) || [])
  const setsUp = (/** @type {Service} */ { name, images, programs }) =>
    /rabbitmq(,|$)/.test(images.join()) || [name, ...images, ...programs.flat()].some((word) => SETS_UP.test(word))
  const gaps = [...rabbitmqGaps(service, context.warn), ...unreadOf(setsUp)]
  doubts.push(...missing, ...closingGaps(gaps, { ...context, isSecured }))

  // RabbitMQ creates no default user when it loads definitions at boot. Creating it anyway is harmless if its password
  // is not a well-known one.
  const isWellKnown = password === 'guest' || (user === 'user' && password === 'bitnami')
  const omitsDefaultUser =
    isWellKnown && (doubts.length > 0 || usersIn(mounted.filter(({ isAtBoot }) => isAtBoot)).length > 0)
  const isReplaced = context.hasUsers && !isUsualGuest(configuredUser)

  const accounts = accountsOf(
    context.senders.map(({ commands }) => commands),
    omitsDefaultUser ? undefined : configuredUser,
  )
  const effectiveUser = isReplaced ? undefined : accounts.defaultUser
  // An existing data folder may lack guest, so the user is declared whenever a permission names it.
  const usersToCreate =
    effectiveUser && !(isUsualGuest(effectiveUser) && effectiveUser.tags === configuredUser.tags && vhost === '/')
      ? [effectiveUser]
      : []
  const defaultDefinitions = {
    users: usersToCreate,
    vhosts: vhost === '/' ? [] : [{ name: vhost }],
    permissions: usersToCreate.map(() => ({ user, vhost, ...ALL })),
  }

  for (const words of service.commands) if (importedBy(words).length > 0) context.setup.mark(words)
  const { ofCommands: commandDefinitions, unread: unappliedCommands } = definitionsOfCommands(
    service,
    accounts,
    effectiveUser?.name,
    context,
  )
  const defined = usersIn([...mounted, ...commandDefinitions])
  const users = [
    ...new Map([accounts.defaultUser ?? [], defined].flat().map((one) => [one.name, Object(one)])).values(),
  ]
  const guest = users.find(isUsualGuest)

  // One rule: what tabmq can't read or apply keeps the ports closed if it could take a right away. `--user` replaces
  // the default user, so for that one it is a matter of the login.
  const isDefault = (/** @type {(typeof users)[0]} */ one) =>
    one.name === user && (isUsualGuest(one) || !defined.includes(one))
  const others = users.filter((one) => !isDefault(one))
  const applied = [...asFile(name, defaultDefinitions), ...mounted, ...commandDefinitions].map(({ text }) => text)
  const limiting = (/** @type {typeof users} */ some) =>
    unappliedCommands
      .filter(({ words, sender }) => mayLimit(words, sender, some, applied))
      .map(({ words, sender }) => `tabmq can't apply ${changeOf(words) ?? 'a command'} of ${sender.name}`)
  doubts.push(...limiting(users.filter(isDefault)).slice(0, 1))
  const isLimited = (/** @type {{ tags?: unknown }} */ { tags }) => !/administrator/.test(jsonOf(Object(tags)) ?? '')
  const [cause] =
    others.length > 0
      ? [...limiting(others), ...missing, ...gaps, ...(others.some(isLimited) ? unreadOf(() => true) : [])]
      : []
  const unenforced = cause ? `${cause}, which could take a right away` : foreignAuthorization(settings)

  const isLocal = users.some((one) => settings.get(`loopback_users.${one.name}`) === 'true')
  const { ports, skippedPorts, warnings, amqpPorts } = rabbitmqPorts(service, settings, isLocal)
  if (isLocal) warnings.push(`${name} has loopback_users, so only this machine reaches its ports`)

  const definesDefaultUser = defined.some((one) => one.name === user)
  if (
    isGuestWithPluginKey &&
    !keepsDefaultUser &&
    omitsDefaultUser &&
    !definesDefaultUser &&
    doubts.length === 0 &&
    !context.hasUsers
  )
    warnings.push(
      `${name} has no user ${user}, because --host admits other machines. Log in as a user of its definitions`,
    )

  const localOptions = {
    hosts: service.hosts,
    ports: amqpPorts,
    replaced: effectiveUser || definesDefaultUser ? undefined : user,
  }
  const definitions = [...mounted, ...commandDefinitions].map((file) => ({
    ...file,
    text: localDefinitions(file.text, localOptions),
    // Going on without a limit could leave its user more rights, so a mistake in these fails the start.
    ...(restrictsAny(file.text, users) && { ignore: undefined }),
  }))
  if (user !== 'guest' && effectiveUser?.password === 'guest' && !definesDefaultUser && !settings.get('default_pass'))
    warnings.push(`${name} has no password for its default user, so the password is guest`)
  if (context.hasUsers) warnings.push(...doubts.map((cause) => `${name} may lack users or settings, because ${cause}`))

  const limits = extractLimits(name, settings, warnings)
  const isUsed = (/** @type {string} */ key) =>
    OTHER_SUPPORTED_KEYS.test(key) || DEFINITIONS_KEYS.includes(key) || PORTS.some(({ pattern }) => pattern.test(key))
  const isAlreadyReported = (/** @type {string} */ key) => doubts[0]?.includes(`its ${key.split('.')[0]}`)
  const ignoredKeys = [...settings.keys()].filter((key) => !isUsed(key) && !isAlreadyReported(key) && !isHarmless(key))
  if (ignoredKeys.length > 0) warnings.push(`these settings of ${name} have no effect here: ${ignoredKeys.join(', ')}`)

  const authorities = ports.flatMap(({ tls }) => tls?.ca ?? [])
  const needsNoLogin =
    !unenforced && doubts.length + authorities.length === 0 && /administrator/.test(jsonOf(guest?.tags) ?? '')
  const secrets = users.map((one) =>
    [one.name, one.password ?? one.password_hash].map((text) => typeof text === 'string' && text),
  )
  return {
    name,
    ports: ports.map((some) => ({ ...some, stompDialect: 'rabbitmq' })),
    definitions: [...asFile(name, defaultDefinitions), ...definitions],
    login: needsNoLogin ? undefined : loginWith(secrets) + authorities.join(),
    doubts,
    unenforced,
    namedVersion,
    limits,
    created: [...(definesDefaultUser ? [] : usersToCreate.map((one) => ({ ...one, vhost }))), ...accounts.lists.users],
    admitsGuest: guest !== undefined,
    skippedPorts,
    warnings,
  }
}

/**
 * @param {Service} service
 * @param {Map<string, string>} settings
 * @param {boolean} isLocal
 */
function rabbitmqPorts(service, settings, isLocal) {
  /** @type {Map<number, import('./queue-service.js').ServicePort>} */
  const served = new Map()
  /** @type {number[]} */
  const onHostNetwork = []
  for (const { kind, pattern, defaultPort, isTlsPort } of PORTS) {
    const values = [...settings].flatMap(([key, value]) => (pattern.test(key) ? value : []))
    const hasTls = isTlsPort || (kind === 'management' && settings.get('management.listener.ssl') === 'true')
    const secure = hasTls ? tlsOf(service, settings, kind) : undefined
    if (values.includes('none') || (values.length === 0 && served.has(defaultPort))) continue
    for (const value of values.length > 0 ? values : ['']) {
      const [, address, port = defaultPort] = /^(?:(.*):)?(\d+)$/.exec(value) ?? []
      served.set(Number(port), { kind, address: isLocal ? 'localhost' : address, secure })
      if (value || (!isTlsPort && !kind.startsWith('stomp'))) onHostNetwork.push(Number(port))
    }
  }

  const amqpPorts = [...served].flatMap(([port, { kind }]) => (kind === 'amqp' ? port : []))
  return { ...portsOf(service, served, UNSUPPORTED, onHostNetwork), amqpPorts }
}

/**
 * @param {Service} service
 * @param {Map<string, string>} settings
 * @param {PortName} kind
 * @returns {import('./queue-service.js').Tls}
 */
function tlsOf({ files }, settings, kind) {
  const prefix = TLS_PREFIXES[kind]?.find((candidate) => settings.has(`${candidate}.certfile`)) ?? 'ssl_options'
  const option = (/** @type {string} */ key) => settings.get(`${prefix}.${key}`)
  const [cert, key, ca] = ['certfile', 'keyfile', 'cacertfile'].map((name) => files.read(option(name) ?? '/') ?? '')
  const pair = pairIn(`${cert}\n${key}`, option('password'))
  const unmet = pair ? [] : [noCertificate(`${prefix}.certfile and keyfile name no mounted certificate and key`)]
  const checksClients = option('verify') === 'verify_peer' && option('fail_if_no_peer_cert') !== 'false'
  if (checksClients && !ca.includes('-----BEGIN CERTIFICATE'))
    unmet.push({ need: 'tls', cause: `${prefix}.cacertfile names no mounted certificate to check clients with` })
  return { tls: { ...pair, ...(checksClients && { ca }) }, unmet }
}

/**
 * @param {Service} service
 * @param {Map<string, string>} settings
 */
function definitionPaths({ files, commands }, settings) {
  const imported = commands.flatMap(importedBy)
  const named = [...DEFINITIONS_KEYS.flatMap((key) => settings.get(key)?.replace(/^"|"$/g, '') || []), ...imported]
  // Some versions of the official image load this file by default.
  if (named.length === 0) return ['/etc/rabbitmq/definitions.json'].filter((path) => files.has(path))
  return [...new Set(named)].flatMap((path) => {
    const inFolder = files.filesIn(path).filter((one) => one.endsWith('.json'))
    return inFolder.length > 0 ? inFolder : path
  })
}

/**
 * @param {string} path
 * @param {Record<string, unknown[]>} lists
 */
function asFile(path, lists) {
  const text = Object.values(lists).flat().length > 0 && jsonOf(lists)
  return text ? [{ path, text }] : []
}

/**
 * Converts setup commands to definitions, and lists the commands that it can't convert. Of a command that may not run,
 * the users and permissions are left out.
 * @param {Service} service
 * @param {ReturnType<typeof accountsOf>} accounts
 * @param {string | undefined} defaultUser
 * @param {Context} context
 */
function definitionsOfCommands(service, accounts, defaultUser, { senders, setup, warn }) {
  const unappliedCommands = senders.flatMap((sender) => sender.inCases.map((words) => ({ sender, words })))
  const { used } = accounts
  /**
   * @param {Service} sender
   * @param {string[]} words
   * @param {string} why
   */
  function ignore(sender, words, why) {
    setup.mark(words, 'none')
    warn(
      `ignored the command ${changeOf(words)} of ${sender.name}: ${importedBy(words).length > 0 ? why : refusalOfCommand(why)}`,
    )
  }

  const steps = stepsOf(senders)
  const conflicting = disputedIn(
    steps.flatMap(({ words, isUndecided }) =>
      Object.entries(declaredBy(words) ?? {}).map(([kind, [item]]) => {
        const { vhost, name = item } = Object(item)
        return { words: isUndecided ? words : undefined, key: String(jsonOf([kind, vhost, name])), form: jsonOf(item) }
      }),
    ),
  )

  const declared = steps.flatMap(({ sender, words, isUndecided }) => {
    const [path] = importedBy(words)
    if (used.has(words)) setup.mark(words)
    if (used.has(words) || conflicting.has(words) || (sender === service && path && !isUndecided)) return []

    const fullText = path
      ? sender.files.read(path, DEFINITIONS_BYTES_MAX)
      : asFile('', declaredBy(words, defaultUser) ?? {})[0]?.text
    const text = isUndecided && fullText ? asFile('', withoutAccess(fullText))[0]?.text : fullText
    if (text === undefined) unappliedCommands.push({ sender, words })
    if (text === undefined) return []

    const dropsUsers = isUndecided && /"(users|\w*permissions)"\s*:\s*\[\s*\{/.test(String(fullText))
    if (dropsUsers) warn(`ignored the users and permissions of ${changeOf(words)} in ${sender.name}, which may not run`)
    setup.mark(words, dropsUsers ? 'some' : 'all')
    return { path: sender.name, text, ignore: (/** @type {string} */ why) => ignore(sender, words, why) }
  })

  const ignoreAccounts = (/** @type {string} */ why) => {
    for (const { sender, words } of steps) if (used.has(words)) ignore(sender, words, why)
  }
  const commandDefinitions = [
    ...asFile(service.name, accounts.lists).map((file) => ({ ...file, ignore: ignoreAccounts })),
    ...declared,
  ]
  return { ofCommands: commandDefinitions, unread: unappliedCommands }
}
