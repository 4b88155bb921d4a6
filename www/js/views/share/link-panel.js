// The setup of the open cluster as a link, a file, a definitions.json or a program.
import { html } from 'lit'
import { app } from '../../app.js'
import { download } from '../../download.js'
import { lang, t } from '../../i18n/index.js'
import { Job } from '../../kit/job.js'
import { hasUrl } from '../../kit/router.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { checkSetup } from '../../queues/setup-check.js'
import { broker } from '../../shell/broker.js'
import { qrCode } from '../qr-code.js'
import { ScenarioError, encode, fileOf } from './scenario.js'
import { present } from './stage.js'
import { inWords, summary } from './words.js'

useStyles('./panels.css', import.meta.url)

/** @typedef {import('./scenario.js').Scenario} Scenario */

const CLIENTS = { kafka: 'kafkajs', rabbitmq: 'amqplib', activemq: '@stomp/stompjs' }

class LinkPanel extends View {
  #job = new Job(this)
  /** As of the last time that it was read. @type {Scenario | null} */ #scenario = null
  /** What that scenario lacks or has changed. @type {string[]} */ #warnings = []
  #link = ''
  /** @type {unknown} */ #code = ''

  connectedCallback() {
    super.connectedCallback()
    const left = new AbortController()
    this.own(() => left.abort())
    this.own(() => this.#job.dismiss())
    this.#scenario = null
    this.#link = ''
    // A failure shows when the user asks for a link or a file.
    const read = () => void this.#read(left.signal).catch(() => {})
    this.own(app.store.watch(['topics'], read, { everyMs: 2000 }))
    read()
  }

  render() {
    const hasLinks = hasUrl && app.source.can('runInBrowser')
    const { running } = this.#job
    /** @param {string} name @param {string} label @param {string} hint @param {() => unknown} save */
    const file = (name, label, hint, save) =>
      html`<button type="button" data-do=${name} aria-describedby="hint-${name}" @click=${save}>${label}</button>
        <p class="hint" id="hint-${name}">${hint}</p>`
    const vhost = this.#scenario?.rabbitmq[0]?.vhost
    const client = CLIENTS[broker()]
    const about =
      broker() === 'rabbitmq' && vhost
        ? t('share.programOfVhost', { client, vhost })
        : t('share.programHint', { client })
    return html`<h3>${t('share.scenario')}</h3>
      ${this.#scenario ? summary(this.#scenario) : ''}
      ${this.#scenario ? this.#warnings.map((text) => html`<p class="note bad" data-note="setup-warning">${text}</p>`) : ''}
      <p class="hint">${hasLinks ? t('share.scenarioHint') : ''} ${t('share.leftOut')}</p>
      ${
        hasLinks
          ? html`<div class="row">
              <button type="button" class="primary" data-do="link" @click=${() => this.#copyLink()}>
                ${t('share.makeLink')}
              </button>
              ${this.#link ? html`<input class="share-address" name="link" readonly aria-label=${t('share.address')} .value=${this.#link} />` : ''}
            </div>`
          : ''
      }
      ${this.#job.view('link')}
      ${
        this.#link && this.#code && !running
          ? html`<details>
              <summary>${t('share.showCode')}</summary>
              <div class="share-code">${this.#code}</div>
            </details>`
          : ''
      }
      <div class="share-files">
        ${file('save-program', t('share.saveProgram'), about, () => this.#saveProgram())}
        ${broker() === 'rabbitmq' ? file('save-definitions', t('share.saveDefinitions'), t('share.definitionsHint'), () => this.#saveDefinitions()) : ''}
        ${file('save-setup', t('share.saveSetup'), t('share.setupHint'), () => this.#save('tabmq-setup.json', fileOf))}
      </div>`
  }

  /** @param {AbortSignal} signal */
  async #read(signal) {
    /** @type {string[]} */
    const warnings = []
    const scenario = await present(broker(), signal, (text) => warnings.push(text))
    signal.throwIfAborted()
    this.#warnings = warnings
    this.#scenario = scenario
    this.requestUpdate()
    return scenario
  }

  /** @param {(scenario: Scenario) => Promise<string>} use resolves with what to say */
  #withScenario(use) {
    return this.#job.run(t('share.making'), async ({ signal }) => {
      try {
        return await use(await this.#read(signal))
      } catch (error) {
        throw error instanceof ScenarioError ? new Error(inWords(error), { cause: error }) : error
      }
    })
  }

  async #copyLink() {
    this.#link = ''
    let isCopied = false
    await this.#withScenario(async (scenario) => {
      // Every release looks for a scenario at `#/share`, so an older one can say that it is too old. Of the page's
      // options, a link has only the language, because the others name clusters of this browser.
      const { href } = new URL(`?lang=${lang()}#/share?scenario=${encode(scenario)}`, location.href)
      const copy = async () => navigator.clipboard.writeText(href)
      isCopied = await copy().then(
        () => true,
        () => false,
      )
      // A long link has no code.
      this.#code = await qrCode(href).catch(() => '')
      this.#link = href
      return t('share.copied')
    })
    if (this.#link && !isCopied) this.#job.say(t('share.notCopied'))
    await this.updateComplete
    this.querySelector('input')?.select()
  }

  /** @param {string} name @param {(scenario: Scenario) => string | Promise<string>} write */
  #save(name, write) {
    return this.#withScenario(async (scenario) => {
      download(name, new Blob([await write(scenario)]), name.endsWith('.json') ? 'application/json' : 'text/javascript')
      return t('share.saved', { name })
    })
  }

  #saveDefinitions() {
    return this.#save('definitions.json', async ({ rabbitmq }) =>
      (await import('../../queues/definitions.js')).definitionsFile(rabbitmq),
    )
  }

  #saveProgram() {
    return this.#save(`${broker()}-setup.mjs`, async (scenario) => {
      if (scenario.broker === 'kafka') return (await import('./programs/kafkajs.js')).kafkajsProgram(scenario)
      if (scenario.broker === 'rabbitmq')
        return (await import('./programs/amqplib.js')).amqplibProgram(
          scenario.rabbitmq[0] ?? checkSetup('rabbitmq', {}),
        )
      return (await import('./programs/stompjs.js')).stompjsProgram(scenario.activemq[0] ?? checkSetup('activemq', {}))
    })
  }
}
customElements.define('tabmq-link', LinkPanel)
