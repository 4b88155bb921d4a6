// Keep and share: the clusters of this browser, export and import, clients outside the browser, links with scenarios,
// and the page's actions as commands.
import { html } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import './clients-panel.js'
import './clusters.js'
import './commands-panel.js'
import './keep-panel.js'
import './scenario-panel.js'

useStyles('./share.css', import.meta.url)

class Share extends View {
  static properties = { param: {}, query: { attribute: false } }

  constructor() {
    super()
    /** @type {URLSearchParams | undefined} */ this.query = undefined
  }

  render() {
    const { isFar, isKafka, isLab } = app.source
    return html`<div class="head">
        <h1>${t('share.title')}</h1>
        <p class="lead">
          ${t(isLab ? 'lab.source.storage' : isKafka ? 'kafka.storage' : isFar ? 'storage.far' : 'share.lead')}
        </p>
      </div>
      <div class="share-layout">
        ${isFar ? '' : panel(t('share.clusters'), html`<tabmq-clusters></tabmq-clusters>`)}
        ${isKafka || isLab ? '' : panel(t('share.keep'), html`<tabmq-keep></tabmq-keep>`)}
        ${isFar ? '' : panel(t('clients.title'), html`<tabmq-clients></tabmq-clients>`)}
        ${isFar ? '' : panel(t('share.scenario'), html`<tabmq-scenario .query=${this.query}></tabmq-scenario>`)}
        ${panel(t('share.didTitle'), html`<tabmq-commands></tabmq-commands>`)}
      </div>`
  }
}
customElements.define('tabmq-share', Share)

/** @param {string} title @param {import('lit').TemplateResult} content */
const panel = (title, content) =>
  html`<section class="panel">
    <h2>${title}</h2>
    ${content}
  </section>`
