// Dragging from one card of Play's picture to another. A mouse can start anywhere on a card, but a finger only on its
// handle, so that the page still scrolls. The handle is also a button, whose dialog does the same.
import { html, render, svg } from 'lit'
import { css } from '../../kit/css.js'

/**
 * @typedef {import('./stage.js').Stage} Stage
 * @typedef {{ kind: 'exchange' | 'queue' | 'consumers', name: string }} End `consumers` is their column
 * @typedef {object} Drop
 * @property {string} label
 * @property {() => unknown} run
 *
 * @typedef {object} Point
 * @property {number} x
 * @property {number} y
 */

/** A press becomes a drag after this many px. */
const THRESHOLD_PX = 8
/** Within this distance of the window's top or bottom, the page scrolls by `STEP_PX` in each frame. */
const EDGE_PX = 60
const STEP_PX = 10
const CARDS = '[data-node^="exchange:"], [data-node^="queue:"]'
const CONSUMERS = '.qp-consumers, .qp-of-consumer'

/**
 * @param {Stage} stage
 * @param {string} label
 * @param {() => unknown} run its dialog
 */
export const handle = (stage, label, run) =>
  html`<button
    type="button"
    class="queue-handle"
    data-handle
    title=${label}
    aria-label=${label}
    @click=${() => stage.act(run)}
  ></button>`

/**
 * @param {Element} card
 * @returns {End}
 */
function endOf(card) {
  const [kind, ...name] = (card.getAttribute('data-node') ?? '').split(':')
  return { kind: kind === 'queue' ? kind : 'exchange', name: name.join(':') }
}

/** @param {Stage} stage */
export function listenForDrags(stage) {
  stage.addEventListener('pointerdown', (event) => {
    const target = /** @type {Element} */ (event.target)
    const card = target.closest(CARDS)
    const mayStart =
      target.closest('[data-handle]') || (event.pointerType === 'mouse' && !target.closest('button:not(.pic-head)'))
    if (card?.querySelector('[data-handle]') && mayStart && event.isPrimary && event.button === 0)
      new Drag(stage, card, event)
  })
}

/** Handles dragging between the cards of the picture. */
class Drag {
  #stage
  #card
  #from
  #start
  /** @type {Point} */
  #pointer
  #listening = new AbortController()

  /**
   * The overlay with the drag's line. It is null until the pointer has moved far enough.
   * @type {HTMLElement | null}
   */
  #layer = null

  /** @type {Drop | null} */
  #drop = null
  #frame = 0

  /**
   * @param {Stage} stage
   * @param {Element} card
   * @param {PointerEvent} start
   */
  constructor(stage, card, start) {
    this.#stage = stage
    this.#card = card
    this.#from = endOf(card)
    this.#start = this.#pointer = start
    const options = { signal: this.#listening.signal, capture: true }
    const forThisPointer =
      (/** @type {(event: PointerEvent) => void} */ listener) => (/** @type {PointerEvent} */ event) =>
        event.pointerId === start.pointerId && listener(event)
    document.addEventListener(
      'pointermove',
      forThisPointer((event) => this.#onPointerMove(event)),
      options,
    )
    document.addEventListener(
      'pointerup',
      forThisPointer((event) => this.#onPointerUp(event)),
      options,
    )
    document.addEventListener(
      'pointercancel',
      forThisPointer(() => this.#end()),
      options,
    )
    document.addEventListener('keydown', ({ key }) => key === 'Escape' && this.#end(), options)
  }

  /** @param {PointerEvent} event */
  #onPointerMove(event) {
    this.#pointer = event
    if (this.#layer || Math.hypot(event.x - this.#start.x, event.y - this.#start.y) < THRESHOLD_PX) return
    this.#layer = Object.assign(document.createElement('div'), { className: 'queue-drag', ariaHidden: 'true' })
    document.body.append(this.#layer)
    this.#stage.selection = null
    getSelection()?.removeAllRanges()
    this.#stage.toggleAttribute('data-dragging', true)
    this.#draw()
  }

  /** @param {PointerEvent} event */
  #onPointerUp(event) {
    if (!this.#layer) return this.#end()
    this.#pointer = event
    this.#findTarget()
    const drop = this.#drop
    this.#end()

    // The browser sends a click if the drag has ended on the element on which it began.
    const swallow = (/** @type {Event} */ click) => click.stopPropagation()
    this.#stage.addEventListener('click', swallow, true)
    setTimeout(() => this.#stage.removeEventListener('click', swallow, true))
    if (drop) this.#stage.act(drop.run)
  }

  /** Marks the possible targets, and finds the one below the pointer. */
  #findTarget() {
    const stage = this.#stage
    const { x, y } = this.#pointer
    const below = document.elementFromPoint(x, y)
    const server = stage.querySelector('.qp-server')?.getBoundingClientRect()
    const isRightOfServer = server && x > server.right && y > server.top && y < server.bottom
    const card = below?.closest(CARDS)
    const toConsumers = stage.dropOf(this.#from, { kind: 'consumers', name: '' })
    const isAtConsumers = !card && (isRightOfServer || below?.closest(CONSUMERS))
    this.#drop = card ? stage.dropOf(this.#from, endOf(card)) : isAtConsumers ? toConsumers : null

    /** @type {(element: Element, isPossible: unknown, isBelow: unknown) => void} */
    const mark = (element, isPossible, isBelow) =>
      isPossible ? element.setAttribute('data-drop', isBelow ? 'here' : '') : element.removeAttribute('data-drop')
    for (const one of stage.querySelectorAll(CARDS)) mark(one, stage.dropOf(this.#from, endOf(one)), one === card)
    for (const one of stage.querySelectorAll('[data-do=add-consumer], .queue-reader')) {
      const isOfOther = one.matches('.queue-reader') && !one.closest('.qp-row')?.contains(this.#card)
      mark(one, toConsumers && !isOfOther, isAtConsumers)
    }
  }

  #draw() {
    if (!this.#layer) return
    if (!this.#card.isConnected) return this.#end()
    const { x, y } = this.#pointer
    if (y < EDGE_PX || y > innerHeight - EDGE_PX) scrollBy(0, y < EDGE_PX ? -STEP_PX : STEP_PX)
    this.#findTarget()
    const box = (this.#card.querySelector('[data-handle]') ?? this.#card).getBoundingClientRect()
    const line = svg`<line x1=${box.x + box.width / 2} y1=${box.y + box.height / 2} x2=${x} y2=${y} /><circle cx=${x} cy=${y} r="5" />`
    // The label stays within the window, and above a finger.
    const place = { left: `${x}px`, top: `${y}px`, translate: `${(-100 * x) / innerWidth}% -180%` }
    render(
      html`<svg>${line}</svg>${this.#drop ? html`<span ${css(place)}>${this.#drop.label}</span>` : ''}`,
      this.#layer,
    )
    this.#frame = requestAnimationFrame(() => this.#draw())
  }

  #end() {
    this.#listening.abort()
    cancelAnimationFrame(this.#frame)
    this.#layer?.remove()
    this.#stage.toggleAttribute('data-dragging', false)
    for (const one of this.#stage.querySelectorAll('[data-drop]')) one.removeAttribute('data-drop')
  }
}
