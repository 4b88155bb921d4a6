// A RabbitMQ service: its ports, its default user and virtual host, and its definitions.
import { UNKNOWN, flagValues } from '../compose/shell.js'
import { pairIn } from './certificates.js'
import { portsOf } from './queue-service.js'
import { rabbitmqSettings } from './rabbitmq-conf.js'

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
const ALL = { configure: '.*', write: '.*', read: '.*' }

/** @param {Service} service @param {string[][]} commands of all services @returns {import('./queue-service.js').QueueService} */
export function rabbitmqService(service, commands) {
  const { name, files } = service
  const settings = rabbitmqSettings(service)
  const pem = ['certfile', 'keyfile'].map((key) => files.read(settings.get(`ssl_options.${key}`) ?? '/'))
  const tls = pairIn(pem.join('\n'), settings.get('ssl_options.password'))
  const { ports, skippedPorts, warnings } = rabbitmqPorts(service, settings, tls)

  const mounted = definitionPaths(service, settings).flatMap((path) => {
    const text = files.read(path, DEFINITIONS_BYTES_MAX)
    if (text === undefined) warnings.push(`the definitions ${path} of ${name} are not mounted from a file that exists`)
    return text === undefined ? [] : { path: files.locate(path).source ?? path, text }
  })
  const [user, password] = ['default_user', 'default_pass'].map((key) => settings.get(key) || 'guest')
  const vhost = settings.get('default_vhost') || '/'
  const isDefined = mounted.some(({ text }) => usersIn(text).includes(user))
  const isGuest = user === 'guest' && password === 'guest'
  const own = {
    users: isGuest ? [] : [{ name: user, password, tags: 'administrator' }],
    vhosts: vhost === '/' ? [] : [{ name: vhost }],
    permissions: isGuest && vhost === '/' ? [] : [{ user, vhost, ...ALL }],
  }
  const asFile = (/** @type {Record<string, unknown[]>} */ lists) =>
    Object.values(lists).flat().length > 0 ? [{ path: name, text: JSON.stringify(lists) }] : []

  const isUsed = (/** @type {string} */ key) =>
    OTHER_KEYS.test(key) || DEFINITIONS_KEYS.includes(key) || PORTS.some(([, pattern]) => pattern.test(key))
  const idle = [...settings.keys()].filter((key) => !isUsed(key))
  if (idle.length > 0) warnings.push(`these settings of ${name} have no effect here: ${idle.join(', ')}`)
  // With `users`, a port refuses guest, which RabbitMQ would not have created.
  const users = isGuest || isDefined || user.includes(':') ? undefined : { [user]: password }
  return {
    name,
    ports: ports.map((some) => ({ ...some, users, stompDialect: 'rabbitmq' })),
    definitions: [...asFile(own), ...mounted, ...asFile(ofRabbitmqctl(commands))],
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
  return result
}

/** @param {Service} service @param {Map<string, string>} settings */
function definitionPaths({ files, commands }, settings) {
  const imported = commands.flatMap((words) =>
    words.some((word) => /rabbitmq(ctl|admin)$/.test(word)) ? flagValues(words, 'import_definitions', 'import') : [],
  )
  const named = [...DEFINITIONS_KEYS.flatMap((key) => settings.get(key)?.replace(/^"|"$/g, '') || []), ...imported]
  // The official image has loaded this file without being told to.
  if (named.length === 0) return ['/etc/rabbitmq/definitions.json'].filter((path) => files.has(path))
  return [...new Set(named)].flatMap((path) => {
    const inFolder = files.filesIn(path).filter((one) => one.endsWith('.json'))
    return inFolder.length > 0 ? inFolder : path
  })
}

/** @param {string} definitions @returns {unknown[]} */
function usersIn(definitions) {
  try {
    return JSON.parse(definitions).users.map((/** @type {{ name: unknown }} */ user) => user.name)
  } catch {
    // The queue server says what is wrong with them.
    return []
  }
}

/** The users and virtual hosts that `rabbitmqctl` adds, as definitions. @param {string[][]} commands */
function ofRabbitmqctl(commands) {
  /** @type {Map<string, { name: string, password: string, tags: string }>} */ const users = new Map()
  /** @type {{ name: string }[]} */ const vhosts = []
  const permissions = []
  for (const words of commands) {
    const at = words.findIndex((word) => word.endsWith('rabbitmqctl'))
    if (at < 0 || words.some((word) => word.includes(UNKNOWN))) continue
    const [action, name, ...rest] = words
      .slice(at + 1)
      .filter((word, index, all) => !/^(-|\d?>)/.test(word) && !/^(-[pn]|--vhost|--node)$/.test(all[index - 1] ?? ''))
    const user = users.get(name)
    if (action === 'add_user' && rest[0]) users.set(name, { name, password: rest[0], tags: '' })
    else if (action === 'add_vhost' && name) vhosts.push({ name })
    else if (action === 'set_user_tags' && user) user.tags = rest.join()
    else if (action === 'set_permissions' && rest.length >= 3 && (user || name === 'guest')) {
      const [vhost = '/'] = flagValues(words, '-p', '--vhost')
      if (vhost !== '/') vhosts.push({ name: vhost })
      permissions.push({ user: name, vhost, configure: rest[0], write: rest[1], read: rest[2] })
    }
  }
  return { users: [...users.values()], vhosts, permissions }
}
