// Sends what the user has typed in Play. The field is free again at once, so that several messages may wait together.
import { app } from '../../app.js'
import { explain, t } from '../../i18n/index.js'
import { during } from '../../kit/toasts.js'
import { server } from '../../queues/server.js'

const UNSENT_MAX = 20

export class Outbox {
  #host
  #unsent = 0
  /** Keeps the order of messages that wait for the connection. */ #ready = Promise.resolve()
  /** Why the last message was not sent. @type {() => string} */ error = () => ''

  /** @param {import('./stage.js').Stage} host */
  constructor(host) {
    this.#host = host
  }

  /** @param {Event} event @param {() => string} fault of the other fields; '' if there is none @param {(text: string) => Promise<unknown>} send */
  async submit(event, fault, send) {
    event.preventDefault()
    const field = /** @type {HTMLInputElement} */ (this.#host.messageField)
    const { value: typed, placeholder } = field
    const refusal = () => fault() || (this.#unsent < UNSENT_MAX ? '' : t('queues.tooMany', { count: UNSENT_MAX }))
    this.error = refusal() ? refusal : () => ''
    this.#host.requestUpdate()
    if (refusal()) return
    field.value = ''
    this.#unsent++
    app.store.pause(false)
    try {
      await during(t('queues.confirming'), async () => {
        const ready = () => this.#host.ready()
        await (this.#ready = this.#ready.then(ready, ready))
        await send(typed || placeholder)
      })
    } catch (error) {
      const wasDown = !server.isUp
      this.error = () => (wasDown && server.isUp ? '' : `${t('play.notSent')} ${explain(error)}`)
      field.value ||= typed
    }
    this.#unsent--
    this.#host.requestUpdate()
  }
}
