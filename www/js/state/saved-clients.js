// Keeps the page's own producers and consumers across reloads, and runs each of them in only one tab.
//
// Each tab saves its clients under a key of its own in localStorage, and holds a Web Lock of that name. Every other tab
// waits for that lock. The one that gets it knows that the tab is gone, and starts its clients.
import { app } from '../app.js'
import { Notifier } from '../notifier.js'
import { clientsPrefix, isInIndexedDb, keysWith } from './clusters.js'
import { warnOfDamage } from './warnings.js'

/** Entries of a later version are left alone. */
const VERSION = 1

/** @template Clients */
export class SavedClients extends Notifier {
  #broker
  #owner
  #id = crypto.getRandomValues(new Uint32Array(2)).join('-')
  #written = ''
  /** The keys of the tabs that are still open. @type {Set<string>} */ #awaited = new Set()
  /** @type {Promise<void> | undefined} */ #begun
  #isSaving = false

  /**
   * @param {'kafka' | 'rabbitmq' | 'activemq'} broker
   * @param {{ describe: () => Clients, intact: (saved: unknown) => Clients, restore: (clients: Clients | null) => unknown }} owner `describe` returns this
   *   tab's clients as JSON. `intact` returns what can be used of a saved value. `restore` gets the clients of each tab
   *   that has gone, or null if none were ever saved. It must skip clients that already run.
   */
  constructor(broker, owner) {
    super()
    this.#broker = broker
    this.#owner = owner
  }

  /** True while another tab runs clients of its own. */
  get isElsewhere() {
    return this.#awaited.size > 0
  }

  /** What is saved and does not run in this tab: the clients of other tabs, and before `begin` all. @returns {Clients[]} */
  others() {
    return this.#otherKeys().flatMap((key) => this.#read(key)?.clients ?? [])
  }

  /** Resolves when the clients of closed tabs have been restored. Further calls do nothing more. */
  begin() {
    return (this.#begun ??= this.#begin())
  }

  /** Call it after each change. */
  save() {
    if (this.#isSaving) this.#write(this.#owner.describe())
  }

  get #prefix() {
    return `${clientsPrefix(app.source.name)}${this.#broker}/`
  }

  /** The data of other clusters does not outlast the page, or is not the page's. */
  get #isStored() {
    return app.isPlayground && isInIndexedDb(app.source.name)
  }

  async #begin() {
    if (!this.#isStored) return void (await this.#owner.restore(null))
    // Of two tabs that open at once, only one may take it for a first visit.
    const isFirst = await navigator.locks.request(this.#prefix, async () => {
      await new Promise((held) => navigator.locks.request(this.#prefix + this.#id, () => new Promise(() => held(null))))
      this.#write(null)
      return this.#otherKeys().length === 0
    })
    this.#isSaving = true
    // WebKit releases the locks of a page in its back/forward cache, so another tab may have these clients by now.
    addEventListener('pageshow', ({ persisted }) => persisted && location.reload())
    addEventListener('storage', ({ key }) => key?.startsWith(this.#prefix) && this.#otherKeys().forEach(this.#await))
    if (isFirst) await this.#owner.restore(null)
    for (const key of this.#otherKeys()) {
      const isGone = await navigator.locks.request(key, { ifAvailable: true }, (lock) => lock && this.#adopt(key))
      if (!isGone) this.#await(key)
    }
    this.save()
  }

  #await = async (/** @type {string} */ key) => {
    if (this.#awaited.has(key)) return
    this.#awaited.add(key)
    this.changed()
    await navigator.locks.request(key, () => this.#adopt(key)).catch(console.warn)
    this.#awaited.delete(key)
    this.changed()
  }

  /** @param {string} key of a tab that has gone */
  async #adopt(key) {
    const entry = this.#read(key)
    if (!entry || !this.#isStored) return true
    try {
      await this.#owner.restore(entry.clients)
    } catch (error) {
      // Left in place, the entry would fail again after each reload.
      console.warn(error)
      warnOfDamage()
    }
    this.save()
    localStorage.removeItem(key)
    return true
  }

  #otherKeys() {
    const keys = this.#isStored ? keysWith(this.#prefix) : []
    return keys.filter((key) => key !== this.#prefix + this.#id && this.#read(key))
  }

  /** @param {string} key @returns {{ clients: Clients | null } | null} */
  #read(key) {
    try {
      const json = localStorage.getItem(key)
      if (json === null) return null
      const { version, clients } = JSON.parse(json)
      if (version > VERSION) return null
      if (version === VERSION) return { clients: clients === null ? null : this.#owner.intact(clients) }
    } catch {
      // It is damaged.
    }
    warnOfDamage()
    return { clients: null }
  }

  /** @param {Clients | null} clients */
  #write(clients) {
    const text = JSON.stringify({ version: VERSION, clients })
    if (text === this.#written || !this.#isStored) return
    try {
      localStorage.setItem(this.#prefix + this.#id, text)
      this.#written = text
    } catch {
      // The clients last as long as the page.
    }
  }
}
