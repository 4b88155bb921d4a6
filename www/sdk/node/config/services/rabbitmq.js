// A RabbitMQ service: its ports, its default user and virtual host, and its definitions.
import { flagValues } from '../compose/shell.js'
import { pairIn } from './certificates.js'
import { portsOf } from './queue-service.js'
import { ALL, accountsOf, declaredBy } from './rabbitmq-commands.js'
import { missingFiles, rabbitmqSettings } from './rabbitmq-conf.js'
import { definesUser, jsonOf, localDefinitions } from './rabbitmq-definitions.js'
import { changeOf } from './setup-commands.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./queue-service.js').PortName} PortName */

const DEFINITIONS_BYTES_MAX = 10 << 20
/** The keys of each port, its default, and whether it has TLS. @type {[PortName, RegExp, number, boolean][]} */
const PORTS = [
  ['amqp', /^listeners\.tcp\./, 5672, false],
  ['management', /^management\.(tcp|listener)\.port$/, 15672, false],
  ['stomp', /^stomp\.listeners\.tcp\./, 61613, false],
  ['stompWs', /^web_stomp\.(tcp\.)?port$/, 15674, false],
  ['amqp', /^listeners\.ssl\./, 5671, true],
  ['management', /^management\.ssl\.port$/, 15671, true],
  ['stomp', /^stomp\.listeners\.ssl\./, 61614, true],
  ['stompWs', /^web_stomp\.ssl\.port$/, 15673, true],
]
const DEFINITIONS_KEYS = ['load_definitions', 'management.load_definitions', 'definitions.local.path']
const OTHER_KEYS = /^(default_(user|pass|vhost)|definitions\.import_backend|ssl_options\.(certfile|keyfile|password))$/
const [MQTT, NODES, STREAM] = [
  'MQTT is not supported',
  'tabmq runs no Erlang nodes',
  'the stream protocol is not supported',
]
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
 * @property {import('./kafka.js').Warn} warn
 */

/** @param {Service} service @param {Context} context @returns {import('./queue-service.js').QueueService} */
export function rabbitmqService(service, context) {
  const { name, files } = service
  const settings = rabbitmqSettings(service)
  const pem = ['certfile', 'keyfile'].map((key) => files.read(settings.get(`ssl_options.${key}`) ?? '/'))
  const tls = pairIn(pem.join('\n'), settings.get('ssl_options.password'))
  const { ports, skippedPorts, warnings, amqpPorts } = rabbitmqPorts(service, settings, tls)

  const mounted = definitionPaths(service, settings).flatMap((path) => {
    const text = files.read(path, DEFINITIONS_BYTES_MAX)
    if (text === undefined) warnings.push(`the definitions ${path} of ${name} are not mounted from a file that exists`)
    return text === undefined ? [] : { path: files.locate(path).source ?? path, text }
  })
  const [user, password] = ['default_user', 'default_pass'].map((key) => settings.get(key) || 'guest')
  const vhost = settings.get('default_vhost') || '/'
  const isGuest = user === 'guest' && password === 'guest'
  const isStored = isGuest || !context.hasUsers
  // A data folder may have no guest, so a permission for it comes with the user.
  const isAdded = isStored && !(isGuest && vhost === '/')
  const own = {
    users: isAdded ? [{ name: user, password, tags: 'administrator' }] : [],
    vhosts: vhost === '/' ? [] : [{ name: vhost }],
    permissions: isAdded ? [{ user, vhost, ...ALL }] : [],
  }
  for (const words of service.commands) if (importedBy(words).length > 0) context.setup.mark(words)
  const ofCommands = definitionsOfCommands(service, isStored ? user : undefined, context)
  const isDefined = [...mounted, ...ofCommands].some(({ text }) => definesUser(text, user))
  const fitting = { hosts: service.hosts, ports: amqpPorts, replaced: isStored || isDefined ? undefined : user }
  const definitions = [...mounted, ...ofCommands].map((file) => ({
    ...file,
    text: localDefinitions(file.text, fitting),
  }))

  warnings.push(...missingFiles(service))
  if (user !== 'guest' && isStored && !isDefined && !settings.get('default_pass'))
    warnings.push(`${name} has no password for its default user, so the password is guest`)

  const isUsed = (/** @type {string} */ key) =>
    OTHER_KEYS.test(key) || DEFINITIONS_KEYS.includes(key) || PORTS.some(([, pattern]) => pattern.test(key))
  const idle = [...settings.keys()].filter((key) => !isUsed(key))
  if (idle.length > 0) warnings.push(`these settings of ${name} have no effect here: ${idle.join(', ')}`)
  // With `users`, a port refuses guest, which RabbitMQ would not have created.
  const users = isGuest || isDefined || user.includes(':') ? undefined : { [user]: password }
  return {
    name,
    ports: ports.map((some) => ({ ...some, users, stompDialect: 'rabbitmq' })),
    definitions: [...asFile(name, own), ...definitions],
    hasGuest: user === 'guest',
    skippedPorts,
    warnings,
  }
}

/** @param {Service} service @param {Map<string, string>} settings @param {import('./certificates.js').Tls} [tls] */
function rabbitmqPorts(service, settings, tls) {
  /** @param {boolean} withTls */
  const served = (withTls) =>
    new Map(
      PORTS.filter((row) => row[3] === withTls).flatMap(([kind, pattern, usual]) => {
        const set = [...settings].flatMap(
          ([key, value]) => (pattern.test(key) && Number(value.split(':').at(-1))) || [],
        )
        return (set.length > 0 ? set : [usual]).map((port) => /** @type {const} */ ([port, kind]))
      }),
    )
  const secure = served(true)
  const needsPem = [...secure.keys()].map((port) => [port, 'TLS needs ssl_options.certfile and keyfile'])
  const result = portsOf(service, served(false), { ...UNSUPPORTED, ...Object.fromEntries(needsPem) }, [
    'amqp',
    'management',
  ])
  for (const [inside, kind] of tls ? secure : []) {
    const [port] = service.published()?.get(inside) ?? []
    if (port === undefined) continue
    result.ports.push({ [`${kind}Port`]: port, tls })
    result.skippedPorts = result.skippedPorts.filter(([skipped]) => skipped !== (port || inside))
  }
  const amqpPorts = [...served(false), ...secure].flatMap(([port, kind]) => (kind === 'amqp' ? port : []))
  return { ...result, amqpPorts }
}

/** @param {Service} service @param {Map<string, string>} settings */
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

/** The files of definitions that a command loads. @param {string[]} words */
const importedBy = (words) =>
  /^rabbitmq(ctl|admin) .*import/.test(changeOf(words) ?? '')
    ? flagValues(words, ...(words.includes('--file') ? ['--file'] : ['import_definitions', 'import']))
    : []

/** @param {string} path @param {Record<string, unknown[]>} lists */
function asFile(path, lists) {
  const text = Object.values(lists).flat().length > 0 && jsonOf(lists)
  return text ? [{ path, text }] : []
}

/**
 * @param {Service} service @param {string | undefined} defaultUser @param {Context} context
 * @returns {import('./queue-service.js').Definitions[]}
 */
function definitionsOfCommands(service, defaultUser, { senders, setup, warn }) {
  const accounts = accountsOf(senders.flatMap(({ commands }) => commands))
  const used = new Set(accounts.used)
  /** @param {Service} sender @param {string[]} words @param {string} why */
  function ignore(sender, words, why) {
    setup.mark(words, 'none')
    warn(`ignored the command ${changeOf(words)} of ${sender.name}: ${why}`)
  }
  const all = senders.flatMap((sender) => sender.commands.map((words) => ({ sender, words })))
  const declared = all.flatMap(({ sender, words }) => {
    if (used.has(words)) setup.mark(words)
    if (used.has(words) || (sender === service && importedBy(words).length > 0)) return []
    const [path] = importedBy(words)
    const text = path
      ? sender.files.read(path, DEFINITIONS_BYTES_MAX)
      : asFile('', declaredBy(words, defaultUser) ?? {})[0]?.text
    if (text === undefined) return []
    setup.mark(words)
    return { path: sender.name, text, ignore: (/** @type {string} */ why) => ignore(sender, words, why) }
  })
  const ignoreAccounts = (/** @type {string} */ why) => {
    for (const { sender, words } of all) if (used.has(words)) ignore(sender, words, why)
  }
  return [...asFile(service.name, accounts.lists).map((file) => ({ ...file, ignore: ignoreAccounts })), ...declared]
}
