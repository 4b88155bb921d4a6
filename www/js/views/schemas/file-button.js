// The ways to a schema file's dialog: a button, and files that are dropped on the page.
import { html } from 'lit'
import { addTexts, t } from '../../i18n/index.js'
import { attempt } from '../../kit/toasts.js'
import { fileOf } from '../../state/schemas.js'

await addTexts('schemas')

/** @typedef {import('../../state/schemas.js').Scope} Scope */

/**
 * @param {Scope[]} scopes
 * @param {File[]} [files]
 */
const chooseFile = (scopes, files = []) =>
  attempt(t('schemas.loading'), async (signal) => (await import('./file-dialog.js')).openFiles(scopes, files, signal))

/**
 * @param {Scope[]} scopes
 * @param {string} [look]
 */
export const fileButton = (scopes, look = 'quiet') =>
  html`<button type="button" class=${look} data-do="schema-file" .scopes=${scopes} @click=${() => chooseFile(scopes)}>
    ${fileOf(scopes)?.name.replace(/^(.{24}).{2,}/su, '$1…') ?? t('schemas.file')}
  </button>`

/**
 * Dropped files are for the scopes of the last button, which is the viewer's if that is open.
 * @param {File[]} files
 */
export function dropFiles(files) {
  const button = [...document.querySelectorAll('[data-do=schema-file]')].at(-1)
  return chooseFile(button ? Reflect.get(button, 'scopes') : [], files)
}
