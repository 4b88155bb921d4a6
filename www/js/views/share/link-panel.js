// What runs in this cluster, and the button that makes a link of it.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { Job } from '../../kit/job.js'
import { View } from '../../kit/view.js'
import { encode } from './scenario.js'
import { outline, present } from './stage.js'
import { inWords, summary } from './words.js'

class LinkPanel extends View {
  static slices = ['brokers', 'topics', 'groups', 'links']
  static everyMs = 1000
  #job = new Job(this)

  render() {
    return html`<p>${t('share.scenarioHint')}</p>
      ${summary(outline())}
      <button type="button" class="primary" data-do="link" ?disabled=${this.#job.running} @click=${this.#make}>
        ${t('share.makeLink')}
      </button>
      ${this.#job.view('link')}`
  }

  async #make() {
    let text = ''
    const isMade = await this.#job.run(t('share.making'), async ({ signal }) => {
      const scenario = await present(signal)
      try {
        text = encode(scenario)
      } catch (error) {
        throw new Error(inWords(error), { cause: error })
      }
    })
    if (!isMade) return
    const { shareLink } = await import('../learn/present.js')
    await this.updateComplete
    // The dialog gives the focus back to what had it.
    this.querySelector('button')?.focus()
    // Every release looks for a scenario at `#/share`, so an older one can say that it is too old.
    shareLink(`#/share?scenario=${text}`)
  }
}
customElements.define('tabmq-link', LinkPanel)
