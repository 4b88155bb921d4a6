// Finds the topic permissions in the setup commands that tabmq doesn't apply. Without one, its user would get all keys.
import { DEFINITIONS_BYTES_MAX } from '../compose/service.js'
import { UNKNOWN, flagValues } from '../compose/shell.js'
import { importedBy, mayMentionUser } from './rabbitmq-commands.js'
import { parseDefinitions, restrictsAny } from './rabbitmq-definitions.js'
import { changeOf, isPassive } from './setup-commands.js'

/** @typedef {import('../compose/service.js').Service} Service */

const SHOWS_RULE = /"topic_permissions"\s*:\s*\[\s*\{/

/**
 * `lacksRules` is true if a command shows a rule that may be for one of the users. `unreadImports` names the commands
 * that import definitions which tabmq can't read.
 * @param {string[][]} unapplied
 * @param {Service[]} senders the services that run these commands
 * @param {{ name?: unknown }[]} users
 */
export function missingTopicPermissions(unapplied, senders, users) {
  const isUnapplied = new Set(unapplied)
  const imports = senders.flatMap((sender) =>
    [...sender.commands, ...sender.inCases]
      .filter((words) => isUnapplied.has(words) && isImport(words))
      .map((words) => ({ words, texts: textsOf(words, sender) })),
  )
  // A template is no JSON until the script has filled it in.
  const restricts = (/** @type {string} */ text) =>
    parseDefinitions(text) ? restrictsAny(text, users) : SHOWS_RULE.test(text)
  const unread = imports.filter(({ texts }) => !texts.some(parseDefinitions))
  return {
    lacksRules:
      unapplied.some((words) => mayRestrict(words, users)) || imports.some(({ texts }) => texts.some(restricts)),
    unreadImports: [...new Set(unread.map(({ words }) => changeOf(words)))],
  }
}

/**
 * True for a call of `rabbitmqctl` or of the management API that may set a topic permission for one of the users. A URL
 * can spell a name in many ways, so it counts for all.
 * @param {string[]} words
 * @param {{ name?: unknown }[]} users
 */
function mayRestrict(words, users) {
  if (isPassive(words)) return false
  if (words.includes('set_topic_permissions')) return users.some(({ name }) => mayMentionUser(words, name))
  const isPut =
    uploadsOf(words).length > 0 ||
    words.some((word) => word.endsWith('PUT')) ||
    flagValues(words, '-X', '--request').some((method) => method.includes(UNKNOWN))
  return isPut && words.some((word) => word.includes('/topic-permissions/'))
}

/**
 * The files that curl sends with PUT.
 * @param {string[]} words
 */
const uploadsOf = (words) =>
  words.flatMap((word, at) => {
    const [, attached] = /^(?:-[fikLqsSv]*T|--upload-file=?)(.*)/s.exec(word) ?? []
    return attached === '' ? (words[at + 1] ?? []) : (attached ?? [])
  })

/** @param {string[]} words */
const isImport = (words) => /^rabbitmq(ctl|admin) .*import|\/api\/definitions$/.test(changeOf(words) ?? '')

/**
 * The definitions that a command imports, as far as they can be read: in its own words, or in the files that it names.
 * @param {string[]} words
 * @param {Service} sender
 */
function textsOf(words, { files, hereDocuments }) {
  const paths = [
    ...importedBy(words),
    ...uploadsOf(words),
    ...flagValues(words, '--post-file', '--body-file'),
    ...words.flatMap((word) => /^(?:-[a-zA-Z]*d|[\w-]+=)?@([^;]+)/.exec(word)?.[1] ?? []),
  ]
  const inline = words.flatMap((word) => /^(?:-[a-zA-Z]*d|[\w-]+=)?(\s*\{.*)/s.exec(word)?.[1] ?? [])
  const readsInput = paths.includes('-') || paths.length + inline.length === 0
  return [
    ...inline,
    ...paths.flatMap((path) => files.read(path, DEFINITIONS_BYTES_MAX) ?? []),
    // Any of them may be the input, so one without a rule proves nothing.
    ...(readsInput ? hereDocuments.filter((text) => SHOWS_RULE.test(text)) : []),
  ]
}
