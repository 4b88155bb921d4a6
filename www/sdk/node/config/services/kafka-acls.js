// The ACLs that a call of `kafka-acls` adds. It follows Kafka's AclCommand, and refuses what that tool refuses.
import { ResourcePatternTypes } from '../../../base/index.js'
import { UNKNOWN } from '../compose/shell.js'
import { PRINCIPAL_FLAGS, RESOURCES, RESOURCE_FLAGS, aclsOf, operationNamed, patternTypeIn } from './acl-rules.js'

/** @typedef {import('./acl-rules.js').AclFlags} AclFlags */

const TOOL = /(^|\/)kafka-acls(\.sh|\.bat)?$|\.AclCommand$/
const SWITCHES = ['add', 'remove', 'list', 'cluster', 'producer', 'consumer', 'idempotent', 'force', 'help', 'version']
const OPTIONAL_VALUE = ['command-config', 'principal']
/** How the tool connects. The last three are those of clusters with ZooKeeper. */
const CONNECTION = [
  'bootstrap-server',
  'bootstrap-controller',
  'command-config',
  'authorizer',
  'authorizer-properties',
  'zk-tls-config-file',
]
const FLAGS = [
  ...new Set([...SWITCHES, ...OPTIONAL_VALUE, ...CONNECTION, ...RESOURCE_FLAGS, ...PRINCIPAL_FLAGS]),
  'operation',
  'resource-pattern-type',
]
/** Editors put these in place of two hyphens. */
const WRONG_DASH = /^(?!-)[\p{Pd}−]/u

/**
 * Returns the flags of a call that is meant to change ACLs, and undefined for any other command.
 * @param {string[]} words
 * @returns {AclFlags | undefined}
 */
export function kafkaAclsFlags(words) {
  const named = words.findIndex((word) => TOOL.test(word))
  const has = (/** @type {RegExp} */ flag) => words.some((word) => flag.test(word))
  const isForAcls = has(/^--(allow|deny)-principal\b/) || (has(/^--remove$/) && has(/^--bootstrap-/))
  const isHidden = words[0].includes(UNKNOWN) && isForAcls
  if (named < 0 && !isHidden) return undefined

  /** @type {AclFlags} */
  const call = { flags: new Map() }
  const { flags } = call
  let previous = ''
  for (let at = Math.max(named, 0) + 1; at < words.length && words[at] !== '--'; at++) {
    const [, given, attached] = /^--?([^=]+)(?:=(.*))?$/s.exec(words[at]) ?? []
    if ((given ?? words[at]).includes(UNKNOWN)) call.unread ??= 'only running the script would tell all its flags'
    if (WRONG_DASH.test(words[at])) call.unread ??= 'a flag starts with a dash in place of --'
    // The tool ignores a word that belongs to no flag. Many scripts give --cluster a name, although there is only one.
    if (given === undefined) {
      if (words[at].trim() && previous !== 'cluster')
        call.slip ??= `a word${previous && ` after --${previous}`} belongs to no flag`
      previous = ''
      continue
    }

    // A flag may be shortened while it is unambiguous.
    const [name, other] = FLAGS.includes(given) ? [given] : FLAGS.filter((flag) => flag.startsWith(given))
    previous = other ? '' : (name ?? '')
    if (!name || other) {
      // Another version of the tool may accept it.
      call.unread ??= 'it has an unknown or ambiguous flag'
      continue
    }
    const values = flags.getOrInsert(name, [])
    if (SWITCHES.includes(name)) continue
    const isOptional = OPTIONAL_VALUE.includes(name)
    const value = attached ?? (isOptional && words[at + 1]?.startsWith('-') ? undefined : words[++at])
    if (value !== undefined) values.push(name === 'transactional-id' ? value : value.trim())
    else if (!isOptional) call.mistake ??= `--${name} has no value`
  }

  for (const name of CONNECTION) flags.delete(name)
  if (named < 0 && !flags.has('add')) call.unread ??= 'only running the script would tell all its flags'
  if (!['add', 'remove', 'list'].some((action) => flags.has(action)) && flags.size > 0)
    call.mistake ??= 'it has no action, such as --add'

  const changes = flags.has('add') || flags.has('remove') || ((call.unread ?? call.mistake) && !flags.has('list'))
  return changes && !flags.has('help') && !flags.has('version') ? call : undefined
}

/**
 * Throws if the tool would refuse the flags.
 * @param {AclFlags['flags']} flags
 */
export function kafkaAcls(flags) {
  const has = (/** @type {string[]} */ ...names) => names.some((name) => flags.has(name))
  const hasRole = has('producer', 'consumer')
  const refusal = [
    has('list', 'principal') && 'it mixes --add with flags for listing',
    hasRole && has('operation', 'deny-principal', 'deny-host') && 'a role takes neither --operation nor a denial',
    hasRole && !has('topic') && 'a role needs --topic',
    has('idempotent') && !has('producer') && '--idempotent needs --producer',
    has('consumer') && !has('group') && '--consumer needs --group',
    has('consumer') &&
      !has('producer') &&
      has('cluster', 'transactional-id') &&
      '--consumer takes neither --cluster nor --transactional-id',
  ].find(Boolean)
  if (refusal) throw new Error(refusal)
  if (hasRole) return aclsOf(flags, grantsOfRoles(flags))

  const operations = (flags.get('operation') ?? ['All']).map(operationNamed)
  // The tool ignores --cluster in a command for prefixes.
  const kinds = RESOURCE_FLAGS.filter(
    (flag) => has(flag) && (flag !== 'cluster' || patternTypeIn(flags) === ResourcePatternTypes.LITERAL),
  )
  for (const flag of kinds)
    if (!operations.every((name) => name === 'ALL' || RESOURCES[flag].has.includes(name)))
      throw new Error(`one of its operations does not apply to --${flag}`)
  return aclsOf(
    flags,
    kinds.map((flag) => ({ flag, operations })),
  )
}

/** @param {AclFlags['flags']} flags */
function grantsOfRoles(flags) {
  /** @type {import('./acl-rules.js').Grant[]} */
  const grants = []
  if (flags.has('producer'))
    grants.push(
      { flag: 'topic', operations: ['WRITE', 'DESCRIBE', 'CREATE'] },
      { flag: 'transactional-id', operations: ['WRITE', 'DESCRIBE'] },
    )
  if (flags.has('idempotent')) grants.push({ flag: 'cluster', operations: ['IDEMPOTENT_WRITE'] })
  if (flags.has('consumer'))
    grants.push({ flag: 'topic', operations: ['READ', 'DESCRIBE'] }, { flag: 'group', operations: ['READ'] })
  return grants
}
