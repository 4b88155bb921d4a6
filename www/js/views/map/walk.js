// One message walks the map: the step that the user is at, and its bar below the map.
/**
 * @import { View } from '../../kit/view.js'
 * @import { Graph } from './graph.js'
 * @import { Hop, Step, Trail } from './types.js'
 */
import { html } from 'lit'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { addKey } from '../../kit/keys.js'
import { handledIn } from '../../services/handled.js'
import { openMessage } from '../messages/open.js'
import { factsOf, sentenceOf } from './step-words.js'
import { mark, stepsOf } from './steps.js'

const EVERY_MS = 500

/** Steps through the path of one message on the map. */
export class Walk {
  #view
  /** @type {Step[]} */
  #steps = []
  /** The current step's id, or '' for the first step. An index would shift when earlier steps are discovered. */
  #stepId = ''
  #isRefreshing = false
  #unsubscribers

  /**
   * @param {View & { broker: string }} view
   * @param {Trail} trail
   */
  constructor(view, trail) {
    this.#view = view
    this.trail = trail
    this.#unsubscribers = [
      app.store.every(EVERY_MS, () => this.#refresh()),
      trail.watch?.(() => this.#refresh()),
      addKey({ key: 'ArrowLeft', label: () => t('map.walk.back'), run: () => this.#move(-1) }),
      addKey({ key: 'ArrowRight', label: () => t('map.walk.next'), run: () => this.#move(1) }),
    ]
    this.#refresh()
  }

  end() {
    for (const end of this.#unsubscribers) end?.()
  }

  async #refresh() {
    if (this.#isRefreshing) return
    this.#isRefreshing = true
    // The map says so if its broker doesn't answer, and the next turn tries again.
    await this.trail.refresh().catch(() => {})
    this.#isRefreshing = false
    this.#view.requestUpdate()
  }

  get #index() {
    return Math.max(
      0,
      this.#steps.findIndex(({ id }) => id === this.#stepId),
    )
  }

  /** @type {(graph: Graph, hops: Hop[]) => void} */
  mark(graph, hops) {
    this.#steps = stepsOf(hops, handledIn(this.trail.trace.ids.trace ?? ''))
    mark(graph, this.#steps, this.#steps[this.#index])
  }

  /** @param {number} by */
  #move(by) {
    this.#stepId = this.#steps[this.#index + by]?.id ?? this.#stepId
    this.#view.requestUpdate()
    this.#view.dispatchEvent(new CustomEvent('step'))
  }

  /** @param {() => void} close */
  bar(close) {
    const index = this.#index
    const step = this.#steps[index]
    /**
     * A button that uses `aria-disabled`, because a really disabled one would lose the focus.
     * @type {(name: string, sign: string, by: number) => unknown}
     */
    const button = (name, sign, by) =>
      html`<button
        type="button"
        data-do=${name}
        aria-label=${t(`map.walk.${name}`)}
        aria-disabled=${!this.#steps[index + by]}
        @click=${() => this.#move(by)}
      >
        ${sign}
      </button>`
    const count = `${this.#steps.length}${this.trail.trace.isFull ? '+' : ''}`
    return html`<div class="map-dock map-walk" role="group" aria-label=${t('map.walk')}>
      <div>
        ${button('back', '←', -1)} <output aria-live="off">${step ? index + 1 : 0} / ${count}</output>
        ${button('next', '→', 1)}
      </div>
      <p role="status" data-step>${step ? sentenceOf(step, this.#view.broker) : t('map.walk.none')}</p>
      ${step ? html`<button type="button" data-do="details" @click=${() => openMessage(step.ref)}>${t('map.walk.details')}</button>` : ''}
      <button type="button" class="quiet" aria-label=${t('dialog.close')} @click=${close}>×</button>
      <div class="map-step" tabindex="0" role="group" aria-label=${t('play.message')}>${step ? factsOf(step) : ''}</div>
    </div>`
  }
}
