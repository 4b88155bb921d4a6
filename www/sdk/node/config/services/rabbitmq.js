// A RabbitMQ service: its ports, its default user and virtual host, and its definitions.
import { closingGaps } from '../../access.js'
import { DEFINITIONS_BYTES_MAX } from '../compose/service.js'
import { UNKNOWN, flagValues } from '../compose/shell.js'
import { pairIn } from './certificates.js'
import { rabbitmqVersionIn } from './image-versions.js'
import { loginWith, noCertificate, portsOf } from './queue-service.js'
import { ALL, accountsOf, declaredBy, withoutAccess } from './rabbitmq-commands.js'
import { isHarmless, rabbitmqGaps, rabbitmqSettings, takeLimits } from './rabbitmq-conf.js'
import { isUsualGuest, jsonOf, localDefinitions, replacesGuest, usersIn } from './rabbitmq-definitions.js'
import { loginDoubts } from './rabbitmq-users.js'
import { changeOf, disputedIn, stepsOf } from './setup-commands.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./queue-service.js').PortName} PortName */

/**
 * The keys of each port, its default, and whether it has TLS.
 * @type {[PortName, RegExp, number, boolean][]}
 */
const PORTS = [
  ['amqp', /^listeners\.tcp\b/, 5672, false],
  ['amqp', /^listeners\.ssl\b/, 5671, true],
  ['management', /^management\.(tcp|listener)\.port$/, 15672, false],
  ['stomp', /^stomp\.listeners\.tcp\b/, 61613, false],
  ['stompWs', /^web_stomp\.((tcp\.)?port|tcp\.listener)$/, 15674, false],
  ['management', /^management\.ssl\.port$/, 15671, true],
  ['stomp', /^stomp\.listeners\.ssl\b/, 61614, true],
  ['stompWs', /^web_stomp\.ssl\.port$/, 15673, true],
]
/**
 * Where a port has TLS options of its own.
 * @type {Record<string, string[] | undefined>}
 */
const TLS_PREFIXES = { management: ['management.ssl', 'management.listener.ssl_opts'], stompWs: ['web_stomp.ssl'] }
/** The commands that can take a login away. */
const REVOKES = /(delete|clear|change)[_ ](user|password|permission)|(user|permission)s? delete|\/api\/users/
const OF_PLUGIN = 'management.load_definitions'
const DEFINITIONS_KEYS = ['load_definitions', OF_PLUGIN, 'definitions.local.path']
const LOADS = /^(management\.)?load_definitions$|^definitions\./
const OTHER_KEYS =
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
 * @property {Service[]} senders the services whose commands are for this one
 * @property {import('./setup-commands.js').SetupCommands} setup
 * @property {boolean} hasUsers `--user` replaces the default user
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
  const doubts = loginDoubts(service, settings)
  // Beside the plugin's key alone, older releases of RabbitMQ create their default user, and programs rely on it.
  // That is done only for guest, whom a later start with --host can still keep out.
  const isOfPlugin =
    [...settings.keys()].filter((key) => LOADS.test(key)).join() === OF_PLUGIN &&
    (settings.get('default_user') || 'guest') === 'guest'
  const keepsUser = isOfPlugin && !context.isExposed
  const mounted = definitionPaths(service, settings).flatMap((path) => {
    const text = files.read(path, DEFINITIONS_BYTES_MAX)
    if (text === undefined) doubts.push(`its definitions ${path} are not mounted from a file that exists`)
    const isAtBoot = !keepsUser && !service.commands.flatMap(importedBy).includes(path)
    return text === undefined ? [] : { path: files.locate(path).source ?? path, text, isAtBoot }
  })
  const [user, password] = ['default_user', 'default_pass'].map((key) => settings.get(key) || 'guest')
  const vhost = settings.get('default_vhost') || '/'
  const first = { name: user, password, tags: 'administrator' }
  const isSecured = !isUsualGuest(first) || replacesGuest(mounted) || settings.has('ssl_options.certfile')
  doubts.push(...closingGaps(rabbitmqGaps(service, context.warn), { ...context, isSecured }))
  // Beside definitions, RabbitMQ creates no default user. One with a password of the file's own does no harm.
  const isWellKnown = password === 'guest' || (user === 'user' && password === 'bitnami')
  const isUnwanted =
    isWellKnown && (doubts.length > 0 || usersIn(mounted.filter(({ isAtBoot }) => isAtBoot)).length > 0)
  const isReplaced = context.hasUsers && !isUsualGuest(first)
  const accounts = accountsOf(
    context.senders.flatMap(({ commands }) => commands),
    isUnwanted ? undefined : first,
  )
  const stored = isReplaced ? undefined : accounts.defaultUser
  // A data folder may have no guest, so a permission for it comes with the user.
  const added = stored && !(isUsualGuest(stored) && stored.tags === first.tags && vhost === '/') ? [stored] : []
  const own = {
    users: added,
    vhosts: vhost === '/' ? [] : [{ name: vhost }],
    permissions: added.map(() => ({ user, vhost, ...ALL })),
  }
  for (const words of service.commands) if (importedBy(words).length > 0) context.setup.mark(words)
  const { ofCommands, unread, withheld } = definitionsOfCommands(service, accounts, stored?.name, context)
  const defined = usersIn([...mounted, ...ofCommands])
  const users = [
    ...new Map([accounts.defaultUser ?? [], defined].flat().map((one) => [one.name, Object(one)])).values(),
  ]
  const guest = users.find(isUsualGuest)
  const revoking = unread.find(
    (words) => REVOKES.test(changeOf(words) ?? '') && users.some((one) => names(words, one.name) && !keeps(words, one)),
  )
  if (revoking) doubts.push(`tabmq can't apply its command ${changeOf(revoking)}`)
  if (guest && usersIn(withheld).some((one) => one.name === 'guest' && !isUsualGuest(one)))
    doubts.push("tabmq can't tell whether its script gives guest another password")

  const isLocal = users.some((one) => settings.get(`loopback_users.${one.name}`) === 'true')
  const { ports, skippedPorts, warnings, amqpPorts } = rabbitmqPorts(service, settings, isLocal)
  if (isLocal) warnings.push(`${name} has loopback_users, so only this machine reaches its ports`)
  const isDefined = defined.some((one) => one.name === user)
  const isExtra = keepsUser && isWellKnown && stored?.password === password && !isDefined && usersIn(mounted).length > 0
  const guestWarning =
    isExtra && !context.hasUsers
      ? `${name} keeps the user ${user} with its default password, whom RabbitMQ 3.10.3 and later would refuse beside ${OF_PLUGIN}. To refuse that user here too, rename the key to load_definitions`
      : undefined
  if (isOfPlugin && !keepsUser && isUnwanted && !isDefined && doubts.length === 0 && !context.hasUsers)
    warnings.push(
      `${name} has no user ${user}, because --host admits other machines. Log in as a user of its definitions`,
    )
  const fitting = { hosts: service.hosts, ports: amqpPorts, replaced: stored || isDefined ? undefined : user }
  const definitions = [...mounted, ...ofCommands].map((file) => ({
    ...file,
    text: localDefinitions(file.text, fitting),
  }))
  if (user !== 'guest' && stored?.password === 'guest' && !isDefined && !settings.get('default_pass'))
    warnings.push(`${name} has no password for its default user, so the password is guest`)
  if (context.hasUsers) warnings.push(...doubts.map((cause) => `${name} may lack users or settings, because ${cause}`))

  const limits = takeLimits(name, settings, warnings)
  const isUsed = (/** @type {string} */ key) =>
    OTHER_KEYS.test(key) || DEFINITIONS_KEYS.includes(key) || PORTS.some(([, pattern]) => pattern.test(key))
  const isCause = (/** @type {string} */ key) => doubts[0]?.includes(`its ${key.split('.')[0]}`)
  const idle = [...settings.keys()].filter((key) => !isUsed(key) && !isCause(key) && !isHarmless(key))
  if (idle.length > 0) warnings.push(`these settings of ${name} have no effect here: ${idle.join(', ')}`)
  const authorities = ports.flatMap(({ tls }) => tls?.ca ?? [])
  const isOpen = doubts.length + authorities.length === 0 && /administrator/.test(jsonOf(guest?.tags) ?? '')
  const secrets = users.map((one) =>
    [one.name, one.password ?? one.password_hash].map((text) => typeof text === 'string' && text),
  )
  return {
    name,
    ports: ports.map((some) => ({ ...some, stompDialect: 'rabbitmq' })),
    definitions: [...asFile(name, own), ...definitions],
    login: isOpen ? undefined : loginWith(secrets) + authorities.join(),
    doubts,
    namedVersion: service.baseImage ? rabbitmqVersionIn(service.baseImage) : undefined,
    limits,
    created: [...(isDefined ? [] : added.map((one) => ({ ...one, vhost }))), ...accounts.lists.users],
    admitsGuest: guest !== undefined,
    guestWarning,
    skippedPorts,
    warnings,
  }
}

/**
 * As in `add_user … || change_password …`.
 * @param {string[]} words
 * @param {{ name: unknown, password?: unknown }} user
 */
const keeps = (words, { name, password }) =>
  ['change_password', name, password].every((one, at) => one === words.at(at - 3))

/**
 * True if a command may be about this user.
 * @param {string[]} words
 * @param {unknown} user
 */
const names = (words, user) =>
  words.some(
    (word, at) =>
      !/^(-u|--user(name)?)$/.test(words[at - 1]) && (word.includes(UNKNOWN) || word.split(/[/=]/).at(-1) === user),
  )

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
  for (const [kind, pattern, usual, withTls] of PORTS) {
    const set = [...settings].flatMap(([key, value]) => (pattern.test(key) ? value : []))
    const hasTls = withTls || (kind === 'management' && settings.get('management.listener.ssl') === 'true')
    const secure = hasTls ? tlsOf(service, settings, kind) : undefined
    if (set.includes('none') || (set.length === 0 && served.has(usual))) continue
    for (const value of set.length > 0 ? set : ['']) {
      const [, address, port = usual] = /^(?:(.*):)?(\d+)$/.exec(value) ?? []
      served.set(Number(port), { kind, address: isLocal ? 'localhost' : address, secure })
      if (value || (!withTls && !kind.startsWith('stomp'))) onHostNetwork.push(Number(port))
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
  const prefix = TLS_PREFIXES[kind]?.find((own) => settings.has(`${own}.certfile`)) ?? 'ssl_options'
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
  // The official image has loaded this file without being told to.
  if (named.length === 0) return ['/etc/rabbitmq/definitions.json'].filter((path) => files.has(path))
  return [...new Set(named)].flatMap((path) => {
    const inFolder = files.filesIn(path).filter((one) => one.endsWith('.json'))
    return inFolder.length > 0 ? inFolder : path
  })
}

/**
 * The files of definitions that a command loads.
 * @param {string[]} words
 */
const importedBy = (words) =>
  /^rabbitmq(ctl|admin) .*import/.test(changeOf(words) ?? '')
    ? flagValues(words, ...(words.includes('--file') ? ['--file'] : ['import_definitions', 'import']))
    : []

/**
 * @param {string} path
 * @param {Record<string, unknown[]>} lists
 */
function asFile(path, lists) {
  const text = Object.values(lists).flat().length > 0 && jsonOf(lists)
  return text ? [{ path, text }] : []
}

/**
 * Returns also the commands that are not applied.
 * @param {Service} service
 * @param {ReturnType<typeof accountsOf>} accounts
 * @param {string | undefined} defaultUser
 * @param {Context} context
 */
function definitionsOfCommands(service, accounts, defaultUser, { senders, setup, warn }) {
  const unread = senders.flatMap(({ inCases }) => inCases)
  const used = new Set(accounts.used)
  /**
   * @param {Service} sender
   * @param {string[]} words
   * @param {string} why
   */
  function ignore(sender, words, why) {
    setup.mark(words, 'none')
    warn(`ignored the command ${changeOf(words)} of ${sender.name}: ${why}`)
  }
  /** @type {{ text: string }[]} */
  const withheld = []
  const all = stepsOf(senders)
  const disputed = disputedIn(
    all.flatMap(({ words, isUndecided }) =>
      Object.entries(declaredBy(words) ?? {}).map(([kind, [item]]) => {
        const { vhost, name = item } = Object(item)
        return { words: isUndecided ? words : undefined, key: String(jsonOf([kind, vhost, name])), form: jsonOf(item) }
      }),
    ),
  )
  const declared = all.flatMap(({ sender, words, isUndecided }) => {
    const [path] = importedBy(words)
    if (used.has(words)) setup.mark(words)
    if (used.has(words) || disputed.has(words) || (sender === service && path && !isUndecided)) return []
    const whole = path
      ? sender.files.read(path, DEFINITIONS_BYTES_MAX)
      : asFile('', declaredBy(words, defaultUser) ?? {})[0]?.text
    const text = isUndecided && whole ? asFile('', withoutAccess(whole))[0]?.text : whole
    if (isUndecided && whole) withheld.push({ text: whole })
    if (text === undefined) unread.push(words)
    if (text === undefined) return []
    const isPart = isUndecided && /"(users|\w*permissions)"\s*:\s*\[\s*\{/.test(String(whole))
    if (isPart) warn(`ignored the users and permissions of ${changeOf(words)} in ${sender.name}, which may not run`)
    setup.mark(words, isPart ? 'some' : 'all')
    return { path: sender.name, text, ignore: (/** @type {string} */ why) => ignore(sender, words, why) }
  })
  const ignoreAccounts = (/** @type {string} */ why) => {
    for (const { sender, words } of all) if (used.has(words)) ignore(sender, words, why)
  }
  const ofCommands = [
    ...asFile(service.name, accounts.lists).map((file) => ({ ...file, ignore: ignoreAccounts })),
    ...declared,
  ]
  return { ofCommands, unread, withheld }
}
