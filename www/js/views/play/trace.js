// The trace of one record through the live cluster, as far as brokers and this page's clients have told it.
import { html } from 'lit'
import { app } from '../../app.js'
import { number, rich, t, time } from '../../i18n/index.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'

useStyles('./trace.css', import.meta.url)

const STEPS_MAX = 50
/** The order of steps within one ms. */
const ORDER = ['sent', 'truncated', 'appended', 'copied', 'watermark', 'acked', 'delivered', 'committed', 'lost']

class Trace extends View {
  static tickMs = 500
  static properties = { topic: {}, partition: {}, offset: {} }
  /** They stay when the journal forgets them. @type {import('../../state/ledger/journal.js').Step[]} */ #steps = []
  #seen = 0

  constructor() {
    super()
    this.topic = ''
    this.partition = 0
    this.offset = 0
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (!app.ledger) return
    if (changed.size) [this.#steps, this.#seen] = [[], 0]
    const { journal } = app.ledger
    const own = app.ledger.find(this.topic, this.partition)
    const news = journal.since(
      this.#seen,
      ({ book, from, to }) => book === own && from <= this.offset && this.offset < to,
    )
    this.#seen = journal.count
    this.#steps = [...this.#steps, ...news]
      .sort((a, b) => Math.floor(a.at) - Math.floor(b.at) || ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind))
      .slice(0, STEPS_MAX)
  }

  render() {
    const steps = this.#steps
    const count = (/** @type {string} */ kind) => steps.filter((step) => step.kind === kind).length
    const line = (/** @type {(typeof steps)[0]} */ { kind, who, group = '', at, to }, /** @type {number} */ index) =>
      html`<li data-step=${kind} class=${kind === 'lost' ? 'bad' : ''}>
        <span
          >${index ? t('live.trace.after', { ms: number(Math.floor(at) - Math.floor(steps[0].at)) }) : time(at, true)}</span
        >
        ${t(`live.step.${kind}`, { who: String(who), group, to })}
      </li>`
    return html`${
        steps.length
          ? html`<ol class="live-steps">
              ${steps.map(line)}
            </ol>`
          : html`<p>${t('live.trace.nothing')}</p>`
      }
      ${count('appended') > 1 ? html`<p class="warn">${t('live.trace.reused')}</p>` : ''}
      <p class="hint">
        ${steps.length && !count('sent') ? t('live.trace.noSend') : ''}
        ${rich('live.trace.limits', { lab: html`<a href="#/lab">${t('nav.lab')}</a>` })}
      </p>`
  }
}
customElements.define('tabmq-live-trace', Trace)
