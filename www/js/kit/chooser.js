// Chooses one of any number of options. A few are a select. Many are a button that opens a list with a search field.
//
//   chooser({ name: 'topic', label: t('topics.topic'), options: topics, value: topic, choose: (topic) => … })
import { html } from 'lit'
import { t } from '../i18n/index.js'
import { openDialog } from './dialog.js'
import './virtual.js'
import { useStyles } from './styles.js'

useStyles('./lists.css', import.meta.url)

const SELECT_MAX = 50

/**
 * @typedef {object} Choice
 * @property {string} name
 * @property {string} label
 * @property {string[]} options
 * @property {string} value
 * @property {(value: string) => void} choose
 * @property {(value: string) => string} [textOf]
 */

/** @param {Choice} choice */
export function chooser(choice) {
  const { name, label, options, value, choose, textOf = String } = choice
  const control =
    options.length > SELECT_MAX
      ? html`<button
          type="button"
          name=${name}
          aria-label="${label}: ${textOf(value)}"
          aria-haspopup="dialog"
          @click=${() => openList(choice)}
        >
          ${textOf(value)}
        </button>`
      : html`<select
          name=${name}
          @change=${(/** @type {import('./field.js').Entered} */ event) => choose(event.target.value)}
        >
          ${(options.includes(value) ? options : [value, ...options]).map(
            (one) => html`<option value=${one} .selected=${one === value}>${textOf(one)}</option>`,
          )}
        </select>`
  return html`<label class="chooser">${label}${control}</label>`
}

/** @param {Choice} choice */
async function openList({ label, options, value, choose, textOf = String }) {
  let found = options
  const dialog = openDialog({
    title: () => label,
    body: ({ close, update }) =>
      html`<input
          type="search"
          autofocus
          aria-label=${t('records.search')}
          placeholder=${t('records.search')}
          @input=${(/** @type {import('./field.js').Entered} */ event) => {
            const wanted = event.target.value.trim().toLowerCase()
            found = options.filter((one) => textOf(one).toLowerCase().includes(wanted))
            update()
          }}
          @keydown=${(/** @type {KeyboardEvent} */ event) => {
            if (event.key !== 'Enter' || event.isComposing || !found.length) return
            // Otherwise the key would also press the button that gets the focus back.
            event.preventDefault()
            close(found[0])
          }}
        /><tabmq-virtual
          label=${label}
          .count=${found.length}
          .row=${(/** @type {number} */ index) => textOf(found[index])}
          .selected=${found.indexOf(value)}
          @pick=${(/** @type {CustomEvent<{ index: number }>} */ event) => close(found[event.detail.index])}
        ></tabmq-virtual>`,
  })
  const chosen = await dialog.closed
  if (chosen !== undefined) choose(chosen)
}
