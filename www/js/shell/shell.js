// The frame of the page: the header, the navigation, the view that the address names, and the footer.
import { html, nothing } from 'lit'
import { View } from '../kit/view.js'
import { openDialog } from '../kit/dialog.js'
import { app, atRewind, option } from '../app.js'
import { LANGUAGES, explain, lang, t } from '../i18n/index.js'
import { addKey, listenForKeys, showKeys } from '../kit/keys.js'
import { navigate, route } from '../kit/router.js'
import { stylesReady } from '../kit/styles.js'
import { ROUTES } from './routes.js'
import { THEMES, chooseLanguage, chooseTheme, theme } from '../kit/settings.js'
import { embed, isEmbedded } from './embedded.js'
import './failure.js'
import { kafkaNote } from './kafka-note.js'
import './full-storage.js'
import { settingsNote } from './settings-note.js'
import { leaveErrors } from '../kit/toasts.js'
import '../views/condition.js'
import { lasting } from '../views/last-known.js'

/** @typedef {import('../kit/field.js').Entered} Entered */

const path = (/** @type {string} */ d) => html`<svg viewBox="0 0 24 24" aria-hidden="true"><path d=${d}></path></svg>`
/** @type {Record<string, string>} */
const THEME_ICONS = {
  auto: 'M12 3a9 9 0 1 0 0 18zM12 3a9 9 0 0 1 0 18',
  light:
    'M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM12 2v2M12 20v2M2 12h2M20 12h2M5 5l1.4 1.4M17.6 17.6 19 19M5 19l1.4-1.4M17.6 6.4 19 5',
  dark: 'M20 14.5A8 8 0 0 1 9.5 4 8 8 0 1 0 20 14.5z',
}

/** These views keep no facts of their own. */
const KEPT_AT_REWIND = ['cluster', 'watch', 'code']

class Shell extends View {
  static properties = { failure: { attribute: false }, readyMs: { attribute: false } }
  /** @type {HTMLElement | null} */ #view = null
  /**
   * The views that were opened before. They keep their state, including typed texts.
   * @type {Map<string, HTMLElement>}
   */
  #views = new Map()
  #shown = ''
  /** The name in the address if no view has it. */ #unknown = ''
  /** True while a view of the Lab is shown. The open cluster's state would be misleading beside it. */
  #isSimulated = false
  /** @type {(value?: unknown) => void} */ #needCluster = () => {}
  /** Resolves when a view needs the cluster. A link to a lesson starts no brokers, and needs no storage. */
  clusterNeeded = new Promise((resolve) => (this.#needCluster = resolve))
  #takingOver = false
  #takeOverFailure = ''

  constructor() {
    super()
    /** The reason why no cluster is open. @type {{ error: any, cluster: string } | null} */
    this.failure = null
    /** The time that the cluster took to open, in ms; null until then. @type {number | null} */
    this.readyMs = null
  }

  connectedCallback() {
    super.connectedCallback()
    listenForKeys()
    const changed = () => {
      leaveErrors()
      this.#show(true)
    }
    addEventListener('hashchange', changed)
    this.own(() => removeEventListener('hashchange', changed))
    ROUTES.filter(({ isSimulated }) => !isSimulated).forEach(({ name }, index) =>
      addKey({
        key: String((index + 1) % 10),
        label: () => t('keys.goTo', { view: t(`nav.${name}`) }),
        run: () => navigate(`#/${name}`),
      }),
    )
    addKey({ key: 'p', label: () => t('keys.pause'), run: () => this.#pause() })
    addKey({ key: 't', label: () => t('keys.theme'), run: () => this.#nextTheme() })
    if (isEmbedded) embed(this)
    this.#show(false)
  }

  /** Shows the views, because the cluster is open. @param {number} ms */
  opened(ms) {
    this.readyMs = ms
    this.own(app.store.watch(['page', 'held', 'brokers'], () => this.requestUpdate()))
    atRewind.add(() => this.#renewViews())
    if (route().name === '') history.replaceState(null, '', '#/cluster')
    return this.#isSimulated ? undefined : this.#show(false)
  }

  render() {
    const here = this.#shown
    return html` <a
        class="skip"
        href="#main"
        @click=${(/** @type {MouseEvent} */ event) => {
          event.preventDefault()
          this.#focusView()
        }}
        >${t('shell.skip')}</a
      >
      <header class="bar ${this.#isSimulated ? 'simulated' : ''}">
        <a class="brand" href="#/cluster"
          ><svg viewBox="0 0 32 32" aria-hidden="true">
            <path class="edge" d="M16 7 7 24h18z"></path>
            <circle cx="16" cy="7" r="4.5"></circle>
            <circle cx="7" cy="24" r="4.5"></circle>
            <circle cx="25" cy="24" r="4.5"></circle></svg
          ><b>tabmq</b></a
        >
        <div class="cluster-name" data-slot="cluster">
          ${
            app.source?.isFar
              ? html`<span class="hidden">${t('shell.cluster')} </span>${app.source.name}`
              : app.source
                ? html`<button type="button" class="quiet" title=${t('share.switch')} @click=${showClusters}>
                    <span class="hidden">${t('shell.cluster')} </span>${app.source.name}<span aria-hidden="true">
                      ▾</span
                    >
                  </button>`
                : ''
          }
        </div>
        <p
          id="status"
          role="status"
          class=${this.failure ? 'bad' : ''}
          title=${this.readyMs === null ? nothing : t('shell.ready', { ms: Math.round(this.readyMs) })}
        >
          ${this.#status()}
        </p>
        <div class="tools">
          <button
            type="button"
            class="pause ${app.store?.paused ? 'on' : ''}"
            aria-pressed=${app.store?.paused ? 'true' : 'false'}
            ?disabled=${!app.store}
            ?hidden=${app.source?.isLab}
            title=${t('shell.pauseTitle')}
            @click=${() => this.#pause()}
          >
            ${path(app.store?.paused ? 'M8 5l11 7-11 7z' : 'M8 5v14M16 5v14')}<span
              >${app.store?.paused ? t('shell.goOn') : t('shell.pause')}</span
            >
          </button>
          <label class="lang"
            ><span class="hidden">${t('shell.language')}</span
            ><select name="lang" @change=${(/** @type {Entered} */ event) => chooseLanguage(event.target.value)}>
              ${Object.entries(LANGUAGES).map(([tag, name]) => html`<option value=${tag} lang=${tag} .selected=${tag === lang()}>${name}</option>`)}
            </select></label
          >
          <button
            type="button"
            class="icon"
            data-theme=${theme()}
            aria-label=${t(`shell.theme.${theme()}`)}
            title=${t(`shell.theme.${theme()}`)}
            @click=${() => this.#nextTheme()}
          >
            ${path(THEME_ICONS[theme()])}
          </button>
          <button
            type="button"
            class="icon"
            aria-label=${t('keys.title')}
            title="${t('keys.title')} (?)"
            @click=${showKeys}
          >
            ?
          </button>
        </div>
      </header>
      <nav aria-label=${t('shell.views')}>
        <ul>
          ${ROUTES.map(
            ({ name, icon }) =>
              html`<li>
                <a href="#/${name}" aria-current=${here === name ? 'page' : nothing}
                  >${path(icon)}<span>${t(`nav.${name}`)}</span></a
                >
              </li>`,
          )}
        </ul>
      </nav>
      <main id="main" tabindex="-1">
        ${this.#isSimulated ? '' : this.#notices()}
        ${
          this.#view ??
          (this.failure
            ? ''
            : html`<div class="opening">
                <div class="pulse" aria-hidden="true"></div>
                <p>${option('pipe') ? t('kafka.opening') : t('shell.opening')}</p>
              </div>`)
        }
      </main>
      <footer><p>${t('shell.trademark')}</p></footer>
      <tabmq-toasts></tabmq-toasts>`
  }

  /** What stands above each view of the open cluster. */
  #notices() {
    return html`${app.store?.paused ? html`<p class="paused" role="status">${t('shell.paused', { count: app.store.held.length })}</p>` : ''}
    ${this.failure ? html`<tabmq-failure .error=${this.failure.error} .cluster=${this.failure.cluster}></tabmq-failure>` : ''}
    ${this.#unknown ? html`<p class="elsewhere" role="status" data-note="unknown">${t('shell.unknown', { name: this.#unknown })}</p>` : ''}
    ${this.#elsewhere()} ${settingsNote()}
    ${this.readyMs === null ? '' : html`<tabmq-condition></tabmq-condition><tabmq-full-storage></tabmq-full-storage>`}`
  }

  updated() {
    document.title = this.#shown ? `${t(`nav.${this.#shown}`)} · tabmq` : t('shell.title')
  }

  /**
   * A notice if the brokers run in another tab or nowhere, or if this tab has lost the cluster. It offers to run the
   * brokers here.
   */
  #elsewhere() {
    const role = app.source?.role
    if (app.source?.isLab) return html`<tabmq-lab-bar class="panel"></tabmq-lab-bar>`
    if (app.source?.isKafka) return kafkaNote()
    if (app.source?.isFar)
      return role === 'closed'
        ? html`<p class="elsewhere" role="status" data-note="ended">
            <span>${t('shell.ended')}</span>
            <button type="button" data-do="again" @click=${() => location.reload()}>${t('shell.again')}</button>
          </p>`
        : ''
    if (role === 'closed')
      return html`<p class="elsewhere" role="status">
        <span>${t('shell.closed')}</span>
        <button type="button" data-do="open-here" @click=${openHere}>${t('shell.openHere')}</button>
      </p>`
    const silence = app.store?.sources.owner()
    if (role === 'owner')
      return silence
        ? html`<p class="elsewhere" role="status"><span>${t('shell.startingHere')}</span> ${lasting(silence.since)}</p>`
        : ''
    if (role !== 'joined' && role !== 'waiting') return ''
    const joined = () => (silence ? t('shell.startingThere') : t('shell.joined'))
    return html`<p class="elsewhere" role="status">
      <span>${role === 'waiting' ? t('shell.waiting') : joined()}</span> ${silence ? lasting(silence.since) : ''}
      <button type="button" data-do="take-over" ?disabled=${this.#takingOver} @click=${() => this.#takeOver()}>
        ${t('shell.takeOver')}
      </button>
      ${this.#takeOverFailure ? html`<span class="bad" role="alert">${this.#takeOverFailure}</span>` : ''}
    </p>`
  }

  async #takeOver() {
    this.#takingOver = true
    this.#takeOverFailure = ''
    this.requestUpdate()
    await app.source.takeOver().catch((error) => {
      this.#takeOverFailure = explain(error)
    })
    this.#takingOver = false
    this.requestUpdate()
  }

  #status() {
    if (this.failure) return t('shell.notStarted')
    if (this.readyMs === null) return t('shell.starting')
    if (app.source.isKafka && app.store.sources.owner()) return t('silent.kafka')
    const brokers = app.store.brokers()
    return t('shell.up', { up: brokers.filter(({ id }) => app.store.sources.isUp(id)).length, count: brokers.length })
  }

  /** Shows the view that the address names. @param {boolean} focus */
  async #show(focus) {
    const { name, param, query } = route()
    const known = ROUTES.find((one) => one.name === name)
    const found = known ?? ROUTES[0]
    if (!found.isSimulated && this.readyMs === null) {
      ;[this.#view, this.#shown, this.#isSimulated] = [null, '', false]
      this.#needCluster()
      return this.requestUpdate()
    }
    await found.load()
    await stylesReady()
    if (route().name !== name) return
    this.#unknown = known ? '' : name
    const view = this.#views.get(found.name) ?? document.createElement(found.tag)
    view.classList.add('view')
    this.#views.set(found.name, view)
    if (found.name === this.#shown) focus = false
    this.#view = view
    this.#shown = found.name
    this.#isSimulated = found.isSimulated === true
    Object.assign(view, { param, query })
    this.requestUpdate()
    await this.updateComplete
    // On a narrow screen the navigation scrolls sideways.
    this.querySelector('nav [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'nearest' })
    if (focus) this.#focusView()
  }

  /** Drops the views with all that they have fetched, because the Lab's clock has gone back. */
  async #renewViews() {
    for (const { name, isSimulated } of ROUTES)
      if (!isSimulated && !KEPT_AT_REWIND.includes(name)) this.#views.delete(name)
    if (this.#views.has(this.#shown)) return
    const [shown, top, height] = [this.#shown, scrollY, this.#view?.offsetHeight]
    await this.#show(false)
    if (shown !== this.#shown || top === 0) return
    // The new view is short until its answers arrive.
    this.#view?.style.setProperty('min-height', `${height}px`)
    this.#view?.style.setProperty('align-content', 'start')
    scrollTo({ top })
  }

  #focusView() {
    const main = /** @type {HTMLElement} */ (this.querySelector('main'))
    main.focus({ preventScroll: true })
    scrollTo({ top: 0 })
  }

  #pause() {
    if (!this.#isSimulated && !app.source?.isLab) app.store?.pause(!app.store.paused)
  }

  #nextTheme() {
    chooseTheme(THEMES[(THEMES.indexOf(theme()) + 1) % THEMES.length])
    this.requestUpdate()
  }
}
customElements.define('tabmq-shell', Shell)

/** Opens the cluster again, because it was closed in this page. */
function openHere() {
  const address = new URL(location.href)
  address.searchParams.set('takeOver', 'yes')
  location.assign(address)
}

async function showClusters() {
  await import('../views/share/clusters.js')
  await stylesReady()
  openDialog({ title: () => t('share.clusters'), wide: true, body: () => html`<tabmq-clusters></tabmq-clusters>` })
}
