// The ACLs that the commands of a compose file add, and warnings about those that tabmq may have missed.
import { ACLS_MAX } from '../../../base/index.js'
import { UNKNOWN } from '../compose/shell.js'
import { Unsupported } from './acl-rules.js'
import { kafkaAcls, kafkaAclsFlags } from './kafka-acls.js'
import { rpkAclFlags, rpkAcls } from './rpk-acls.js'
import { unreadScriptsOf } from './selection.js'
import { isPassive } from './setup-commands.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./acl-rules.js').AclEntry} AclEntry */
/** @typedef {import('./acl-rules.js').AclFlags} AclFlags */

/** The most commands that get a warning of their own. */
const WARNINGS_MAX = 20
const WIDENS = 'Clients may have more rights'
const MORE_RIGHTS = `${WIDENS} than in Docker`
const TOOLS = [
  { flagsOf: kafkaAclsFlags, aclsOf: kafkaAcls },
  { flagsOf: rpkAclFlags, aclsOf: rpkAcls },
]

/**
 * Applies only the commands that are sure to run, since a guess could grant a right that production lacks. If another
 * command would take a right away, none is applied, and `unenforced` says why the ports must stay closed.
 * @param {Service[]} services
 * @param {{ setup: import('./setup-commands.js').SetupCommands, foreign: Service[], allowsEveryone: boolean }} context
 *   `foreign`: the brokers of clusters that don't start. `allowsEveryone`: a resource without ACLs is open
 * @param {import('./kafka.js').Warn} warn
 * @returns {{ acls: AclEntry[], unenforced?: string }}
 */
export function setupAcls(services, { setup, foreign, allowsEveryone }, warn) {
  /** @type {Map<string, AclEntry>} */
  const acls = new Map()
  /** @type {Set<string>} */
  const skipped = new Set()
  /** @type {[words: string[], extent: 'all' | 'some' | 'none'][]} */
  const marks = []
  const foreignHosts = new Set(foreign.flatMap(({ hosts }) => hosts))
  const isForeign = (/** @type {string[]} */ words) =>
    words.some((word) => word.split(/[=,]/).some((part) => foreignHosts.has(/^(.*):\d+$/.exec(part)?.[1] ?? '')))
  let total = 0

  /**
   * @param {Service} service
   * @param {string} limit
   * @param {AclFlags['flags']} flags
   * @param {string} cause
   */
  function refusal({ name }, limit, flags, cause) {
    for (const { words } of services.flatMap(callsOf)) setup.mark(words, 'none')
    const command = `a command of ${name} that ${limit} (${textOf(flags)})`
    return { acls: [], unenforced: `tabmq can't apply ${command}: ${cause}` }
  }

  for (const service of services.filter((one) => !foreign.includes(one))) {
    const certain = new Set(service.commands.map(String))
    const calls = callsOf(service)
    for (const { words, flags, unread, mistake, slip, aclsOf } of calls) {
      if (isForeign(words)) continue
      try {
        if (flags.has('remove')) throw new Unsupported('tabmq only adds them')
        if (!certain.has(String(words))) throw new Unsupported("tabmq can't tell whether the script gets there")
        if (unread) throw new Unsupported(unread)
        if (mistake) throw new Error(mistake)
        if ([...flags.values()].join().includes(UNKNOWN))
          throw new Unsupported('only running the script would tell a value')
        const added = total > ACLS_MAX ? [] : aclsOf(flags)
        if ((total += added.length) > ACLS_MAX) throw new Unsupported(`the commands add more than ${ACLS_MAX} ACLs`)
        for (const acl of added) acls.set(JSON.stringify(acl), acl)
        marks.push([words, slip ? 'some' : 'all'])
        if (slip) skipped.add(slipWarning(service, slip, `It adds only these ACLs: ${textOf(flags)}`))
      } catch (error) {
        // A mistake in a denial counts too: in Docker it may end the script before the grants that follow.
        const limit = limitIn(words, flags, allowsEveryone && error instanceof Unsupported)
        if (limit) return refusal(service, limit, flags, error.message)
        // A flag that tabmq can't read may be a denial.
        const risk = unread ? `${MORE_RIGHTS}. ` : allowsEveryone || mistake ? `${WIDENS} than intended. ` : ''
        skipped.add(
          `ignored a command of ${service.name}, because ${error.message}. ${risk}These ACLs may be missing: ${textOf(flags)}`,
        )
        marks.push([words, 'none'])
      }
    }

    for (const { words, flags } of [service.commands, service.inCases].flatMap(brokenCommands).flatMap(callsIn)) {
      const slip = 'a line starts with a flag, so the one before it should end in a backslash, with no space after it'
      if (isForeign(words)) continue
      const limit = limitIn(words, flags, false)
      if (limit) return refusal(service, limit, flags, slip)
      skipped.add(slipWarning(service, slip, `These ACLs may be missing: ${textOf(flags)}`))
    }

    const unread = unreadScriptsOf(service, calls.length > 0)
    if (unread.length > 0)
      warn(
        `any ACLs that ${service.name} adds in ${unread.join(', ')} are missing, because tabmq can't read that. ${MORE_RIGHTS}, or fewer`,
      )
    if (service.isCut || (service.errors.length > 0 && (calls.length > 0 || service.commands.length === 0)))
      warn(
        `tabmq can't read all commands of ${service.name}, so any ACLs that the others add are missing. ${MORE_RIGHTS}, or fewer`,
      )
  }

  // Those come first, because no refusal in the log will point to them.
  const widens = (/** @type {string} */ sentence) => Number(sentence.includes(WIDENS))
  const sentences = [...skipped].sort((a, b) => widens(b) - widens(a))
  for (const sentence of sentences.slice(0, WARNINGS_MAX)) warn(sentence)
  if (skipped.size > WARNINGS_MAX) warn(`ignored ${skipped.size - WARNINGS_MAX} more commands that change ACLs`)
  for (const [words, extent] of marks) setup.mark(words, extent)
  return { acls: [...acls.values()] }
}

/**
 * How a command takes a right away, if it does.
 * @param {string[]} words
 * @param {AclFlags['flags']} flags
 * @param {boolean} allowsEveryone
 */
function limitIn(words, flags, allowsEveryone) {
  const denies = flags.has('deny-principal') || words.some((word) => word.startsWith('--deny'))
  if (flags.has('remove')) return 'removes ACLs'
  if (denies) return 'takes a right away'
  return allowsEveryone ? 'ends allow.everyone.if.no.acl.found for its resources' : undefined
}

/**
 * The warning for a mistake that Docker would follow in the same way.
 * @param {Service} service
 * @param {string} slip
 * @param {string} effect
 */
const slipWarning = ({ name }, slip, effect) =>
  `ignored part of a command of ${name}, as Docker would, because ${slip}. ${WIDENS} than intended, or fewer. ${effect}`

/**
 * The commands whose later lines run as commands of their own, each joined as it was meant.
 * @param {string[][]} commands
 */
function brokenCommands(commands) {
  /** @type {string[][][]} */
  const groups = []
  for (const words of commands)
    if (words[0]?.startsWith('--')) groups.at(-1)?.push(words)
    else groups.push([words])
  return groups.filter((lines) => lines.length > 1).map((lines) => lines.flat())
}

/** @param {Service} service */
const callsOf = ({ commands, inCases }) => [...commands, ...inCases].flatMap(callsIn)

/** @param {string[]} words */
function callsIn(words) {
  if (words.length === 0 || isPassive(words)) return []
  return TOOLS.flatMap(({ flagsOf, aclsOf }) => {
    const call = flagsOf(words)
    return call ? { ...call, words, aclsOf } : []
  })
}

/**
 * The flags that describe a command's ACLs. Its other flags may have a password.
 * @param {AclFlags['flags']} flags
 */
const textOf = (flags) =>
  [...flags]
    .filter(([name]) => !['add', 'remove', 'force'].includes(name))
    .map(([name, values]) => [`--${name}`, ...values].join(' '))
    .join(' ')
    .replaceAll(UNKNOWN, '…') || 'any'
