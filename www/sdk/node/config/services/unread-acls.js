// Finds what may change Kafka's ACLs in a service, apart from the calls that tabmq understands. SECURITY.md says what
// this can't find.
import { statSync } from 'node:fs'
import { posix } from 'node:path'
import { withoutCommentLines } from '../comments.js'
import { UNKNOWN } from '../compose/shell.js'
import { withUnknownPrints } from '../compose/shell-text.js'
import { isPassive } from './setup-commands.js'
import { SOURCE, hasTools, isPath, unreadPartOf } from './unread-setup.js'

/** @typedef {import('../compose/service.js').Service} Service */

/** How Kafka's tools, client libraries, Terraform and the REST proxy may take a right away. */
const LIMITS_RIGHTS =
  /deny-(princ|role)|kafka-acl[^]{0,300}--remove|\bacl (delete|.{0,300}--deny)|(create|delete)_?acls|kafka_acl\b|\/clusters\/[^\s/]*\/acls/i
const GRANTS_RIGHTS = /allow-(princ|role)/
const SETS_UP = /(?<![a-z])acls?(?![a-z])|kafka.{0,99}(init|setup)|(init|setup).{0,99}kafka/i
const KCAT = /(^|[/-])k(afka)?cat$/
/** The tools of which tabmq knows whether a call changes ACLs. */
const KNOWN_TOOL =
  /(^|\/)(kafka-(acls|topics|configs|storage|server-start|(console-)?(producer|consumer)[a-z-]*)(\.sh)?|rpk|cub)$/
/** Besides sources, these may be run. A name without an extension may be a script or a Makefile. */
const SCRIPT = /\.((ba)?sh|mk|tf)$|\/[^./]+$/
const SOURCE_BYTES_MAX = 10 << 20

/**
 * A clause that follows "because". It is for a program that tabmq can't see, or for a text that mentions a change of
 * ACLs and that tabmq has not read as a call.
 * @param {Service} service
 * @param {{ isBroker: boolean, calls: { words: string[] }[], scriptTexts: Set<string>, allowsEveryone: boolean }}
 *   context `calls`: those that tabmq understands. `scriptTexts`: the scripts that were read for any service
 * @returns {string | undefined}
 */
export function unreadRulesOf(service, { isBroker, calls, scriptTexts, allowsEveryone }) {
  const { name, images, env, healthcheck, passedOn } = service
  const understood = new Set(calls.map(({ words }) => String(words)))
  const isKnown = (/** @type {string[]} */ words) =>
    words.some((word) => KNOWN_TOOL.test(word) || KCAT.test(word)) || understood.has(String(words))
  const programs = service.programs.filter((words) => !isPassive(words))
  const unknown = programs.filter((words) => !isKnown(words))

  // Where one lost grant opens a topic to everyone, any job may be the one that protects it.
  const maySetUp =
    hasTools(service) ||
    [[name, ...images], ...programs].some((words) => isKnown(words) || words.some((word) => SETS_UP.test(word))) ||
    (allowsEveryone && !service.published()?.size)
  const unread = unreadPartOf(service, maySetUp)
  if (unread) return unread

  const changesAcls = (/** @type {string} */ text) =>
    LIMITS_RIGHTS.test(text) || (allowsEveryone && GRANTS_RIGHTS.test(text))
  const mentionsChange = (/** @type {string} */ text) => changesAcls(withoutCommentLines(text))
  const given = {
    'the healthcheck': [healthcheck],
    'a text in a script': passedOn,
    // The calls have got what they need of them.
    'the variables': calls.length > 0 ? [] : [...env].flat(),
  }
  const [part] = Object.entries(given).find(([, texts]) => texts.some(mentionsChange)) ?? []
  if (part) return `tabmq can't apply ${part} of ${name}`
  const path = filesOf(service, programs, unknown).find((one) => {
    const text = searchedText(service.files, one)
    return text === undefined ? SOURCE.test(one) : !scriptTexts.has(withUnknownPrints(text)) && mentionsChange(text)
  })
  if (path) return `tabmq can't apply the file ${path} of ${name}`

  // A service that is named for Kafka's setup and calls no known tool does that in some other way.
  const isOpaque =
    !isBroker &&
    [name, ...images].some((word) => SETS_UP.test(word)) &&
    unknown.length === programs.length &&
    !images.some((image) => KCAT.test(image))
  if (isOpaque && service.programs.length === 0) return `tabmq can't read what the image of ${name} runs`
  // A command that starts with a dash is the rest of a call whose line lacks a backslash.
  const isStray = (/** @type {string[]} */ words) =>
    isOpaque || (calls.length > 0 && /^\p{Pd}/u.test(words[0])) || changesAcls(words.join(' '))
  const [program] = unknown.find(isStray) ?? []
  // The rest may be a password.
  return program && `tabmq can't read the command ${/^[^\s=]*/.exec(program.replaceAll(UNKNOWN, '…'))} of ${name}`
}

/**
 * The programs among the files that a service mounts or names, and all files that it names to unknown programs.
 * Subfolders are left out, since they have its libraries.
 * @param {Service} service
 * @param {string[][]} programs
 * @param {string[][]} unknown
 */
function filesOf({ files }, programs, unknown) {
  const paths = unknown
    .flat()
    .map((word) => word.replace(/^-[\w-]+=/, ''))
    .filter(isPath)
  const names = [...programs.flat().filter((word) => SOURCE.test(word)), ...paths].map((name) => posix.normalize(name))
  const named = [...new Set(names)].flatMap((word) => files.find(word))
  const mounted = files.targets.flatMap((target) => {
    try {
      return files.has(target) ? target : files.locate(target).source ? files.filesIn(target) : []
    } catch {
      // A database's folder often belongs to another user.
      return []
    }
  })
  return [...new Set([...named, ...mounted.filter((path) => SOURCE.test(path) || SCRIPT.test(path))])]
}

/**
 * A file's text as the reader of scripts gets it, '' for a binary file, and undefined if it can't be read.
 * @param {Service['files']} files
 * @param {string} path
 */
function searchedText(files, path) {
  try {
    // A monitor may mount /proc, whose files have no size and may never end.
    const { source } = files.locate(path)
    if (source && statSync(source).size === 0) return ''
    const bytes = files.bytes(path, SOURCE_BYTES_MAX)
    return !SOURCE.test(path) && bytes?.includes(0) ? '' : new TextDecoder().decode(bytes).replace(/\r\n?/g, '\n')
  } catch {
    return undefined
  }
}
