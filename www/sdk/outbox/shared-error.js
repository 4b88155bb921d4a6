// The error of the last `send` or `pull`, which all tabs show. The tab that makes a request tells the others, and a tab
// that opens later asks them.
import { errorOf, plainError } from './errors.js'

/** @import { UpstreamError } from '../index.js' */

/** @typedef {{ error: import('./errors.js').PlainError | null, isReply?: boolean } | { asksForError: true }} Message */

/** Keeps the error of one outbox the same as that of the other tabs. */
export class SharedError {
  #tell
  #show
  /** @type {UpstreamError | null} */
  #error = null

  /**
   * Where the error comes from. A reply may be older than any result.
   * @type {'nowhere' | 'another tab' | 'this tab'}
   */
  #source = 'nowhere'

  /**
   * @param {(message: Message) => void} tell the other tabs
   * @param {(error: UpstreamError | null) => void} show in this tab
   */
  constructor(tell, show) {
    this.#tell = tell
    this.#show = show
  }

  ask() {
    this.#tell({ asksForError: true })
  }

  /**
   * Takes the result of this tab's request. Its first success is told too, because it may have missed an error.
   * @param {UpstreamError | null} error
   */
  set(error) {
    if (error === this.#error && this.#source === 'this tab') return
    this.#source = 'this tab'
    this.#show((this.#error = error))
    this.#tell({ error: error && plainError(error) })
  }

  /** @param {Message} message */
  heard(message) {
    if ('asksForError' in message) {
      // Any tab replies, because none may be sending at the moment.
      if (this.#error) this.#tell({ error: plainError(this.#error), isReply: true })
    } else if (!message.isReply || this.#source === 'nowhere') {
      this.#source = 'another tab'
      this.#show((this.#error = message.error && errorOf(message.error)))
    }
  }
}
