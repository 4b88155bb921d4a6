// A notice if the brokers run in another tab, in another program or nowhere. It offers to run them here.
import { html } from 'lit'
import { app } from '../app.js'
import { explain, hasCode, lang, t } from '../i18n/index.js'
import { visit, withOption } from '../kit/router.js'
import { hasOwnWork, hasUnsavedWork } from '../kit/settings.js'
import { attempt } from '../kit/toasts.js'
import { View } from '../kit/view.js'
import { lasting } from '../views/last-known.js'
import { restartKey, runningAt } from './restart.js'

const ASK_EVERY_MS = 1000
/** A page that is disconnected again and again reloads itself at most this often. */
const RELOAD_EVERY_MS = 15_000

/** False while a reload would lose what the user has typed, or follow the last one too soon. */
function mayReload() {
  const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'))
  const isTooSoon = navigation?.type === 'reload' && performance.now() < RELOAD_EVERY_MS
  return !isTooSoon && !hasUnsavedWork() && !document.querySelector('dialog:modal')
}

/**
 * @param {string} name
 * @param {string} label
 * @param {() => unknown} run
 */
const button = (name, label, run) => html`<button type="button" data-do=${name} @click=${run}>${label}</button>`

/** The notice that the brokers don't run in this tab. */
class Elsewhere extends View {
  static slices = ['page', 'brokers']
  #isTakingOver = false

  /**
   * The address at which the command that served this page runs now, after the page has lost it.
   * @type {URL | null}
   */
  #restartedAt = null

  #timer = 0

  connectedCallback() {
    super.connectedCallback()
    if (!restartKey()) return
    this.#timer = window.setInterval(() => app.source.role === 'closed' && this.#followRestart(), ASK_EVERY_MS)
    this.own(() => clearInterval(this.#timer))
  }

  async #followRestart() {
    const address = (this.#restartedAt = await runningAt())
    // The command still runs, and has only disconnected this page.
    if (address?.port === location.port && mayReload()) {
      clearInterval(this.#timer)
      return location.reload()
    }
    if (address && address.port !== location.port) {
      address.searchParams.set('lang', lang())
      address.hash = location.hash
      // Move there only if the user has no saved work, because another port has another localStorage.
      if (!hasOwnWork()) {
        clearInterval(this.#timer)
        return location.replace(address)
      }
    }
    this.requestUpdate()
  }

  render() {
    const { source, store } = app
    const silence = store.sources.owner()
    /**
     * @param {string} name
     * @param {string} text
     * @param {unknown} [offer]
     */
    const notice = (name, text, offer = '') =>
      html`<p class="elsewhere" role="status" data-note=${name}>
        <span>${text}</span> ${silence && source.role !== 'closed' ? lasting(silence.since) : ''} ${offer}
      </p>`
    if (!source.can('watchBrokers')) {
      const { trouble: reason } = /** @type {import('../source/kafka.js').KafkaSource} */ (source)
      return notice('kafka', silence ? t('kafka.trouble', { reason }) : t('kafka.real'))
    }
    const reload = () => location.reload()
    const openHere = () => visit(withOption('takeOver', 'yes'))
    if (!source.can('runInBrowser')) {
      if (source.role !== 'closed') return ''
      if (!restartKey() || this.#restartedAt?.port === location.port)
        return notice('ended', t('shell.ended'), button('again', t('shell.again'), reload))
      if (!this.#restartedAt) return notice('ended', t('shell.awaitsRestart'))
      return notice(
        'restarted',
        t('shell.restarted'),
        html`<a href=${this.#restartedAt.href} target="_blank">${t('share.newTab')}</a>`,
      )
    }
    const closedFor = source.cluster?.closed.reason
    if (closedFor && hasCode(closedFor, 'reloadNeeded', 'siteUpdated', 'newer'))
      return notice('reload', explain(closedFor), button('reload', t('start.update.do'), reload))
    const takeOver = button('take-over', t('shell.takeOver'), () => this.#takeOver())
    switch (source.role) {
      case 'closed':
        return notice('closed', t('shell.closed'), button('open-here', t('shell.openHere'), openHere))
      case 'waiting':
        return notice('waiting', t('shell.waiting'), takeOver)
      case 'joined':
        return notice('joined', t(silence ? 'shell.startingThere' : 'shell.joined'), takeOver)
      default:
        return silence ? notice('starting', t('shell.startingHere')) : ''
    }
  }

  async #takeOver() {
    if (this.#isTakingOver) return
    this.#isTakingOver = true
    await attempt(t('shell.startingHere'), () => app.source.takeOver())
    this.#isTakingOver = false
  }
}
customElements.define('tabmq-elsewhere', Elsewhere)
