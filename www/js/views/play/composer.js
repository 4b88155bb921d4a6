// The form from which the user sends messages. Its field is cleared at once, so several messages may be under way.
import { html } from 'lit'
import { until } from 'lit/directives/until.js'
import { app } from '../../app.js'
import { explain, rich, t } from '../../i18n/index.js'
import { toast } from '../../kit/toasts.js'
import { Waiting } from '../../kit/waiting.js'
import { delayInWords, controllerDelayReason } from '../../state/delay-reasons.js'
import { hasRegistry } from '../../state/schemas.js'
import * as messages from './messages.js'
import { OWN } from './scene.js'
import { quoted } from './sentence.js'

/**
 * @typedef {object} Draft
 * @property {string} topic '' until there is one
 * @property {string} key
 * @property {string} value
 */

/** The most messages that wait or have failed. */
const UNSENT_MAX = 20

/**
 * The texts of the drafts for each topic. The user may look at another topic by now.
 * @param {Draft[]} drafts
 */
const byTopic = (drafts) =>
  [...new Set(drafts.map(({ topic }) => topic))].map((topic) => ({
    topic,
    texts: drafts.filter((draft) => draft.topic === topic).map(({ value }) => html`${quoted(value)} `),
  }))

/** Play's form for sending messages to Kafka. */
export class Composer {
  #host
  #waiting
  /** @type {Set<Draft>} */
  #unsent = new Set()

  /**
   * The failed drafts that could not be put back into the field, because it was in use or another topic was shown.
   * @type {Draft[]}
   */
  #failed = []

  /** @type {() => string} */
  #error = () => ''
  /** Removes the note about waiting, once no message is left. */
  #endWait = () => {}
  #abort = new AbortController()

  /**
   * A promise that rejects when the user cancels.
   * @type {Promise<never>}
   */
  #cancelled = new Promise(() => {})

  /** Keeps the order of messages that wait for their topic. */
  #prepared = Promise.resolve('')

  /**
   * @param {HTMLElement & { topic: string, requestUpdate: () => void, choose: (topic: string) => void,
   *   prepare: (signal: AbortSignal, topic: string) => Promise<string>,
   *   sent: (message: import('./messages.js').Message | null) => void }} host `prepare` resolves with the topic
   */
  constructor(host) {
    this.#host = host
    this.#waiting = new Waiting(host)
  }

  /** @param {'message' | 'key'} name */
  field(name) {
    return /** @type {HTMLInputElement | null} */ (this.#host.querySelector(`.play-form [name=${name}]`))
  }

  /**
   * Handles `submit`. The Enter key is not handled itself, because it also ends an input method's composition.
   * @param {Event} event
   */
  #submit(event) {
    event.preventDefault()
    const field = /** @type {HTMLInputElement} */ (this.field('message'))
    const draft = { topic: this.#host.topic, key: this.field('key')?.value ?? '', value: field.value }
    if (!draft.value) {
      toast(t('play.empty'))
      return field.focus()
    }
    const isFull = () => this.#unsent.size + this.#failed.length >= UNSENT_MAX
    if (isFull()) this.#error = () => (isFull() ? t('play.tooMany', { max: UNSENT_MAX }) : '')
    else {
      field.value = ''
      this.#send(draft)
    }
    this.#host.requestUpdate()
  }

  /** @param {Draft} draft */
  async #send(draft) {
    this.#error = () => ''
    if (this.#unsent.add(draft).size === 1) this.#showWait()
    const { signal } = this.#abort
    // Resume the page, since a paused one would not show the message.
    app.store.pause(false)
    try {
      const prepare = () => this.#host.prepare(signal, draft.topic)
      draft.topic = await (this.#prepared = Promise.race([this.#prepared.then(prepare, prepare), this.#cancelled]))
      this.#host.sent(await messages.send(draft.topic, draft.key, draft.value))
    } catch (error) {
      this.#error = () => (signal.aborted ? t('waiting.givenUp') : `${t('play.notSent')} ${explain(error)}`)
      const field = this.field('message')
      const isSameAddress = this.field('key')?.value === draft.key && this.#host.topic === draft.topic
      if (field?.value === '' && isSameAddress) field.value = draft.value
      else this.#failed.push(draft)
    }
    this.#unsent.delete(draft)
    if (!this.#unsent.size) this.#endWait()
    this.#host.requestUpdate()
  }

  #showWait() {
    const abort = (this.#abort = new AbortController())
    const why = () => delayInWords(messages.waiting()) || controllerDelayReason()
    const waiting = this.#waiting.run(() => new Promise((resolve) => (this.#endWait = () => resolve(null))), { why })
    this.#cancelled = new Promise((_, reject) => waiting.catch(reject))
    this.#cancelled.catch(() => {
      abort.abort()
      messages.cancel()
    })
  }

  #retry() {
    const drafts = this.#failed.splice(0)
    const topic = drafts.at(-1)?.topic ?? ''
    if (app.store.model.topics.has(topic)) this.#host.choose(topic)
    for (const draft of drafts) this.#send(draft)
    this.#returnToField()
  }

  #discard() {
    this.#failed = []
    this.#error = () => ''
    this.#returnToField()
  }

  /** The button that had the focus is about to disappear. */
  #returnToField() {
    this.field('message')?.focus()
    this.#host.requestUpdate()
  }

  /** The warning about sending plain text to a topic with a schema. Its code is loaded only if there are schemas. */
  async #schemaWarning() {
    const { plainWarning } = await import('../schemas/plain-warning.js')
    return plainWarning(this.#host.topic, { value: true })
  }

  view() {
    const waiting = this.#waiting.view()
    const unsent = byTopic([...this.#unsent]).map((one) => (one.topic ? rich('play.waitingFor', one) : one.texts))
    const failed = byTopic(this.#failed).map((one) => rich(one.topic ? 'play.failedFor' : 'play.failed', one))
    return html`<form
      class="play-form"
      data-node=${OWN}
      data-writes
      autocomplete="off"
      @submit=${(/** @type {Event} */ event) => this.#submit(event)}
    >
      <label class="play-message"
        >${t('play.message')} <input name="message" dir="auto" enterkeyhint="send" placeholder=${t('play.placeholder')}
      /></label>
      <input name="key" dir="auto" aria-label=${t('play.key')} placeholder=${t('play.key')} />
      <button class="primary">${t('play.send')}</button>
      ${waiting && html`<div class="whole">${unsent} ${waiting}</div>`}
      ${hasRegistry() ? until(this.#schemaWarning()) : ''}
      <p class="note bad whole" role="alert" data-note="send">${this.#error()}</p>
      ${
        this.#failed.length
          ? html`<p class="note whole" data-note="failed">
              ${failed}
              <button type="button" class="small" data-do="retry" @click=${() => this.#retry()}>
                ${t('play.retry')}
              </button>
              <button type="button" class="small" data-do="discard" @click=${() => this.#discard()}>
                ${t('play.discard')}
              </button>
            </p>`
          : ''
      }
    </form>`
  }
}
