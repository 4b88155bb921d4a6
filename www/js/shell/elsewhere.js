// A notice if the brokers run in another tab or nowhere, or if this tab has lost the cluster. It offers to run the
// brokers here.
import { html } from 'lit'
import { app } from '../app.js'
import { explain, t } from '../i18n/index.js'
import { View } from '../kit/view.js'
import { lasting } from '../views/last-known.js'
import { kafkaNote } from './kafka-note.js'

class Elsewhere extends View {
  static slices = ['page', 'brokers']
  #takingOver = false
  #takeOverFailure = ''

  render() {
    const role = app.source.role
    if (app.source.isKafka) return kafkaNote()
    if (app.source.isFar)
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
    const silence = app.store.sources.owner()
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
}
customElements.define('tabmq-elsewhere', Elsewhere)

/** Opens the cluster again, because it was closed in this page. */
function openHere() {
  const address = new URL(location.href)
  address.searchParams.set('takeOver', 'yes')
  location.assign(address)
}
