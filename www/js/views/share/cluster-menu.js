// The cluster's menu: its storage, snapshots, clients outside the browser, and the other clusters of this browser.
import { html } from 'lit'
import { app } from '../../app.js'
import { host } from '../../host.js'
import { t } from '../../i18n/index.js'
import { hasUrl } from '../../kit/router.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { BROKER_NAMES, broker } from '../../shell/broker.js'
import './clients-panel.js'
import './clusters.js'
import './keep-panel.js'
import './storage.js'

useStyles('./share.css', import.meta.url)

/**
 * @param {string} title
 * @param {import('lit').TemplateResult} content
 */
const section = (title, content) =>
  html`<section>
    <h3>${title}</h3>
    ${content}
  </section>`

/** The content of the cluster's menu in the header. */
class ClusterMenu extends View {
  render() {
    const isHere = app.source.can('runInBrowser')
    return html`${section(t('storage.title'), html`<tabmq-storage></tabmq-storage>`)}
    ${app.source.can('snapshots') ? html`<tabmq-keep></tabmq-keep>` : ''}
    ${isHere && hasUrl && !host?.lease ? section(t('share.clusters'), html`<tabmq-clusters></tabmq-clusters>`) : ''}
    ${isHere ? section(t('clients.title', { broker: BROKER_NAMES[broker()] }), html`<tabmq-clients></tabmq-clients>`) : ''}`
  }
}
customElements.define('tabmq-cluster-menu', ClusterMenu)
