// The clusters of this browser: the open one, the others, a form for a new one, and buttons to destroy them.
import { html } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { Form, field, wholeNumber } from '../../kit/field.js'
import { confirm } from '../../kit/dialog.js'
import { visit } from '../../kit/router.js'
import { app } from '../../app.js'
import { explain, t } from '../../i18n/index.js'
import {
  BROKERS_MAX,
  FIRST,
  NAME,
  PROFILES,
  addressOf,
  destroy,
  destroyOpen,
  isLinkCluster,
  known,
  remember,
} from '../../state/clusters.js'

useStyles('./share.css', import.meta.url)

class Clusters extends View {
  static slices = ['brokers']
  static everyMs = 1000
  static properties = { list: { state: true }, note: { state: true }, busy: { state: true } }

  constructor() {
    super()
    /** @type {import('../../state/clusters.js').Known[]} */ this.list = []
    this.note = ''
    this.busy = ''
    this.form = new Form(
      this,
      { name: '', brokers: '3', profile: 'lab' },
      {
        name: (text) => this.#nameIs(text),
        brokers: wholeNumber(1, BROKERS_MAX),
      },
    )
  }

  connectedCallback() {
    super.connectedCallback()
    this.#ask()
  }

  render() {
    const open = app.source.name
    const there = this.list.some(({ name }) => name === open) ? this.list : [{ name: open, brokers: 0 }, ...this.list]
    return html`<ul class="clusters" aria-label=${t('share.clusters')}>
        ${there.map(({ name, brokers }) => this.#row(name, name === open ? app.store.model.brokers.size : brokers, name === open))}
      </ul>
      <p class="note bad" role="status" data-note="clusters">${this.note}</p>
      <h4>${t('share.newCluster')}</h4>
      <form
        novalidate
        data-form="cluster"
        @submit=${(/** @type {SubmitEvent} */ event) => this.form.submit(event, (values) => this.#create(values))}
      >
        ${field(this.form, 'name', { label: t('share.name'), width: 14 })}
        ${field(this.form, 'brokers', { label: t('share.brokers'), type: 'number', width: 4 })}
        ${field(this.form, 'profile', { label: t('share.profile'), type: 'select', options: PROFILES.map((value) => ({ value, label: t(`share.profile.${value}`) })) })}
        <button class="primary" ?disabled=${this.form.busy}>${t('share.createCluster')}</button>
      </form>
      <p class="hint" aria-live="polite">${this.#votersHint()}</p>
      ${this.form.note('new-cluster')}`
  }

  /** @param {string} name @param {number} brokers @param {boolean} open */
  #row(name, brokers, open) {
    return html`<li class="inline ${open ? 'open' : ''}" data-cluster=${name}>
      ${open ? html`<b>${name}</b> <span class="badge">${t('share.openHere')}</span>` : html`<a href=${addressOf(name)}>${name}</a>`}
      ${isLinkCluster(name) ? html`<span class="tag">${t('share.fromLink')}</span>` : ''}
      <span class="note">${t('share.brokerCount', { count: brokers })}</span>
      <button
        type="button"
        class="danger"
        data-do="destroy"
        ?disabled=${this.busy !== ''}
        @click=${() => this.#destroy(name, open)}
      >
        ${this.busy === name ? t('share.destroying') : t('share.destroy')}
      </button>
    </li>`
  }

  /** @param {string} text */
  #nameIs(text) {
    if (String(text).trim() === '') return t('form.needed')
    if (!NAME.test(text)) return t('share.nameWrong')
    return text === app.source.name || this.list.some(({ name }) => name === text)
      ? t('share.nameTaken', { name: text })
      : ''
  }

  #votersHint() {
    const count = Number(this.form.values.brokers)
    if (!Number.isInteger(count) || count < 1 || count > BROKERS_MAX) return ''
    return t('share.voters', { count: count >= 5 ? 5 : count >= 3 ? 3 : 1 })
  }

  async #ask() {
    this.list = await known()
  }

  /** @param {Record<string, any>} values */
  #create({ name, brokers, profile }) {
    remember(name, { brokers: Number(brokers), profile })
    visit(addressOf(name))
  }

  /** @param {string} name @param {boolean} open */
  async #destroy(name, open) {
    if (!(await mayDestroy(name))) return
    this.busy = name
    this.note = ''
    try {
      if (open) {
        if (app.demo.state === 'running') await app.demo.stop()
        await destroyOpen(app.source.cluster)
        visit(addressOf(FIRST))
        if (name === FIRST) location.reload()
        return
      }
      await destroy(name)
    } catch (error) {
      this.note = explain(error)
    }
    this.busy = ''
    await this.#ask()
  }
}
customElements.define('tabmq-clusters', Clusters)

/** Asks the user. @param {string} cluster */
export const mayDestroy = (cluster) =>
  confirm({
    title: t('share.destroyTitle', { cluster }),
    text: t('share.destroyText'),
    action: t('share.destroy'),
    danger: true,
  })
