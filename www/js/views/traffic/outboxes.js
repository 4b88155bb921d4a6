// The app's outboxes, above Kafka's Traffic: what has failed and why, and what waits. It is empty without an outbox.
import { html } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { app } from '../../app.js'
import { bytes, t, time } from '../../i18n/index.js'
import { confirm } from '../../kit/dialog.js'
import { clipped } from '../../kit/parts.js'
import { attempt, toast } from '../../kit/toasts.js'
import { View } from '../../kit/view.js'
import { asText, preview, readable, startAsText } from '../messages/bytes.js'
import { OutboxLink } from './outbox-link.js'

/** @import { Change, Clipped, ShownError } from '../../../sdk/outbox/devtools-messages.js' */
/** @import { Outbox } from './outbox-link.js' */

const ASK_MS = 1000
const MESSAGE_CHARS = 500

/** A panel for each outbox. */
class Outboxes extends View {
  /** @type {OutboxLink | undefined} */
  #link

  connectedCallback() {
    super.connectedCallback()
    // Only a cluster in this browser can have outboxes that the page can reach.
    if (!app.source.cluster) return
    let isShown = true
    /** @type {Promise<void> | undefined} */
    let opening
    const open = async () => {
      const { clusterId } = await app.admin.describeCluster()
      if (!isShown) return
      this.#link = new OutboxLink(clusterId, () => this.requestUpdate())
      this.#link.ask()
    }
    const ask = () => {
      opening ??= open().catch(() => (opening = undefined))
      this.#link?.ask()
    }
    ask()
    this.own(app.store.every(ASK_MS, ask))
    this.own(() => {
      isShown = false
      this.#link?.close()
      this.#link = undefined
    })
  }

  render() {
    return this.#link?.outboxes.map((outbox) => this.#panel(outbox))
  }

  /** @param {Outbox} outbox */
  #panel(outbox) {
    const { topics, waiting, failed, error, retryAt, isStopped } = outbox.state
    const [failures = [], queued = []] = outbox.changes ?? []
    /** @type {(count: number, name: string, tone: string) => unknown} */
    const tag = (count, name, tone) =>
      count ? html`<span class="tag ${tone}">${t(`outbox.${name}`, { count })}</span>` : ''
    return html`<section class="panel outbox" data-outbox=${String(topics)}>
      <div class="inline">
        <h2>${t('outbox.title')}</h2>
        ${topics.map((topic) => html`<a href="#/topics/${encodeURIComponent(topic)}">${topic}</a>`)}
        ${tag(failed, 'failed', 'bad')} ${tag(waiting, 'waiting', 'warn')}
        ${failed || waiting || isStopped ? '' : html`<span class="tag">${t('outbox.sent')}</span>`}
        <button type="button" class="small" ?disabled=${isStopped} @click=${() => this.#act(outbox, 'tryNow')}>
          ${t('outbox.tryNow')}
        </button>
      </div>
      ${error ? html`<p data-note="error">${t(isStopped ? 'outbox.stopped' : 'outbox.error')} ${reason(error)}</p>` : ''}
      ${error?.body ? html`<dl>${answer(error)}</dl>` : ''}
      ${retryAt ? html`<p class="note warn">${t('outbox.retryAt', { time: time(retryAt) })}</p>` : ''}
      <div class="outbox-lists">
        ${list('failed', failures, failed, (change) => this.#failure(outbox, change))}
        ${list('waiting', queued, waiting, waitingChange)}
      </div>
    </section>`
  }

  /**
   * @param {Outbox} outbox
   * @param {Change} change
   */
  #failure(outbox, change) {
    const { id, value, base, error } = change
    const isRow = base !== undefined
    const cancel = async () => {
      const text = t(isRow ? 'outbox.cancel.row' : 'outbox.cancel.record', { name: nameOf(change) })
      const action = t('outbox.discard')
      if (await confirm({ title: t('outbox.cancel.title'), text, action, danger: true }))
        this.#act(outbox, 'cancel', id)
    }
    return html`<div class="inline">
        <b><bdi>${nameOf(change)}</bdi></b>
        <button type="button" class="small" @click=${() => this.#act(outbox, 'retry', id)}>${t('outbox.retry')}</button>
        <button type="button" class="small" @click=${cancel}>${t('outbox.cancel')}</button>
      </div>
      <p>${error && reason(error)}</p>
      <dl>
        ${term(t(isRow ? 'outbox.mine' : 'outbox.value'), value ? longValue(value) : noValue(change))}
        ${isRow ? term(t('outbox.theirs'), base ? longValue(base) : html`<i>${t('outbox.noRow')}</i>`) : ''}
        ${answer(error)}
      </dl>`
  }

  /**
   * @param {Outbox} outbox
   * @param {'tryNow' | 'retry' | 'cancel'} action
   * @param {string} [id]
   */
  #act(outbox, action, id) {
    attempt(t('outbox.asking'), async () => {
      if ((await this.#link?.call(outbox, action, id)) === false) toast(t('outbox.settled'))
      this.#link?.ask()
    })
  }
}
customElements.define('tabmq-outboxes', Outboxes)

/**
 * @param {'failed' | 'waiting'} name
 * @param {Change[]} changes the first ones
 * @param {number} total
 * @param {(change: Change) => unknown} item
 */
function list(name, changes, total, item) {
  if (changes.length === 0) return ''
  // With keys, a button that has the focus never comes to stand for another change.
  const items = repeat(
    changes,
    ({ id }, at) => id ?? at,
    (change) => html`<li>${item(change)}</li>`,
  )
  return html`<div data-list=${name}>
    <h3>${t(`outbox.${name}.title`)}</h3>
    <ol>
      ${items}
    </ol>
    <p class="note">${total > changes.length ? t('traffic.more', { count: total - changes.length }) : ''}</p>
  </div>`
}

/** @param {Change} change */
function waitingChange(change) {
  const { value, tries } = change
  return html`<b><bdi>${nameOf(change)}</bdi></b>
    ${tries ? html`<span class="tag warn">${t('outbox.tries', { count: tries })}</span>` : ''}
    ${value ? html`<code>${preview(value.start, value.size)}</code>` : noValue(change)}`
}

/** @param {Change} change */
const nameOf = ({ topic, key }) => `${topic} / ${key ? preview(key.start, key.size) : t('outbox.noKey')}`

/** @param {Change} change */
const noValue = ({ base }) => html`<i>${base === undefined ? 'null' : t('outbox.deletion')}</i>`

/**
 * A term of a definition list.
 * @param {string} name
 * @param {unknown} content
 */
const term = (name, content) =>
  html`<dt>${name}</dt>
    <dd>${content}</dd>`

/** @param {Clipped} value */
function longValue({ start, size }) {
  const isCut = size > start.length
  const text = isCut ? startAsText(start) : asText(start)
  if (text === null) return html`<code>${preview(start, size)}</code>`
  return html`${isCut ? html`<span class="tag">${bytes(size)}</span>` : ''}
    <code>${readable(text)}${isCut ? '…' : ''}</code>`
}

/**
 * The outbox's own messages have the status, but an error that the app has thrown may not.
 * @param {ShownError} error
 */
const reason = ({ status, message }) =>
  html`<bdi class="note bad">${clipped(message, MESSAGE_CHARS)}</bdi>
    ${status ? html`<span class="tag bad">HTTP ${status}</span>` : ''}`

/** @param {ShownError | undefined} error */
const answer = (error) => (error?.body ? term(t('outbox.answer'), html`<code>${error.body}</code>`) : '')
