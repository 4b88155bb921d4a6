// Brokers as cards on a ring, with their links between them. On a phone, a grid and a list of links.
import { html, svg } from 'lit'
import { repeat } from 'lit/directives/repeat.js'

import { css } from '../../kit/css.js'
import { View } from '../../kit/view.js'
import { app } from '../../app.js'
import { navigate } from '../../kit/router.js'
import { t } from '../../i18n/index.js'
import { faultsInWords } from './link-panel.js'
import './broker-card.js'

/** @typedef {{ x: number, y: number }} Point */
/** @typedef {{ a: number, b: number }} Pair */
/** The centre of a broker's card. @typedef {(id: number) => Point} Places */

/** The size of a card, and the least width of its ring, in rem. */
const FULL = { width: 17, height: 9.6, ring: 44 }
const COMPACT = { width: 10.5, height: 6.6, ring: 48 }
/** With this many brokers or more, cards show less, and only links with a fault have a label. */
const COMPACT_FROM = 5
/** The height of the ring in rem, by the number of brokers. More brokers have the last one. */
const HEIGHTS = [12, 12, 12, 28, 33, 32, 32, 34]
/** Half the distance between the lines of the two directions of a link, in px. */
const LANE = 3

class Ring extends View {
  static slices = ['brokers', 'links', 'traffic', 'page']
  static everyMs = 200
  static properties = { pointed: { attribute: false }, link: { attribute: false }, width: { state: true } }

  constructor() {
    super()
    /** The broker that the address names. @type {number | null} */ this.pointed = null
    /** The two ends of the link that the address names. @type {number[] | null} */ this.link = null
    this.width = 0
  }

  connectedCallback() {
    super.connectedCallback()
    const observer = new ResizeObserver(([{ contentRect }]) => {
      this.width = Math.round(contentRect.width)
    })
    observer.observe(this)
    this.own(() => observer.disconnect())
  }

  render() {
    if (this.width === 0) return ''
    const ids = app.store.brokers().map(({ id }) => id)
    const compact = ids.length >= COMPACT_FROM
    const rem = parseFloat(getComputedStyle(document.documentElement).fontSize)
    const size = compact ? COMPACT : FULL
    const card = (/** @type {number} */ id) =>
      html`<tabmq-broker .broker=${id} .compact=${compact} .pointed=${id === this.pointed}></tabmq-broker>`
    const pairs = ids.flatMap((a, index) => ids.slice(index + 1).map((b) => ({ a, b })))
    const labelled = pairs.filter((pair) => !compact || faultsOf(pair) || this.#isChosen(pair))
    const hint = pairs.length ? html`<p class="hint">${t(compact ? 'link.chooseOfMany' : 'link.choose')}</p>` : ''
    if (this.width < size.ring * rem)
      return html`<div class="broker-grid">${repeat(ids, (id) => id, card)}</div>
        <div class="link-list">${labelled.map((pair) => this.#label(pair, null, true))}</div>
        ${hint}`
    const height = Math.round(HEIGHTS[Math.min(ids.length, HEIGHTS.length - 1)] * rem)
    const places = placesOn(ids, this.width, height, { x: size.width * rem, y: size.height * rem })
    return html`<div class="stage ${app.store.paused ? 'still' : ''}" ${css({ height: `${height}px` })}>
        <svg width=${this.width} height=${height} aria-hidden="true">
          ${pairs.map(({ a, b }) => [direction(a, b, places), direction(b, a, places), target(a, b, places)])}
        </svg>
        ${repeat(
          ids,
          (id) => id,
          (id) => html`<div class="place" ${css({ ...at(places(id)), width: `${size.width}rem` })}>${card(id)}</div>`,
        )}
        ${repeat(
          labelled,
          ({ a, b }) => `${a}-${b}`,
          (pair) => this.#label(pair, middle(pair, places, ids), !compact),
        )}
      </div>
      ${hint}`
  }

  /** @param {Pair} pair */
  #isChosen({ a, b }) {
    return this.link?.[0] === a && this.link?.[1] === b
  }

  /** @param {Pair} pair @param {Point | null} place @param {boolean} hasRoom for the faults in words */
  #label({ a, b }, place, hasRoom) {
    const faults = faultsOf({ a, b })
    const state = !app.store.sources.reaches(a, b) ? 'cut' : faults ? 'faulty' : ''
    return html`<a
      class="link ${state} ${this.#isChosen({ a, b }) ? 'chosen' : ''}"
      data-link="${a}-${b}"
      href=${addressOf(a, b)}
      title="${t('link.between', { a, b })}${faults && `: ${faults}`}"
      ${css(place ? at(place) : {})}
      ><span class="hidden">${t('link.link')} </span><b>${a}–${b}</b>
      <span class=${hasRoom ? '' : 'hidden'}>${faults}</span></a
    >`
  }
}
customElements.define('tabmq-ring', Ring)

const at = (/** @type {Point} */ { x, y }) => ({ left: `${x}px`, top: `${y}px` })
const addressOf = (/** @type {number} */ a, /** @type {number} */ b) => `#/network/link-${a}-${b}`

/** The faults of both directions in words; '' if there are none. @param {Pair} pair */
function faultsOf({ a, b }) {
  const [there, back] = [app.store.link(a, b), app.store.link(b, a)].map(faultsInWords)
  if (there === back) return there
  return [there && `${a}→${b} ${there}`, back && `${b}→${a} ${back}`].filter(Boolean).join('; ')
}

/**
 * One direction of a link, with its traffic and its faults. If it has any, it keeps to the right of the other direction.
 * @param {number} from @param {number} to @param {Places} places
 */
function direction(from, to, places) {
  const [start, end] = [places(from), places(to)]
  const rate = app.store.rate(`replicated/${from}>${to}`)
  const isSplit = rate > 0 || faultsOf({ a: from, b: to })
  const aside = (isSplit ? LANE : 0) / (Math.hypot(end.x - start.x, end.y - start.y) || 1)
  const [dx, dy] = [(start.y - end.y) * aside, (end.x - start.x) * aside]
  const path = `M${start.x + dx} ${start.y + dy}L${end.x + dx} ${end.y + dy}`
  const { cut, delayMs, lossRatio } = app.store.link(from, to)
  const width = 2 + Math.round(Math.min(4, Math.log10(1 + rate) * 0.8))
  return svg`<path class="wire ${cut ? 'cut' : delayMs > 0 || lossRatio > 0 ? 'faulty' : ''}" d=${path}></path>
    ${rate > 0 ? svg`<path class="flow" data-flow="${from}>${to}" d=${path} stroke-width=${width}></path>` : ''}`
}

/** A wide line without colour, for the pointer. @param {number} a @param {number} b @param {Places} places */
function target(a, b, places) {
  const [from, to] = [places(a), places(b)]
  return svg`<path class="hit" d="M${from.x} ${from.y}L${to.x} ${to.y}" @click=${() => navigate(addressOf(a, b))}></path>`
}

/**
 * Places the cards on an ellipse that fills the height.
 * @param {number[]} ids @param {number} width @param {number} height @param {Point} card its size
 * @returns {Places}
 */
function placesOn(ids, width, height, card) {
  const angles = ids.map((_, index) => (ids.length === 2 ? Math.PI : -Math.PI / 2) + (index * 2 * Math.PI) / ids.length)
  const lowest = Math.max(...angles.map(Math.sin))
  const across = Math.min((width - card.x) / 2 - 4, Math.max(height * 0.75, card.x))
  return (id) => {
    const angle = angles[ids.indexOf(id)]
    const down = ids.length <= 2 ? 0.5 : (1 + Math.sin(angle)) / (1 + lowest)
    return { x: Math.round(width / 2 + Math.cos(angle) * across), y: Math.round(card.y / 2 + down * (height - card.y)) }
  }
}

/**
 * The place of a link's label: the middle, or beside it for the links that cross at the ring's centre.
 * @param {Pair} pair @param {Places} places @param {number[]} ids
 */
function middle({ a, b }, places, ids) {
  const [from, to] = [places(a), places(b)]
  const share = ids.length > 2 && (ids.indexOf(b) - ids.indexOf(a)) * 2 === ids.length ? 0.36 : 0.5
  return { x: Math.round(from.x + (to.x - from.x) * share), y: Math.round(from.y + (to.y - from.y) * share) }
}
