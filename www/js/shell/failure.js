// Shown if the cluster did not start: the reason, and what the user can do.
import { html } from 'lit'
import { View } from '../kit/view.js'
import { confirm } from '../kit/dialog.js'
import { option } from '../app.js'
import { explain, hasCode, t } from '../i18n/index.js'
import { addressOf, allowUpgrade, destroy, freeName, known, InUseError } from '../state/clusters.js'

/**
 * `far`: the page can't join a cluster in Node.
 * @typedef {'far'|'full'|'frame'|'storage'|'locks'|'inUse'|'otherTab'|'newer'|'older'|'files'|'address'|'brokers'} Kind
 */

/** @param {any} error of createCluster @returns {Kind} */
export function kindOf(error) {
  const { name, option } = error
  if (name === 'TabmqClusterInUseError') return hasCode(error, 'otherVersion') ? 'otherTab' : 'inUse'
  if (name === 'OlderError') return 'older'
  if (hasCode(error, 'newer')) return 'newer'
  if (option === 'name') return 'address'
  if (name === 'QuotaExceededError' || hasCode(error, 'quota')) return 'full'
  if (hasCode(error, 'frame')) return 'frame'
  if (hasCode(error, 'storageRefused')) return 'storage'
  if (hasCode(error, 'noLocks')) return 'locks'
  const lacksFile = hasCode(error, 'notLoaded', 'scriptNotLoaded', 'otherScript', 'wasmRefused')
  return lacksFile || error instanceof WebAssembly.CompileError ? 'files' : 'brokers'
}

class Failure extends View {
  static properties = { error: { attribute: false }, cluster: {}, note: { state: true }, busy: { state: true } }

  constructor() {
    super()
    /** @type {any} */ this.error = null
    this.cluster = ''
    this.note = ''
    this.busy = false
  }

  render() {
    const kind = option('join') || option('pipe') ? 'far' : kindOf(this.error)
    const cluster = this.cluster
    return html`<section class="failure" role="alert" data-failure=${kind}>
      <h1>${option('pipe') ? t('kafka.notReached') : t(kind === 'far' ? 'start.far' : 'start.title', { cluster })}</h1>
      ${kind === 'far' ? '' : html`<p>${t(`start.${kind}`, { cluster })}</p>`}
      ${kind === 'frame' || kind === 'older' ? '' : html`<p class="said">${explain(this.error)}</p>`}
      <h2>${t('start.whatToDo')}</h2>
      <ul class="choices">
        ${this.#choices(kind)}
      </ul>
      <p class="note bad" role="status">${this.note}</p>
    </section>`
  }

  /** @param {Kind} kind */
  #choices(kind) {
    const again = this.#choice('again', () => location.reload(), true)
    const memory = this.#choice('memory', () => this.#open({ storage: 'memory' }), kind === 'locks' || kind === 'frame')
    const another = this.#choice('another', () => this.#another())
    switch (kind) {
      case 'far':
        return [again]
      case 'inUse':
        return [
          this.#choice('takeOver', () => this.#open({ takeOver: 'yes' }), true),
          this.#choice('again', () => location.reload()),
          another,
        ]
      case 'otherTab':
        return [
          this.#choice('reloaded', () => location.reload(), true),
          this.#choice('takeOver', () => this.#open({ takeOver: 'yes' })),
          another,
        ]
      case 'newer':
        return [this.#choice('update', () => location.reload(), true), another]
      case 'older':
        return [this.#choice('upgrade', () => this.#upgrade(), true), another]
      case 'full':
        return [
          html`<li>${t('start.full.1')}</li>`,
          again,
          memory,
          this.#choice('destroy', () => this.#destroy(), false, true),
        ]
      case 'frame':
        return [
          memory,
          html`<li>
            <p>${t('start.tab.text')}</p>
            <a class="button" data-do="tab" href=${location.href} target="_blank" rel="noopener"
              >${t('start.tab.do')}</a
            >
          </li>`,
        ]
      case 'storage':
        return [html`<li>${t('start.storage.1')}</li>`, html`<li>${t('start.storage.2')}</li>`, again, memory]
      case 'address':
        return [this.#choice('first', () => location.assign(location.pathname), true)]
      case 'locks':
        return [html`<li>${t('start.locks.1')}</li>`, memory]
      case 'files':
        return [html`<li>${t('start.files.1')}</li>`, again]
      default:
        return [again, another, this.#choice('destroy', () => this.#destroy(), false, true)]
    }
  }

  /** @param {string} name @param {() => unknown} run */
  #choice(name, run, first = false, danger = false) {
    return html`<li>
      <p>${t(`start.${name}.text`, { cluster: this.cluster })}</p>
      <button
        type="button"
        class=${danger ? 'danger' : first ? 'primary' : ''}
        data-do=${name}
        ?disabled=${this.busy}
        @click=${run}
      >
        ${t(`start.${name}.do`)}
      </button>
    </li>`
  }

  /** @param {Record<string, string>} options of the address */
  #open(options) {
    const address = new URL(location.href)
    for (const [name, value] of Object.entries(options)) address.searchParams.set(name, value)
    location.assign(address)
  }

  #upgrade() {
    allowUpgrade(this.cluster)
    location.reload()
  }

  async #another() {
    location.assign(addressOf(freeName(this.cluster, await known())))
  }

  async #destroy() {
    const { cluster } = this
    if (
      !(await confirm({
        title: t('share.destroyTitle', { cluster }),
        text: t('share.destroyText'),
        action: t('share.destroy'),
        danger: true,
      }))
    )
      return
    this.busy = true
    this.note = ''
    try {
      await destroy(cluster)
      location.reload()
    } catch (error) {
      this.note = error instanceof InUseError ? t('share.destroyInUse', { cluster }) : explain(error)
      this.busy = false
    }
  }
}
customElements.define('tabmq-failure', Failure)
