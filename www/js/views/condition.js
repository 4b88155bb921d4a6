// A notice above every view while the quorum has no majority: the cause, the effect, and what to do.
import { html } from 'lit'
import { View } from '../kit/view.js'
import { attempt } from '../kit/toasts.js'
import { app } from '../app.js'
import { t } from '../i18n/index.js'
import { lasting } from './last-known.js'

class Condition extends View {
  static slices = ['page', 'brokers', 'links']

  render() {
    const { sources } = app.store
    const silence = sources.controller()
    if (silence?.why !== 'majority') return ''
    const { voters, up, together, majority } = sources.quorum()
    const down = voters.filter((id) => !up.includes(id))
    return html`<section class="condition" data-condition="majority" aria-label=${t('condition.title')}>
      <p role="status">
        <b>${t('condition.majority', { up: together, count: voters.length, majority })}</b>
        ${t('condition.meaning')}
      </p>
      ${lasting(silence.since)}
      <div class="row">
        ${down.map(
          (id) =>
            html`<button
              type="button"
              data-start=${id}
              @click=${() => attempt(t('broker.startingOne', { id }), () => app.source.start(id))}
            >
              ${t('condition.start', { id })}
            </button>`,
        )}
        ${together < up.length ? html`<a class="button" href="#/network">${t('condition.links')}</a>` : ''}
      </div>
    </section>`
  }
}
customElements.define('tabmq-condition', Condition)
