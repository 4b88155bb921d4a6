// The dialog Share: a link to the chosen broker's setup, export and import, and the page's actions as commands.
import { html } from 'lit'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { broker } from '../../shell/broker.js'
import './commands-panel.js'
import './keep-panel.js'
import './link-panel.js'

useStyles('./share.css', import.meta.url)

class Share extends View {
  render() {
    // The commands are those of Kafka's tools.
    const commands = html`<section>
      <h3>${t('share.didTitle')}</h3>
      <tabmq-commands></tabmq-commands>
    </section>`
    return html`${app.source.can('snapshots') ? html`<tabmq-link></tabmq-link><tabmq-keep></tabmq-keep>` : ''}
    ${broker() === 'kafka' ? commands : ''}`
  }
}
customElements.define('tabmq-share', Share)
