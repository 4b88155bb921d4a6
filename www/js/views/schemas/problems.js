// Explains the registry's reasons why a schema is incompatible.
import { html } from 'lit'
import { t } from '../../i18n/index.js'

const SHOWN_MAX = 20
const MESSAGE =
  /^(\w+)(?: at (.*?))?, when (?:the new schema reads data of version (\d+)|version (\d+) reads data of the new schema) \(\w+\): (.*)$/s

/**
 * The common causes, by Confluent's codes.
 * @type {[RegExp, string][]}
 */
const CAUSES = [
  [/MISSING_DEFAULT|^REQUIRED_.*ADDED/, 'missing'],
  [/^TYPE_|^FIELD_.*(KIND|TYPE)_CHANGED|UNION_BRANCH|FIXED_SIZE/, 'type'],
  [/NAME_MISMATCH|PACKAGE_CHANGED|MESSAGE_REMOVED/, 'name'],
  [/ENUM_|NARROWED|^(EXCLUSIVE_)?(MAX|MIN)|^PATTERN_|^MULTIPLE_OF/, 'values'],
  [/^PROPERTY_ADDED_TO_OPEN/, 'open'],
  [/^PROPERTY_REMOVED_FROM_CLOSED/, 'closed'],
]

/** @param {string} message */
function problem(message) {
  const [, code, path, writer, reader, detail] = MESSAGE.exec(message) ?? []
  if (!code) return html`<li lang="en">${message}</li>`
  const [, cause] = CAUSES.find(([codes]) => codes.test(code)) ?? []
  return html`<li>
    <code>${path}</code>
    <p>
      ${t(writer ? 'schemas.breaksBackward' : 'schemas.breaksForward', { version: writer ?? reader })}
      ${cause ? t(`schemas.cause.${cause}`) : ''}
    </p>
    <p class="hint" lang="en">${detail} (${code})</p>
  </li>`
}

/** @param {string[]} messages */
export const problemList = (messages) =>
  html`<div class="schema-problems">
    <h3 class="note bad">${t('schemas.incompatible', { count: messages.length })}</h3>
    <ul>
      ${messages.slice(0, SHOWN_MAX).map(problem)}
    </ul>
    ${messages.length > SHOWN_MAX ? '…' : ''}
  </div>`
