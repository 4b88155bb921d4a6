// Translates the commands of `rabbitmqctl` and `rabbitmqadmin` into definitions.
import { unescape } from 'node:querystring'
import { UNKNOWN, flagValues } from '../compose/shell.js'
import { changeOf } from './setup-commands.js'

/** @typedef {Record<string, object[]>} Lists of definitions */
/**
 * @typedef {object} Account
 * @property {string} name
 * @property {string} password
 * @property {string} tags
 */

export const ALL = { configure: '.*', write: '.*', read: '.*' }
/**
 * What `rabbitmqadmin declare` makes: the list of the definitions, and the fields.
 * @type {Record<string, string[]>}
 */
const DECLARED = {
  queue: ['queues', 'name', 'durable', 'auto_delete', 'arguments', 'type', 'queue_type'],
  exchange: ['exchanges', 'name', 'type', 'durable', 'auto_delete', 'internal', 'arguments'],
  binding: ['bindings', 'source', 'destination', 'destination_type', 'routing_key', 'arguments'],
  policy: ['policies', 'name', 'pattern', 'definition', 'priority', 'apply-to'],
  vhost: ['vhosts', 'name'],
  user: ['users', 'name', 'password', 'tags'],
  permission: ['permissions', 'vhost', 'user', 'configure', 'write', 'read'],
}
const JSON_FIELDS = ['durable', 'auto_delete', 'internal', 'arguments', 'definition', 'priority']

/**
 * The subcommand of `rabbitmqctl` and its arguments, if all are known.
 * @param {string[]} words
 */
function ctlArguments(words) {
  if (!changeOf(words)?.startsWith('rabbitmqctl')) return []
  const takesValue = /^(-[pnt]|--(vhost|node|timeout|priority|apply-to))$/
  const rest = words.slice(words.findIndex((word) => word.endsWith('rabbitmqctl')) + 1)
  const isKnown = rest.every((word, at) => !word.includes(UNKNOWN) || /^(-n|--node)$/.test(rest[at - 1]))
  return isKnown ? rest.filter((word, at) => !word.startsWith('-') && !takesValue.test(rest[at - 1] ?? '')) : []
}

/**
 * The users and virtual hosts that `rabbitmqctl` adds, and the commands that do so. `used` also has the commands
 * that set a topic permission which their script removes again.
 * @param {string[][][]} scripts the commands of each service
 * @param {Account} [defaultAccount] the default user, which they may change or delete
 */
export function accountsOf(scripts, defaultAccount) {
  const initial = defaultAccount && { ...defaultAccount }
  /** @type {Map<string, Account>} */
  const users = new Map(initial && [[initial.name, initial]])
  /** @type {{ name: string }[]} */
  const vhosts = []
  /** @type {Record<string, string>[]} */
  let permissions = []
  /** @type {Set<string[]>} */
  const used = new Set()
  /** @type {{ words: string[], user: string, vhost: string, exchange: string }[]} */
  let rules = []

  /**
   * Takes back the topic permissions that match. False if there are none.
   * @param {(rule: (typeof rules)[number]) => boolean} matches
   */
  function clearRules(matches) {
    const cleared = rules.filter(matches)
    for (const { words } of cleared) used.add(words)
    rules = rules.filter((rule) => !matches(rule))
    return cleared.length > 0
  }

  /**
   * False if the command is left to `declaredBy`.
   * @param {string[]} words
   */
  function apply(words) {
    const [action, name, ...rest] = ctlArguments(words)
    const [vhost = '/'] = flagValues(words, '-p', '--vhost')
    const user = users.get(name)
    if (action === 'set_topic_permissions') rules.push({ words, user: name, vhost, exchange: rest[0] })
    if (action === 'clear_topic_permissions')
      return clearRules(
        (rule) => rule.user === name && rule.vhost === vhost && rule.exchange === (rest[0] ?? rule.exchange),
      )

    if (action === 'add_user' && rest[0]) users.set(name, user ?? { name, password: rest[0], tags: '' })
    else if (action === 'change_password' && user && rest[0]) user.password = rest[0]
    else if (action === 'delete_user' && user) {
      users.delete(name)
      permissions = permissions.filter((permission) => permission.user !== name)
      clearRules((rule) => rule.user === name)
    } else if (action === 'add_vhost' && name) vhosts.push({ name })
    else if (action === 'set_user_tags' && user) user.tags = rest.join()
    else if (action === 'set_permissions' && rest.length >= 3 && user) {
      if (vhost !== '/') vhosts.push({ name: vhost })
      permissions.push({ user: name, vhost, configure: rest[0], write: rest[1], read: rest[2] })
    } else return false
    return true
  }

  for (const commands of scripts) {
    // The order of two services is not known, so neither takes back a topic permission of the other.
    rules = []
    for (const words of commands) if (apply(words)) used.add(words)
  }

  const all = [...users.values()]
  const lists = {
    users: all.filter((user) => user !== initial),
    vhosts,
    permissions,
  }
  return { lists, used, defaultUser: all.find((user) => user === initial) }
}

/**
 * Returns the definitions that a command declares, for the commands that `accountsOf` does not handle.
 * @param {string[]} words
 * @param {string} [defaultUser] if it is stored
 * @returns {Lists | undefined}
 */
export function declaredBy(words, defaultUser) {
  try {
    return changeOf(words)?.startsWith('rabbitmqadmin') ? declaredByAdmin(words, defaultUser) : declaredByCtl(words)
  } catch {
    // Its JSON is wrong, so it counts among the commands that are ignored.
    return undefined
  }
}

/**
 * Rewords the queue server's refusal of the definitions that stand for a command, since a script has no lists.
 * @param {string} refusal
 */
export const refusalOfCommand = (refusal) =>
  refusal
    .replace(/^\w+\[\d+\] '[^']*': (?=there is no (user|virtual host) )/, '')
    .replace(/Add it to the list (user|vhost)s$/, 'Check the name, or add it first with rabbitmqctl add_$1')

/**
 * The files of definitions that a command loads.
 * @param {string[]} words
 */
export const importedBy = (words) =>
  /^rabbitmq(ctl|admin) .*import/.test(changeOf(words) ?? '')
    ? flagValues(words, ...(words.includes('--file') ? ['--file'] : ['import_definitions', 'import']))
    : []

/**
 * True if a command may be about this user.
 * @param {string[]} words
 * @param {unknown} user
 */
export const mayMentionUser = (words, user) =>
  words.some(
    (word, at) =>
      !/^(-u|--user(name)?)$/.test(words[at - 1]) &&
      (word.includes(UNKNOWN) || word === user || lastNameIn(word) === user),
  )

/**
 * The value of `name=ann`, or the last segment of a URL's path.
 * @param {string} word
 */
const lastNameIn = (word) =>
  word.includes('/api/') ? unescape(word.replace(/\/?(\?.*)?$/, '').replace(/.*\//, '')) : word.split(/[/=]/).at(-1)

/**
 * Keeps only the kinds of definitions that give no access. It is for a command that may not run.
 * @param {string} text
 */
export function withoutAccess(text) {
  try {
    const definitions = JSON.parse(text)
    const kinds = ['vhosts', 'queues', 'exchanges', 'bindings', 'policies', 'parameters']
    return Object.fromEntries(kinds.flatMap((kind) => (definitions[kind] ? [[kind, definitions[kind]]] : [])))
  } catch {
    return {}
  }
}

/**
 * @param {string[]} words
 * @returns {Lists | undefined}
 */
function declaredByCtl(words) {
  const [action, name, ...rest] = ctlArguments(words)
  const [vhost = '/'] = flagValues(words, '-p', '--vhost')
  if (action === 'set_permissions' && rest.length >= 3)
    return { permissions: [{ user: name, vhost, configure: rest[0], write: rest[1], read: rest[2] }] }
  if (action === 'set_topic_permissions' && rest.length >= 3)
    return { topic_permissions: [{ user: name, vhost, exchange: rest[0], write: rest[1], read: rest[2] }] }
  if (action === 'add_vhost' && name) return { vhosts: [{ name }] }
  if (action === 'set_parameter')
    return { parameters: [{ vhost, component: name, name: rest[0], value: JSON.parse(rest[1]) }] }
  if (action !== 'set_policy') return undefined
  const [priority = 0] = flagValues(words, '--priority')
  const [applyTo = 'all'] = flagValues(words, '--apply-to')
  const policy = { vhost, name, pattern: rest[0], definition: JSON.parse(rest[1]) }
  return { policies: [{ ...policy, priority: Number(priority), 'apply-to': applyTo }] }
}

/**
 * Reads `rabbitmqadmin declare`. Its version 1 takes `name=jobs`, and version 2 takes `--name jobs`.
 * @param {string[]} words
 * @param {string} [defaultUser]
 */
function declaredByAdmin(words, defaultUser) {
  const subcommand = changeOf(words)?.split(' ').slice(1) ?? []
  const isNamed = (/** @type {string} */ kind) => subcommand.includes(kind) || subcommand.includes(DECLARED[kind][0])
  const kind = Object.keys(DECLARED).find(isNamed)
  if (!kind || !subcommand.includes('declare')) return undefined

  const [list, ...fields] = DECLARED[kind]
  const rest = words.slice(words.indexOf('declare') + 1)
  /** @type {Record<string, unknown>} */
  const item = { vhost: flagValues(words, '-V', '--vhost')[0] ?? '/' }
  for (const field of fields) {
    const pair = rest.find((word) => word.startsWith(`${field}=`))
    const value = pair?.slice(field.length + 1) ?? flagValues(rest, `--${field.replace('_', '-')}`)[0]
    if (value === undefined) continue
    item[field.replace('queue_', '')] = JSON_FIELDS.includes(field)
      ? JSON.parse(value.replace(/^True$/, 'true').replace(/^False$/, 'false'))
      : value
  }

  // A word that is not known may be a further field.
  const isFlagValue = (/** @type {number} */ at) => rest[at - 1]?.startsWith('-')
  if (Object.values(item).join().includes(UNKNOWN) || rest.some((word, at) => word === UNKNOWN && !isFlagValue(at)))
    return undefined

  const defaults = { binding: { destination_type: 'queue' }, exchange: { type: 'direct' }, user: { tags: '' } }[kind]
  // RabbitMQ gives a new virtual host to the user who adds it.
  const isAddedByDefaultUser = kind === 'vhost' && (flagValues(words, '-u', '--username')[0] ?? 'guest') === defaultUser
  return {
    [list]: [{ ...defaults, ...item }],
    ...(isAddedByDefaultUser && { permissions: [{ user: defaultUser, vhost: item.name, ...ALL }] }),
  }
}
