// The ready messages of a queue in Inspect, a page at a time.
import { html } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { t } from '../../i18n/index.js'

const PAGE = 20
/** The most characters of a body that are shown in its line, and when it is opened. */
export const LINE_MAX = 120
export const BODY_MAX = 10_000

export class Pages {
  #refresh
  /** The first message that is shown, and of which queue. */ #from = { address: '', skip: 0 }

  /** @param {() => void} refresh */
  constructor(refresh) {
    this.#refresh = refresh
  }

  /**
   * @template Message @param {string} address of the messages in the management API @param {(path: string) => Promise<Message[]>} get
   * @returns {Promise<{ messages: Message[], skip: number }>}
   */
  async load(address, get) {
    if (this.#from.address !== address) this.#from = { address, skip: 0 }
    const { skip } = this.#from
    // A stream's messages are the records of its topic, and can't be browsed here.
    const messages = await get(`${address}?skip=${skip}&count=${PAGE}&truncate=${BODY_MAX * 4}`).catch((error) =>
      error.status === 400 ? [] : Promise.reject(error),
    )
    if (messages.length || !skip) return { messages, skip }
    this.#from.skip = 0
    return this.load(address, get)
  }

  /** @template Message @param {number} count of all @param {{ messages: Message[], skip: number }} page @param {(message: Message) => unknown} item @param {string} hint */
  view(count, { messages, skip }, item, hint) {
    const turns = (/** @type {'earlier' | 'later'} */ way, /** @type {number} */ to) => {
      const isPossible = to >= 0 && to < count
      const turn = () => {
        if (isPossible) this.#from.skip = to
        this.#refresh()
      }
      return html`<button type="button" class="small" data-do=${way} aria-disabled=${!isPossible} @click=${turn}>
        ${t(`queues.${way}`)}
      </button>`
    }
    return html`<div class="row spread">
        <h2>${t('queues.readyMessages')}</h2>
        ${count > PAGE ? html`<div class="row middle"><span class="note">${t('queues.range', { from: skip + 1, to: skip + messages.length, count })}</span>${turns('earlier', skip - PAGE)}${turns('later', skip + PAGE)}</div>` : ''}
      </div>
      <p class="hint">${messages.length ? hint : t('queues.noMessages')}</p>
      <ol class="queue-messages">
        ${repeat(
          messages,
          (_, index) => skip + index,
          (one) => html`<li>${item(one)}</li>`,
        )}
      </ol>`
  }
}
