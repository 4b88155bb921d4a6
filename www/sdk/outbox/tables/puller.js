// Calls the program's `pull`, and stores each page with its cursor as one event.
import { TabmqOptionError, tagOf } from '../../base/index.js'
import { judge } from '../../delivery/index.js'
import { serverRowOf } from '../../kafka/index.js'
import { backoffMs } from '../request.js'
import { callWithin } from './call.js'
import { absorb } from './intake.js'
import { pageOf } from './page.js'
import { Pause } from './pause.js'

/** @import { Failure } from '../../delivery/answer.js' */
/** @import { Action } from '../../kafka/table/changes.js' */
/** @import { Page } from './page.js' */

/**
 * What is stored for each table. A server may repeat an old answer for a change whose response was lost, and so hide a
 * row that was pulled since. `rewind` has the cursor from before the first page with a row under an unsent change.
 * @typedef {{ next?: unknown, rewind?: { next?: unknown } | undefined }} Cursors
 */

/** @type {import('../../delivery/answer.js').Policy} */
const POLICY = { name: 'pull', isFinal: () => false }

/** The pulls of one term. */
export class Puller {
  #parts
  #pull
  #pause
  #failures = 0
  #isWanted = true
  /** The time of the last pull, by `performance.now()`. */
  #pulledAt = -Infinity
  /** @type {Set<string>} */
  #warnedOf = new Set()

  /**
   * The keys of the pages since one without a cursor, by topic, and the cursor of the last of them as JSON.
   * @type {{ keys: Map<string, Set<string>>, cursor: string | undefined } | undefined}
   */
  #listing

  /** @type {Error | null} */
  error = null

  /**
   * @param {import('./term.js').Parts} parts
   * @param {NonNullable<import('../options.js').Options['pull']>} pull
   */
  constructor(parts, pull) {
    this.#parts = parts
    this.#pull = pull
    this.#pause = new Pause(parts.changed, parts.signal)
  }

  get isDue() {
    return this.#isWanted && !this.#pause.isOn
  }

  pullNow() {
    this.#isWanted = true
    this.#pause.end()
  }

  /** Each visible tab asks, so only some of their requests count. */
  poll() {
    if (performance.now() - this.#pulledAt > 0.9 * this.#parts.host.options.pullInterval) this.#isWanted = true
  }

  /**
   * A table that was added or emptied needs all rows again.
   * @returns {Cursors}
   */
  get #cursors() {
    const [first = {}, ...others] = this.#parts.tables.all.map(({ cursor }) => cursor)
    return others.every((other) => JSON.stringify(other) === JSON.stringify(first)) ? first : {}
  }

  /**
   * @param {Cursors} cursors
   * @returns {Action[]}
   */
  #setting(cursors) {
    return this.#parts.host.options.topics.map((topic) => ['cursor', topic, cursors])
  }

  /** The actions that make the next pull repeat the rows under unsent changes. */
  rewind() {
    const { rewind } = this.#cursors
    this.#isWanted = true
    return rewind ? this.#setting({ next: rewind.next, rewind }) : []
  }

  /** Pulls up to the last page. Resolves with false if that fails. */
  async pullAll() {
    for (;;) {
      if (this.#parts.hold.current || this.#parts.host.signal.aborted) return false
      const page = await this.run()
      if (!page?.more) return Boolean(page)
    }
  }

  /** Pulls one page, and resolves with it if it is stored. */
  async run() {
    const { host, tables, hold, signal, showError } = this.#parts
    await absorb(host, tables, signal)
    const { turns } = tables
    const cursors = this.#cursors
    this.#isWanted = false
    this.#pulledAt = performance.now()

    let page
    try {
      const result = await callWithin((signal) => this.#fetch(cursors.next, signal), host.options.timeout, signal)
      if ('error' in result) {
        hold.extend(result.waitMs ?? 0)
        throw result.error
      }
      const actions = tables.areBound ? this.#actionsFor(result, cursors) : undefined
      if (actions && (actions.length === 0 || (await tables.step(actions, turns)))) page = result
      this.#failures = 0
      this.error = null
    } catch (error) {
      signal.throwIfAborted()
      host.log[this.error?.message === error.message ? 'info' : 'warn'](`Not pulled: ${error.message}`, { error })
      this.error = error
      // A wake during the request may stand for a login.
      if (!this.#isWanted) this.#pause.begin(backoffMs(host.options.retry, ++this.#failures))
    }
    if (!page) this.#listing = undefined
    this.#isWanted ||= !page || page.more
    showError()
    return page
  }

  /**
   * @param {unknown} cursor
   * @param {AbortSignal} signal
   * @returns {Promise<Page | Failure>}
   */
  async #fetch(cursor, signal) {
    const { host, tables } = this.#parts
    /** @type {unknown} */
    let result
    try {
      result = await this.#pull(structuredClone(cursor), { signal })
    } catch (error) {
      return /** @type {Failure} */ (await judge(() => Promise.reject(error), POLICY))
    }
    if (tagOf(result) === 'Response') {
      const response = /** @type {Response} */ (result)
      const verdict = response.ok && !response.redirected ? 'accepted' : await judge(() => response, POLICY)
      if (typeof verdict !== 'string') return verdict
      result = await response.json()
    }

    const page = await pageOf(result, host, tables)
    if (page.more && (page.cursor === undefined || JSON.stringify(page.cursor) === JSON.stringify(cursor)))
      throw new TabmqOptionError('pull', 'must return a new cursor with more: true')
    for (const topic of page.otherTopics) {
      if (!this.#warnedOf.has(topic)) host.log.warn(`Pulled rows of '${topic}' are left out: it is not among topics`)
      this.#warnedOf.add(topic)
    }
    return page
  }

  /**
   * The rows that differ from those that are known, and the cursor.
   * @param {Page} page
   * @param {Cursors} cursors those before it
   */
  #actionsFor(page, cursors) {
    const { tables } = this.#parts
    const listed = this.#listed(page, cursors.next)
    /** @type {Action[]} */
    const actions = []
    let isUnderChange = false
    for (const { topic, table, rows } of tables.replicas) {
      const pulled = page.rows.get(topic)
      if (!table || !rows || !pulled) continue
      const keys = listed?.get(topic)
      for (const key of keys ? [...rows.values.keys(), ...table.entries.keys()] : [])
        if (!keys?.has(key)) pulled.set(key, null)

      for (const [key, value] of pulled) {
        const entry = table.entries.get(key)
        // A change in the tail hides the topic's row.
        const known = entry ? serverRowOf(entry) : rows.tail?.lastChanges.has(key) ? undefined : rows.storedAt(key)
        if (value === known) continue
        actions.push(['row', topic, key, value])
        isUnderChange ||= Boolean(entry?.changes.length)
      }
    }

    const hasChanges = tables.all.some(({ byId }) => byId.size > 0)
    const rewind = (hasChanges && cursors.rewind) || (isUnderChange ? { next: cursors.next } : undefined)
    const next = { next: page.cursor, rewind }
    const isSame = tables.all.every(({ cursor }) => JSON.stringify(cursor ?? {}) === JSON.stringify(next))
    return isSame ? actions : actions.concat(this.#setting(next))
  }

  /**
   * All keys of the server, if this page ends a series that has begun and ended without a cursor.
   * @param {Page} page
   * @param {unknown} from
   */
  #listed({ rows, cursor, more }, from) {
    const last = this.#listing
    const keys = from === undefined ? new Map() : last?.cursor === JSON.stringify(from) ? last.keys : undefined
    this.#listing = keys && more ? { keys, cursor: JSON.stringify(cursor) } : undefined
    if (!keys || (!more && cursor !== undefined)) return undefined
    for (const [topic, values] of rows) {
      const all = keys.get(topic) ?? new Set()
      for (const key of values.keys()) all.add(key)
      keys.set(topic, all)
    }
    return more ? undefined : keys
  }
}
