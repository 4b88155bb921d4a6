// Draws a Lab run outside any lesson as a graph of its services. A click on a card shows its details below.
import { html } from 'lit'
import { addTexts, number, t } from '../../i18n/index.js'
import { stylesReady, useStyles } from '../../kit/styles.js'
import { isSame } from '../../setups/lab-services.js'
import { cards, drawing } from '../map/cards.js'
import { Layouts } from '../map/layout.js'
import { finding, linesOf } from '../map/words.js'
import { Part } from './part.js'
import { LabGraphBuilder } from './graph-builder.js'

useStyles('../map/map.css', import.meta.url)
await Promise.all([addTexts('map'), addTexts('lab-setup'), stylesReady()])

/**
 * @typedef {import('../map/types.js').Node} Node
 * @typedef {import('../../lab/types.js').Selection} Selection
 */

/** The map of the services in a Lab's run. */
class LabMap extends Part {
  static properties = { run: { attribute: false }, room: { state: true } }
  #layouts = new Layouts()

  /**
   * The message counts (ledger) that were last rendered.
   * @type {unknown}
   */
  #ledger

  constructor() {
    super()
    /** @type {import('../../lab/session.js').Run | null} */
    this.run = null
    /** The width that is available for the map, in rem. */
    this.room = 80
  }

  connectedCallback() {
    super.connectedCallback()
    const rem = () => parseFloat(getComputedStyle(document.documentElement).fontSize)
    const measure = () => (this.room = (this.clientWidth - 2) / rem())
    const observer = new ResizeObserver(() => requestAnimationFrame(() => this.isConnected && measure()))
    observer.observe(this)
    measure()
    this.own(() => observer.disconnect())
  }

  /**
   * While playing, redraws only when the ledger changes. It is fetched less often than the scene, and the two must
   * match.
   */
  shouldUpdate() {
    return !this.session.isPlaying || !this.hasUpdated || this.run?.snapshot.ledger !== this.#ledger
  }

  render() {
    const { session, run } = this
    if (!run) return ''
    this.#ledger = run.snapshot.ledger
    const { graph, parts, lost } = new LabGraphBuilder(run.snapshot)
    const all = [...graph.nodes.values()]
    const isLinked = (/** @type {Node} */ { ins, outs, kind }) => kind === 'service' || ins.length + outs.length > 0
    const nodes = all.filter(isLinked)
    const unconnected = all.filter((node) => !isLinked(node))
    const edges = [...graph.edges.values()]

    const isSelected = (/** @type {{ selection: Selection }} */ { selection }) =>
      run === session.run && isSame(selection, session.focus.selection)
    const picked = all.find((node) => parts.get(node)?.some(isSelected))
    const pick = (/** @type {Node} */ node) =>
      this.#select(node === picked ? null : (parts.get(node)?.[0].selection ?? null))
    const context = { pick, picked: picked?.id ?? '', canBuild: false }

    const choices = (picked && parts.get(picked)) ?? []
    const losses = [...lost].map(([figure, count]) => `${t(`lab.figure.${figure}`)} ${number(count)}`)
    return html`<div class="map-canvas ${session.isPlaying ? '' : 'still'}">
      <p class="map-sentence" data-sentence>
        ${outageText(run.snapshot.scene) || finding(graph) || html`<span class="hint">${t('labSetup.map.help')}</span>`}
      </p>
      ${losses.length ? html`<p class="lab-map-lost" data-lost>${t('labSetup.map.lost', { figures: losses.join(', ') })}</p>` : ''}
      <div class="map-scroll">
        ${drawing(nodes, edges, this.#layouts.fit(nodes, edges, this.room, { linesOf }), context)}
      </div>
      ${
        unconnected.length
          ? html`<section class="map-spare">
              <h2>${t('map.spare')}</h2>
              ${cards(unconnected, context)}
            </section>`
          : ''
      }
      <div class="bench-tabs">
        ${(choices.length > 1 ? choices : []).map(
          (part) =>
            html`<button
              type="button"
              class="small"
              data-part=${part.name}
              aria-pressed=${isSelected(part)}
              @click=${() => this.#select(part.selection)}
            >
              ${part.name}
            </button>`,
        )}
      </div>
    </div>`
  }

  /** @param {Selection | null} selection */
  async #select(selection) {
    const { session, run } = this
    if (run && run !== session.run) await session.choose(run)
    await session.select(selection)
  }
}
customElements.define('tabmq-lab-map', LabMap)

/**
 * Says that brokers or the queue server are down, since the map does not draw them. Returns '' if none is.
 * @param {import('../../lab/types.js').Scene} scene
 */
function outageText({ brokers, queues }) {
  if (queues?.state === 'killed' || queues?.state === 'frozen') return t(`labSetup.map.${queues.state}`)
  const down = brokers.filter(({ state }) => !['running', 'removed'].includes(state)).map(({ id }) => id)
  return down.length ? t('labSetup.map.down', { count: down.length, ids: down.join(', ') }) : ''
}
