// Tells which setup commands could take a right from a user of RabbitMQ.
import { DEFINITIONS_BYTES_MAX } from '../compose/service.js'
import { UNKNOWN, flagValues } from '../compose/shell.js'
import { mayMentionUser } from './rabbitmq-commands.js'
import { hasPassword, parseDefinitions, restrictsAny, usersIn } from './rabbitmq-definitions.js'
import { changeOf, isPassive } from './setup-commands.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {{ name?: unknown, password?: unknown }} User */

/** The subcommands of `rabbitmqctl`, which may be spelt with hyphens. Its own name may be hidden or misspelt. */
const CTL_LIMITS =
  /^(delete.user|(clear|change).password|(clear|set).permissions(.globally)?|set.(topic.permissions|user.tags))$/
const OTHER_LIMITS = /^rabbitmqadmin .*(user|permission)|\/api\/(users|permissions)$/
const IMPORTS = /^rabbitmq(ctl|admin) .*import|\/api\/definitions$/

/**
 * True if a command could take a right from one of these users.
 * @param {string[]} words
 * @param {Service} sender
 * @param {User[]} users
 * @param {string[]} applied the texts of the definitions that tabmq loads
 */
export function mayLimit(words, { files }, users, applied) {
  if (users.length === 0 || isPassive(words)) return false
  const change = changeOf(words) ?? ''
  if (IMPORTS.test(change)) {
    // Any word may have the definitions, or name their file.
    const texts = words
      .map((word) => /\{.*/s.exec(word)?.[0] ?? files.read(word.replace(/^.*[@=]|^-\w*T/, ''), DEFINITIONS_BYTES_MAX))
      .filter((text) => text !== undefined)
      .filter((text) => !text.includes(UNKNOWN) && parseDefinitions(text))
    const passwords = new Map(users.map(({ name, password }) => [name, password]))
    const changesLogin = (/** @type {Record<string, unknown>} */ one) =>
      passwords.has(one.name) && !hasPassword(one, String(passwords.get(one.name)))
    const limits = (/** @type {string} */ text) => restrictsAny(text, users) || usersIn([{ text }]).some(changesLogin)
    return texts.length === 0 || texts.some((text) => !applied.includes(text) && limits(text))
  }
  if (words.some((word) => word.includes('/topic-permissions/')))
    return words.some((word) => /PUT$|^-\w*T|^--upload-file/.test(word) || word === UNKNOWN)

  // Nobody has a right in a virtual host that tabmq doesn't create.
  const [vhost = ''] = [
    ...flagValues(words, '-p'),
    ...words.flatMap((word) => /\/api\/permissions\/([^/]+)/.exec(word)?.[1] ?? []),
  ]
  if (/[_/]permissions$/.test(change) && /^[\w.-]+$/.test(vhost) && !applied.some((text) => text.includes(vhost)))
    return false
  const limits = OTHER_LIMITS.test(change) || words.some((word) => CTL_LIMITS.test(word))
  return limits && users.some((user) => mayMentionUser(words, user.name) && !onlyGrants(words, user))
}

/**
 * True for all permissions, the highest tag, or the same password, as in `add_user … || change_password …`.
 * @param {string[]} words
 * @param {User} user
 */
const onlyGrants = (words, { name, password }) =>
  words.slice(-3).every((word) => /^(\w+=)?\^?\.\*\$?$/.test(word)) ||
  words.some((word) => word.match(/"(configure|write|read)": ?"\.\*"/g)?.length === 3) ||
  (words.includes('set_user_tags') && words.includes('administrator')) ||
  ['change_password', name, password].every((one, at) => one === words.at(at - 3))
