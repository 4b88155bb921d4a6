// Asks the outboxes of all tabs for what no broker knows. www/sdk/outbox/devtools-channel.js is the other end.
import { t } from '../../i18n/index.js'

/** @import { Call, Change, OutboxState, Reply } from '../../../sdk/outbox/devtools-messages.js' */

/**
 * One tab's outbox, with its first failed and waiting changes.
 * @typedef {object} Outbox
 * @property {string} from
 * @property {OutboxState} state
 * @property {number} round the last one in which it has replied
 * @property {Change[][]} [changes]
 * @property {number} [listed] the version of the state that `changes` belong to
 * @property {boolean} [isListing]
 */

/** An outbox is gone if it has not replied in this many rounds. */
const SILENT_ROUNDS = 3
const REPLY_MS = 10_000

/** @param {Outbox} outbox */
const rankOf = ({ state }) => (state.isStopped ? 0 : state.isActive ? 2 : 1)

/** The outboxes of one cluster. */
export class OutboxLink {
  #channel
  #changed
  #round = 0

  /** @type {Map<string, Outbox>} by `from` */
  #all = new Map()

  /** @type {Map<string, (reply: Reply) => void>} by the call's id */
  #calls = new Map()

  /**
   * @param {string} clusterId
   * @param {() => void} changed
   */
  constructor(clusterId, changed) {
    this.#changed = changed
    // The window's class, so that the channel closes with the devtools' frame.
    this.#channel = new window.BroadcastChannel(`tabmq outbox devtools 1 ${clusterId}`)
    this.#channel.onmessage = ({ data }) => (data.id === 'state' ? this.#note(data) : this.#calls.get(data.id)?.(data))
  }

  /** One for each set of topics: that of the tab that sends, if it replies. */
  get outboxes() {
    /** @type {Map<string, Outbox>} */
    const best = new Map()
    for (const outbox of [...this.#all.values()].sort((a, b) => rankOf(a) - rankOf(b)))
      best.set(String([...outbox.state.topics].sort()), outbox)
    return [...best].sort(([a], [b]) => a.localeCompare(b)).map(([, outbox]) => outbox)
  }

  /** Begins a round, in which each outbox replies with its state. */
  ask() {
    this.#round++
    for (const { from, round } of this.#all.values())
      if (this.#round - round > SILENT_ROUNDS && this.#all.delete(from)) this.#changed()
    this.#channel.postMessage({ id: 'state', call: 'state' })
  }

  /**
   * @param {Outbox} outbox
   * @param {Call['call']} call
   * @returns {Promise<unknown>}
   */
  call({ from }, call, change = '') {
    const id = String(Math.random())
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => this.#calls.get(id)?.({ id, from, error: t('outbox.silent') }), REPLY_MS)
      this.#calls.set(id, ({ result, error }) => {
        clearTimeout(timer)
        this.#calls.delete(id)
        if (error === undefined) resolve(result)
        else reject(new Error(error))
      })
      this.#channel.postMessage({ id, to: from, call, change })
    })
  }

  close() {
    this.#channel.close()
  }

  /** @param {Reply} reply or another panel's question, which has no result */
  #note({ from, result }) {
    if (!result) return
    const news = { from, state: /** @type {OutboxState} */ (result), round: this.#round }
    const outbox = Object.assign(this.#all.get(from) ?? news, news)
    this.#all.set(from, outbox)
    if (this.outboxes.includes(outbox)) this.#list(outbox)
    this.#changed()
  }

  /**
   * Loads the changes if they may differ, so that an idle outbox reads nothing.
   * @param {Outbox} outbox
   */
  async #list(outbox) {
    const { version, isStopped, waiting } = outbox.state
    if (isStopped) outbox.changes = undefined
    if (isStopped || outbox.isListing || outbox.listed === version) return
    outbox.isListing = true
    try {
      outbox.changes = /** @type {Change[][]} */ (await this.call(outbox, 'changes'))
      // A record may be counted before it can be listed.
      if (outbox.changes[1].length > 0 || waiting === 0) outbox.listed = version
      this.#changed()
    } catch {
      // The next round tries again.
    }
    outbox.isListing = false
  }
}
