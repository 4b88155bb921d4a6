// One topic of the live cluster: the picture with its clients, and the ledger. It is drawn four times a second
// while it is in sight, whatever the rate of records.
import { html } from 'lit'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { navigate } from '../../kit/router.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { endOf } from '../../state/lag.js'
import '../picture/picture.js'
import { lastKnown } from '../last-known.js'
import { Dots } from './dots.js'
import { liveLedger } from './ledger.js'
import { clientPanel, recordPanel } from './picked.js'
import { recordId, sceneOf } from './scene.js'

useStyles('./play.css', import.meta.url)

/** @typedef {import('../../lab/types.js').Selection} Selection */

const EVERY_MS = 250
/** A screen reader also reads what is out of sight. */
const UNSEEN_EVERY_MS = 2000
/** The most replicas that are drawn at once. */
const LANES_MAX = 18

class Live extends View {
  static slices = ['topics', 'page']
  static everyMs = EVERY_MS
  static properties = {
    topic: { state: true },
    from: { state: true },
    room: { state: true },
    selection: { state: true },
  }
  #ledger = /** @type {NonNullable<typeof app.ledger>} */ (app.ledger)
  #dots = new Dots()
  #isSeen = false
  /** A record must not move away between the two halves of a click. */ #isPressed = false

  constructor() {
    super()
    this.topic = ''
    /** The first partition that is drawn. */ this.from = 0
    this.room = 8
    /** @type {Selection | null} */ this.selection = null
    for (const type of ['pointerdown', 'pointerup', 'pointercancel', 'pointerleave'])
      this.addEventListener(type, ({ target }) => {
        this.#isPressed = type === 'pointerdown' && /** @type {Element} */ (target).matches('.pic-cell')
      })
  }

  connectedCallback() {
    super.connectedCallback()
    const sight = new IntersectionObserver((entries) => {
      this.#isSeen = entries[entries.length - 1].isIntersecting
      this.#tick()
    })
    sight.observe(this)
    const timer = setInterval(() => this.#tick(), EVERY_MS)
    const slow = setInterval(() => this.#isSeen || app.store.paused || this.requestUpdate(), UNSEEN_EVERY_MS)
    this.own(() => {
      clearInterval(slow)
      sight.disconnect()
      clearInterval(timer)
    })
  }

  async #tick() {
    const picture = /** @type {any} */ (this.querySelector('tabmq-picture'))
    if (!picture || !this.#isSeen || document.hidden || app.store.paused) return this.#dots.clear()
    if (this.#isPressed) return
    this.requestUpdate()
    await this.updateComplete
    // Dots cost time in each frame, so they wait until some lanes are in sight.
    const { top, bottom } = picture.getBoundingClientRect()
    if (top < innerHeight - 100 && bottom > 100) this.#dots.launch(picture, picture.scene, this.#ledger.journal)
  }

  willUpdate() {
    const topics = app.store.userTopics()
    if (!topics.includes(this.topic)) this.#show(topics.includes(app.demo.topic) ? app.demo.topic : (topics[0] ?? ''))
  }

  render() {
    const { topic } = this
    if (!topic) return ''
    const { sources } = app.store
    const all = sources.partitions(topic)
    const most = Math.max(1, Math.floor(LANES_MAX / (all[0]?.replicas.length || 3)))
    const from = Math.max(0, Math.min(this.from, all.length - most))
    const shown = [...all.entries()].slice(from, from + most)
    const silence = sources.controller() ?? shown.find(([, one]) => one.silence)?.[1].silence ?? null
    const isAnyDown = shown.some(([, { replicas }]) => replicas.some((id) => !sources.isUp(id)))
    return html`<section class="panel live-picture">
        <div class="row spread">
          <h2>${t('live.title')} ${lastKnown(silence)}</h2>
          ${this.#choices(all.length - most)}
        </div>
        <p class="hint">
          ${all.length > most ? html`<b data-capped>${t('live.capped', { from, to: from + most - 1, count: all.length })}</b>` : ''}
          ${t('live.hint')} ${isAnyDown ? t('live.down') : ''}
        </p>
        <tabmq-picture
          .scene=${sceneOf(this.#ledger, topic, shown, this.room)}
          .selection=${this.selection}
          @room=${(/** @type {CustomEvent} */ { detail }) => (this.room = detail)}
          @pick=${(/** @type {CustomEvent} */ { detail }) => this.#pick(detail)}
        ></tabmq-picture>
        ${this.#picked()}
      </section>
      <section class="panel live-ledger">${liveLedger(this.#ledger, topic)}</section>`
  }

  /** @param {number} leftOut the number of partitions that don't fit */
  #choices(leftOut) {
    const move = (/** @type {any} */ { target }) => (this.from = Math.floor(target.valueAsNumber) || 0)
    return html`<div class="row">
      <label
        >${t('topics.topic')}
        <select name="live-topic" @change=${(/** @type {any} */ { target }) => this.#show(target.value)}>
          ${app.store.userTopics().map((name) => html`<option value=${name} .selected=${name === this.topic}>${name}</option>`)}
        </select></label
      >
      ${leftOut > 0 ? html`<label>${t('live.from')} <input name="live-from" type="number" min="0" max=${leftOut} .value=${String(this.from)} @input=${move} /></label>` : ''}
    </div>`
  }

  #picked() {
    const { selection, topic } = this
    if (!selection || selection.kind === 'partition') return ''
    const { title, body } =
      selection.kind === 'client'
        ? clientPanel(topic, selection.name, () => this.requestUpdate())
        : recordPanel(topic, selection.id)
    return html`<div
      class="live-picked"
      @keydown=${(/** @type {KeyboardEvent} */ { key }) => key === 'Escape' && this.#close()}
    >
      <div class="row spread">
        <h3 tabindex="-1">${title}</h3>
        <button type="button" class="icon" aria-label=${t('dialog.close')} @click=${() => this.#close()}>×</button>
      </div>
      ${body}
    </div>`
  }

  /** @param {string} topic */
  #show(topic) {
    Object.assign(this, { topic, from: 0, selection: null })
    this.#dots.clear()
  }

  /** @param {Selection} selection */
  async #pick(selection) {
    if (selection.kind === 'broker') return navigate(`#/cluster/broker-${selection.id}`)
    if (selection.kind === 'partition') {
      const end = endOf(app.store.sources.partitions(this.topic)[selection.partition])
      selection = { kind: 'record', id: recordId(selection.partition, Math.max(0, end - 1)) }
    }
    this.selection = selection
    await this.updateComplete
    this.#focus('.live-picked h3')
  }

  #close() {
    this.#focus(this.selection?.kind === 'client' ? `[data-node="${CSS.escape(this.selection.name)}"]` : '.pic-head')
    this.selection = null
  }

  /** @param {string} selector */
  #focus(selector) {
    const element = /** @type {HTMLElement | null} */ (this.querySelector(selector))
    element?.focus({ preventScroll: true })
  }
}
customElements.define('tabmq-play', Live)
