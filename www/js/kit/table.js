// A table that the user sorts by clicking on the head of a column.
//
//   html`<tabmq-table label=${t('topics.title')} .rows=${rows} .key=${(row) => row.name} .columns=${[
//     { id: 'name', label: t('topics.name'), value: (row) => row.name, cell: (row) => html`<a href=…>…</a>` },
//     { id: 'records', label: t('topics.records'), value: (row) => row.records, number: true },
//     { id: 'actions', label: '', cell: (row) => html`<button>…</button>` }
//   ]} .empty=${emptyState(…)}></tabmq-table>`
//
// Without `cell` the value is shown; a column without `value` can't be sorted.
//
// A table of more than 100 rows scrolls in itself, and only the rows near the visible ones are in the page. Its rows
// should then have one height.
import { html, nothing } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { css } from './css.js'
import { View } from './view.js'
import { lang, number, t } from '../i18n/index.js'
import { useStyles } from './styles.js'

useStyles('./lists.css', import.meta.url)

/**
 * @template [Row=any]
 * @typedef {{ id: string, label: string, value?: (row: Row) => any, cell?: (row: Row) => any, number?: boolean,
 *   title?: string }} Column
 */

const WHOLE_MAX = 100
/** The rows of a long table that are in the page, and how many of them are above the visible ones. */
const DRAWN_ROWS = 40
const MARGIN_ROWS = 8

class Table extends View {
  static properties = {
    label: {},
    rows: { attribute: false },
    columns: { attribute: false },
    key: { attribute: false },
    empty: { attribute: false },
    sortBy: { state: true },
    first: { state: true },
    rowHeight: { state: true },
  }

  constructor() {
    super()
    this.label = ''
    /** @type {any[]} */ this.rows = []
    /** @type {Column[]} */ this.columns = []
    this.key = (/** @type {any} */ row) => row
    /** @type {any} Shown if there are no rows. */ this.empty = ''
    /** @type {{ id: string, down: boolean } | null} */ this.sortBy = null
    /** The first visible row of a long table. */ this.first = 0
    this.rowHeight = 36
  }

  updated() {
    if (this.rows.length <= WHOLE_MAX) return
    const height = this.querySelector('tr[data-key]:nth-child(3)')?.getBoundingClientRect().height
    if (height && !this.first) this.rowHeight = height
    this.#scrolled()
  }

  #scrolled() {
    this.first = Math.floor((this.querySelector('.scroll')?.scrollTop ?? 0) / this.rowHeight)
  }

  render() {
    if (this.rows.length === 0 && this.empty) return this.empty
    const { length } = this.rows
    const isLong = length > WHOLE_MAX
    const from = isLong ? Math.max(0, Math.min(this.first - MARGIN_ROWS, length - DRAWN_ROWS)) : 0
    const to = isLong ? from + DRAWN_ROWS : length
    const space = (/** @type {number} */ rows) =>
      isLong ? html`<tr aria-hidden="true" ${css({ height: `${rows * this.rowHeight}px` })}></tr>` : ''
    return html`<div
      class="scroll ${isLong ? 'long' : ''}"
      tabindex="0"
      role="region"
      aria-label=${this.label}
      @scroll=${this.#scrolled}
    >
      <table aria-rowcount=${isLong ? length + 1 : nothing}>
        <thead>
          <tr>
            ${this.columns.map((column) => this.#head(column))}
          </tr>
        </thead>
        <tbody>
          ${space(from)}${repeat(
            this.#sorted().slice(from, to),
            this.key,
            (row, index) =>
              html`<tr data-key=${String(this.key(row))} aria-rowindex=${isLong ? from + index + 2 : nothing}>
                ${this.columns.map(
                  (column) => html`<td class=${column.number ? 'number' : ''}>${shown(column, row)}</td>`,
                )}
              </tr>`,
          )}${space(length - to)}
        </tbody>
      </table>
    </div>`
  }

  /** @param {Column} column */
  #head({ id, label, value, number: numeric, title }) {
    const sorted = this.sortBy?.id === id ? this.sortBy : null
    if (!value) return html`<th>${label || html`<span class="hidden">${t('table.actions')}</span>`}</th>`
    return html`<th
      class=${numeric ? 'number' : ''}
      aria-sort=${sorted ? (sorted.down ? 'descending' : 'ascending') : nothing}
    >
      <button
        type="button"
        title=${title ?? nothing}
        @click=${() => {
          this.sortBy = { id, down: sorted ? !sorted.down : Boolean(numeric) }
        }}
      >
        ${label}<span class="arrow" aria-hidden="true">${sorted ? (sorted.down ? '↓' : '↑') : ''}</span>
      </button>
    </th>`
  }

  #sorted() {
    const { sortBy } = this
    const value = this.columns.find(({ id }) => id === sortBy?.id)?.value
    if (!sortBy || !value) return this.rows
    const collator = new Intl.Collator(lang(), { numeric: true })
    const compare = (/** @type {unknown} */ a, /** @type {unknown} */ b) =>
      typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b))
    const sign = sortBy.down ? -1 : 1
    return [...this.rows].sort((a, b) => sign * compare(value(a), value(b)))
  }
}
/** @param {Column} column @param {any} row */
function shown({ cell, value, number: numeric }, row) {
  if (cell) return cell(row)
  return numeric ? number(value?.(row)) : value?.(row)
}

customElements.define('tabmq-table', Table)
