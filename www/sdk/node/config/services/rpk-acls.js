// The ACLs that a call of Redpanda's `rpk security acl create` adds.
import { UNKNOWN } from '../compose/shell.js'
import { PRINCIPAL_FLAGS, RESOURCE_FLAGS, aclsOf, operationNamed } from './acl-rules.js'
import { changeOf } from './setup-commands.js'

/** @typedef {import('./acl-rules.js').AclFlags} AclFlags */

const LISTS = ['topic', 'group', 'transactional-id', 'operation', 'resource-pattern-type', ...PRINCIPAL_FLAGS]
const CONNECTION =
  /^(X|brokers|user|password|sasl-mechanism|config|config-opt|profile|api-urls|tls-(cert|key|truststore))$/
const IGNORED_SWITCHES = /^(v|verbose|tls-enabled|no-confirm)$/

/**
 * Returns the flags of a call that changes ACLs, and undefined for any other command.
 * @param {string[]} words
 * @returns {AclFlags | undefined}
 */
export function rpkAclFlags(words) {
  const [, verb] = /^rpk acl (create|delete)$/.exec(changeOf(words) ?? '') ?? []
  if (!verb) return undefined

  /** @type {AclFlags} */
  const call = { flags: new Map(verb === 'delete' ? [['remove', []]] : []) }
  // Compose files for Redpanda put a flag and its value into one item, which the image splits.
  const parts = words.flatMap((word) => (/^(-[\w-]+|rpk|security|acl|create)\s/.test(word) ? word.split(/\s+/) : word))
  for (let at = parts.indexOf(verb) + 1; at < parts.length; at++) {
    const [, name = '', attached] = /^--?([\w-]+)(?:=(.*))?$/s.exec(parts[at]) ?? []
    if (name === 'cluster' && attached === undefined) call.flags.set(name, [])
    else if (LISTS.includes(name)) {
      const values = (attached ?? parts[++at] ?? '').split(',')
      call.flags.set(name, (call.flags.get(name) ?? []).concat(values))
    } else if (CONNECTION.test(name)) at += attached === undefined ? 1 : 0
    else if (parts[at].includes(UNKNOWN)) call.unread ??= 'only running the script would tell all its flags'
    else if (!IGNORED_SWITCHES.test(name)) call.unread ??= "it has a flag that tabmq doesn't know, such as a role's"
  }
  return call
}

/**
 * Throws if the flags give no ACL, or one that Kafka doesn't have.
 * @param {AclFlags['flags']} given
 */
export function rpkAcls(given) {
  const flags = new Map(given)
  for (const name of ['allow-principal', 'deny-principal']) {
    const principals = (given.get(name) ?? []).map((one) => (one.includes(':') ? one : `User:${one}`))
    if (!principals.every((one) => /^User:[^"]*$/.test(one))) throw new Error('a principal is not a plain user')
    flags.set(name, principals)
  }
  const operations = (flags.get('operation') ?? []).map((text) => operationNamed(text.replace(/[._-]/g, '')))
  return aclsOf(
    flags,
    RESOURCE_FLAGS.filter((flag) => flags.has(flag)).map((flag) => ({ flag, operations })),
  )
}
