// Events as sentences, newest first, with links to the brokers, topics and groups that they concern.
import { html } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { useStyles } from '../kit/styles.js'
import { View } from '../kit/view.js'
import { app } from '../app.js'
import { rich, t, time } from '../i18n/index.js'
import { concerns, hrefOf, inWords } from '../state/timeline.js'

useStyles('./timeline.css', import.meta.url)

/** When a broker comes back, the ISR of each of its partitions changes. This many changes or more share one line. */
const MERGED_MIN = 4
const MERGED_WITHIN_MS = 2000

/** @typedef {import('../source/cluster-source.js').ClusterEvent} ClusterEvent */
/** @typedef {{ event: ClusterEvent, words: import('../state/timeline.js').Words }} Line */

/** The number of links by which each key moves the focus. @type {Record<string, number>} */
const STEPS = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1, Home: -Infinity, End: Infinity }

/** The list is one stop for the Tab key. Arrow keys move between its links. */
class Timeline extends View {
  static slices = ['timeline', 'page']
  static properties = { shown: { attribute: false }, filter: { attribute: false } }

  constructor() {
    super()
    /** The maximum number of events. */
    this.shown = 200
    /** @type {(event: ClusterEvent) => boolean} */ this.filter = () => true
  }

  render() {
    const { timeline } = app.store
    /** @type {Line[][]} Each is drawn as one line, or as one each. */
    const lines = []
    for (let index = timeline.length - 1; index >= 0 && lines.length < this.shown; index--) {
      const event = timeline[index]
      const words = this.filter(event) ? inWords(event) : null
      if (!words) continue
      const run = lines.at(-1)
      if (run && goesWith(run, event, words)) run.push({ event, words })
      else lines.push([{ event, words }])
    }
    if (lines.length === 0) return html`<p class="note">${t('timeline.empty')}</p>`
    return html`<ol
      class="timeline"
      tabindex="0"
      aria-label=${t('timeline.label')}
      @keydown=${(/** @type {KeyboardEvent} */ event) => this.#move(event)}
    >
      ${repeat(
        lines.flatMap((run) => (run.length < MERGED_MIN ? run.map((line) => [line]) : [run])),
        ([{ event }]) => event,
        (run) =>
          html` <li>
            <time>${time(run[0].event.at, true)}</time
            >${who(run[0].event)}${run.length > 1 ? merged(run) : what(run[0])}
          </li>`,
      )}
    </ol>`
  }

  /** @param {KeyboardEvent} event */
  #move(event) {
    const step = STEPS[event.key]
    if (step === undefined) return
    const links = [.../** @type {NodeListOf<HTMLElement>} */ (this.querySelectorAll('a, summary'))].filter((link) =>
      link.checkVisibility(),
    )
    const now = links.indexOf(/** @type {HTMLElement} */ (document.activeElement))
    const next = Math.min(links.length - 1, Math.max(0, now + step))
    event.preventDefault()
    links[next]?.focus()
  }
}
customElements.define('tabmq-timeline', Timeline)

/**
 * True if two changes of ISRs share a line. Lines are built from the newest event on, so `event` happened just before
 * the last one of the run.
 * @param {Line[]} run @param {ClusterEvent} event @param {Line['words']} words
 */
function goesWith(run, event, words) {
  const { event: last, words: before } = run[run.length - 1]
  return (
    words.key === 'event.isr' &&
    before.key === words.key &&
    last.broker === event.broker &&
    last.at - event.at <= MERGED_WITHIN_MS
  )
}

/** @param {Line} line */
const what = ({ event, words }) =>
  html`<span class="what ${words.tone}">${rich(words.key, linked(event, words.params))}</span>`

/** @param {Line[]} run */
function merged(run) {
  const topics = [...new Set(run.map(({ event }) => ('topic' in event ? event.topic : '')))].sort().join(', ')
  return html`<details class="what">
    <summary tabindex="-1">${t('event.isrs', { count: run.length, topics })}</summary>
    ${run.map((line) => html`<div>${what(line)}</div>`)}
  </details>`
}

/** @param {ClusterEvent} event */
function who({ broker }) {
  if (broker === null)
    return html`<span class="who">${app.source.can('watchBrokers') ? t('timeline.tabs') : app.source.name}</span>`
  return html`<a class="who" tabindex="-1" href=${hrefOf({ kind: 'broker', id: broker })}
    >${t('broker.name', { id: broker })}</a
  >`
}

/** Turns the names in a sentence into links. @param {ClusterEvent} event @param {Record<string, any>} params */
function linked(event, params) {
  /** @type {Record<string, any>} */
  const links = { ...params }
  for (const concern of concerns(event)) {
    const link = (/** @type {string} */ text) => html`<a tabindex="-1" href=${hrefOf(concern)}>${text}</a>`
    if (concern.kind === 'topic' && params.place !== undefined) links.place = link(params.place)
    if (concern.kind === 'topic' && params.topic !== undefined) links.topic = link(params.topic)
    if (concern.kind === 'group') links.group = link(params.group)
    if (concern.kind === 'link') links.to = link(params.to)
  }
  for (const name of ['leader', 'id']) {
    const broker = params[name]
    if (typeof broker === 'number' && app.store.model.brokers.has(broker)) {
      links[name] = html`<a tabindex="-1" href=${hrefOf({ kind: 'broker', id: broker })}>${broker}</a>`
    }
  }
  return links
}
