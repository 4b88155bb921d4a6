// The actions on this page since it was opened, as commands to copy.
import { html } from 'lit'
import { guard } from 'lit/directives/guard.js'
import { View } from '../../kit/view.js'
import { copyAs, stamp } from '../../kit/parts.js'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { commandsOf, inBrief } from '../../commands/index.js'

const SHOWN = 50
/** More than fits into a line. */
const LINE_CHARS = 200

class Commands extends View {
  connectedCallback() {
    super.connectedCallback()
    this.own(app.actions.onChange(() => this.requestUpdate()))
  }

  render() {
    const { list } = app.actions
    if (list.length === 0) return html`<p class="hint">${t('share.nothingDone')}</p>`
    return html`<ol class="actions-done" tabindex="0" aria-label=${t('share.didTitle')}>
        ${list
          .slice(-SHOWN)
          .reverse()
          .map(
            (action) =>
              html`<li>
                ${stamp(action.at)}<code>${guard([action], () => inBrief(action).slice(0, LINE_CHARS))}</code>
              </li>`,
          )}
      </ol>
      <div class="row">
        ${copyAs(() => commandsOf(list))}<button
          type="button"
          class="quiet"
          data-do="forget"
          @click=${() => app.actions.clear()}
        >
          ${t('share.forget')}
        </button>
      </div>`
  }
}
customElements.define('tabmq-commands', Commands)
