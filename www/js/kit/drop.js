// A place to drop or to choose a file. The browser's own file field would use the browser's language, not the page's.
//
//   ${dropZone({ label: t('produce.drop'), accept: '.zip', disabled: false, take: (file) => this.open(file) })}
import { html, nothing } from 'lit'
import { t } from '../i18n/index.js'

/** @typedef {import('./field.js').Entered} Entered */

/** @param {{ label: string, name?: string, accept?: string, disabled: boolean, multiple?: boolean, take: (file: File, all: File[]) => unknown }} zone */
export function dropZone({ label, name, accept, disabled, multiple = false, take }) {
  const over = (/** @type {DragEvent} */ event, /** @type {boolean} */ on) => {
    event.preventDefault()
    const zone = /** @type {HTMLElement} */ (event.currentTarget)
    zone.classList.toggle('over', on)
  }
  const dropped = (/** @type {DragEvent} */ event) => {
    over(event, false)
    const files = [...(event.dataTransfer?.files ?? [])]
    if (files.length && !disabled) take(files[0], files)
  }
  const chosen = (/** @type {Entered} */ { target }) => {
    const files = [...(target.files ?? [])]
    // Without this, the same file could not be chosen again.
    target.value = ''
    if (files.length) take(files[0], files)
  }
  return html`<label
    class="drop ${disabled ? 'disabled' : ''}"
    @dragover=${(/** @type {DragEvent} */ event) => over(event, !disabled)}
    @dragleave=${(/** @type {DragEvent} */ event) => over(event, false)}
    @drop=${dropped}
  >
    <span>${label}</span><span class="button" aria-hidden="true">${t('form.chooseFile')}</span>
    <input
      type="file"
      class="hidden"
      name=${name ?? nothing}
      accept=${accept ?? nothing}
      ?multiple=${multiple}
      ?disabled=${disabled}
      @change=${chosen}
  /></label>`
}
