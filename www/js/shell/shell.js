// The frame of the page: it shows the view that the address names, between the header and the footer.
import { html } from 'lit'
import { app, atRewind, isEmbedded, option } from '../app.js'
import { host } from '../host.js'
import { t } from '../i18n/index.js'
import { clipped } from '../kit/parts.js'
import { home, ownHash, route } from '../kit/router.js'
import { stylesReady, useStyles } from '../kit/styles.js'
import { leaveErrors, toast } from '../kit/toasts.js'
import { View } from '../kit/view.js'
import { isLinkCluster } from '../state/clusters.js'
import '../views/condition.js'
import { broker, chooseBroker, pathOf } from './broker.js'
import { showShare } from './dialogs.js'
import './elsewhere.js'
import { embed } from './embedded.js'
import './failure.js'
import { goToTraffic, opensOnTraffic, rememberView, restoreView } from './first-view.js'
import './full-storage.js'
import './stalled-storage.js'
import './lost-records.js'
import './header.js'
import { inspectTabs } from './inspect-tabs.js'
import { ENTRIES, ROUTES, brokerOf } from './routes.js'
import { settingsNote } from './settings-note.js'
import { onTerminal, terminalBeside } from './terminal.js'

/** @typedef {HTMLElement & { pageTitle?: string }} Shown */

/** These views keep no facts of their own. */
const KEPT_AT_REWIND = ['network', 'charts', 'code']
const PLAY_STYLES = ['../views/picture/picture.css', '../views/play/play.css']

export class Shell extends View {
  static properties = { failure: { attribute: false }, readyMs: { attribute: false } }
  /** @type {Shown | null} */ #view = null
  /** The views that were opened, by tag and broker. They keep their state, including typed texts. @type {Map<string, Shown>} */
  #views = new Map()
  #shown = ''
  /**
   * The loading of the view that was asked for last.
   * @type {Promise<unknown> | undefined}
   */
  #loading
  /** Only the view at which the page has opened has the tagline and the trademark line. */ #isFirstView = true
  /** The name in the address if no view has it. */ #unknown = ''
  /** @type {(value?: unknown) => void} */ #needCluster = () => {}
  /** Resolves when a view needs the cluster. A link to a lesson starts no brokers, and needs no storage. */
  clusterNeeded = new Promise((resolve) => (this.#needCluster = resolve))

  constructor() {
    super()
    /** The reason why no cluster is open. @type {{ error: any, cluster: string } | null} */
    this.failure = null
    /** The time that the cluster took to open, in ms; null until then. @type {number | null} */
    this.readyMs = null
  }

  connectedCallback() {
    super.connectedCallback()
    const changed = () => {
      leaveErrors()
      this.#show(true).catch((error) => {
        console.warn(error)
        toast(t('start.files'), 'bad')
      })
    }
    addEventListener('hashchange', changed)
    this.own(() => removeEventListener('hashchange', changed))
    // A file that no drop zone has taken may be a schema or a definitions.json. Dialogs are outside the shell.
    addEventListener('dragover', (event) => event.dataTransfer?.types.includes('Files') && event.preventDefault())
    addEventListener('drop', async (event) => {
      const files = [...(event.dataTransfer?.files ?? [])]
      if (!files.length || event.defaultPrevented) return
      event.preventDefault()
      if (files.some(({ name }) => /\.(avsc|proto)$/i.test(name)))
        (await import('../views/schemas/file-button.js')).dropFiles(files)
      else (await import('../queues/definitions.js')).openDefinitions(files[0])
    })
    this.own(onTerminal(() => this.requestUpdate()))
    this.addEventListener('tabmq-title', () => this.#title())
    if (isEmbedded()) embed(this)
    restoreView()
    this.#show(false)
  }

  /** Shows the views, because the cluster is open. @param {number} ms */
  opened(ms) {
    this.readyMs = ms
    this.own(app.store.watch(['page', 'held'], () => this.requestUpdate()))
    atRewind.add(() => this.#renewViews())
    return ROUTES.get(this.#shown)?.isSimulated ? undefined : this.#show(false)
  }

  render() {
    const here = ROUTES.get(this.#shown)
    const opening = html`<div class="opening">
      <div class="pulse" aria-hidden="true"></div>
      <p>${option('pipe') ? t('kafka.opening') : t('shell.opening')}</p>
    </div>`
    return html`<a class="skip" href="#main" @click=${this.#focusView}>${t('shell.skip')}</a>
      <tabmq-header
        .shown=${this.#shown}
        .broker=${broker()}
        .hasFailed=${Boolean(this.failure)}
        .readyMs=${this.readyMs}
      ></tabmq-header>
      ${here?.entry === 'inspect' ? inspectTabs(this.#shown) : ''}
      <main id="main" tabindex="-1" class=${here?.fills ? 'fills' : ''}>
        ${here?.isSimulated ? '' : this.#notices()} ${this.#view ?? (this.failure ? '' : opening)}
      </main>
      ${terminalBeside(this.readyMs !== null && !here?.isSimulated)}
      <footer>${this.#isFirstView ? t('shell.trademark') : ''}</footer>
      <tabmq-toasts></tabmq-toasts>`
  }

  /** One line that tells visitors where they are. */
  #introduction() {
    if (this.readyMs === null) return ''
    if (isLinkCluster(app.source.name)) return html`<tabmq-link-notice></tabmq-link-notice>`
    const isFirstScreen = this.#isFirstView && app.isPlayground && this.#shown === pathOf('play')
    return isFirstScreen ? html`<p class="tagline">${t('shell.tagline')}</p>` : ''
  }

  /** What stands above each view of the open cluster. */
  #notices() {
    // Play says it in its own sentence.
    const condition =
      this.#shown === pathOf('play') ? '' : html`<tabmq-condition .broker=${broker()}></tabmq-condition>`
    const resume = html`<button type="button" class="small" data-do="resume" @click=${() => app.store.pause(false)}>
      ${t('shell.goOn')}
    </button>`
    return html`${this.#introduction()}
    ${app.store?.paused ? html`<p class="paused"><span role="status">${t('shell.paused', { count: app.store.held.length })}</span>${resume}</p>` : ''}
    ${this.failure ? html`<tabmq-failure .error=${this.failure.error} .cluster=${this.failure.cluster}></tabmq-failure>` : ''}
    ${this.#unknown ? html`<p class="elsewhere" role="status" data-note="unknown">${t('shell.unknown', { name: this.#unknown })}</p>` : ''}
    ${app.source?.can('rewind') ? html`<tabmq-lab-bar class="panel"></tabmq-lab-bar>` : ''} ${settingsNote()}
    ${this.readyMs === null ? '' : html`<tabmq-elsewhere></tabmq-elsewhere>${condition}<tabmq-full-storage></tabmq-full-storage><tabmq-stalled-storage></tabmq-stalled-storage><tabmq-lost-records></tabmq-lost-records>`}`
  }

  updated() {
    this.#title()
  }

  #title() {
    document.title = this.#view ? `${this.#view.pageTitle || t(`nav.${this.#shown}`)} · tabmq` : t('shell.title')
  }

  /** Shows the view that the address names. @param {boolean} focus */
  async #show(focus) {
    if (opensOnTraffic()) {
      if (this.readyMs === null) return this.#needCluster()
      await goToTraffic()
    }
    // Replaced, not added: Back must not return to an address that leads forward again.
    if (ownHash() !== location.hash) history.replaceState(history.state, '', ownHash())
    const asked = route().name
    const isShare = asked === 'share' && ENTRIES.includes(asked)
    const name = ROUTES.has(asked) ? asked : home() === 'play' ? pathOf('play') : home()
    const found = /** @type {import('./routes.js').ViewRoute} */ (ROUTES.get(name))
    const { tag, load, isSimulated } = found
    if (!isSimulated && this.readyMs === null) {
      chooseBroker(brokerOf(found, route().param) ?? broker())
      if (this.#view) this.#isFirstView = false
      ;[this.#view, this.#shown] = [null, name]
      this.#needCluster()
      // A view's modules need an open cluster, but the first screen's style sheets can load while the brokers start.
      if (name === 'play' && !host) for (const sheet of PLAY_STYLES) useStyles(sheet, import.meta.url)
      return this.requestUpdate()
    }
    await this.#showBusyUntil(load().then(stylesReady))
    const { param, query, ...now } = route()
    if (now.name !== asked) return
    this.#unknown = name === asked || isShare ? '' : clipped(asked, 30)
    const of = brokerOf(found, param)
    const key = `${tag} ${of}`
    const view = this.#views.get(key) ?? document.createElement(tag)
    view.classList.add('view')
    this.#views.set(key, view)
    // The broker switch keeps the focus, so that the next broker is one key away.
    if (name === this.#shown || document.activeElement?.closest('.broker-switch')?.matches(':has(:focus-visible)'))
      focus = false
    if (this.#view && view !== this.#view) this.#isFirstView = false
    ;[this.#view, this.#shown] = [view, name]
    Object.assign(view, { param: name === asked ? param : '', query }, found.broker === 'each' && { broker: of })
    if (of) chooseBroker(of)
    rememberView()
    this.requestUpdate()
    await this.updateComplete
    if (focus) this.#focusView()
    // Share opens above Play, which is what stays when it is closed.
    if (isShare) showShare().then(() => route().name === 'share' && location.replace(`#/${name}`))
    const scenario = name === 'play' && query.get('scenario')
    if (scenario) (await import('../views/share/offer.js')).offer(scenario)
  }

  /**
   * The old view stays while the next one loads, so the page shows that it has taken the click.
   * @param {Promise<unknown>} loading
   */
  #showBusyUntil(loading) {
    this.#loading = loading
    this.toggleAttribute('data-loading', true)
    return loading.finally(() => this.#loading === loading && this.removeAttribute('data-loading'))
  }

  /** Drops the views with all that they have fetched, because the Lab's clock has gone back. */
  async #renewViews() {
    const kept = [...ROUTES].filter(([name, { isSimulated }]) => isSimulated || KEPT_AT_REWIND.includes(name))
    for (const [key, { localName }] of this.#views)
      if (!kept.some(([, { tag }]) => tag === localName)) this.#views.delete(key)
    if (this.#view && [...this.#views.values()].includes(this.#view)) return
    const [shown, top, height] = [this.#shown, scrollY, this.#view?.offsetHeight]
    await this.#show(false)
    if (shown !== this.#shown || top === 0) return
    // The new view is short until its answers arrive.
    this.#view?.style.setProperty('min-height', `${height}px`)
    this.#view?.style.setProperty('align-content', 'start')
    scrollTo({ top })
  }

  /** @param {Event} [click] on the link that skips the header */
  #focusView(click) {
    click?.preventDefault()
    // A command can change the view while the next one is being typed.
    if (!document.activeElement?.closest('tabmq-terminal')) this.querySelector('main')?.focus({ preventScroll: true })
    scrollTo({ top: 0 })
  }
}
customElements.define('tabmq-shell', Shell)
