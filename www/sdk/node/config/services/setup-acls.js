// The ACLs that the commands of a compose file add.
import { ACLS_MAX } from '../../../base/index.js'
import { UNKNOWN } from '../compose/shell.js'
import { kafkaAcls, kafkaAclsFlags } from './kafka-acls.js'
import { rpkAclFlags, rpkAcls } from './rpk-acls.js'
import { isPassive } from './setup-commands.js'
import { unreadRulesOf } from './unread-acls.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./acl-rules.js').AclEntry} AclEntry */
/** @typedef {import('./acl-rules.js').AclFlags} AclFlags */

/** The most commands that get a warning of their own. */
const WARNINGS_MAX = 20
const TOOLS = [
  { flagsOf: kafkaAclsFlags, aclsOf: kafkaAcls },
  { flagsOf: rpkAclFlags, aclsOf: rpkAcls },
]

/**
 * One rule decides: what tabmq can't read or apply keeps the ports closed, unless it can only grant a right. Then no
 * ACL is applied, so that a data folder doesn't keep grants without their limits, and `unenforced` says why.
 * @param {Service[]} services
 * @param {{ setup: import('./setup-commands.js').SetupCommands, brokers: Service[], foreign: Service[],
 *   allowsEveryone: boolean }} context
 *   `foreign`: the brokers of clusters that don't start. `allowsEveryone`: a resource is open until it has an ACL, so
 *   each grant takes a right from the others
 * @param {import('./kafka.js').Warn} warn
 * @returns {{ acls: AclEntry[], unenforced?: string }}
 */
export function setupAcls(services, { setup, brokers, foreign, allowsEveryone }, warn) {
  const foreignHosts = new Set(foreign.flatMap(({ hosts }) => hosts))
  const isForeign = (/** @type {string[]} */ words) =>
    words.some((word) => word.split(/[=,]/).some((part) => foreignHosts.has(/^(.*):\d+$/.exec(part)?.[1] ?? '')))
  /** @param {string} unenforced */
  function closed(unenforced) {
    for (const { words } of services.flatMap(callsOf)) setup.mark(words, 'none')
    return { acls: [], unenforced }
  }

  /** @type {Map<string, AclEntry>} */
  const acls = new Map()
  /** @type {Set<string>} */
  const warnings = new Set()
  const scriptTexts = new Set(services.flatMap((service) => service.scriptTexts))
  let total = 0
  for (const service of services.filter((one) => !foreign.includes(one))) {
    const certain = new Set(service.commands.map(String))
    const calls = callsOf(service)
    for (const { words, flags, unread, mistake, slip, aclsOf } of calls) {
      if (isForeign(words)) continue
      let flaw = slip
      try {
        if (flags.has('remove')) throw new Error('tabmq only adds ACLs')
        if (!certain.has(String(words))) throw new Error("tabmq can't tell whether the script gets there")
        if (unread ?? mistake) throw new Error(unread ?? mistake)
        if ([...flags.values()].join().includes(UNKNOWN)) throw new Error('only running the script would tell a value')
        const added = total > ACLS_MAX ? [] : aclsOf(flags)
        if ((total += added.length) > ACLS_MAX) throw new Error(`the commands add more than ${ACLS_MAX} ACLs`)
        for (const acl of added) acls.set(JSON.stringify(acl), acl)
        setup.mark(words, slip ? 'some' : 'all')
      } catch (error) {
        flaw = error.message
        setup.mark(words, 'none')
      }
      if (!flaw) continue

      const command = `a command of ${service.name} (${textOf(flags)})`
      const onlyGrants = !allowsEveryone && !unread && ![...flags.keys()].some((name) => /^(remove|deny-)/.test(name))
      if (!onlyGrants) return closed(`tabmq can't apply ${command}, which could take a right away: ${flaw}`)
      warnings.add(`ACLs may be missing from ${command}, because ${flaw}`)
    }

    const unread = unreadRulesOf(service, { isBroker: brokers.includes(service), calls, scriptTexts, allowsEveryone })
    if (unread) return closed(`${unread}, which could take a right away`)
  }

  for (const sentence of [...warnings].slice(0, WARNINGS_MAX)) warn(sentence)
  if (warnings.size > WARNINGS_MAX) warn(`ignored ${warnings.size - WARNINGS_MAX} more commands that add ACLs`)
  return { acls: [...acls.values()] }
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
    .filter(([name]) => !['add', 'force'].includes(name))
    .map(([name, values]) => [`--${name}`, ...values].join(' '))
    .join(' ')
    .replaceAll(UNKNOWN, '…') || 'any'
