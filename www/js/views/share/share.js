// Share: a link to what runs here, export and import, storage, clients outside the browser, and the page's actions as
// commands.
import { html } from 'lit'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { hasUrl } from '../../kit/router.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import './clients-panel.js'
import { showClusters } from './clusters.js'
import './commands-panel.js'
import './keep-panel.js'
import './link-panel.js'
import './storage.js'

useStyles('./share.css', import.meta.url)

class Share extends View {
  render() {
    const { isFar, isKafka, isLab } = app.source
    const clusters = html`<button type="button" data-do="clusters" @click=${showClusters}>
      ${t('share.clusters')}…
    </button>`
    return html`<h1>${t('nav.share')}</h1>
      ${isFar || !hasUrl ? '' : section(t('share.scenario'), html`<tabmq-link></tabmq-link>`, 'panel')}
      ${isKafka || isLab ? '' : section(t('share.keep'), html`<tabmq-keep></tabmq-keep>`)}
      ${section(t('storage.title'), html`<div><tabmq-storage></tabmq-storage>${isFar || !hasUrl ? '' : clusters}</div>`)}
      ${isFar ? '' : section(t('clients.title'), html`<tabmq-clients></tabmq-clients>`)}
      ${section(t('share.didTitle'), html`<tabmq-commands></tabmq-commands>`)}`
  }
}
customElements.define('tabmq-share', Share)

/** @param {string} title @param {import('lit').TemplateResult} content */
const section = (title, content, look = '') =>
  html`<section class=${look}>
    <h2>${title}</h2>
    ${content}
  </section>`
