// The Lab's clock: play, speed, steps, and the scrubber with a mark for each command, loss and broken invariant.
import { html } from 'lit'
import { live } from 'lit/directives/live.js'
import { t } from '../../i18n/index.js'
import { css } from '../../kit/css.js'
import { addKey } from '../../kit/keys.js'
import { factList } from './facts.js'
import { Part } from './part.js'
import { errorNote, factWords, seconds } from './words.js'

/** @typedef {import('../../kit/field.js').Entered} Entered */

const SPEEDS = [0.001, 0.01, 0.1, 0.5, 1, 4, Infinity]
const STEPS = [
  'any',
  'frame',
  'storage',
  'decision',
  'partitionChanged',
  'brokerFenced',
  'controllerActive',
  'groupState',
  'truncated',
]
/** Without an end, the scrubber grows by this much at a time, in ms. */
const SPAN_MS = 10000
const NUDGE_MS = 100

const icon = (/** @type {string} */ d) => html`<svg viewBox="0 0 24 24" aria-hidden="true"><path d=${d}></path></svg>`
const speedName = (/** @type {number} */ speed) =>
  speed === Infinity ? t('lab.clock.fastest') : speed < 1 ? `1/${1 / speed}×` : `${speed}×`

/** The playback controls of a Lab's session. */
class Clock extends Part {
  #stepKind = 'any'

  /**
   * The scrubber's length and value while the reader holds it.
   * @type {{ span: number, to: number } | null}
   */
  #scrubbing = null

  connectedCallback() {
    super.connectedCallback()
    this.own(addKey({ key: ' ', label: () => t('lab.clock.toggle'), run: () => this.#toggle() }))
    this.own(addKey({ key: '.', label: () => t('lab.clock.step'), run: () => this.#step(false) }))
    this.own(addKey({ key: ',', label: () => t('lab.clock.back'), run: () => this.#step(true) }))
  }

  render() {
    const { session } = this
    if (!session.run) return ''
    const { clock, marks } = session.run.snapshot
    const span =
      this.#scrubbing?.span ??
      (session.end === Infinity ? Math.ceil((clock.horizon + 1) / SPAN_MS) * SPAN_MS : session.end)
    const action = session.isPlaying ? 'pause' : clock.now >= session.end ? 'replay' : 'play'
    const step = (/** @type {string} */ name, /** @type {string} */ d) =>
      html`<button
        type="button"
        class="icon"
        data-do=${name}
        aria-label=${t(`lab.clock.${name}`)}
        title=${t(`lab.clock.${name}`)}
        @click=${() => this.#step(name === 'back')}
      >
        ${icon(d)}
      </button>`
    const notice = clock.limit ? t(`lab.limit.${clock.limit}`) : session.notice && t(`lab.notice.${session.notice}`)
    const place = (/** @type {number} */ time) => css({ left: `${(100 * time) / span}%` })
    return html`<div class="clock-row" role="group" aria-label=${t('lab.clock')}>
        <button type="button" class="clock-play" data-do=${action} @click=${() => this.#toggle()}>
          ${icon(session.isPlaying ? 'M6 5h4v14H6zM14 5h4v14h-4z' : 'M7 5l12 7-12 7z')}${t(`lab.clock.${action}`)}
        </button>
        <select
          name="speed"
          aria-label=${t('lab.clock.speed')}
          title=${t('lab.clock.speed')}
          @change=${(/** @type {Entered} */ { target }) => (session.speed = Number(target.value))}
        >
          ${SPEEDS.map((speed) => html`<option value=${speed} .selected=${speed === session.speed}>${speedName(speed)}</option>`)}
        </select>
        <div class="clock-scrubber">
          <input
            type="range"
            min="0"
            max=${span}
            .value=${live(String(this.#scrubbing?.to ?? clock.now))}
            aria-label=${t('lab.clock.time')}
            aria-valuetext=${seconds(clock.now)}
            @input=${(/** @type {Entered} */ { target }) => session.scrub((this.#scrubbing = { span, to: Number(target.value) }).to)}
            @change=${() => this.#release()}
            @keydown=${(/** @type {KeyboardEvent} */ event) => this.#nudge(event)}
            @keyup=${() => this.#release()}
            @pointerup=${() => this.#release()}
          />
          <div aria-hidden="true">
            ${marks
              .filter(({ at }) => at <= span)
              .map(
                (mark) =>
                  html`<i
                    class=${mark.kind}
                    title="${seconds(mark.at)}: ${factWords(mark).text}"
                    ${place(mark.at)}
                    @click=${() => this.#goTo(mark)}
                  ></i>`,
              )}
          </div>
        </div>
        <time data-now=${clock.now} data-digest=${clock.digest}>${seconds(clock.now)}</time>
        <span class="clock-steps">
          ${step('back', 'M5 5h3v14H5zM20 5L9 12l11 7z')}
          <select
            name="step"
            aria-label=${t('lab.clock.stepTo')}
            title=${t('lab.clock.stepTo')}
            @change=${(/** @type {Entered} */ { target }) => (this.#stepKind = target.value)}
          >
            ${STEPS.map((kind) => html`<option value=${kind}>${t(`lab.step.${kind}`)}</option>`)}
          </select>
          ${step('step', 'M16 5h3v14h-3zM4 5l11 7-11 7z')}
        </span>
      </div>
      <div role="status">${notice ? html`<p class="note warn">${notice}</p>` : ''}</div>
      ${session.found ? factList(session, [session.found]) : ''} ${errorNote(session.error)}`
  }

  async #toggle() {
    const { session } = this
    if (session.isPlaying) return session.pause()
    if (session.now >= session.end) await session.scrub(session.begin)
    return session.play()
  }

  /**
   * Handles an arrow key on the scrubber. The page's address is updated only when the key is released.
   * @param {KeyboardEvent} event
   */
  #nudge(event) {
    const by = { ArrowLeft: -NUDGE_MS, ArrowRight: NUDGE_MS }[event.key]
    if (!by || event.altKey || event.metaKey) return
    event.preventDefault()
    const span = Number(/** @type {HTMLInputElement} */ (event.target).max)
    this.#scrubbing = { span, to: Math.max(0, Math.min((this.#scrubbing?.to ?? this.session.now) + by, span)) }
    this.session.scrub(this.#scrubbing.to)
  }

  async #release() {
    const scrubbing = this.#scrubbing
    if (scrubbing) await this.session.jump(scrubbing.to)
    if (this.#scrubbing === scrubbing) this.#scrubbing = null
    this.requestUpdate()
  }

  /** @param {boolean} back */
  #step(back) {
    return this.session.search('step', { kind: this.#stepKind, back })
  }

  /** @param {import('../../lab/types.js').Fact} mark */
  async #goTo({ at, id }) {
    await this.session.jump(at)
    await this.session.select({ kind: 'fact', id })
  }
}
customElements.define('tabmq-clock', Clock)
