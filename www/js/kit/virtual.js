// A list of any length. Only the visible rows are in the page.
//
//   html`<tabmq-virtual label=${t('topics.records')} .count=${1_000_000} .row=${(index) => html`<span>…</span>`}
//     .selected=${index} @pick=${(event) => this.open(event.detail.index)}></tabmq-virtual>`
//
// All rows have the height --row-height of css/tokens.css, and no buttons. Arrows, Page, Home and End move; Enter or a
// click picks a row (`pick`). `scrollToIndex(n)` shows a row. `splice` keeps the visible rows in their places when
// others come or go. `top` is dispatched when the list reaches its top or leaves it. Set its height with CSS.
import { html, nothing } from 'lit'
import { css } from './css.js'
import { View } from './view.js'

/** Browsers can't draw much taller elements. In longer lists one pixel of scrolling moves by several pixels. */
const HEIGHT_MAX = 8_000_000
const MARGIN_ROWS = 6

export class VirtualList extends View {
  static properties = {
    label: {},
    count: { type: Number },
    row: { attribute: false },
    selected: { type: Number },
    active: { state: true },
    top: { state: true },
    viewport: { state: true },
  }

  static #ids = 0
  #id = `virtual-${++VirtualList.#ids}`
  #rowHeight = 28
  /** The last known position of the scroll bar. Any other one comes from the user. */ #scrollTop = 0
  /** The pixels of the list for one pixel of scrolling, as it was drawn last. */ #scale = 1

  constructor() {
    super()
    this.label = ''
    this.count = 0
    /** @type {(index: number) => any} */ this.row = () => ''
    this.selected = -1
    this.active = 0
    /** The top of the visible part, in pixels of the whole list. */
    this.top = 0
    this.viewport = 400
  }

  connectedCallback() {
    super.connectedCallback()
    // The browser has forgotten the position, and `updated` restores it.
    this.#scrollTop = 0
    const observer = new ResizeObserver(() => {
      this.#rowHeight = parseFloat(getComputedStyle(this).getPropertyValue('--row-height')) || 28
      this.viewport = this.#box?.clientHeight ?? 400
      this.requestUpdate()
    })
    observer.observe(this)
    this.own(() => observer.disconnect())
  }

  get #box() {
    return /** @type {HTMLElement | null} */ (this.querySelector('.virtual'))
  }
  get #whole() {
    return this.count * this.#rowHeight
  }
  get #drawn() {
    return Math.min(this.#whole, HEIGHT_MAX)
  }
  get #range() {
    return Math.max(0, this.#whole - this.viewport)
  }
  /** The index of the first visible row. */
  get first() {
    return Math.floor(this.top / this.#rowHeight)
  }

  /** @param {number} index @param {boolean} [toTop] true: also if the row is visible */
  scrollToIndex(index, toTop = false) {
    this.#follow()
    const from = index * this.#rowHeight
    if (toTop || from < this.top) this.top = from
    else this.top = Math.max(this.top, from + this.#rowHeight - this.viewport)
  }

  /** Replaces rows. @param {number} index @param {number} removed @param {number} added */
  splice(index, removed, added) {
    this.#follow()
    const moved = (/** @type {number} */ row) =>
      row >= index + removed ? row + added - removed : Math.min(row, index + added)
    this.top = moved(this.top / this.#rowHeight) * this.#rowHeight
    this.active = moved(this.active)
    this.count += added - removed
  }

  willUpdate() {
    this.#follow()
    this.top = Math.min(this.top, this.#range)
    this.active = Math.max(0, Math.min(this.active, this.count - 1))
    this.#scale = this.#whole > HEIGHT_MAX ? this.#range / (HEIGHT_MAX - this.viewport) : 1
  }

  render() {
    const first = Math.max(0, this.first - MARGIN_ROWS)
    const last = Math.min(this.count, Math.ceil((this.top + this.viewport) / this.#rowHeight) + MARGIN_ROWS)
    const shift = first * this.#rowHeight - this.top + this.top / this.#scale
    const rows = []
    for (let index = first; index < last; index++) {
      rows.push(
        html`<div
          class="virtual-row ${index === this.active ? 'active' : ''}"
          role="option"
          id="${this.#id}-${index}"
          aria-selected=${index === this.selected ? 'true' : 'false'}
          aria-posinset=${index + 1}
          aria-setsize=${this.count}
          @click=${() => this.#pick(index)}
        >
          ${this.row(index)}
        </div>`,
      )
    }
    const here = this.active >= first && this.active < last
    return html`<div
      class="virtual"
      role="listbox"
      tabindex="0"
      aria-label=${this.label}
      aria-activedescendant=${here && this.count ? `${this.#id}-${this.active}` : nothing}
      @scroll=${this.#follow}
      @keydown=${this.#key}
    >
      <div class="virtual-whole" role="presentation" ${css({ height: `${this.#drawn}px` })}>
        <div class="virtual-rows" role="presentation" ${css({ transform: `translateY(${shift}px)` })}>${rows}</div>
      </div>
    </div>`
  }

  /** @param {Map<string, unknown>} changed */
  updated(changed) {
    const box = this.#box
    if (!box) return
    if (Math.abs(box.scrollTop - this.top / this.#scale) >= 1) box.scrollTop = this.top / this.#scale
    this.#scrollTop = box.scrollTop
    if (changed.has('top') && !changed.get('top') !== !this.top) this.dispatchEvent(new CustomEvent('top'))
  }

  /** Takes over a scroll by the user, also before the browser has reported it. */
  #follow() {
    const scrollTop = this.#box?.scrollTop ?? 0
    if (scrollTop === this.#scrollTop || !this.isConnected) return
    this.#scrollTop = scrollTop
    this.top = Math.max(0, scrollTop * this.#scale)
  }

  /** @param {KeyboardEvent} event */
  #key(event) {
    const page = Math.max(1, Math.floor(this.viewport / this.#rowHeight) - 1)
    const to = {
      ArrowDown: this.active + 1,
      ArrowUp: this.active - 1,
      PageDown: this.active + page,
      PageUp: this.active - page,
      Home: 0,
      End: this.count - 1,
    }[event.key]
    if (!this.count || (to === undefined && event.key !== 'Enter')) return
    event.preventDefault()
    if (to === undefined) return this.#pick(this.active)
    this.active = Math.min(Math.max(0, to), this.count - 1)
    this.scrollToIndex(this.active)
  }

  /** @param {number} index */
  #pick(index) {
    this.active = index
    this.dispatchEvent(new CustomEvent('pick', { detail: { index } }))
  }
}
customElements.define('tabmq-virtual', VirtualList)
