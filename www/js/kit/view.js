// The base class of everything that is drawn from the store. A view names the slices that it uses. While it is on the
// page, it is drawn again after a frame in which one of them changed, and when the language changes.
//
//   class Example extends View {
//     static slices = ['topics']
//     render () { return html`<h1>${t('topics.title')}</h1>${app.store.userTopics()}` }
//   }
//   customElements.define('tabmq-example', Example)
//
// There is no shadow root, so the page's style sheets apply, and labels can refer to any field.
import { LitElement } from 'lit'
import { app } from '../app.js'
import { host } from '../host.js'
import { onLanguage } from '../i18n/index.js'

export class View extends LitElement {
  /** The names of slices in state/store.js. @type {string[]} */
  static slices = []
  /** The minimum time between two updates, in ms. Frequent slices need not be drawn in each frame. */
  static everyMs = 0
  /** If set, the view is also drawn this often, in ms, for what changes without events. */
  static tickMs = 0

  /** @type {(() => void)[]} */
  #ends = []

  createRenderRoot() {
    return this
  }

  scheduleUpdate() {
    // An embedded page's code outlives its frame, whose DOM then throws. This also stops what awaits `updateComplete`.
    return host?.signal.aborted ? new Promise(() => {}) : super.scheduleUpdate()
  }

  connectedCallback() {
    super.connectedCallback()
    const { slices, everyMs, tickMs } = /** @type {typeof View} */ (this.constructor)
    if (slices.length && app.store) this.own(app.store.watch(slices, () => this.requestUpdate(), { everyMs }))
    if (tickMs) this.own(app.store.every(tickMs, () => this.requestUpdate()))
    this.own(onLanguage(() => this.requestUpdate()))
    // Draws what has changed while the view was hidden.
    this.requestUpdate()
  }

  disconnectedCallback() {
    super.disconnectedCallback()
    for (const end of this.#ends) end()
    this.#ends = []
  }

  /** Registers a function that is called when the view leaves the page. @param {() => void} end */
  own(end) {
    this.#ends.push(end)
  }
}
