// Produce: single records, generators, and files.
import { html } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { withTerms } from '../../kit/terms.js'
import { View } from '../../kit/view.js'
import { t } from '../../i18n/index.js'
import { home } from '../../kit/router.js'
import './by-hand.js'
import './generators.js'
import './from-file.js'

useStyles('./produce.css', import.meta.url)

class Produce extends View {
  static properties = { param: {}, query: { attribute: false } }

  constructor() {
    super()
    this.param = ''
    /**
     * The address's query. `?topic=orders` selects the topic.
     * @type {URLSearchParams}
     */
    this.query = new URLSearchParams()
  }

  render() {
    const topic = this.query.get('topic') ?? ''
    return html`<div class="head">
        <h1>${t('produce.title')}</h1>
        <p class="lead">${withTerms(t('produce.lead'))}</p>
        ${home() === 'play' ? html`<a href="#/play">${t('produce.back')}</a>` : ''}
      </div>
      <div class="layout produce-layout">
        <tabmq-by-hand .chosen=${topic} .subject=${this.query.get('subject') ?? ''}></tabmq-by-hand>
        <tabmq-from-file></tabmq-from-file>
        <tabmq-generators .chosen=${topic}></tabmq-generators>
      </div>`
  }
}
customElements.define('tabmq-produce', Produce)
