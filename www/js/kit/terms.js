// Kafka's terms in a text. Hover, focus or tap one for two sentences and a link to the lesson that shows it.
//
//   ${withTerms('The [[isr|in-sync replicas]] of a partition')}     marked terms, and the first of each other one
//   ${term('lag', t('groups.lag'))}
import { html } from 'lit'
import lessons from '../i18n/glossary/lessons.js'
import { glossary, lang, t } from '../i18n/index.js'
import { View } from './view.js'

/** The distance of an explanation from the window's edges, in px. */
const MARGIN = 8

export { glossary }

/**
 * The address of the lesson that shows a term, if there is one.
 * @param {string} id
 */
export function lessonOf(id) {
  const lesson = /** @type {Record<string, string>} */ (lessons)[id] ?? glossary()[id].lesson
  return lesson && `#/lessons/${lesson}`
}

/**
 * @param {string} id
 * @param {string} words
 */
export const term = (id, words) =>
  Object.hasOwn(glossary(), id) ? html`<tabmq-term .term=${id} .words=${words}></tabmq-term>` : words

/**
 * A line with the terms of a form or a table, whose labels and sorting buttons can't hold a button.
 * @param {string[]} ids
 */
export const termLine = (...ids) =>
  html`<p class="hint term-line">${t('terms.here')} ${ids.map((id) => term(id, glossary()[id].name))}</p>`

/** @param {string} text */
export function withTerms(text) {
  const parts = text.split(/\[\[(.+?)\]\]/)
  const seen = new Set(parts.filter((_, index) => index % 2).map((mark) => mark.split('|')[0]))
  const { ids, pattern } = finder()
  const markFirstUse = (/** @type {string} */ words, /** @type {number} */ index) => {
    const id = index % 2 ? ids.get(words.toLowerCase()) : undefined
    return id && !seen.has(id) && seen.add(id) ? term(id, words) : words
  }
  return parts.map((part, index) => {
    const [id, words = id] = part.split('|')
    return index % 2 ? term(id, words) : part.split(pattern).map(markFirstUse)
  })
}

/** @type {Record<string, { ids: Map<string, string>, pattern: RegExp }>} */
const finders = {}

function finder() {
  if (finders[lang()]) return finders[lang()]
  const ids = new Map()
  // Use only the terms that are always loaded, so that a text looks the same before and after a visit to Learn.
  for (const id of Object.keys(lessons)) {
    const { name, forms } = glossary()[id]
    const word = name.split('(')[0].trim()
    for (const form of forms ?? [word, `${word}s`]) ids.set(form.toLowerCase(), id)
  }
  const longestFirst = [...ids.keys()].sort((a, b) => b.length - a.length).map((form) => form.replace(/[.()]/g, '\\$&'))
  // A term must not be within a word or a config's name. A Korean one may be followed by a particle.
  const pattern = new RegExp(`(?<![\\w.가-힣-])(${longestFirst.join('|')})(?![.-]?\\w)`, 'i')
  return (finders[lang()] = { ids, pattern })
}

/** A term in a text, which shows its definition on hover, focus or tap. */
class Term extends View {
  static properties = { term: {}, words: {}, isOpen: { state: true } }

  constructor() {
    super()
    this.term = ''
    this.words = ''
    this.isOpen = false
    for (const type of ['pointerenter', 'focusin', 'click']) this.addEventListener(type, () => (this.isOpen = true))
    this.addEventListener(
      'pointerleave',
      ({ pointerType }) => (this.isOpen &&= pointerType === 'touch' || this.matches(':focus-within')),
    )
    this.addEventListener(
      'focusout',
      ({ relatedTarget }) =>
        (this.isOpen &&= this.matches(':hover') || this.contains(/** @type {Node} */ (relatedTarget))),
    )
  }

  render() {
    const { name, text } = glossary()[this.term]
    const lesson = lessonOf(this.term)
    // As a popover it is above everything, and the browser closes it on Escape or a tap elsewhere.
    const tip = html`<span
      class="tip"
      popover
      role="note"
      @toggle=${(/** @type {ToggleEvent} */ event) => (this.isOpen &&= event.newState === 'open')}
      ><b>${name}</b> ${text} ${lesson && html`<a href=${lesson}>${t('terms.see')}</a>`}</span
    >`
    return html`<button
        type="button"
        data-term=${this.term}
        aria-expanded=${this.isOpen}
        .textContent=${this.words}
      ></button
      >${this.isOpen ? tip : ''}`
  }

  updated() {
    const [button, tip] = /** @type {[HTMLButtonElement, HTMLElement?]} */ ([...this.children])
    if (!tip || !this.isConnected) return
    Object.assign(button, { popoverTargetElement: tip, popoverTargetAction: 'show' })
    tip.togglePopover(true)
    const { left, top, bottom } = button.getBoundingClientRect()
    const fitsBelow = bottom + tip.offsetHeight + MARGIN < innerHeight
    tip.style.left = `${scrollX + Math.max(MARGIN, Math.min(left, document.documentElement.clientWidth - tip.offsetWidth - MARGIN))}px`
    tip.style.top = `${scrollY + (fitsBelow ? bottom : top - tip.offsetHeight)}px`
  }
}
customElements.define('tabmq-term', Term)
