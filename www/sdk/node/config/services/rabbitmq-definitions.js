// Reads RabbitMQ's definitions, and adapts those of a Compose service to tabmq, which runs outside the container.
import { createHash } from 'node:crypto'

/** @typedef {{ [field: string]: unknown, value?: Record<string, unknown> }} Item */

const PERMISSION_LISTS = ['permissions', 'topic_permissions']
const URI = /^(amqps?:\/\/)(?:([^/?]*)@)?([^/?:@]+)(?::(\d+))?([/?].*)?$/is

/**
 * Parses definitions. Returns undefined for invalid JSON, which the queue server reports.
 * @param {string} text
 * @returns {Record<string, unknown> | undefined}
 */
export function parseDefinitions(text) {
  try {
    return Object(JSON.parse(text.replace(/^\ufeff/, '')))
  } catch {
    return undefined
  }
}

/**
 * Serializes definitions. Returns undefined if they are nested too deeply, which the queue server reports.
 * @param {object} definitions
 */
export function jsonOf(definitions) {
  try {
    return JSON.stringify(definitions)
  } catch {
    return undefined
  }
}

/**
 * @param {Record<string, unknown> | undefined} definitions
 * @param {string} list
 * @returns {Item[]}
 */
const itemsOf = (definitions, list) => (Array.isArray(definitions?.[list]) ? definitions[list].map(Object) : [])

/** @param {{ text: string }[]} files */
export const usersIn = (files) => files.flatMap(({ text }) => itemsOf(parseDefinitions(text), 'users'))

/**
 * True for RabbitMQ's default user: guest with the password guest.
 * @param {Item} user
 */
export const isUsualGuest = (user) => user.name === 'guest' && hasPassword(user, 'guest')

/**
 * Checks a user's password here, because no queue server is running yet. RabbitMQ's `password_hash` is a salt of 4
 * bytes, followed by the digest of that salt and the password.
 * @param {Item} user
 * @param {string} expected
 */
export function hasPassword({ password, password_hash: encoded }, expected) {
  if (password !== undefined) return password === expected
  const hash = Buffer.from(typeof encoded === 'string' ? encoded : '', 'base64')
  const hashed = (/** @type {string} */ algorithm) => createHash(algorithm).update(hash.subarray(0, 4)).update(expected)
  return ['sha256', 'sha512', 'md5'].some((algorithm) => hashed(algorithm).digest().equals(hash.subarray(4)))
}

/**
 * True if the files define users, but not guest with the password guest.
 * @param {{ text: string }[]} files
 */
export function replacesGuest(files) {
  const users = usersIn(files)
  return users.length > 0 && !users.some(isUsualGuest)
}

/**
 * True if the definitions declare the user, or give it a permission.
 * @param {string} text
 * @param {string} user
 */
export const needsUser = (text, user) =>
  usersIn([{ text }]).some(({ name }) => name === user) ||
  PERMISSION_LISTS.some((list) => itemsOf(parseDefinitions(text), list).some((item) => item.user === user))

/**
 * True if the definitions limit one of these users, by a topic permission or by less than all permissions.
 * @param {string} text
 * @param {{ name?: unknown }[]} users
 */
export function restrictsAny(text, users) {
  const names = new Set(users.map(({ name }) => name))
  const definitions = parseDefinitions(text)
  const isPartial = (/** @type {Item} */ { configure, write, read }) =>
    [configure, write, read].some((pattern) => !/^\^?\.[*+]?\$?$/.test(String(pattern)))
  const limits = [
    ...itemsOf(definitions, 'topic_permissions'),
    ...itemsOf(definitions, 'permissions').filter(isPartial),
  ]
  return limits.some(({ user }) => names.has(user))
}

/**
 * Points the shovels that connect to this service at localhost, and removes the permissions of a replaced default user.
 * @param {string} text
 * @param {{ hosts: string[], ports: number[], replaced?: string }} service
 *   - `ports`: the AMQP ports inside the container
 *   - `replaced`: the default user, if `--user` replaces it
 */
export function localDefinitions(text, { hosts, ports, replaced }) {
  const definitions = parseDefinitions(text)
  if (!definitions) return text
  const before = jsonOf(definitions)
  const serviceHosts = new Set([...hosts, 'localhost', '127.0.0.1'].map((host) => host.toLowerCase()))

  /**
   * @param {unknown} uri
   * @returns {unknown}
   */
  function localUri(uri) {
    const [, scheme, login, host, port, rest = ''] = (typeof uri === 'string' && URI.exec(uri)) || []
    if (!host || !serviceHosts.has(host.toLowerCase()) || (port && !ports.includes(Number(port)))) return uri
    if (replaced !== undefined && login?.split(':')[0] === encodeURIComponent(replaced)) return scheme + rest
    return `${scheme}${login === undefined ? '' : `${login}@`}localhost${rest}`
  }

  for (const { component, value } of itemsOf(definitions, 'parameters'))
    for (const key of component === 'shovel' ? ['src-uri', 'dest-uri'] : [])
      if (value?.[key]) value[key] = Array.isArray(value[key]) ? value[key].map(localUri) : localUri(value[key])

  for (const list of replaced === undefined ? [] : PERMISSION_LISTS) {
    const items = definitions[list]
    if (Array.isArray(items)) definitions[list] = items.filter((item) => item?.user !== replaced)
  }

  const after = jsonOf(definitions)
  return after === before ? text : (after ?? text)
}
